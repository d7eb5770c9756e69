//! Assigns messages to Jaeger traces. A call is one trace; a handoff is linked to the put that left the hint.
use std::collections::BTreeMap;

use synod_protocol::{Effect, NodeId, Place, Step};
use synod_quorum::{
    CallId, Key,
    dynamo::{Body, DynamoEvent, DynamoMessage, Request, Response, Timer, View},
};
use synod_telemetry::{Narrator, TraceKey, Verdict};

use super::{Dynamo, DynamoNode};
use crate::Simulated;

#[derive(Debug, Default)]
pub(super) struct DynamoNarrator {
    /// The latest put that has left a hint of a key at a server.
    hints: BTreeMap<(NodeId, Key), CallId>,
}

impl Narrator<DynamoNode> for DynamoNarrator {
    fn service(&self, node: NodeId) -> String {
        format!("dynamo-{node}")
    }

    fn watch(&mut self, step: &Step<'_, DynamoNode>) {
        let Place::Node(node) = step.place else { return };
        for effect in step.what.effects() {
            if let Effect::Event(
                DynamoEvent::Stored { call, key, stands_in_for: Some(_) }
                | DynamoEvent::Wrote { call, key, is_stand_in: true, .. },
            ) = effect
            {
                self.hints.insert((node, *key), *call);
            }
        }
    }

    fn timer_trace(
        &mut self,
        node: NodeId,
        timer: Timer,
        _: &[Effect<DynamoNode>],
        _: &View,
    ) -> Option<TraceKey> {
        Some(match timer {
            Timer::Patience(call) => TraceKey::call(call.client, call.number),
            Timer::HandOff => handoff(node),
            Timer::Compare => TraceKey::background(node, format!("comparison by {node}")),
            Timer::Collect => TraceKey::background(node, format!("census by {node}")),
        })
    }

    fn message_traces(&mut self, from: NodeId, _: NodeId, message: &DynamoMessage<i64>) -> Vec<TraceKey> {
        match message.body {
            Body::Handoff { key, .. } => {
                let put = self.hints.get(&(from, key)).map(|put| TraceKey::call(put.client, put.number));
                [handoff(from)].into_iter().chain(put).collect()
            }
            // A new era makes all pending calls resend, whichever message announced it.
            Body::Get { call, .. } | Body::Put { call, .. } => vec![TraceKey::call(call.client, call.number)],
            _ => Vec::new(),
        }
    }

    /// Names the span of a request between nodes. `None` omits the span.
    fn request_span_name(&self, message: &DynamoMessage<i64>) -> Option<&'static str> {
        match message.body {
            Body::Get { .. } => Some("get"),
            Body::Put { .. } => Some("put"),
            Body::Repair { .. } => Some("repair"),
            Body::Handoff { .. } => Some("handoff"),
            Body::Census(_) => Some("census"),
            _ => None,
        }
    }

    /// The event of a get does not say whether its server is a stand-in.
    fn verdict(&mut self, node: NodeId, event: &DynamoEvent) -> Option<Verdict> {
        match *event {
            DynamoEvent::Told { home, .. } if home != node => {
                Some(Verdict::says(format!("stands in for {home}")))
            }
            _ => Verdict::of(Dynamo::describe(event)),
        }
    }

    fn outcome(&self, response: &Response<i64>) -> &'static str {
        match response {
            Response::Found { siblings, .. } if siblings.len() > 1 => "siblings",
            Response::Refused(_) => "refused",
            _ => "done",
        }
    }

    fn request_title(&self, request: &Request<i64>) -> String {
        match request {
            Request::Get { key } => format!("get k={key}"),
            Request::Put { key, value: Some(_), .. } => format!("put k={key}"),
            Request::Put { key, value: None, .. } => format!("delete k={key}"),
        }
    }
}

fn handoff(node: NodeId) -> TraceKey {
    TraceKey::background(node, format!("handoff by {node}"))
}
