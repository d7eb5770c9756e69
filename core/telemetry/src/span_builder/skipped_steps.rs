//! The part of [`SpanBuilder`] that skips steps, so that only some ranges of a run get spans.
//!
//! Skipped steps create no spans, so a long run needs memory only for the ranges that are kept. Packets that
//! are in flight when a range begins go into one trace, `under way before step N`.
//!
//! At the end, the builder makes overview traces, such as one for each change of leader, from the facts in
//! `summary_input`. Skipped steps still add their elections, tasks and faults to those facts.
use synod_protocol::{Node, PacketId, Place, Step, StepKind};

use super::{SpanBuilder, SpanIndex, nodes::Output, packets::Packet};
use crate::{
    attribute::{Attribute, key},
    elections::history::Narration,
    narrator::{RootOwner, TraceKey},
    span::{Kind, Span},
};

impl<N: Node> SpanBuilder<'_, N> {
    /// Skips the next step of the run. It still ends the spans of known packets and the incarnations of
    /// nodes.
    pub fn leave_out(&mut self, step: &Step<'_, N>) {
        self.number = step.number;
        self.now = step.at;
        // The narrator, which names the algorithm's traces, keeps state and so must see skipped steps too.
        self.narrator.watch(step);
        match self.summary_input.skipped_intervals.last_mut() {
            Some((_, until)) if self.is_skipping => *until = step.at,
            _ => self.summary_input.skipped_intervals.push((step.at, step.at)),
        }
        self.is_skipping = true;

        let narration = match (&step.what, step.place) {
            (StepKind::Booted { .. } | StepKind::Handled { .. }, Place::Node(node)) => {
                self.record_effects(node, step, None)
            }
            _ => Narration::default(),
        };
        self.record_for_summaries(step, narration);

        // A call that already has a trace still gets its answer there. Any answer but a redirect ends that
        // trace.
        if let StepKind::Returned { caller, answer, .. } = &step.what
            && let Some(trace) = self.traces.find(&TraceKey::call(caller.client, caller.number))
        {
            self.record_response(trace, answer);
        }
        let (packet_id, fate) = match &step.what {
            StepKind::Handled { packet: Some(packet), .. } | StepKind::Returned { packet, .. } => {
                (packet, "delivered")
            }
            StepKind::Dropped { packet, .. } => (packet, "dropped"),
            StepKind::Booted { .. } | StepKind::Crashed { .. } | StepKind::Ended { .. } | StepKind::Wiped => {
                return self.skip_boot_or_crash(step);
            }
            StepKind::GaveUp { caller } => return self.on_gave_up(*caller),
            StepKind::Fault { what, .. } => return self.summary_input.record_fault(self.now, what),
            _ => return,
        };
        // If the packet's send has a span, that span lasts until now, and says whether the packet arrived.
        if let Some(packet) = self.packets.remove(packet_id) {
            let send_span = packet.producer;
            self.traces.extend(send_span, self.now);
            self.traces.span_mut(send_span).attributes.push(Attribute::new(key::FATE, fate));
        }
    }

    /// Counts a skipped boot, or closes the trace of an incarnation that ends.
    fn skip_boot_or_crash(&mut self, step: &Step<'_, N>) {
        let Place::Node(node) = step.place else { return };
        self.summary_input.service_of_node(node, || self.narrator.service(node));
        let (boot_count, incarnation_trace) = self.incarnations.entry(node).or_default();
        *boot_count += u32::from(matches!(step.what, StepKind::Booted { .. }));
        if let Some(trace) = incarnation_trace.take() {
            self.traces.extend(SpanIndex::root_of(trace), self.now);
        }
        // The unsent messages and responses of the old incarnation will never leave.
        self.outputs.remove(&node);
    }

    /// Returns the root span for everything that began before this range, or `None` if no step was skipped.
    fn skipped_steps_root(&mut self) -> Option<SpanIndex> {
        let trace_key =
            TraceKey::plain(RootOwner::Network, format!("under way before step {}", self.resumed_at_step?));
        Some(SpanIndex::root_of(self.find_or_begin_trace(trace_key)))
    }

    /// Returns a placeholder for a message or response that a skipped step produced, and that leaves its node
    /// only now.
    pub(super) fn placeholder_output(&mut self) -> Option<Output> {
        // The cause of an output is normally the span of the step that produced it.
        let cause = self.skipped_steps_root()?;
        Some(Output {
            trace: cause.trace,
            parent: self.traces.id(cause),
            cause,
            name: "output".to_owned(),
            attributes: Vec::new(),
            links: Vec::new(),
            request_kind: None,
        })
    }

    /// Returns a placeholder for a packet that a skipped step sent.
    pub(super) fn placeholder_packet(&mut self, packet: PacketId) -> Option<Packet> {
        let skipped_steps_root = self.skipped_steps_root()?;
        let service = self.service(RootOwner::Network);
        let mut span =
            Span::new(self.traces.ids.packet(packet), "packet".to_owned(), service, Kind::Producer, self.now);
        span.parent = Some(self.traces.id(skipped_steps_root));
        span.attributes.push(Attribute::new(key::PACKET, packet.0));
        Some(Packet { producer: self.traces.add(skipped_steps_root.trace, span), duplicate: false })
    }
}
