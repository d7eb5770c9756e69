//! The state of a node, and the dispatch of its inputs.
use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Data, Effects, Node, NodeId, Stable};

use super::{BrachaEvent, BrachaMessage, Config, Flaw, Log, Name, Record, rounds::Round};

/// A node that broadcasts values of the type `V`, and takes part in the broadcasts of all other nodes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Bracha<V: Data> {
    pub(super) id: NodeId,
    pub(super) config: Config,
    pub(super) log: Stable<Log<V>>,
    /// The votes of other nodes in open broadcasts. A crash loses them, and their senders repeat them.
    pub(super) votes: BTreeMap<Name, BTreeMap<(Round, NodeId), V>>,
    /// For each sender, the highest broadcast number that another node claims to have delivered, or has used
    /// beyond this node's window. A false claim only costs messages.
    pub(super) claimed: BTreeMap<NodeId, u64>,
    /// The clients that wait for broadcasts of this node.
    pub(super) callers: BTreeMap<Name, Caller>,
}

/// A node's only timer, which fires after one to two times [`Config::resend_interval`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// The node sends `Has`, so that the others repeat what it lacks.
    Resend,
}

/// Counts the broadcasts in which a node has reached each round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// The size of [`Log::echoed`], which includes the node's own broadcasts.
    pub echoed: usize,
    /// The size of [`Log::ready`]. A broadcast still counts after its delivery.
    pub ready: usize,
    /// The size of [`Log::delivered`], over all senders.
    pub delivered: usize,
}

impl<V: Data> Bracha<V> {
    /// Returns this node's ID, which is the `sender` in the names of its broadcasts.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Returns this node's own votes and deliveries, which survive a crash.
    pub fn log(&self) -> &Log<V> {
        &self.log
    }

    /// Returns the number of undelivered broadcasts for which this node keeps votes.
    pub fn open(&self) -> usize {
        self.votes.len()
    }

    pub(super) fn tell_others(&self, message: &BrachaMessage<V>, out: &mut Effects<Self>) {
        for other in (1..=self.config.nodes).map(NodeId).filter(|other| *other != self.id) {
            out.send(other, message.clone());
        }
    }
}

impl<V: Data> Node for Bracha<V> {
    type Config = Config;
    type Message = BrachaMessage<V>;
    type Timer = Timer;
    /// A client asks for a value to be broadcast.
    type Request = V;
    /// The node answers with the name of the broadcast, when it has delivered the value itself.
    type Response = Name;
    type Event = BrachaEvent<V>;
    type Record = Record<V>;
    type Durable = Log<V>;
    type View = View;

    fn boot(id: NodeId, config: &Config, log: Log<V>, out: &mut Effects<Self>) -> Self {
        let (votes, claimed, callers) = Default::default();
        let node =
            Bracha { id, config: config.clone(), log: Stable::recovered(log), votes, claimed, callers };
        node.set_timer(out);
        node
    }

    fn on_message(&mut self, from: NodeId, message: &BrachaMessage<V>, out: &mut Effects<Self>) {
        // A node counts its own votes from its log, so a message in its own name would count twice.
        if !self.config.has(from) || from == self.id {
            return out.note(BrachaEvent::Ignored { from, flaw: Flaw::Stranger });
        }
        let (round, name, value) = match message {
            BrachaMessage::Send { number, value } => (None, Name { sender: from, number: *number }, value),
            BrachaMessage::Echo { name, value } => (Some(Round::Echo), *name, value),
            BrachaMessage::Ready { name, value } => (Some(Round::Ready), *name, value),
            BrachaMessage::Has(done) => return self.on_has(from, done, out),
        };
        // The window limits each sender's undelivered broadcasts, so that a Byzantine node cannot fill this
        // node's memory. The node still notes the number, so that it can catch up later.
        if !self.config.has(name.sender) || !self.is_in_window(name) {
            self.hear_of(name);
            return out.note(BrachaEvent::Ignored { from, flaw: Flaw::OutsideWindow });
        }
        match round {
            None => self.on_send(name, value, out),
            Some(round) => self.on_vote(from, round, name, value, out),
        }
        self.try_ready(name, value, out);
        self.try_deliver(name, value, out);
    }

    fn on_timer(&mut self, Timer::Resend: Timer, out: &mut Effects<Self>) {
        // Announces how far this node has delivered each sender's broadcasts, so that the others resend what
        // it lacks.
        self.tell_others(&BrachaMessage::Has(self.log.done.clone()), out);
        self.set_timer(out);
    }

    fn on_request(&mut self, from: Caller, value: &V, out: &mut Effects<Self>) {
        let is_same_call = |caller: &Caller| (caller.client, caller.number) == (from.client, from.number);
        if self.callers.values().any(is_same_call) {
            return;
        }
        // A sender echoes each of its own broadcasts, so its last such echo has the last number that it used.
        let last = self.log.echoed.after(self.id, 0).next_back().map_or(0, |(name, _)| name.number);
        let name = Name { sender: self.id, number: last + 1 };
        if !self.is_in_window(name) {
            return out.redirect(from, None);
        }
        self.callers.insert(name, from);
        self.broadcast(name, value, out);
    }

    fn view(&self) -> View {
        let Log { echoed, ready, delivered, .. } = &*self.log;
        View { echoed: echoed.count(), ready: ready.count(), delivered: delivered.count() }
    }
}
