//! The moves of a scripted fault schedule, for a store with an elected leader whose messages the grader does
//! not know.
//!
//! No timer fires and no message arrives unless a move says so. A move only delays timers, delays, loses or
//! duplicates messages, restarts nodes and makes requests, and only the clients' history decides the verdict.
//! A wrong guess about the program can therefore hide a bug, but it cannot make a correct program show one.
//!
//! This file has the moves for time and messages.
mod profile;
mod elections;
mod leases;
mod requests;
mod attacks;
mod ending;

use std::{collections::BTreeSet, mem, sync::Arc, time::Duration};

use serde_json::Value;
use synod_lab_maelstrom::{Held, Scripted};

use self::attacks::Attacker;
pub(crate) use self::{
    attacks::{Attack, Fault},
    ending::RECOVERY_SECONDS,
    profile::{Profile, Release},
};
use crate::late_timers::Timers;

/// A message takes a little less than this.
const HOP: Duration = Duration::from_millis(6);
/// A client waits this long.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(1);

/// The result of a move that waits for an outcome. The error says which outcome did not come, and what
/// happened instead.
pub(crate) type Reached<T = ()> = Result<T, String>;

pub(crate) struct Cluster<'a, 'b> {
    run: &'a mut Scripted<'b>,
    timers: &'a Timers,
    profile: &'a Profile,
    nodes: Vec<Node>,
    attacker: Option<Attacker>,
    /// For each point so far, the nodes that have acted since the one before.
    pub(crate) points: Vec<Vec<usize>>,
    /// Whether the moves have points at present.
    has_points: bool,
    /// The messages that are due. The next election or `connect` loses those that it does not deliver.
    due: Vec<Held>,
    /// The time, the sender and the body of each message so far.
    seen: Vec<(Duration, usize, Arc<str>)>,
    /// `connect` keeps a copy of each message that it delivers to this node.
    copies: Option<(usize, Vec<Held>)>,
    /// `connect` loses the messages that carry this value.
    withheld: Option<u64>,
    /// The node that was last seen to lead.
    leader: usize,
    /// The nodes that took no part in the latest acknowledged write.
    behind: Vec<usize>,
    writes: u64,
    /// The keys that `read` asks for.
    keys: BTreeSet<u64>,
}

/// The grader knows this much about a node.
#[derive(Clone, Default)]
struct Node {
    /// The body with which the node began its latest election.
    asked: String,
    /// Whether the node has stood for election in this life.
    has_stood: bool,
    /// Whether the node has won an election, and has neither restarted nor stood again since.
    may_lead: bool,
    /// The time of its start or of its latest message, unless it has been given the time to forget its leader
    /// since.
    heard_at: Option<Duration>,
    /// Whether the node has got or sent a message since the latest point.
    has_acted: bool,
}

fn kind(body: &str) -> String {
    serde_json::from_str::<Value>(body).unwrap_or_default()["type"].to_string()
}

fn names(nodes: &[usize]) -> String {
    nodes.iter().map(|node| format!("n{node}")).collect::<Vec<_>>().join(", ")
}

impl<'a, 'b> Cluster<'a, 'b> {
    pub(crate) fn new(
        run: &'a mut Scripted<'b>,
        timers: &'a Timers,
        profile: &'a Profile,
        size: usize,
        attack: Option<Attack>,
    ) -> Self {
        // A run without any note would count as free of faults, and then a second reply to a request would be
        // an error.
        run.note(format!(
            "{size} nodes start. A message arrives or a timer fires only if a step below needs it"
        ));
        drop(run.pass(HOP, &[]));
        Cluster {
            run,
            timers,
            profile,
            nodes: vec![Node { heard_at: Some(Duration::ZERO), ..Node::default() }; size],
            attacker: attack.map(Attacker::new),
            points: Vec::new(),
            has_points: true,
            due: Vec::new(),
            seen: Vec::new(),
            copies: None,
            withheld: None,
            leader: 0,
            behind: Vec::new(),
            writes: 0,
            keys: BTreeSet::new(),
        }
    }

    pub(crate) fn size(&self) -> usize {
        self.nodes.len()
    }

    pub(crate) fn others(&self, node: usize) -> Vec<usize> {
        (0..self.size()).filter(|other| *other != node).collect()
    }

    pub(crate) fn note(&mut self, what: &str) {
        self.run.note(what.into());
    }

    /// Advances virtual time, and collects the messages that become due. Only the timers of the `awake` nodes
    /// fire.
    pub(crate) fn pass(&mut self, time: Duration, awake: &[usize]) {
        for held in self.run.pass(time, awake) {
            self.seen.push((self.run.now(), held.from, held.body.clone()));
            self.nodes[held.from].has_acted = true;
            self.due.push(held);
        }
    }

    /// Runs the timers of a node until such a message of it is due, and returns its body.
    fn wait_for(&mut self, node: usize, limit: Duration, is_it: &dyn Fn(&str) -> bool) -> Option<Arc<str>> {
        let until = self.run.now() + limit;
        let mut checked = 0;
        loop {
            let found = self.due[checked..].iter().find(|held| held.from == node && is_it(&held.body));
            if found.is_some() || self.run.now() >= until {
                return found.map(|held| held.body.clone());
            }
            checked = self.due.len();
            self.pass(HOP, &[node]);
        }
    }

    /// Takes the messages that are due on these links, so that the schedule can deliver them later.
    pub(crate) fn take(&mut self, from: &[usize], to: &[usize]) -> Vec<Held> {
        self.due.extract_if(.., |held| from.contains(&held.from) && to.contains(&held.to)).collect()
    }

    pub(crate) fn copy(&mut self, messages: &[Held]) -> Vec<Held> {
        messages.iter().map(|held| self.run.duplicate(held)).collect()
    }

    /// Has the receiver handle a message, unless an attack loses it.
    fn hand_over(&mut self, held: Held) {
        let Some(held) = self.intercept(held) else { return };
        // A schedule of `open-shards` has nodes beyond its group, which are down.
        if let Some(node) = self.nodes.get_mut(held.to) {
            node.heard_at = Some(self.run.now());
            node.has_acted = true;
        }
        self.run.deliver(held);
    }

    /// Delivers messages, and waits until the replies are due.
    fn hop(&mut self, messages: Vec<Held>) {
        messages.into_iter().for_each(|held| self.hand_over(held));
        self.pass(HOP, &[]);
    }

    pub(crate) fn deliver(&mut self, messages: Vec<Held>) {
        self.point();
        self.hop(messages);
    }

    /// Delivers what is due on these links, and nothing that follows from it.
    pub(crate) fn relay(&mut self, from: &[usize], to: &[usize]) {
        let messages = self.take(from, to);
        self.deliver(messages);
    }

    fn lose_all(&mut self) {
        mem::take(&mut self.due).into_iter().for_each(|held| self.lose(held));
    }

    /// Lets a node and its peers talk until the time is over, or until `is_done`.
    fn talk(&mut self, node: usize, peers: &[usize], time: Duration, is_done: &dyn Fn(&Self) -> bool) {
        let until = self.run.now() + time;
        let mut was_quiet = false;
        while self.run.now() < until && !is_done(self) {
            for held in mem::take(&mut self.due) {
                let is_linked = |one, other| one == node && peers.contains(other);
                let is_withheld = self.withheld.is_some_and(|value| held.body.contains(&value.to_string()));
                if is_withheld || !is_linked(held.from, &held.to) && !is_linked(held.to, &held.from) {
                    self.lose(held);
                    continue;
                }
                if let Some((_, copies)) = self.copies.as_mut().filter(|(to, _)| *to == held.to) {
                    copies.push(self.run.duplicate(&held));
                }
                self.hand_over(held);
            }
            // The node's timers run only after a hop without messages, because an overdue timer can make a
            // leader resign. Nodes that are never quiet get them after a few round trips.
            let is_awake = was_quiet || self.run.now() + time > until + 10 * HOP;
            self.pass(HOP, &[node][..usize::from(is_awake)]);
            was_quiet = self.due.is_empty();
        }
    }

    /// Lets a leader and its peers talk for a few heartbeats, and for a round trip more for each entry of a
    /// backlog.
    pub(crate) fn connect(&mut self, node: usize, peers: &[usize], backlog: u32) {
        self.point();
        let but = self.withheld.map(|value| format!(", except for the messages with the value {value}"));
        self.note(&format!("n{node} exchanges messages with {}{}", names(peers), but.unwrap_or_default()));
        self.talk(node, peers, self.profile.election_timeout + (10 + 2 * backlog) * HOP, &|_| false);
    }

    /// Lets a leader talk to all nodes for one heartbeat, and for a few round trips.
    pub(crate) fn settle(&mut self, node: usize) {
        self.point();
        self.note(&format!("n{node} exchanges messages with all nodes"));
        self.talk(node, &self.others(node), self.profile.heartbeat + 6 * HOP, &|_| false);
    }

    /// Does what `connect` does, but loses the messages that carry this value.
    pub(crate) fn connect_without(
        &mut self,
        value: u64,
        node: usize,
        peers: &[usize],
        backlog: u32,
    ) -> Reached {
        if !self.profile.shows_values {
            return Err(
                "it needs to lose the messages of one write, but no message contains its value as text"
                    .into(),
            );
        }
        self.withheld = Some(value);
        self.connect(node, peers, backlog);
        self.withheld = None;
        Ok(())
    }

    /// Returns a copy of each message that a node gets during these moves.
    pub(crate) fn copies_for(
        &mut self,
        node: usize,
        moves: impl FnOnce(&mut Self) -> Reached,
    ) -> Reached<Vec<Held>> {
        self.note(&format!("the network keeps copies of the next messages to n{node}"));
        self.copies = Some((node, Vec::new()));
        let reached = moves(self);
        let (_, copies) = self.copies.take().unwrap_or_default();
        reached.map(|()| copies)
    }

    pub(crate) fn restart(&mut self, node: usize) {
        self.note(&format!("n{node} crashes, and restarts with its records"));
        self.reboot(node);
    }

    fn reboot(&mut self, node: usize) {
        self.run.restart(node);
        self.nodes[node].has_stood = false;
        self.nodes[node].may_lead = false;
        self.nodes[node].heard_at = Some(self.run.now());
        self.pass(HOP, &[]);
    }
}
