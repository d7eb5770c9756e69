//! The traces in Jaeger. A suspicion is one trace, from the failed probe through the packets that spread it
//! to its refutation or confirmation. Each member has another trace for its probes.
use std::collections::BTreeMap;

use synod_gossip::swim::{Request, State, SwimEvent, SwimMessage, Timer, View};
use synod_protocol::{Effect, NodeId, Place, Step};
use synod_telemetry::{Milestone, Narrator, TraceKey};

use super::{Swim, SwimNode};
use crate::{Simulated, events};

/// Remembers the latest suspicion of each member, with the suspected incarnation.
#[derive(Debug, Default)]
pub(super) struct SwimNarrator {
    suspicions: BTreeMap<NodeId, (u64, TraceKey)>,
}

impl SwimNarrator {
    fn trace_key(&self, member: NodeId, incarnation: u64) -> Option<TraceKey> {
        self.suspicions
            .get(&member)
            .filter(|(suspected, _)| *suspected == incarnation)
            .map(|(_, it)| it.clone())
    }
}

impl Narrator<SwimNode> for SwimNarrator {
    crate::narrates!(super::Swim);

    fn watch(&mut self, step: &Step<'_, SwimNode>) {
        for event in events(step) {
            if let (Place::Node(id), &SwimEvent::Suspected { member, incarnation }) = (step.place, event)
                && self.suspicions.get(&member).is_none_or(|(latest, _)| *latest < incarnation)
            {
                let trace_key = TraceKey::attempt(id, format!("suspicion {member}@{incarnation} by {id}"));
                self.suspicions.insert(member, (incarnation, trace_key));
            }
        }
    }

    fn timer_trace(&mut self, node: NodeId, _: Timer, _: &[Effect<SwimNode>], _: &View) -> Option<TraceKey> {
        Some(TraceKey::background(node, format!("probes by {node}")))
    }

    fn message_traces(&mut self, _: NodeId, _: NodeId, message: &SwimMessage) -> Vec<TraceKey> {
        let suspects = message.updates.iter().filter(|update| update.status.state == State::Suspect);
        let mut trace_keys: Vec<_> =
            suspects.filter_map(|it| self.trace_key(it.member, it.status.incarnation)).collect();
        trace_keys.dedup();
        trace_keys
    }

    fn milestones(&mut self, node: NodeId, event: &SwimEvent) -> Vec<Milestone> {
        let milestone = match *event {
            SwimEvent::Suspected { member, incarnation } => {
                self.trace_key(member, incarnation).map(Milestone::of)
            }
            SwimEvent::Confirmed { member, incarnation } => {
                self.trace_key(member, incarnation).map(|trace_key| Milestone::end(trace_key, "confirmed"))
            }
            SwimEvent::Refuted { accusation } => self
                .trace_key(node, accusation.incarnation)
                .map(|trace_key| Milestone::end(trace_key, "refuted")),
            _ => None,
        };
        milestone.into_iter().collect()
    }

    fn request_title(&self, request: &Request) -> String {
        Swim::format_request(request)
    }
}
