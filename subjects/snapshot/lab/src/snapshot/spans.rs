//! Assigns the steps and messages of snapshots to Jaeger traces. Each snapshot is a trace, with a span for
//! each channel from the recording at its sender to the arrival of its marker. A message of the application
//! belongs to the call that sent it.
use synod_protocol::NodeId;
use synod_snapshot::{Body, Pay, Request, Response};
use synod_telemetry::{Milestone, Narrator, TraceKey};

use super::{Event, Example, Packet, SnapshotNode, display};

#[derive(Debug)]
pub(super) struct SnapshotNarrator;

/// Returns a snapshot's trace. It belongs to the collector, whichever process began the snapshot.
fn trace_key(snapshot: u64) -> TraceKey {
    TraceKey::attempt(NodeId(1), format!("snapshot {snapshot}"))
}

impl Narrator<SnapshotNode> for SnapshotNarrator {
    crate::narrates!(super::Snapshot);

    fn message_traces(&mut self, _: NodeId, _: NodeId, packet: &Packet) -> Vec<TraceKey> {
        match packet {
            Packet::Data { body: Body::Marker { snapshot, .. } | Body::Part { snapshot, .. }, .. } => {
                vec![trace_key(*snapshot)]
            }
            _ => Vec::new(),
        }
    }

    fn milestones(&mut self, _: NodeId, event: &Event) -> Vec<Milestone> {
        match event {
            Event::Began { snapshot, .. } | Event::Recorded { snapshot, .. } => {
                vec![Milestone::of(trace_key(*snapshot))]
            }
            Event::Received { kept_by, .. } => {
                kept_by.iter().map(|it| Milestone::of(trace_key(*it))).collect()
            }
            Event::Complete { cut } => vec![Milestone::end(trace_key(cut.snapshot), "complete")],
            _ => Vec::new(),
        }
    }

    /// Names the span of a request between nodes. `None` omits the span.
    fn request_span_name(&self, packet: &Packet) -> Option<&'static str> {
        let Packet::Data { body, .. } = packet else { return None };
        Some(match body {
            Body::Application { .. } => "message",
            Body::Marker { .. } => "marker",
            Body::Part { .. } => "part",
        })
    }

    fn outcome(&self, response: &Response<Example>) -> &'static str {
        match response {
            Response::Refused(_) => "refused",
            Response::UnderWay(_) => "under way",
            Response::Done | Response::Begun(_) | Response::Last(_) => "done",
        }
    }

    fn request_title(&self, request: &Request<Pay>) -> String {
        display::format_request(request)
    }
}
