//! A scripted chain: nothing happens unless the test says so, and the invariants are checked after each step.
//!
//! It wraps the generic `by_hand::Cluster`, which holds the nodes, their disks, the messages in flight, and a
//! log of steps (`told`).
use std::ops::{Deref, DerefMut};

use synod_chain_replication::{
    Body, Chain, ChainMessage, Config, Epoch, Index, Reads, Timer, Watch, invariants,
};
use synod_kv::{Command, Output, Store, Value};
use synod_protocol::{Answer, Caller, Message, NodeId, by_hand};

pub(crate) type Server = Chain<Store>;
pub(crate) type Wire = ChainMessage<Store>;
pub(crate) type Envelope = by_hand::Envelope<Wire>;
pub(crate) type ClientAnswer = Answer<Output>;

pub(crate) struct Cluster {
    by_hand: by_hand::Cluster<Server, Watch<Store>>,
    pub(crate) config: Config,
}

impl Deref for Cluster {
    type Target = by_hand::Cluster<Server, Watch<Store>>;
    fn deref(&self) -> &Self::Target {
        &self.by_hand
    }
}

impl DerefMut for Cluster {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.by_hand
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        assert!(std::thread::panicking() || !self.clock_was_read(), "no clock is needed");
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
pub(crate) fn found(value: i64) -> ClientAnswer {
    Answer::Done(Output::Value(Some(Value::Number(value))))
}

/// The response to a write.
pub(crate) fn done() -> ClientAnswer {
    Answer::Done(Output::Done)
}

/// Servers 1 to `servers`, and the master after them.
pub(crate) fn config(servers: u32) -> Config {
    Config::new((1..=servers).map(NodeId), n(servers + 1))
}

pub(crate) fn is(envelope: &Envelope, from: u32, to: u32, kind: &str) -> bool {
    (envelope.from, envelope.to) == (n(from), n(to)) && envelope.message.kind() == kind
}

impl Cluster {
    /// Returns the chain from n1, the head, to node `servers`, the tail. The next node is the master.
    pub(crate) fn new(servers: u32) -> Cluster {
        Cluster::with(config(servers))
    }

    pub(crate) fn craq(servers: u32) -> Cluster {
        Cluster::with(Config { reads: Reads::Apportioned, ..config(servers) })
    }

    pub(crate) fn with(config: Config) -> Cluster {
        config.validate().expect("the configuration makes sense");
        let nodes = config.master.0.max(config.servers.len() as u32);
        let by_hand = by_hand::Cluster::with(config.clone(), nodes, invariants::check);
        let mut cluster = Cluster { by_hand, config };
        cluster.deliver();
        // All are alive, and the master begins to listen again.
        let master = cluster.master();
        cluster.fire(master, Timer::Detect);
        cluster.told.clear();
        cluster
    }

    /// The last server was down, and is back. The master has admitted it, and no server has heard that yet.
    pub(crate) fn admitting(config: Config) -> Cluster {
        let all = Vec::from_iter(config.servers.iter().map(|id| id.0));
        let last = config.servers.len() as u32;
        let mut cluster = Cluster::with(config);
        cluster.crash(last);
        cluster.reconfigure(&all[..all.len() - 1]);
        cluster.restart(last);
        cluster.detect(&all);
        cluster
    }

    pub(crate) fn master(&self) -> u32 {
        self.config.master.0
    }

    /// Returns the committed value of a key at this server.
    pub(crate) fn value(&self, id: u32, key: u64) -> Option<&Value> {
        self.node(id).state_machine().get(key)
    }

    /// Returns, for each server, the last index that it knows to be committed and the last index that it has
    /// stored.
    pub(crate) fn acked_and_last(&self) -> Vec<(Index, Index)> {
        self.config.servers.iter().map(|id| (self.node(id.0).acked(), self.node(id.0).last())).collect()
    }

    /// The latest configuration: its epoch, chain, and the joining server.
    pub(crate) fn decided(&self) -> (u64, Vec<u32>, Option<u32>) {
        let current = &self.node(self.master()).persistent().configurations.current;
        (current.epoch.0, current.chain.iter().map(|id| id.0).collect(), current.joining.map(|id| id.0))
    }

    /// Returns the servers of the latest chain, the head first.
    pub(crate) fn chain(&self) -> Vec<u32> {
        let (_, chain, _) = self.decided();
        chain
    }

    /// Returns the responses to this call, from any server.
    pub(crate) fn responses_to(&self, caller: Caller) -> Vec<ClientAnswer> {
        let same = |to: &Caller| (to.client, to.number) == (caller.client, caller.number);
        self.answers.iter().filter(|(to, _)| same(to)).map(|(_, answer)| answer.clone()).collect()
    }
}

/// Actions of a test.
impl Cluster {
    /// Makes a call, delivers all messages, and returns the responses.
    pub(crate) fn ask(&mut self, via: u32, client: u32, number: u64, command: Command) -> Vec<ClientAnswer> {
        let caller = self.call(via, client, number, command);
        self.deliver();
        self.responses_to(caller)
    }

    /// Delivers a forged message.
    pub(crate) fn hand(&mut self, from: u32, to: u32, epoch: u64, body: Body<Store>) {
        self.by_hand.hand(from, to, ChainMessage { epoch: Epoch(epoch), body });
    }

    pub(crate) fn deliver_kind(&mut self, from: u32, to: u32, kind: &str) -> usize {
        self.deliver_if(|envelope| is(envelope, from, to, kind))
    }

    /// Delivers the heartbeats of only these servers, and runs the master's failure detector.
    pub(crate) fn detect(&mut self, alive: &[u32]) {
        let master = self.master();
        for &id in alive {
            self.fire(id, Timer::Heartbeat);
            self.deliver_kind(id, master, "Heartbeat");
        }
        self.fire(master, Timer::Detect);
    }

    /// Runs `detect`, and delivers all messages.
    pub(crate) fn reconfigure(&mut self, alive: &[u32]) {
        self.detect(alive);
        self.deliver();
    }

    /// Runs `reconfigure`, but this server does not hear the master's decision.
    pub(crate) fn reconfigure_without_telling(&mut self, id: u32, alive: &[u32]) {
        self.detect(alive);
        self.drop_if(|envelope| envelope.to == n(id));
        self.deliver();
    }

    /// Lets the server send again what was not answered, and delivers all messages.
    pub(crate) fn resend(&mut self, id: u32) {
        self.fire(id, Timer::Resend);
        self.deliver();
    }
}
