//! A scripted Raft cluster: nothing happens unless the test says so, and Figure 3 is checked after each step.
use std::{
    ops::{Deref, DerefMut},
    sync::Arc,
};

use synod_kv::{Command, Output, Store, Value};
use synod_protocol::{Caller, Event, NodeId, by_hand};
use synod_raft::{
    AppendEntries, AsServer, Body, Config, Entry, Index, LastLog, Payload, Raft, RaftMessage, Term, Timer,
    Watch, invariants,
};

pub(crate) type Server = Raft<Store>;
pub(crate) type Wire = RaftMessage<Command>;
pub(crate) type Envelope = by_hand::Envelope<Wire>;

pub(crate) struct Cluster<N: AsServer<Store> = Server>(pub(crate) by_hand::Cluster<N, Watch<Store>>);

impl<N: AsServer<Store>> Deref for Cluster<N> {
    type Target = by_hand::Cluster<N, Watch<Store>>;
    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<N: AsServer<Store>> DerefMut for Cluster<N> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

impl<N: AsServer<Store>> Drop for Cluster<N> {
    fn drop(&mut self) {
        let has_leases =
            self.ids().any(|id| self.is_up(id) && self.node(id).server().settings().lease().is_some());
        assert!(std::thread::panicking() || has_leases || !self.clock_was_read(), "only leases need a clock");
    }
}

pub(crate) fn n(id: u32) -> NodeId {
    NodeId(id)
}

pub(crate) fn put(key: u64, value: i64) -> Command {
    Command::Put { key, value: Value::Number(value) }
}

pub(crate) fn get(key: u64) -> Command {
    Command::Get { key }
}

/// The response to a get of a number.
pub(crate) fn holds(value: i64) -> Output {
    Output::Value(Some(Value::Number(value)))
}

/// Returns the end of a log.
pub(crate) fn last(term: u64, index: u64) -> LastLog {
    LastLog { last_log_term: Term(term), last_log_index: Index(index) }
}

pub(crate) fn no_ops(terms: &[u64]) -> Arc<[Entry<Command>]> {
    terms.iter().map(|&term| Entry { term: Term(term), payload: Payload::NoOp }).collect()
}

/// Builds a request of round 0 with these entries, which follow entry `prev` of `prev_term`.
pub(crate) fn append_entries<C>(prev: u64, prev_term: u64, entries: Arc<[Entry<C>]>, commit: u64) -> Body<C> {
    let prev_log_index = Index(prev);
    let prev_log_term = Term(prev_term);
    let leader_commit = Index(commit);
    Body::AppendEntries(AppendEntries { prev_log_index, prev_log_term, entries, leader_commit, round: 0 })
}

impl Cluster {
    pub(crate) fn new(nodes: u32) -> Cluster {
        Cluster::with(Config::new((1..=nodes).map(NodeId)))
    }

    pub(crate) fn with(config: Config) -> Cluster {
        config.validate().expect("the configuration makes sense");
        let nodes = config.members.len() as u32;
        Cluster(by_hand::Cluster::with(config, nodes, invariants::check))
    }

    /// A cluster whose node 1 leads term 1 and has committed its first entry, as all know.
    pub(crate) fn with_leader(nodes: u32) -> Cluster {
        let mut cluster = Cluster::new(nodes);
        cluster.elect(1);
        cluster.settle(1);
        cluster
    }
}

impl<N: AsServer<Store>> Cluster<N> {
    pub(crate) fn leader(&self) -> Option<u32> {
        self.ids().find(|&id| self.is_up(id) && self.node(id).server().is_leader())
    }

    /// The terms of the node's entries, in order.
    pub(crate) fn terms(&self, id: u32) -> Vec<u64> {
        self.node(id).server().log().iter().map(|(_, entry)| entry.term.0).collect()
    }

    pub(crate) fn commit_indexes(&self) -> Vec<Index> {
        self.ids().map(|id| self.node(id).server().commit_index()).collect()
    }

    /// How many events of this name the server has noted.
    pub(crate) fn count(&self, id: u32, name: &str) -> usize {
        self.events().iter().filter(|(at, event)| *at == id && event.name() == name).count()
    }

    pub(crate) fn reboot(&mut self, id: u32) {
        self.crash(id);
        self.restart(id);
    }

    /// Makes a call, and delivers all messages.
    pub(crate) fn submit(&mut self, via: u32, client: u32, number: u64, request: N::Request) -> Caller {
        let caller = self.call(via, client, number, request);
        self.deliver();
        caller
    }

    /// Delivers a forged message.
    pub(crate) fn hand(&mut self, from: u32, to: u32, term: u64, body: Body<Command>) {
        self.0.hand(from, to, RaftMessage { term: Term(term), body });
    }

    /// Returns the messages in flight from one node to another.
    pub(crate) fn on_the_way(&self, from: u32, to: u32) -> Vec<&Body<Command>> {
        let on_link = |envelope: &&Envelope| envelope.from == n(from) && envelope.to == n(to);
        self.network.iter().filter(on_link).map(|envelope| &envelope.message.body).collect()
    }

    /// Returns the number of entries in each AppendEntries in flight from one node to another.
    pub(crate) fn appends(&self, from: u32, to: u32) -> Vec<usize> {
        let lengths = self.on_the_way(from, to).into_iter().filter_map(|body| match body {
            Body::AppendEntries(append) => Some(append.entries.len()),
            _ => None,
        });
        lengths.collect()
    }

    /// Takes the only message from one node to another off the network, so that the test can deliver it
    /// later.
    pub(crate) fn hold_back(&mut self, from: u32, to: u32) -> Wire {
        assert_eq!(self.on_the_way(from, to).len(), 1, "which message from n{from} to n{to}?");
        let on_link = |envelope: &Envelope| envelope.from == n(from) && envelope.to == n(to);
        let position = self.network.iter().position(on_link).expect("it was counted");
        self.network.remove(position).message
    }

    /// Times out the leader's quorum checks until it steps down.
    pub(crate) fn resign(&mut self, leader: u32) {
        self.isolate(leader);
        while self.node(leader).server().is_leader() {
            self.fire(leader, Timer::CheckQuorum);
        }
        self.heal();
    }

    /// Times out the others' leader, and makes the node campaign.
    pub(crate) fn campaign(&mut self, id: u32) {
        for voter in self.ids() {
            if self.is_up(voter) && self.is_armed(voter, Timer::LeaderContact) {
                self.fire(voter, Timer::LeaderContact);
            }
        }
        self.fire(id, Timer::Election);
    }

    /// Makes the node campaign, and delivers the election's messages.
    pub(crate) fn elect(&mut self, id: u32) {
        self.campaign(id);
        self.deliver();
    }

    /// Sends heartbeats until every reachable server knows the leader's commit index.
    pub(crate) fn settle(&mut self, leader: u32) {
        for _ in 0..3 {
            self.fire(leader, Timer::Heartbeat);
            self.deliver();
        }
    }
}
