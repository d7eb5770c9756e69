//! A node: a server of the chain, or one of the masters. Its messages, records, timers and events are those
//! of the two crates, in an enum each.
use std::ops::Range;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod_chain_replication::{self as chain, Ask, Chain, ChainEvent, ChainMessage, Configurations, Epoch};
use synod_kv::{Command, Output, Store};
use synod_protocol::{
    Caller, Durable, Effect, Effects, Node, NodeId,
    macros::{Event, Message},
};
use synod_raft::{self as raft, Raft, RaftEvent, RaftMessage};

use super::master::Master;

/// The name by which a server of the chain knows its master. It stands for all masters, and is no node's
/// name.
pub const MASTER: NodeId = NodeId(0);

/// The masters are the first nodes, and the chain is made of the others.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    pub masters: raft::Config,
    pub chain: chain::Config,
}

impl Config {
    pub fn is_master(&self, id: NodeId) -> bool {
        self.masters.members.contains(&id)
    }

    /// How long a master waits before it checks again which servers have been silent.
    pub(super) fn detection(&self) -> Range<Duration> {
        let interval = self.chain.detection_interval;
        interval..interval + interval / 10 + Duration::from_nanos(1)
    }
}

/// A node of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[allow(clippy::large_enum_variant, reason = "there are a handful of nodes")]
pub enum ChainRaftNode {
    Master(Master),
    Link(Link),
}

/// A server of the chain. It sends each message for its master to all masters, and the one that leads
/// answers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Link {
    pub(super) chain: Chain<Store>,
    config: Config,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub enum Message {
    /// A message between two masters.
    Raft(#[message(nested)] RaftMessage<Ask>),
    /// A message between two chain servers, or between a chain server and a master.
    Chain(#[message(nested)] ChainMessage<Store>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    Raft(raft::Timer),
    Chain(chain::Timer),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum Event {
    Raft(#[event(nested)] RaftEvent),
    Chain(#[event(nested)] ChainEvent),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Record {
    Raft(raft::Record<Ask>),
    Chain(chain::Record<Store>),
}

/// A node's durable state. One of the two parts stays empty, because a master is not in the chain, and a
/// server does not run Raft.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Disk {
    pub(super) raft: raft::Persistent<Ask>,
    pub(crate) chain: chain::Persistent<Store>,
}

impl Durable for Disk {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Raft(record) => self.raft.apply(record),
            Record::Chain(record) => self.chain.apply(record),
        }
    }

    /// Only a server's state is large.
    fn split(&self) -> Option<(Disk, Vec<Record>)> {
        let (chain, records) = self.chain.split()?;
        Some((Disk { raft: self.raft.clone(), chain }, records.into_iter().map(Record::Chain).collect()))
    }
}

/// The observable state of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum View {
    /// A master's view, with the latest epoch that it knows to be decided.
    Master(raft::View, Epoch),
    Link(chain::View),
}

impl Node for ChainRaftNode {
    type Config = Config;
    type Message = Message;
    type Timer = Timer;
    type Request = Command;
    type Response = Output;
    type Event = Event;
    type Record = Record;
    type Durable = Disk;
    type View = View;

    const THRESHOLDS: &'static [(&'static str, usize)] = Chain::<Store>::THRESHOLDS;

    fn boot(id: NodeId, config: &Config, disk: Disk, out: &mut Effects<Self>) -> Self {
        if config.is_master(id) {
            return ChainRaftNode::Master(Master::boot(id, config, disk.raft, out));
        }
        let translate = |effect, out: &mut Effects<Self>| forward_chain_effect(config, effect, out);
        let chain = out.nest(|inner| Chain::boot(id, &config.chain, disk.chain, inner), translate);
        ChainRaftNode::Link(Link { chain, config: config.clone() })
    }

    fn on_message(&mut self, from: NodeId, message: &Message, out: &mut Effects<Self>) {
        match (self, message) {
            (ChainRaftNode::Master(master), Message::Raft(message)) => master.on_raft(from, message, out),
            (ChainRaftNode::Master(master), Message::Chain(message)) => master.on_chain(from, message, out),
            // No real node has this id, and the server must not take the sender for its master.
            (ChainRaftNode::Link(_), Message::Chain(_)) if from == MASTER => {
                out.note(Event::Chain(ChainEvent::IgnoredNonsense { from }));
            }
            (ChainRaftNode::Link(link), Message::Chain(message)) => {
                let from = if link.config.is_master(from) { MASTER } else { from };
                link.run(out, |chain, out| chain.on_message(from, message, out));
            }
            (ChainRaftNode::Link(_), Message::Raft(_)) => {
                out.note(Event::Chain(ChainEvent::IgnoredNonsense { from }));
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match (self, timer) {
            (ChainRaftNode::Master(master), Timer::Raft(timer)) => master.on_raft_timer(timer, out),
            (ChainRaftNode::Master(master), Timer::Chain(_)) => master.on_detect(out),
            (ChainRaftNode::Link(link), Timer::Chain(timer)) => {
                link.run(out, |chain, out| chain.on_timer(timer, out));
            }
            (ChainRaftNode::Link(_), Timer::Raft(_)) => {}
        }
    }

    fn on_request(&mut self, from: Caller, command: &Command, out: &mut Effects<Self>) {
        match self {
            ChainRaftNode::Master(master) => out.redirect(from, master.whom_to_ask(command)),
            ChainRaftNode::Link(link) => link.run(out, |chain, out| chain.on_request(from, command, out)),
        }
    }

    fn view(&self) -> View {
        match self {
            ChainRaftNode::Master(master) => View::Master(master.raft().view(), master.epoch()),
            ChainRaftNode::Link(link) => View::Link(link.chain.view()),
        }
    }
}

impl ChainRaftNode {
    pub fn chain(&self) -> Option<&Chain<Store>> {
        match self {
            ChainRaftNode::Link(link) => Some(&link.chain),
            ChainRaftNode::Master(_) => None,
        }
    }

    pub fn master(&self) -> Option<&Raft<Configurations>> {
        match self {
            ChainRaftNode::Master(master) => Some(master.raft()),
            ChainRaftNode::Link(_) => None,
        }
    }
}

impl Link {
    /// Runs one step of the embedded chain server, and passes its effects on as this node's.
    fn run(
        &mut self,
        out: &mut Effects<ChainRaftNode>,
        step: impl FnOnce(&mut Chain<Store>, &mut Effects<Chain<Store>>),
    ) {
        let Link { chain, config } = self;
        out.nest(|inner| step(chain, inner), |effect, out| forward_chain_effect(config, effect, out));
    }
}

/// Translates an effect of a chain server. A message to its master goes to all masters.
fn forward_chain_effect(config: &Config, effect: Effect<Chain<Store>>, out: &mut Effects<ChainRaftNode>) {
    if let Effect::Send(MASTER, message) = effect {
        for &master in &config.masters.members {
            out.send(master, Message::Chain(message.clone()));
        }
    } else {
        let reply = out.push_mapped(effect, Message::Chain, Timer::Chain, Record::Chain, Event::Chain);
        out.push_reply(reply);
    }
}
