//! The traces in Jaeger. The trace of a write has the tree in which its update reaches one site after the
//! other. Each site has two more traces, for its cycles and for its anti-entropy.
use std::collections::BTreeMap;

use synod_gossip::rumour::{Key, Request, RumourEvent, RumourMessage, Timer, Update, Version, View};
use synod_protocol::{Effect, Input, NodeId, Step, StepKind};
use synod_telemetry::{Milestone, Narrator, TraceKey};

use super::RumourNode;
use crate::events;

/// Remembers which calls wrote the latest versions of each key.
#[derive(Debug, Default)]
pub(super) struct RumourNarrator {
    calls: BTreeMap<Key, BTreeMap<Version, TraceKey>>,
}

/// An older version of a key hardly travels any more, and a real node must not remember every write.
const VERSIONS_KEPT: usize = 16;

impl RumourNarrator {
    fn trace_key(&self, update: &Update) -> Option<TraceKey> {
        self.calls.get(&update.key)?.get(&update.item.version).cloned()
    }
}

impl Narrator<RumourNode> for RumourNarrator {
    crate::narrates!(super::Rumour);

    fn watch(&mut self, step: &Step<'_, RumourNode>) {
        let StepKind::Handled { input, .. } = &step.what else { return };
        if let (Input::Request(caller, _), Some(RumourEvent::Wrote { update })) =
            (&**input, events(step).next())
        {
            let versions = self.calls.entry(update.key).or_default();
            versions.insert(update.item.version, TraceKey::call(caller.client, caller.number));
            if versions.len() > VERSIONS_KEPT {
                versions.pop_first();
            }
        }
    }

    fn timer_trace(
        &mut self,
        node: NodeId,
        timer: Timer,
        _: &[Effect<RumourNode>],
        _: &View,
    ) -> Option<TraceKey> {
        let what = if timer == Timer::Cycle { "cycles" } else { "anti-entropy" };
        Some(TraceKey::background(node, format!("{what} of {node}")))
    }

    fn message_traces(&mut self, _: NodeId, _: NodeId, message: &RumourMessage) -> Vec<TraceKey> {
        message.updates().iter().filter_map(|update| self.trace_key(update)).collect()
    }

    fn milestones(&mut self, _: NodeId, event: &RumourEvent) -> Vec<Milestone> {
        let (RumourEvent::Heard { update, .. } | RumourEvent::Repaired { update, .. }) = event else {
            return Vec::new();
        };
        self.trace_key(update).map(Milestone::of).into_iter().collect()
    }

    fn request_span_name(&self, message: &RumourMessage) -> Option<&'static str> {
        match message {
            RumourMessage::Rumours(_) => Some("rumour"),
            RumourMessage::Missing { .. } => Some("repair"),
            _ => None,
        }
    }

    fn request_title(&self, request: &Request) -> String {
        match request {
            Request::Write { key, .. } => format!("write k={key}"),
            Request::Delete { key } => format!("delete k={key}"),
            Request::Read { key } => format!("read k={key}"),
        }
    }
}
