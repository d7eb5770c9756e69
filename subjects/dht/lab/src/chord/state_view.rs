//! A node's rows in timelines, and its spans in Jaeger. A call is one trace with a span for each hop; a
//! node's rounds and fingers are in traces of their own.
use synod_dht::{ChordMessage, Request, Timer, View};
use synod_protocol::{Effect, Input, NodeId, Step, StepKind};
use synod_telemetry::{Narrator, TraceKey};

use super::ChordNode;
use crate::{
    film::{MAX_CELLS, Rank, Role, Row},
    key_value::short,
};

pub(super) fn role(_: NodeId, view: &View) -> Role {
    match (view.predecessor, view.successors.first()) {
        (Some(before), Some(after)) => Role::new(format!("between {before} and {after}"), Rank::Plain),
        _ if view.has_left => Role::new("has left", Rank::Waits),
        _ => Role::new("joins", Rank::Tries),
    }
}

pub(super) fn rows(node: &ChordNode) -> Vec<Row> {
    let ring = node.pointers();
    let disk = node.disk();
    let mut fingers: Vec<_> = ring.iter().flat_map(|ring| ring.fingers.values()).collect();
    fingers.dedup();
    let values =
        disk.values.values().take(MAX_CELLS).map(|(key, value)| format!("{}={value}", short::name(*key)));
    vec![
        Row::list("successors", ring.iter().flat_map(|ring| &ring.successors)),
        Row::list("fingers", fingers),
        Row::list("holds", disk.held.iter()),
        Row::list("keys", values).out_of(disk.values.len()),
    ]
}

/// Returns the number of hops of the lookup that ends in this step. The last one, to the key's successor,
/// counts too.
pub(super) fn hops(step: &Step<'_, ChordNode>) -> Option<u32> {
    let StepKind::Handled { input, .. } = &step.what else { return None };
    let Input::Message(_, ChordMessage::Yours(lookup)) = &**input else { return None };
    Some(lookup.hops.saturating_add(1))
}

#[derive(Debug)]
pub(super) struct ChordNarrator;

impl Narrator<ChordNode> for ChordNarrator {
    crate::narrates!(super::Chord);

    fn timer_trace(
        &mut self,
        node: NodeId,
        timer: Timer,
        _: &[Effect<ChordNode>],
        view: &View,
    ) -> Option<TraceKey> {
        let work = match timer {
            Timer::FixFinger => "fingers",
            _ if view.has_left => "leave",
            _ if view.predecessor.is_none() => "join",
            _ => "stabilization",
        };
        Some(TraceKey::background(node, format!("{work} of {node}")))
    }

    /// Names the span of a request between nodes. `None` omits the span.
    fn request_span_name(&self, message: &ChordMessage) -> Option<&'static str> {
        match message {
            ChordMessage::Find(_) => Some("hop"),
            ChordMessage::Yours(_) => Some("serve"),
            ChordMessage::AskState => Some("stabilize"),
            ChordMessage::Notify => Some("notify"),
            ChordMessage::Ping => Some("ping"),
            ChordMessage::Handover(_) => Some("take over"),
            _ => None,
        }
    }

    fn request_title(&self, request: &Request) -> String {
        match request {
            Request::Get { key } => format!("get k={key}"),
            Request::Put { key, .. } => format!("put k={key}"),
            Request::Find { key } => format!("find k={key}"),
            Request::Leave { .. } | Request::Join { .. } => request.to_string(),
        }
    }
}
