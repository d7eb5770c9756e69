//! The span names of calls. A server contacts no other server before it responds, so clients wait only for
//! its fsync.
use synod_crdt::{
    board::{Board, Change},
    replica::{CrdtMessage, Request, Timer, View},
};
use synod_protocol::{Effect, NodeId, Step, Time};
use synod_telemetry::{Narrator, Summary, TraceKey};

use super::{CrdtNode, spread::Updates};

#[derive(Debug, Default)]
pub(super) struct CrdtNarrator {
    updates: Updates,
}

impl Narrator<CrdtNode> for CrdtNarrator {
    fn service(&self, node: NodeId) -> String {
        format!("crdt-{node}")
    }

    /// Puts a server's periodic anti-entropy into a background trace.
    fn timer_trace(
        &mut self,
        node: NodeId,
        Timer::Exchange: Timer,
        _: &[Effect<CrdtNode>],
        _: &View,
    ) -> Option<TraceKey> {
        Some(TraceKey::background(node, format!("exchange by {node}")))
    }

    /// Messages between servers get no span in a call's summary trace.
    fn request_span_name(&self, _: &CrdtMessage<Board>) -> Option<&'static str> {
        None
    }

    fn watch_run(&mut self, step: &Step<'_, CrdtNode>, has_span: bool) {
        self.updates.record(step, has_span);
    }

    fn summaries(&mut self, end: Time) -> Vec<Summary> {
        self.updates.traces(end)
    }

    fn request_title(&self, request: &Request<Change>) -> String {
        let title = match request {
            Request::Read => "read",
            Request::Change(Change::Vote(_)) => "vote",
            Request::Change(Change::Tag { .. }) => "tag",
            Request::Change(Change::Untag { .. }) => "untag",
            Request::Change(Change::RemoveTopic(_)) => "remove topic",
            Request::Change(Change::Name(_)) => "name",
            Request::Change(Change::Type { .. }) => "type",
            Request::Change(Change::Delete { .. }) => "delete",
            Request::Change(Change::Move { .. }) => "move",
        };
        title.to_owned()
    }
}
