//! Carries packets of nodes and clients from sending to arrival.
//!
//! A message or reply is identified by its `cause`, the number of the step that produced it, and by its index
//! among the effects of that step. Its content stays in `self.cluster`, and the packet has only a handle
//! (`Payload`), which must be delivered or freed.
//!
//! Delays are in nanoseconds.
use synod_protocol::{Caller, Loss, NodeId, PacketId, Place, Time};

use crate::cluster::{Packet, Payload};
use crate::engine::{Engine, Event};
use crate::network::Delivery;
use crate::server::{Output, Receiver};
use crate::stream::UntypedStep;

impl Engine<'_> {
    /// Sends a message or reply that has waited for its node's disk records to become durable.
    pub(crate) fn send(&mut self, id: NodeId, Output { cause, effect, to, payload, .. }: Output) {
        match to {
            Receiver::Node(to) => self.send_message(id, cause, effect, to, payload),
            Receiver::Client(caller) => self.send_answer(id, cause, effect, caller, payload),
        }
    }

    /// Emits the step in which an output leaves its node, and gives the output its packet.
    #[inline(always)]
    fn emit_sent(&mut self, id: NodeId, cause: u64, effect: u32, to: Place, payload: Payload) -> Packet {
        let packet = self.new_packet();
        self.counts.sent += 1;
        self.emit(Place::Node(id), UntypedStep::Sent { packet, to, cause, effect });
        Packet { id: packet, payload }
    }

    pub(crate) fn send_answer(
        &mut self,
        id: NodeId,
        cause: u64,
        effect: u32,
        caller: Caller,
        answer: Payload,
    ) {
        let packet = self.emit_sent(id, cause, effect, Place::Client(caller.client), answer);
        self.carry_answer(packet, caller);
    }

    pub(crate) fn send_message(
        &mut self,
        from: NodeId,
        cause: u64,
        effect: u32,
        to: NodeId,
        message: Payload,
    ) {
        let packet = self.emit_sent(from, cause, effect, Place::Node(to), message);

        if from == to {
            let at = self.now.after(self.config.network.to_self);
            self.queue.push_with(at, || Event::Message(packet, from, to));
            return;
        }

        // There is no link if the receiver is not a node of this cluster.
        let Some(link) = self.links.cuts.index_of(from, to) else {
            return self.drop_packet(packet, Loss::Down);
        };
        // A packet on a broken connection is lost.
        if self.connections.is_some() && !self.enter_connection((from, to), (cause, effect), packet) {
            return;
        }
        if self.links.cuts.is_cut_at(link) {
            return self.drop_packet(packet, Loss::Partitioned);
        }

        // The network model draws the packet's loss, delay and duplication from the link's own random state,
        // its lane.
        let mut delivery = self.links.model.delivery(&mut self.links.lanes[link]);
        if self.connections.is_some() {
            // A connection never duplicates a packet, and may retransmit a lost one.
            delivery = self.delivery_on_connection(from, to, delivery);
        }

        // Bandwidth, clogs, filters and priorities apply only in the runs that have any.
        if let Some(traffic) = &mut self.traffic {
            let is_carried = matches!(delivery, Delivery::Carried { .. });
            let interferes = is_carried && traffic.interferes(self.now, self.cluster.kind(message));
            // While a timed run is shrunk, `deviation_log` records or replaces each message's delay or loss.
            // `carry_in_traffic` consults that log, so it then gets every message.
            if interferes || self.deviation_log.is_some() {
                return self.carry_in_traffic(packet, from, to, delivery);
            }
        }
        self.carry_message(packet, delivery, || Event::Message(packet, from, to));
    }

    /// Queues the arrival of a packet as the network has decided. Returns how many copies are in flight.
    #[inline(always)]
    pub(crate) fn schedule_arrivals(
        &mut self,
        packet: Packet,
        delivery: Delivery,
        event: impl FnOnce() -> Event,
    ) -> u32 {
        match delivery {
            Delivery::Carried { after, duplicate_after: None } => {
                self.queue.push_with(Time(self.now.0 + after), event);
                1
            }
            Delivery::Carried { after, duplicate_after: Some(duplicate_after) } => {
                self.carry_both(after, duplicate_after, event())
            }
            Delivery::Lost => {
                self.drop_packet(packet, Loss::Lost);
                0
            }
        }
    }

    /// Queues the arrivals of a packet and of its copy.
    #[cold]
    fn carry_both(&mut self, after: u64, duplicate_after: u64, event: Event) -> u32 {
        self.carry_duplicate(duplicate_after, event);
        self.queue.push(Time(self.now.0 + after), event);
        2
    }

    /// Makes a copy of a packet, and queues its arrival.
    pub(crate) fn carry_duplicate(&mut self, after: u64, mut event: Event) {
        let Some(packet) = event.packet_mut() else { return };
        let duplicate = Packet { id: self.new_packet(), payload: self.cluster.copy(packet.payload) };
        self.counts.duplicated += 1;
        self.emit(Place::Network, UntypedStep::Duplicated { packet: packet.id, twin: duplicate.id });
        *packet = duplicate;
        self.queue.push(Time(self.now.0 + after), event);
    }

    /// Counts a packet that will not arrive, and emits the step that says why.
    pub(crate) fn drop_packet(&mut self, Packet { id: packet, payload }: Packet, why: Loss) {
        self.cluster.free(payload);
        match why {
            Loss::Lost => self.counts.lost += 1,
            Loss::Partitioned => self.counts.partitioned += 1,
            Loss::Down => self.counts.down += 1,
        }
        self.emit(Place::Network, UntypedStep::Dropped { packet, why });
        if self.connections.is_some() {
            self.break_connection_of(packet);
        }
    }

    /// Returns the number of a new packet. Packets are numbered in the order of their sending.
    #[inline]
    pub(crate) fn new_packet(&mut self) -> PacketId {
        self.links.next_packet += 1;
        PacketId(self.links.next_packet - 1)
    }
}
