//! The precedence relation: session order, reads-from, real time if it counts, and what is derived from them.
//!
//! A node is an event, or the beginning, which comes before all of them. There is an order that respects the
//! whole relation if and only if it has no cycle.
//!
//! Derived pairs are numbered as they are added, so their count selects the relation as it was at an earlier
//! point.
use std::collections::VecDeque;

use super::{
    bounds::Bounds,
    facts::{Facts, Source},
};

pub struct Relation<'f> {
    pub facts: &'f Facts,
    pub bounds: &'f Bounds,
    readers: Vec<Vec<u32>>,
    /// For each event, the first events of other clients that were called after it returned; empty if real
    /// time does not count.
    later: Vec<Vec<u32>>,
    pub derived: Vec<Derived>,
    /// For each node the numbers of the derived pairs that begin there.
    outgoing: Vec<Vec<u32>>,
}

/// Two nodes that must come in this order because of what `reader` read.
#[derive(Clone, Copy, Debug)]
pub struct Derived {
    pub from: u32,
    pub to: u32,
    /// The event whose response demands this order.
    pub reader: u32,
    pub rule: Rule,
}

/// The rule by which a pair follows from a response.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Rule {
    /// The reader reads `to`, and `from` must be visible to it.
    Visible,
    /// The reader reads `to`, and the first `known` derived pairs, with the given relation, put `from` before
    /// the reader.
    Missed { known: u32 },
    /// `from` is the reader, and `to` writes the same key. The first `known` derived pairs, with the given
    /// relation, put `to` behind the write that was read.
    Overwritten { known: u32 },
}

/// How one node leads to the next.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Link {
    /// The first node is the beginning, which comes before all events.
    Beginning,
    /// The same client called them in this order.
    Session,
    /// The first had returned when the second was called.
    Time,
    /// The second read what the first wrote.
    Read,
    Derived(u32),
}

/// One step of a path, to this node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Step {
    pub from: u32,
    pub to: u32,
    pub(crate) link: Link,
}

impl<'f> Relation<'f> {
    pub fn new(facts: &'f Facts, bounds: &'f Bounds) -> Self {
        let outgoing = vec![Vec::new(); facts.events.len() + 1];
        let readers = facts.readers();
        let later = facts.later_in_time();
        Relation { facts, bounds, readers, later, derived: Vec::new(), outgoing }
    }

    pub fn beginning(&self) -> u32 {
        self.facts.len()
    }

    /// Returns the events that read this event's write.
    pub(crate) fn readers(&self, event: u32) -> &[u32] {
        &self.readers[event as usize]
    }

    /// Returns the node whose value `reader` read: a write, or the beginning.
    pub fn source(&self, reader: u32) -> Option<u32> {
        match self.facts.get(reader).source? {
            Source::Initial => Some(self.beginning()),
            Source::Event(write) => Some(write),
            Source::Nobody => None,
        }
    }

    pub fn derive(&mut self, pair: Derived) {
        self.outgoing[pair.from as usize].push(self.derived.len() as u32);
        self.derived.push(pair);
    }

    /// Calls `visit` for each step from this node. Only the first `known` derived pairs count.
    fn for_each_step(&self, from: u32, known: u32, mut visit: impl FnMut(Link, u32)) {
        if from == self.beginning() {
            for client in 0..self.facts.clients() as u32 {
                visit(Link::Beginning, self.facts.of_client(client).start);
            }
        } else {
            if let Some(next) = self.facts.next(from) {
                visit(Link::Session, next);
            }
            if let Some(later) = self.later.get(from as usize) {
                for &event in later {
                    visit(Link::Time, event);
                }
            }
            for &reader in &self.readers[from as usize] {
                visit(Link::Read, reader);
            }
        }

        for &number in self.outgoing[from as usize].iter().take_while(|number| **number < known) {
            visit(Link::Derived(number), self.derived[number as usize].to);
        }
    }

    /// Calls `visit` for each node that directly follows.
    pub(crate) fn for_each_successor(&self, from: u32, mut visit: impl FnMut(u32)) {
        self.for_each_step(from, self.known(), |_, to| visit(to));
    }

    /// Returns the number of pairs that were derived so far.
    pub(crate) fn known(&self) -> u32 {
        self.derived.len() as u32
    }

    /// Sorts the events topologically (Kahn's algorithm). If there is a cycle, returns the nodes that are on
    /// a cycle or reachable from one.
    pub(crate) fn order(&self) -> Result<Vec<u32>, Vec<u32>> {
        let nodes = self.facts.events.len() + 1;
        let mut waits_for = vec![0_u32; nodes];
        for node in 0..nodes as u32 {
            self.for_each_step(node, self.known(), |_, to| waits_for[to as usize] += 1);
        }

        let mut ready = (0..nodes as u32).filter(|node| waits_for[*node as usize] == 0).collect::<Vec<_>>();
        let mut visited = 0;
        while let Some(&node) = ready.get(visited) {
            visited += 1;
            self.for_each_step(node, self.known(), |_, to| {
                waits_for[to as usize] -= 1;
                if waits_for[to as usize] == 0 {
                    ready.push(to);
                }
            });
        }

        if visited < nodes {
            return Err((0..nodes as u32).filter(|node| waits_for[*node as usize] > 0).collect());
        }
        ready.retain(|node| *node != self.beginning());
        Ok(ready)
    }

    /// Returns all events in an order that respects the relation, or else a short cycle.
    pub fn cycle_or_order(&self) -> Result<Vec<u32>, Vec<Step>> {
        let left = match self.order() {
            Ok(order) => return Ok(order),
            Err(left) => left,
        };

        let together = self.one_component(&left);
        let is_together = |node: u32| together[node as usize];
        let derived = self.derived.iter().map(|pair| (pair.from, pair.to));
        let read = (0..self.facts.len()).filter_map(|reader| Some((self.source(reader)?, reader)));
        // Neither session order nor time has a cycle, so every cycle goes through one of these.
        let pairs = derived.chain(read).filter(|&(from, to)| is_together(from) && is_together(to));
        // The shortest cycle is the easiest to explain. Stop comparing once half of the budget is spent,
        // because the explanation needs the rest.
        let pairs =
            (0..CYCLES).zip(pairs).take_while(|(index, _)| *index == 0 || !self.bounds.is_half_spent());
        let cycles = pairs.filter_map(|(_, (from, _))| self.path(from, from, self.known()));
        Err(cycles.min_by_key(Vec::len).expect("a component has cycles"))
    }

    /// Marks the nodes of one strongly connected component. Each node in `left` must have a predecessor in
    /// `left`.
    fn one_component(&self, left: &[u32]) -> Vec<bool> {
        let nodes = self.facts.events.len() + 1;
        let mut is_left = vec![false; nodes];
        for &node in left {
            is_left[node as usize] = true;
        }

        let mut successors = vec![Vec::new(); nodes];
        let mut predecessors = vec![Vec::new(); nodes];
        for &from in left {
            self.for_each_successor(from, |to| {
                if is_left[to as usize] {
                    successors[from as usize].push(to);
                    predecessors[to as usize].push(from);
                }
            });
        }

        // Every node that is left has another one before it, so walking back leads to a cycle.
        let mut was_here = vec![false; nodes];
        let mut node = left[0];
        while !std::mem::replace(&mut was_here[node as usize], true) {
            node = predecessors[node as usize][0];
        }

        let ahead = reachable(&successors, node);
        let behind = reachable(&predecessors, node);
        ahead.iter().zip(behind).map(|(ahead, behind)| *ahead && behind).collect()
    }

    /// Returns a shortest path, of at least one step. Consecutive steps in session order count as one.
    pub fn path(&self, from: u32, to: u32, known: u32) -> Option<Vec<Step>> {
        self.bounds.spend(NODE_COST * self.outgoing.len() + PAIR_COST * self.derived.len());

        // Each node has two indices: reached in session order, and reached otherwise.
        let index_of = |node: u32, link: Link| node as usize * 2 + usize::from(link == Link::Session);
        let mut visits = vec![Visit { cost: u32::MAX, before: START, step: None }; self.outgoing.len() * 2];
        // This is a 0-1 breadth-first search. An entry is (cost, index, node, link by which the node was
        // reached).
        let mut queue = VecDeque::from([(0, START, from, Link::Beginning)]);
        while let Some((cost, current, node, link)) = queue.pop_front() {
            if current != START && cost > visits[current].cost {
                continue;
            }
            if current != START && node == to {
                return Some(walk_back(&visits, current));
            }

            self.for_each_step(node, known, |next_link, next| {
                let continues_session = link == Link::Session && next_link == Link::Session;
                let target = index_of(next, next_link);
                let cost = if continues_session { cost } else { cost + 1 };
                if cost < visits[target].cost {
                    let step = Some(Step { from: node, to: next, link: next_link });
                    visits[target] = Visit { cost, before: current, step };
                    let entry = (cost, target, next, next_link);
                    if continues_session { queue.push_front(entry) } else { queue.push_back(entry) }
                }
            });
        }
        None
    }
}

/// Visiting a node takes about as long as scanning this many entries of a table.
const NODE_COST: usize = 40;
/// Following a derived pair takes as long as this many.
const PAIR_COST: usize = 10;
/// How many cycles are compared at most.
const CYCLES: usize = 30;
const START: usize = usize::MAX;

/// How a node was reached.
#[derive(Clone, Copy)]
struct Visit {
    cost: u32,
    before: usize,
    step: Option<Step>,
}

/// Marks `start`, and the nodes that these edges lead to from it.
fn reachable(edges: &[Vec<u32>], start: u32) -> Vec<bool> {
    let mut found = vec![false; edges.len()];
    let mut walk = vec![start];
    while let Some(node) = walk.pop() {
        if !std::mem::replace(&mut found[node as usize], true) {
            walk.extend(&edges[node as usize]);
        }
    }
    found
}

fn walk_back(visits: &[Visit], mut index: usize) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    while index != START {
        let step = visits[index].step.expect("every place was reached by a step");
        match steps.last_mut() {
            Some(later) if later.link == Link::Session && step.link == Link::Session => {
                later.from = step.from;
            }
            _ => steps.push(step),
        }
        index = visits[index].before;
    }
    steps.reverse();
    steps
}
