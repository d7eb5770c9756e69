//! Assigns the steps and messages of a stream to Jaeger traces. Each checkpoint is a trace, with a span for
//! each barrier and each copy, and so is each recovery. An entry belongs to the call that appended it, until
//! a queue delays it.
use synod_protocol::{Effect, NodeId, link::Packet};
use synod_snapshot::stream::{Body, Request, StreamEvent, StreamMessage, Timer, View};
use synod_telemetry::{Milestone, Narrator, TraceKey};

use super::{StreamNode, display};

/// Remembers the attempt in which the source runs, because events name only their epochs.
#[derive(Debug, Default)]
pub(super) struct StreamNarrator {
    attempt: u64,
    /// The checkpoint in progress.
    pending: Option<TraceKey>,
}

fn checkpoint(epoch: u64, attempt: u64) -> TraceKey {
    TraceKey::attempt(NodeId(1), format!("checkpoint {epoch} attempt={attempt}"))
}

fn recovery(attempt: u64) -> TraceKey {
    TraceKey::attempt(NodeId(1), format!("start attempt={attempt}"))
}

impl Narrator<StreamNode> for StreamNarrator {
    crate::narrates!(super::Stream);

    fn timer_trace(
        &mut self,
        node: NodeId,
        timer: Timer,
        _: &[Effect<StreamNode>],
        view: &View,
    ) -> Option<TraceKey> {
        Some(match timer {
            Timer::Trigger => checkpoint(view.epoch, view.attempt),
            Timer::Work => TraceKey::background(node, format!("mapping by {node}")),
            Timer::Lost | Timer::Link(_) => TraceKey::background(node, format!("repetitions by {node}")),
        })
    }

    fn message_traces(&mut self, _: NodeId, _: NodeId, message: &StreamMessage) -> Vec<TraceKey> {
        match message {
            StreamMessage::Link(
                attempt,
                Packet::Data { body: Body::Barrier { epoch } | Body::Copied { epoch, .. }, .. },
            ) => {
                vec![checkpoint(*epoch, attempt.number)]
            }
            StreamMessage::Restore(attempt) => vec![recovery(attempt.number)],
            _ => Vec::new(),
        }
    }

    fn milestones(&mut self, _: NodeId, event: &StreamEvent) -> Vec<Milestone> {
        match event {
            StreamEvent::Began { attempt, .. } => {
                self.attempt = attempt.number;
                let given_up = self.pending.take().map(|trace_key| Milestone::end(trace_key, "given up"));
                let trace_key = recovery(attempt.number);
                given_up
                    .into_iter()
                    .chain([Milestone::of(trace_key.clone()), Milestone::end(trace_key, "begun")])
                    .collect()
            }
            StreamEvent::Triggered { epoch, .. } => {
                vec![Milestone::of(self.pending.insert(checkpoint(*epoch, self.attempt)).clone())]
            }
            StreamEvent::Blocked { .. } | StreamEvent::Aligned { .. } | StreamEvent::Stored { .. } => {
                Vec::from_iter(self.pending.clone().map(Milestone::of))
            }
            StreamEvent::Complete(_) => {
                Vec::from_iter(self.pending.take().map(|trace_key| Milestone::end(trace_key, "complete")))
            }
            _ => Vec::new(),
        }
    }

    /// Names the span of a request between nodes. `None` omits the span.
    fn request_span_name(&self, message: &StreamMessage) -> Option<&'static str> {
        Some(match message {
            StreamMessage::Link(_, Packet::Ack { .. }) | StreamMessage::Lost { .. } => return None,
            StreamMessage::Link(_, Packet::Data { body: Body::Item(_), .. }) => "entry",
            StreamMessage::Link(_, Packet::Data { body: Body::Barrier { .. }, .. }) => "barrier",
            StreamMessage::Link(_, Packet::Data { body: Body::Copied { .. }, .. }) => "copied",
            StreamMessage::Restore(_) => "restore",
        })
    }

    fn request_title(&self, request: &Request) -> String {
        display::format_request(request)
    }
}
