//! Reliable FIFO channels over links that lose, duplicate and reorder.
//!
//! A [`Link`] is one node's end of its channels to and from all others. The sender numbers each message,
//! persists it, and retransmits it until it is acknowledged. The receiver keeps arriving messages in memory.
//! The receiver records and acknowledges a message only when the message is [taken](Link::take), so a crash
//! cannot lose one that the sender has already discarded.
//!
//! | guarantee | reason |
//! |---|---|
//! | a message is taken at most once | its number is on the receiver's disk before the acknowledgement leaves |
//! | it can be taken eventually, if both nodes restart and packets get through | it stays on the sender's disk until then |
//! | [`next`](Link::next) names messages in the order in which they were sent | it names only the lowest number that was not taken |
//! | a receiver holds at most [`window`](Config::window) messages of one sender | the sender keeps later ones back, and the receiver refuses them |
//!
//! # Within another node
//!
//! A node that takes a message changes its own state, and may send others. A crash must keep all of that or
//! none of it, so [`atomically`] combines the link's records and the outer node's into one. If channels need
//! not survive a crash, as with TCP, the node uses [`Effects::nest`] and drops the records. It must then
//! distinguish the packets of its incarnations itself.
//!
//! # What is left out
//!
//! The retransmission timeout is fixed, and a sender's backlog has no limit. A node that lost its disk cannot
//! use its channels again.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    string::String,
    vec::Vec,
};
use core::time::Duration;

use serde::{Deserialize, Serialize};

use crate::{Caller, Data, Durable, Effect, Effects, Event, Message, Node, NodeId, Stable};

/// One node's end of its channels.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Link<M> {
    config: Config,
    ends: Stable<Ends<M>>,
    /// Messages that have arrived and were not taken, by sender and number. A crash loses them, and the
    /// sender retransmits them.
    arrived: BTreeMap<(NodeId, u64), M>,
}

/// The settings of a link. Both ends must have the same ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// How many messages may be in flight to one node, counted from the first one that it has not
    /// acknowledged.
    pub window: u32,
    /// The retransmission timeout. If the oldest message stays unacknowledged for one to two times this long,
    /// the sender retransmits the whole window.
    pub resend_after: Duration,
}

impl Default for Config {
    fn default() -> Self {
        Config { window: 16, resend_after: Duration::from_millis(100) }
    }
}

impl Config {
    /// # Errors
    /// Explains why no message would get through with these settings.
    pub fn validate(&self) -> Result<(), String> {
        match self {
            Config { window: 0, .. } => Err("link.window must be at least 1".into()),
            _ if self.resend_after.is_zero() => Err("link.resend_after must be above 0".into()),
            _ => Ok(()),
        }
    }
}

/// The two ends send each other these packets. The messages of a channel are numbered from 1.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Packet<M> {
    /// Carries one message.
    Data {
        /// The sequence number of the message.
        number: u64,
        /// The message.
        body: M,
    },
    /// Acknowledges that the message with this number was taken durably. A delayed acknowledgement cannot be
    /// mistaken for that of another message, because the sender persists each number before sending it. Only
    /// a lost disk would make it reuse a number, and a link does not survive that.
    Ack {
        /// The sequence number of the acknowledged message.
        number: u64,
    },
}

/// The retransmission timer for messages to this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Resend(pub NodeId);

/// One change of the [`Ends`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Record<M> {
    /// This node has accepted a message for sending.
    Sent {
        /// The receiver.
        to: NodeId,
        /// The sequence number of the message.
        number: u64,
        /// The message, which is kept for retransmission.
        body: M,
    },
    /// This node has delivered a message, and will ignore its duplicates.
    Taken {
        /// The sender.
        from: NodeId,
        /// The sequence number of the message.
        number: u64,
    },
    /// The receiver has acknowledged a message.
    Acknowledged {
        /// The receiver.
        by: NodeId,
        /// The sequence number of the message.
        number: u64,
    },
}

/// The durable state of a link.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Ends<M> {
    outgoing: BTreeMap<NodeId, Outgoing<M>>,
    taken: BTreeMap<NodeId, Taken>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Outgoing<M> {
    sent: u64,
    unacknowledged: BTreeMap<u64, M>,
}

/// The sequence numbers that were taken: all up to `up_to`, and those in `beyond`, which were taken out of
/// order and lie within one window of it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Taken {
    up_to: u64,
    beyond: BTreeSet<u64>,
}

/// The events of a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum LinkEvent {
    /// A message has arrived before an earlier one.
    Overtook {
        /// The sender.
        from: NodeId,
        /// The sequence number of the message that arrived early.
        number: u64,
    },
    /// The link has retransmitted some messages.
    Resent {
        /// The receiver.
        to: NodeId,
        /// How many messages were retransmitted.
        messages: u64,
    },
    /// A packet was ignored, because no sender that keeps to the window can have caused it.
    OutsideWindow {
        /// The sender of the packet.
        from: NodeId,
        /// The sequence number in the packet.
        number: u64,
    },
}

/// A client's request to a standalone link. A retried call is executed again.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Request<M> {
    /// Sends a message. The response is `None`.
    Send {
        /// The receiver.
        to: NodeId,
        /// The message.
        body: M,
    },
    /// Takes the next message from this sender. The response is that message, if it has arrived.
    Take {
        /// The sender.
        from: NodeId,
    },
}

impl<M: Message> Link<M> {
    /// Persists the message, and sends it as soon as the window has room for it.
    pub fn send(&mut self, to: NodeId, body: M, out: &mut Effects<Self>) {
        let number = self.sent(to) + 1;
        let was_idle = self.oldest(to).is_none();
        self.ends.write(Record::Sent { to, number, body }, out);
        self.transmit(to, number, out);
        if was_idle {
            self.update_timer(to, out);
        }
    }

    /// Returns the next message from this sender in FIFO order, with its number, if it has arrived.
    pub fn next(&self, from: NodeId) -> Option<(u64, &M)> {
        self.arrived(from).next().filter(|(number, _)| *number == self.taken_up_to(from) + 1)
    }

    /// Returns all messages of this sender that have arrived and were not taken, for a receiver that needs no
    /// order.
    pub fn arrived(&self, from: NodeId) -> impl Iterator<Item = (u64, &M)> {
        self.arrived.range((from, 0)..=(from, u64::MAX)).map(|((_, number), body)| (*number, body))
    }

    /// Durably consumes a message that has arrived. Only then is it acknowledged, so a receiver that takes
    /// nothing blocks its sender.
    pub fn take(&mut self, from: NodeId, number: u64, out: &mut Effects<Self>) -> Option<M> {
        let body = self.arrived.remove(&(from, number))?;
        self.ends.write(Record::Taken { from, number }, out);
        out.send(from, Packet::Ack { number });
        Some(body)
    }

    /// Returns how many messages were ever sent to this node.
    pub fn sent(&self, to: NodeId) -> u64 {
        self.ends.outgoing.get(&to).map_or(0, |outgoing| outgoing.sent)
    }

    /// Returns whether the message with this sequence number from this sender has been delivered.
    pub fn has_taken(&self, from: NodeId, number: u64) -> bool {
        let Some(taken) = self.ends.taken.get(&from) else { return false };
        number <= taken.up_to || taken.beyond.contains(&number)
    }

    /// Returns the number of unacknowledged messages to all nodes.
    pub fn unacknowledged(&self) -> u64 {
        self.ends.outgoing.values().map(|outgoing| outgoing.unacknowledged.len() as u64).sum()
    }

    fn on_data(&mut self, from: NodeId, number: u64, body: &M, out: &mut Effects<Self>) {
        let up_to = self.taken_up_to(from);
        // The sender's window begins at its oldest unacknowledged message, which is at most `up_to + 1`. So a
        // correct sender never sends a number beyond this bound.
        if number == 0 || number > up_to + u64::from(self.config.window) {
            return out.note(LinkEvent::OutsideWindow { from, number });
        }
        if self.has_taken(from, number) {
            // The message is a duplicate, so the first acknowledgement may have been lost. Like that one,
            // this acknowledgement leaves only after the `Taken` record is durable.
            return out.send(from, Packet::Ack { number });
        }

        let is_here = |earlier| self.has_taken(from, earlier) || self.arrived.contains_key(&(from, earlier));
        if !is_here(number) && !(up_to + 1..number).all(is_here) {
            out.note(LinkEvent::Overtook { from, number });
        }
        self.arrived.entry((from, number)).or_insert_with(|| body.clone());
    }

    fn on_ack(&mut self, by: NodeId, number: u64, out: &mut Effects<Self>) {
        let oldest = self.oldest(by);
        let end = self.window_end(by);
        // No message with this number can have been transmitted yet.
        if number >= end || number > self.sent(by) {
            return out.note(LinkEvent::OutsideWindow { from: by, number });
        }
        let Some(outgoing) = self.ends.outgoing.get(&by) else { return };
        // Ignore a duplicate acknowledgement.
        if !outgoing.unacknowledged.contains_key(&number) {
            return;
        }

        self.ends.write(Record::Acknowledged { by, number }, out);
        // Only the acknowledgement of the oldest message moves the window.
        if oldest == Some(number) {
            self.transmit(by, end, out);
            self.update_timer(by, out);
        }
    }

    /// Sends the messages in the window from this number on, and returns their count.
    fn transmit(&self, to: NodeId, first: u64, out: &mut Effects<Self>) -> u64 {
        let Some(outgoing) = self.ends.outgoing.get(&to) else { return 0 };
        let end = self.window_end(to);
        let mut messages = 0;
        for (&number, body) in outgoing.unacknowledged.range(first.min(end)..end) {
            out.send(to, Packet::Data { number, body: body.clone() });
            messages += 1;
        }
        messages
    }

    /// Keeps the timer armed exactly while a message is unacknowledged.
    fn update_timer(&self, to: NodeId, out: &mut Effects<Self>) {
        let after = self.config.resend_after;
        match self.oldest(to) {
            Some(_) => out.set_timer(Resend(to), after..after.saturating_mul(2)),
            None => out.cancel_timer(Resend(to)),
        }
    }

    fn oldest(&self, to: NodeId) -> Option<u64> {
        self.ends.outgoing.get(&to)?.unacknowledged.keys().next().copied()
    }

    /// Returns the first number that may not be sent yet.
    fn window_end(&self, to: NodeId) -> u64 {
        self.oldest(to).unwrap_or_else(|| self.sent(to) + 1) + u64::from(self.config.window)
    }

    fn taken_up_to(&self, from: NodeId) -> u64 {
        self.ends.taken.get(&from).map_or(0, |taken| taken.up_to)
    }
}

/// Runs a link within another node, and writes one record for all that it did.
///
/// `record` combines the link's records into one record of the outer node, or returns `None` if there is
/// nothing to write. That record is written before the link's other effects, which `translate` then gets in
/// their order. The outer node's [`Durable::apply`] hands the link's records to its [`Ends`].
pub fn atomically<N: Node, M: Message, T>(
    out: &mut Effects<N>,
    run: impl FnOnce(&mut Effects<Link<M>>) -> T,
    record: impl FnOnce(Vec<Record<M>>) -> Option<N::Record>,
    mut translate: impl FnMut(Effect<Link<M>>, &mut Effects<N>),
) -> T {
    let mut records = Vec::new();
    let mut others = Vec::new();
    let result = out.nest(run, |effect, _| match effect {
        Effect::Persist(record) => records.push(record),
        effect => others.push(effect),
    });

    if let Some(record) = record(records) {
        out.persist(record);
    }
    for effect in others {
        translate(effect, out);
    }
    result
}

impl<M: Message> Node for Link<M> {
    type Config = Config;
    type Message = Packet<M>;
    type Timer = Resend;
    type Request = Request<M>;
    type Response = Option<M>;
    type Event = LinkEvent;
    type Record = Record<M>;
    type Durable = Ends<M>;
    /// How many messages are not acknowledged.
    type View = u64;

    fn boot(_: NodeId, config: &Config, ends: Ends<M>, out: &mut Effects<Self>) -> Self {
        let link = Link { config: *config, ends: Stable::recovered(ends), arrived: BTreeMap::new() };
        // Timers do not survive a crash, and packets may have been lost with it, so retransmit each window.
        for &to in link.ends.outgoing.keys() {
            if link.transmit(to, 0, out) > 0 {
                link.update_timer(to, out);
            }
        }
        link
    }

    fn on_message(&mut self, from: NodeId, packet: &Packet<M>, out: &mut Effects<Self>) {
        match packet {
            Packet::Data { number, body } => self.on_data(from, *number, body, out),
            Packet::Ack { number } => self.on_ack(from, *number, out),
        }
    }

    fn on_timer(&mut self, Resend(to): Resend, out: &mut Effects<Self>) {
        let messages = self.transmit(to, 0, out);
        if messages > 0 {
            out.note(LinkEvent::Resent { to, messages });
            self.update_timer(to, out);
        }
    }

    fn on_request(&mut self, caller: Caller, request: &Request<M>, out: &mut Effects<Self>) {
        let taken = match request {
            Request::Send { to, body } => {
                self.send(*to, body.clone(), out);
                None
            }
            Request::Take { from } => {
                let next = self.next(*from).map(|(number, _)| number);
                next.and_then(|number| self.take(*from, number, out))
            }
        };
        out.reply(caller, taken);
    }

    fn view(&self) -> u64 {
        self.unacknowledged()
    }
}

impl<M> Default for Ends<M> {
    fn default() -> Self {
        Ends { outgoing: BTreeMap::new(), taken: BTreeMap::new() }
    }
}

impl<M: Data> Durable for Ends<M> {
    type Record = Record<M>;

    fn apply(&mut self, record: &Record<M>) {
        match record {
            Record::Sent { to, number, body } => {
                let unused = || Outgoing { sent: 0, unacknowledged: BTreeMap::new() };
                let outgoing = self.outgoing.entry(*to).or_insert_with(unused);
                outgoing.sent = outgoing.sent.max(*number);
                outgoing.unacknowledged.insert(*number, body.clone());
            }
            Record::Taken { from, number } => {
                let taken = self.taken.entry(*from).or_default();
                taken.beyond.insert(*number);
                while taken.beyond.remove(&(taken.up_to + 1)) {
                    taken.up_to += 1;
                }
            }
            Record::Acknowledged { by, number } => {
                if let Some(outgoing) = self.outgoing.get_mut(by) {
                    outgoing.unacknowledged.remove(number);
                }
            }
        }
    }
}

/// A packet has the kind of the message in it, so that a scenario can lose the messages of one kind.
impl<M: Message> Message for Packet<M> {
    fn kind(&self) -> &'static str {
        match self {
            Packet::Data { body, .. } => body.kind(),
            Packet::Ack { .. } => "Ack",
        }
    }
}

impl Event for LinkEvent {
    fn name(&self) -> &'static str {
        match self {
            LinkEvent::Overtook { .. } => "overtook",
            LinkEvent::Resent { .. } => "resent",
            LinkEvent::OutsideWindow { .. } => "outside_window",
        }
    }

    fn action(&self) -> Option<&'static str> {
        None
    }
}
