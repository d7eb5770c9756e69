//! The network: a multiset of packets, sorted so that equal multisets are equal lists.
//!
//! A packet enters the multiset as soon as a node outputs it, although it may leave only after the node's
//! earlier disk writes (records) are durable. The model decides that lazily: the packet is pending, and a
//! crash of its sender can remove it, until it or a later output is delivered.
//!
//! On a [connection](crate::connections), each packet also has its position in the queue of its direction.
use std::{
    hash::{Hash, Hasher},
    sync::Arc,
};

use synod_protocol::{Answer, Caller, Digest, Input, Message, Node, NodeId, Place};

/// A packet in flight. All states that contain it share it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Packet<N: Node> {
    /// A node, or the client that makes a request.
    pub from: Place,
    /// A node, or the client that awaits a response.
    pub to: Place,
    /// Packets with equal addresses and contents are interchangeable.
    pub content: Content<N>,
    digest: u64,
}

/// The payload of a [`Packet`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Content<N: Node> {
    /// A message or a request for a node. Timers never cross the network.
    Input(Input<N>),
    /// A response to this call. The model sends no redirects.
    Answer(Caller, Answer<N::Response>),
}

impl<N: Node> Packet<N> {
    pub(crate) fn new(from: Place, to: Place, content: Content<N>) -> Arc<Self> {
        let mut digest = Digest::new(2);
        (from, to, &content).hash(&mut digest);
        Arc::new(Packet { from, to, digest: digest.finish(), content })
    }

    pub(crate) fn digest(&self) -> u64 {
        self.digest
    }

    /// Returns the packet's kind, as [`Message::kind`] does.
    pub fn kind(&self) -> &'static str {
        match &self.content {
            Content::Input(Input::Message(_, message)) => message.kind(),
            Content::Input(_) => "Request",
            Content::Answer(..) => "Answer",
        }
    }
}

/// Interchangeable copies of a packet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct InFlight<N: Node> {
    pub(crate) packet: Arc<Packet<N>>,
    /// How many of its sender's unsynced records must be durable before the packet leaves.
    pub(crate) awaited_records: u32,
    /// The position among the sender's pending outputs, from 1, or 0 once the packet was sent. It is tracked
    /// only if a crash chooses which outputs are sent.
    pub(crate) send_order: u32,
    /// The position in the queue of its connection, from 1, or 0 on a link without order.
    pub(crate) position: u32,
    pub(crate) copies: u32,
}

/// The packets in flight, sorted by [`InFlight::key`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Network<N: Node>(Vec<InFlight<N>>);

impl<N: Node> Default for Network<N> {
    fn default() -> Self {
        Network(Vec::new())
    }
}

impl<N: Node> Hash for Network<N> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_usize(self.0.len());
        for flight in &self.0 {
            state.write_u64(flight.packet.digest);
            state.write_u64(u64::from(flight.awaited_records) << 32 | u64::from(flight.copies));
            state.write_u64(u64::from(flight.position) << 32 | u64::from(flight.send_order));
        }
    }
}

impl<N: Node> InFlight<N> {
    /// Returns one copy of a packet that has left its sender.
    pub(crate) fn sent(packet: Arc<Packet<N>>) -> Self {
        InFlight { packet, awaited_records: 0, send_order: 0, position: 0, copies: 1 }
    }

    /// Returns whether both travel from the same sender to the same receiver.
    pub(crate) fn shares_link(&self, other: &Self) -> bool {
        (self.packet.from, self.packet.to) == (other.packet.from, other.packet.to)
    }

    fn key(&self) -> (u64, u32, u32, u32) {
        (self.packet.digest, self.position, self.awaited_records, self.send_order)
    }
}

impl<N: Node> Network<N> {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &InFlight<N>> {
        self.0.iter()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn contains(&self, packet: &Packet<N>) -> bool {
        self.0.iter().any(|flight| flight.packet.digest == packet.digest)
    }

    /// Returns one copy of each packet: the first on its connection, or else the one that waits for the
    /// fewest records, which can reach every state that the others can.
    pub(crate) fn distinct(&self) -> impl Iterator<Item = &InFlight<N>> {
        self.0.chunk_by(|a, b| a.packet.digest == b.packet.digest).map(|copies| &copies[0])
    }

    pub(crate) fn add(&mut self, flight: InFlight<N>) {
        match self.0.binary_search_by_key(&flight.key(), InFlight::key) {
            Ok(index) => self.0[index].copies += flight.copies,
            Err(index) => self.0.insert(index, flight),
        }
    }

    /// Adds a packet behind the others on its connection.
    pub(crate) fn append(&mut self, flight: InFlight<N>) {
        let ahead = self.0.iter().filter(|other| other.shares_link(&flight)).count();
        self.add(InFlight { position: ahead as u32 + 1, ..flight });
    }

    /// Removes the packets between two nodes, in both directions.
    pub(crate) fn clear_connection(&mut self, one: NodeId, other: NodeId) {
        let (one, other) = (Place::Node(one), Place::Node(other));
        let links = [(one, other), (other, one)];
        self.0.retain(|flight| !links.contains(&(flight.packet.from, flight.packet.to)));
    }

    /// Removes the packets behind a missing one, because a connection has no gaps.
    pub(crate) fn remove_behind_gaps(&mut self) {
        let before = self.0.clone();
        self.0.retain(|flight| {
            let is_ahead =
                |other: &&InFlight<N>| other.shares_link(flight) && other.position < flight.position;
            before.iter().filter(is_ahead).count() as u32 == flight.position.saturating_sub(1)
        });
    }

    /// Removes the copy of a packet that [`distinct`](Self::distinct) returns.
    pub(crate) fn remove_copy(&mut self, packet: &Packet<N>) -> Option<InFlight<N>> {
        let index = self.0.iter().position(|flight| flight.packet.digest == packet.digest)?;
        let flight = &mut self.0[index];
        flight.copies -= 1;
        let removed = InFlight { copies: 1, ..flight.clone() };
        if flight.copies == 0 {
            self.0.remove(index);
        }

        if removed.position > 0 {
            for behind in self.0.iter_mut().filter(|other| other.shares_link(&removed)) {
                behind.position -= 1;
            }
        }
        Some(removed)
    }

    /// Returns the node's pending outputs in order, each as its position and the number of records that it
    /// waits for.
    pub(crate) fn unsent(&self, sender: NodeId) -> Vec<(u32, u32)> {
        let mut outputs = Vec::new();
        for flight in &self.0 {
            if flight.send_order > 0 && flight.packet.from == Place::Node(sender) {
                outputs.push((flight.send_order, flight.awaited_records));
            }
        }
        sorted(outputs)
    }

    pub(crate) fn retain(&mut self, keep: impl FnMut(&InFlight<N>) -> bool) {
        self.0.retain(keep);
    }

    /// Marks an output as sent. Its `awaited_records` are thus durable, and all outputs up to `send_order`
    /// were sent.
    pub(crate) fn mark_sent(&mut self, sender: NodeId, awaited_records: u32, send_order: u32) {
        if awaited_records == 0 && send_order == 0 {
            return;
        }

        // Both numbers count from the sender's first pending record or output, so they shift down.
        for flight in self.0.iter_mut().filter(|flight| flight.packet.from == Place::Node(sender)) {
            flight.awaited_records = flight.awaited_records.saturating_sub(awaited_records);
            flight.send_order = flight.send_order.saturating_sub(send_order);
        }
        self.sort_and_merge();
    }

    /// Marks all outputs as sent, once no further crash is possible.
    pub(crate) fn mark_all_sent(&mut self) {
        for flight in &mut self.0 {
            flight.awaited_records = 0;
            flight.send_order = 0;
        }
        self.sort_and_merge();
    }

    /// Makes this a copy of `other`, in the memory that it has.
    pub(crate) fn reset_to(&mut self, other: &Self) {
        self.0.clear();
        self.0.extend_from_slice(&other.0);
    }

    pub(crate) fn unshare(&mut self) {
        for flight in &mut self.0 {
            flight.packet = Arc::new(Packet::clone(&flight.packet));
        }
    }

    fn sort_and_merge(&mut self) {
        // Insertion sort is enough: the packets are few, and only those of one sender are out of order. The
        // standard sort is longer than this file, and would be compiled for each algorithm.
        for index in 1..self.0.len() {
            let mut at = index;
            while at > 0 && self.0[at].key() < self.0[at - 1].key() {
                self.0.swap(at, at - 1);
                at -= 1;
            }
        }

        self.0.dedup_by(|later, earlier| {
            let is_same_key = later.key() == earlier.key();
            if is_same_key {
                earlier.copies += later.copies;
            }
            is_same_key
        });
    }
}

fn sorted(mut outputs: Vec<(u32, u32)>) -> Vec<(u32, u32)> {
    outputs.sort_unstable();
    outputs
}
