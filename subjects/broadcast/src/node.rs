//! A server, which names, delivers, buffers and relays messages.
use alloc::{format, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Data, Effects, Node, NodeId, Stable, macros::Message};
use synod_vector_clock::{
    CausalBuffer, CausalContext, CausalMessage, ClockError, Dot, ProcessId, VersionVector,
};

use crate::{BroadcastEvent, Config, Guarantee, Log};

/// The maximum number of messages that a server relays in one packet.
const MAX_AT_ONCE: usize = 64;

/// A member of the group in which messages are broadcast.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Broadcast<M: Data> {
    id: NodeId,
    config: Config,
    /// The messages that this server has delivered. The log changes only by writing a record.
    log: Stable<Log<M>>,
    /// Messages that arrived before a dependency. A crash loses them, and other servers resend them.
    buffer: CausalBuffer<M>,
}

/// The messages between members.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
#[serde(bound = "M: Data")]
pub enum BroadcastMessage<M> {
    /// Messages that the sender of this packet has delivered, in its order.
    Messages(Vec<CausalMessage<M>>),
    /// The names of all messages that it has delivered.
    ///
    /// The receiver changes no state, so a delayed copy only causes a retransmission. A name is never reused,
    /// because a message is sent after its record is durable. A server that has lost its disk would reuse its
    /// names, so it must not rejoin.
    Has(CausalContext),
}

/// A server's only timer, which best-effort broadcast never sets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// The server sends `Has` to all others, after one to two times [`Config::exchange_interval`].
    Exchange,
}

/// The part of a server's state that is shown in traces and to observers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// The length of the log, which includes the server's own messages.
    pub delivered: u64,
    /// How many messages are buffered until earlier ones arrive.
    pub waiting: u64,
}

impl<M: Data> Broadcast<M> {
    /// Broadcasts a client's message, and returns the name that it got.
    fn broadcast(&mut self, body: &M, out: &mut Effects<Self>) -> Result<Dot, ClockError> {
        let name = self.log.names.next(process(self.id))?;
        let message = CausalMessage { from: name.process, clock: self.past(name)?, body: body.clone() };
        // The record is written first, so that the message leaves only when it is on the disk. After a crash,
        // no other message can get its name.
        self.accept(message.clone(), out)?;
        for member in self.others() {
            out.send(member, BroadcastMessage::Messages([message.clone()].into()));
        }
        Ok(name)
    }

    /// Returns the messages that must be delivered before a new one. FIFO and causal order differ in nothing
    /// else.
    fn past(&self, name: Dot) -> Result<VersionVector, ClockError> {
        let mut past = match self.config.guarantee {
            Guarantee::Causal => self.log.names.up_to().clone(),
            Guarantee::BestEffort | Guarantee::Reliable | Guarantee::Fifo => VersionVector::default(),
        };
        past.insert_up_to(name)?;
        Ok(past)
    }

    /// Buffers a new message, and delivers all messages whose dependencies are met.
    fn accept(&mut self, message: CausalMessage<M>, out: &mut Effects<Self>) -> Result<(), ClockError> {
        if self.config.guarantee < Guarantee::Fifo {
            self.deliver(message, out);
            return Ok(());
        }
        let name = message.dot();
        let waiting = self.buffer.waiting();
        self.buffer.receive(message)?;
        while let Some(next) = self.buffer.deliver() {
            self.deliver(next, out);
        }
        if self.buffer.waiting() > waiting {
            out.note(BroadcastEvent::Waits { message: name });
        }
        Ok(())
    }

    /// Delivers a message by appending it to the log.
    ///
    /// Spec: Broadcast!Send, Broadcast!Deliver
    fn deliver(&mut self, message: CausalMessage<M>, out: &mut Effects<Self>) {
        let name = message.dot();
        if name.process == process(self.id) {
            out.note(BroadcastEvent::Sent { message: name });
        } else {
            out.note(BroadcastEvent::Delivered { message: name });
        }
        self.log.write(message, out);
    }

    /// Handles a packet of messages. After a full packet, more may be missing, so the server asks again at
    /// once. If it waited for its timer, a server that was down would get only one packet per interval, and
    /// would never catch up under a higher load. If several members relay the same messages, it asks only the
    /// fastest one again.
    fn on_messages(&mut self, from: NodeId, messages: &[CausalMessage<M>], out: &mut Effects<Self>) {
        let before = self.log.messages.len();
        for message in messages {
            let accepted = match self.is_new(message) {
                Ok(true) => self.accept(message.clone(), out),
                Ok(false) => Ok(()),
                Err(why) => Err(why),
            };
            // A message that finds no room in the buffer will be passed on again.
            if let Err(why) = accepted {
                out.note(BroadcastEvent::Refused { from, why: format!("{why}") });
            }
        }
        if messages.len() >= MAX_AT_ONCE && self.log.messages.len() > before {
            out.send(from, self.has());
        }
    }

    /// Returns whether the message has not been delivered here yet. Fails if no member can have sent it.
    fn is_new(&self, message: &CausalMessage<M>) -> Result<bool, ClockError> {
        let name = message.dot();
        let sender = message.from;
        if !self.config.members.iter().any(|member| process(*member) == sender) {
            return Err(ClockError::NotAMember { process: sender });
        }
        if name.counter == 0 {
            return Err(ClockError::Uncounted { process: sender });
        }
        let is_new = !self.log.names.contains(name);
        if is_new && sender == process(self.id) {
            // This server has on its disk all messages that it sent, so another one must be using its number.
            return Err(ClockError::UsedTwice { dot: name });
        }
        Ok(is_new)
    }

    /// Relays the messages that another member lacks, including those of other senders, which may have
    /// crashed. They go in log order, so each can be delivered on arrival.
    ///
    /// Spec: Broadcast!PassOn
    fn on_has(&mut self, from: NodeId, theirs: &CausalContext, out: &mut Effects<Self>) {
        if self.config.guarantee == Guarantee::BestEffort || theirs.first_missing(&self.log.names).is_none() {
            return;
        }
        let lacking: Vec<_> = self.log.lacking_in(theirs).take(MAX_AT_ONCE).cloned().collect();
        out.note(BroadcastEvent::PassedOn { to: from, messages: lacking.len() as u64 });
        out.send(from, BroadcastMessage::Messages(lacking));
    }

    fn has(&self) -> BroadcastMessage<M> {
        BroadcastMessage::Has(self.log.names.clone())
    }

    fn set_timer(&self, out: &mut Effects<Self>) {
        if self.config.guarantee > Guarantee::BestEffort {
            let interval = self.config.exchange_interval;
            out.set_timer(Timer::Exchange, interval..interval * 2);
        }
    }

    fn others(&self) -> impl Iterator<Item = NodeId> + use<M> {
        let own = self.id;
        self.config.members.clone().into_iter().filter(move |member| *member != own)
    }
}

/// Read access for tests, invariants and views.
impl<M: Data> Broadcast<M> {
    /// Returns the ID that this server has in [`Config::members`].
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Returns the guarantee in the settings that this server booted with.
    pub fn guarantee(&self) -> Guarantee {
        self.config.guarantee
    }

    /// Returns the messages delivered here, including those from before a crash.
    pub fn log(&self) -> &Log<M> {
        &self.log
    }

    /// Returns how many messages wait for earlier ones.
    pub fn waiting(&self) -> usize {
        self.buffer.waiting()
    }
}

/// Returns the process ID in the names of this server's messages.
pub(crate) fn process(node: NodeId) -> ProcessId {
    ProcessId(node.0.into())
}

impl<M: Data> Node for Broadcast<M> {
    type Config = Config;
    type Message = BroadcastMessage<M>;
    type Timer = Timer;
    /// A client asks for this payload to be delivered to all.
    type Request = M;
    /// The name that the message got.
    type Response = Dot;
    type Event = BroadcastEvent;
    type Record = CausalMessage<M>;
    type Durable = Log<M>;
    type View = View;

    fn boot(id: NodeId, config: &Config, log: Log<M>, out: &mut Effects<Self>) -> Self {
        let buffer = CausalBuffer::after(log.names.up_to().clone(), config.most_waiting);
        let node = Broadcast { id, config: config.clone(), log: Stable::recovered(log), buffer };
        node.set_timer(out);
        node
    }

    fn on_message(&mut self, from: NodeId, message: &BroadcastMessage<M>, out: &mut Effects<Self>) {
        if !self.config.members.contains(&from) {
            let why = ClockError::NotAMember { process: process(from) };
            return out.note(BroadcastEvent::Refused { from, why: format!("{why}") });
        }
        match message {
            BroadcastMessage::Messages(messages) => self.on_messages(from, messages, out),
            BroadcastMessage::Has(theirs) => self.on_has(from, theirs, out),
        }
    }

    fn on_timer(&mut self, Timer::Exchange: Timer, out: &mut Effects<Self>) {
        for member in self.others() {
            out.send(member, self.has());
        }
        self.set_timer(out);
    }

    fn on_request(&mut self, from: Caller, body: &M, out: &mut Effects<Self>) {
        match self.broadcast(body, out) {
            Ok(name) => out.reply(from, name),
            Err(why) => {
                out.note(BroadcastEvent::Refused { from: self.id, why: format!("{why}") });
                out.redirect(from, None);
            }
        }
    }

    fn view(&self) -> View {
        View { delivered: self.log.messages.len() as u64, waiting: self.buffer.waiting() as u64 }
    }
}
