//! The spans of ABD. A call is one trace, with a fan-out of requests for each of its two phases.
use synod_protocol::{Effect, NodeId};
use synod_quorum::abd::{AbdMessage, Request, Timer, View};
use synod_telemetry::{Narrator, TraceKey};

use super::AbdNode;

#[derive(Debug)]
pub(super) struct AbdNarrator;

impl Narrator<AbdNode> for AbdNarrator {
    crate::narrates!(super::Abd);

    /// A retransmitted request belongs to its call.
    fn timer_trace(
        &mut self,
        _: NodeId,
        _: Timer,
        effects: &[Effect<AbdNode>],
        _: &View,
    ) -> Option<TraceKey> {
        effects.iter().find_map(|effect| match effect {
            Effect::Send(_, AbdMessage::Query { call, .. } | AbdMessage::Store { call, .. }) => {
                Some(TraceKey::call(call.client, call.number))
            }
            _ => None,
        })
    }

    fn request_span_name(&self, message: &AbdMessage<i64>) -> Option<&'static str> {
        match message {
            AbdMessage::Query { .. } => Some("query"),
            AbdMessage::Store { .. } => Some("store"),
            _ => None,
        }
    }

    fn request_title(&self, request: &Request<i64>) -> String {
        match request {
            Request::Read { key } => format!("read k={key}"),
            Request::Write { key, .. } => format!("write k={key}"),
        }
    }
}
