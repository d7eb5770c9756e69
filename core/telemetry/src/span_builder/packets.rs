//! The part of [`SpanBuilder`] that follows packets.
//!
//! A packet's `Producer` span lasts from its sending to its delivery or loss, and the receiving step is its
//! child.
//!
//! When the run ends, each call and each leader change also gets a summary trace, with one span for each
//! request and its reply. The names for those spans, such as `vote`, are collected in `summary_input`.
use synod_protocol::{Loss, Node, NodeId, PacketId};

use super::{BuildSpansError, SpanBuilder, SpanIndex};
use crate::{
    attribute::{Attribute, key},
    narrator::RootOwner,
    span::{Kind, Link, Span, SpanId},
};

/// A packet in flight.
#[derive(Clone, Copy, Debug)]
pub(super) struct Packet {
    pub(super) producer: SpanIndex,
    pub(super) duplicate: bool,
}

impl<N: Node> SpanBuilder<'_, N> {
    /// Begins the span of the output that step `cause` queued as its effect number `effect`.
    pub(super) fn on_sent(
        &mut self,
        node: NodeId,
        packet: PacketId,
        cause: u64,
        effect: u32,
    ) -> Result<(), BuildSpansError> {
        let waiting = self.outputs.get_mut(&node).and_then(|outputs| outputs.remove(&(cause, effect)));
        let current_step = self.number;
        let unknown = BuildSpansError::UnknownOutput { step: current_step, cause, effect };
        // A long recording skips steps, so placeholders stand in for the outputs and packets of those.
        let output = waiting.or_else(|| self.placeholder_output()).ok_or(unknown)?;

        // The span of the step that queued the output lasts at least until the output leaves.
        self.traces.extend(output.cause, self.now);
        let producer = self.begin_packet_span(
            packet,
            output.trace,
            RootOwner::Node(node),
            output.name,
            output.parent,
            output.attributes,
        );
        self.traces.span_mut(producer).links = output.links;
        if let Some(request_kind) = output.request_kind {
            self.summary_input.request_kinds.insert(self.traces.id(producer), request_kind);
        }
        Ok(())
    }

    /// Begins a packet's span in the trace with the index `trace`. `from` is the sender: a `RootOwner`
    /// selects the OpenTelemetry service of one node, of all clients, or of the network.
    pub(super) fn begin_packet_span(
        &mut self,
        packet: PacketId,
        trace: usize,
        from: RootOwner,
        name: String,
        parent: SpanId,
        attributes: Vec<Attribute>,
    ) -> SpanIndex {
        let service = self.service(from);
        let mut span = Span::new(self.traces.ids.packet(packet), name, service, Kind::Producer, self.now);
        span.parent = Some(parent);
        span.attributes = attributes;
        span.attributes.push(Attribute::new(key::PACKET, packet.0));
        let producer = self.traces.add(trace, span);
        self.packets.insert(packet, Packet { producer, duplicate: false });
        producer
    }

    /// Ends a delivered packet's span, and adds the receiving step.
    pub(super) fn on_arrived(
        &mut self,
        packet: PacketId,
        receiver: RootOwner,
        kind: &str,
    ) -> Result<SpanIndex, BuildSpansError> {
        let Packet { producer, duplicate } = self.end_packet_span(packet, "delivered")?;
        let sent = self.traces.id(producer);
        let step = self.add_step(producer.trace, receiver, format!("{kind} handle"), sent, Kind::Consumer);
        if duplicate {
            self.traces.span_mut(step).attributes.push(Attribute::new(key::DUPLICATE, true));
        }
        Ok(step)
    }

    pub(super) fn on_dropped(&mut self, packet: PacketId, why: Loss) -> Result<(), BuildSpansError> {
        let Packet { producer, .. } = self.end_packet_span(packet, "dropped")?;
        let span = self.traces.span_mut(producer);
        span.error = Some(format!("dropped: {why}"));
        span.attributes.push(Attribute::new(key::LOST, true));
        span.attributes.push(Attribute::new(key::ERROR_TYPE, loss_name(why)));
        Ok(())
    }

    /// Adds the span of a duplicate, which has the same cause as the original, but its own fate.
    pub(super) fn on_duplicated(&mut self, packet: PacketId, copy: PacketId) -> Result<(), BuildSpansError> {
        let known = self.packets.get(&packet).copied();
        let known = known.or_else(|| self.placeholder_packet(packet)).ok_or(self.unknown_packet(packet))?;
        self.packets.insert(packet, known);
        let original = known.producer;
        let mut span = self.traces.span(original).clone();
        span.id = self.traces.ids.packet(copy);
        span.start = self.now;
        span.end = self.now;
        span.attributes.retain(|attribute| ![key::PACKET, key::DUPLICATE].contains(&&*attribute.key));
        span.attributes.push(Attribute::new(key::PACKET, copy.0));
        span.attributes.push(Attribute::new(key::DUPLICATE, true));
        if let Some(request_kind) = self.summary_input.request_kinds.get(&self.traces.id(original)) {
            self.summary_input.request_kinds.insert(span.id, request_kind);
        }
        let producer = self.traces.add(original.trace, span);
        self.packets.insert(copy, Packet { producer, duplicate: true });
        Ok(())
    }

    /// Ends a packet's span.
    fn end_packet_span(&mut self, packet: PacketId, fate: &'static str) -> Result<Packet, BuildSpansError> {
        let known = self.packets.remove(&packet);
        let ended = known.or_else(|| self.placeholder_packet(packet)).ok_or(self.unknown_packet(packet))?;
        self.traces.extend(ended.producer, self.now);
        self.traces.span_mut(ended.producer).attributes.push(Attribute::new(key::FATE, fate));
        Ok(ended)
    }

    pub(super) fn link_to_packet(&self, packet: PacketId) -> Option<Link> {
        Some(self.traces.link(self.packets.get(&packet)?.producer))
    }

    fn unknown_packet(&self, packet: PacketId) -> BuildSpansError {
        BuildSpansError::UnknownPacket { step: self.number, packet: packet.0 }
    }
}

/// Returns the value of `error.type` for a dropped packet.
pub(crate) fn loss_name(why: Loss) -> &'static str {
    match why {
        Loss::Lost => "lost",
        Loss::Partitioned => "partitioned",
        Loss::Down => "down",
    }
}
