//! Decides snapshot isolation where no read shows the order of some appends.
//!
//! Each transaction is two events, its start and its commit. An `rw` puts a start before a commit, and every
//! other dependency puts a commit before a start (Cerone & Gotsman 2016). Two transactions that append to one
//! list must not overlap. So each locks its lists with unread appends from its start to its commit, and the
//! level holds if all events can happen without a deadlock.
//!
//! Only a start that takes a lock is a choice, because no other event hinders anything. A choice is final once
//! its transaction and all that started later have committed: they could be moved to the front of any schedule
//! that goes on from there. So the search seldom turns back far.
use std::collections::BTreeSet;

use super::{
    Anomaly, AnomalyKind, Name, Order,
    cycles::kinds_of,
    graph::{Graph, Kinds},
    versions::Versions,
};
use crate::Options;

pub(super) enum Found {
    Schedule,
    /// Every schedule ends in a deadlock.
    Conflict(Anomaly),
    /// The search reached its limit.
    Unknown,
}

/// The search may take this many steps, and `PASSES` more for each event.
const MAX_STEPS: usize = 5_000_000;
const PASSES: usize = 20;

/// Looks for a schedule. The graph must have no cycle that snapshot isolation forbids under this order.
pub(super) fn find(versions: &Versions<'_>, graph: &Graph, order: Order, options: &Options) -> Found {
    let mut schedule = Schedule::new(versions, graph, order);
    let limit = MAX_STEPS + PASSES * schedule.waiting_for.len();
    // Each choice that is not final has the length of the schedule before it.
    let mut choices: Vec<(Start, usize)> = Vec::new();
    let mut tried = None;
    let mut conflict = None;

    while let Some(&first) = schedule.ready.first() {
        if schedule.steps > limit || !options.has_time() {
            return Found::Unknown;
        }

        if let Some(start) = schedule.next_start(tried.take()) {
            choices.push((start, schedule.events.len()));
            schedule.ready.remove(&start);
            schedule.run(vec![event(start.transaction, false)]);
            while choices.last().is_some_and(|(start, _)| schedule.has_committed(start.transaction)) {
                choices.pop();
            }
            continue;
        }

        conflict = schedule.conflict(first.transaction).or(conflict);
        let Some((start, length)) = choices.pop() else {
            let (list, holder, waiter) = conflict.expect("only a lock keeps a ready transaction waiting");
            let key = Name(versions.lists[list].key);
            let text = format!(
                "T{holder} and T{waiter} both appended to {key}, so one must commit before the other begins; no order \
                 of the appends that were not read allows that"
            );
            return Found::Conflict(Anomaly::read(AnomalyKind::WriteConflict(order), [holder, waiter], text));
        };
        schedule.undo(length);
        tried = Some(start);
    }
    Found::Schedule
}

/// A start that takes locks. The transaction that was called first is tried first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Start {
    call: u64,
    transaction: u32,
}

/// Returns the number of an event. A junction has two events too, and passes each on to its successors.
fn event(node: u32, is_commit: bool) -> usize {
    2 * node as usize + usize::from(is_commit)
}

fn node_and_is_commit(event: usize) -> (u32, bool) {
    ((event / 2) as u32, event % 2 == 1)
}

struct Schedule<'a> {
    versions: &'a Versions<'a>,
    graph: &'a Graph,
    /// The kinds of edges that put a commit before a start.
    kinds: Kinds,
    /// The lists that each node locks.
    locks: Vec<Vec<usize>>,
    /// The transaction that holds each list.
    holders: Vec<Option<u32>>,
    /// How many predecessors of each event have not happened yet.
    waiting_for: Vec<u32>,
    /// The starts that wait for nothing but locks.
    ready: BTreeSet<Start>,
    /// The events that have happened, in order.
    events: Vec<usize>,
    steps: usize,
}

impl<'a> Schedule<'a> {
    /// Creates the schedule of all events that need no choice.
    fn new(versions: &'a Versions<'a>, graph: &'a Graph, order: Order) -> Self {
        let mut locks = vec![Vec::new(); graph.nodes() as usize];
        for (number, list) in versions.lists.iter().enumerate().filter(|(_, list)| list.unread.len() > 1) {
            for &writer in &list.unread {
                locks[writer as usize].push(number);
            }
        }

        let events = event(graph.nodes(), false);
        let mut schedule = Schedule {
            versions,
            graph,
            kinds: Kinds::WW.and(Kinds::WR).and(kinds_of(order)),
            locks,
            holders: vec![None; versions.lists.len()],
            waiting_for: vec![0; events],
            ready: BTreeSet::new(),
            events: Vec::new(),
            steps: 0,
        };
        for event in 0..events {
            for next in schedule.successors(event) {
                schedule.waiting_for[next] += 1;
            }
        }

        let mut free = Vec::new();
        for event in 0..events {
            schedule.offer(event, &mut free);
        }
        schedule.run(free);
        schedule
    }

    fn successors(&self, from: usize) -> impl Iterator<Item = usize> + use<'a> {
        let (node, is_commit) = node_and_is_commit(from);
        let kinds = if is_commit { self.kinds } else { Kinds::RW };
        let arcs = self.graph.arcs(node).iter().filter(move |arc| kinds.and(Kinds::FREE).has(arc.kind));
        let is_start = !is_commit && !self.graph.is_junction(node);

        arcs.map(move |arc| event(arc.to, if arc.kind == Kinds::FREE { is_commit } else { !is_commit }))
            .chain(is_start.then_some(event(node, true)))
    }

    fn as_choice(&self, event: usize) -> Option<Start> {
        let (transaction, is_commit) = node_and_is_commit(event);
        if is_commit || self.locks[transaction as usize].is_empty() {
            return None;
        }
        Some(Start { call: self.versions.history.transactions()[transaction as usize].call, transaction })
    }

    /// Adds an event whose predecessors have all happened to the ready starts, or else to `free`.
    fn offer(&mut self, event: usize, free: &mut Vec<usize>) {
        if self.waiting_for[event] > 0 {
            return;
        }
        if let Some(start) = self.as_choice(event) {
            self.ready.insert(start);
        } else {
            free.push(event);
        }
    }

    /// Lets these events happen, and all that then need no choice.
    fn run(&mut self, mut free: Vec<usize>) {
        while let Some(event) = free.pop() {
            let (node, is_commit) = node_and_is_commit(event);
            self.hold(node, !is_commit);
            self.events.push(event);
            self.steps += 1;
            for next in self.successors(event) {
                self.waiting_for[next] -= 1;
                self.offer(next, &mut free);
            }
        }
    }

    /// Takes back the events after the first `length`.
    fn undo(&mut self, length: usize) {
        for event in self.events.split_off(length).into_iter().rev() {
            for next in self.successors(event) {
                self.waiting_for[next] += 1;
                if let Some(start) = self.as_choice(next) {
                    self.ready.remove(&start);
                }
            }
            let (node, is_commit) = node_and_is_commit(event);
            self.hold(node, is_commit);
            self.ready.extend(self.as_choice(event));
        }
    }

    fn hold(&mut self, node: u32, is_held: bool) {
        for &list in &self.locks[node as usize] {
            self.holders[list] = is_held.then_some(node);
        }
    }

    fn has_committed(&self, transaction: u32) -> bool {
        self.waiting_for[event(transaction, true)] == 0
    }

    /// Returns the first ready start after `tried` whose locks are free.
    fn next_start(&mut self, tried: Option<Start>) -> Option<Start> {
        for &start in &self.ready {
            self.steps += 1;
            if Some(start) > tried && self.conflict(start.transaction).is_none() {
                return Some(start);
            }
        }
        None
    }

    /// Returns a list that the transaction waits for, its holder, and the transaction.
    fn conflict(&self, waiter: u32) -> Option<(usize, u32, u32)> {
        self.locks[waiter as usize].iter().find_map(|&list| Some((list, self.holders[list]?, waiter)))
    }
}
