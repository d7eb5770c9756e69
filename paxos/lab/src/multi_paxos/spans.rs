//! Assigns the steps and messages of Multi-Paxos to Jaeger traces. There is a trace for phase 1 of each
//! ballot, for each call of a client, and for the heartbeats of each leader.
use synod_kv::{Command, Store};
use synod_paxos::multi::{self, MultiPaxosEvent, MultiPaxosMessage, Timer, View};
use synod_protocol::{Effect, NodeId, Place, Step, StepKind};
use synod_telemetry::{LeadershipChange, Milestone, Narrator, TraceKey, first_word};

use super::{MultiPaxosNode, Request};
use crate::spans::Attempts;

/// Remembers the ballots that are in phase 1.
#[derive(Debug, Default)]
pub(crate) struct MultiPaxosNarrator {
    ballots: Attempts,
}

impl Narrator<MultiPaxosNode> for MultiPaxosNarrator {
    crate::narrates!(super::MultiPaxos);

    fn watch(&mut self, step: &Step<'_, MultiPaxosNode>) {
        if let (Place::Node(node), StepKind::Crashed { .. }) = (step.place, &step.what) {
            self.ballots.forget(node);
        }
    }

    fn timer_trace(
        &mut self,
        node: NodeId,
        timer: Timer,
        effects: &[Effect<MultiPaxosNode>],
        view: &View,
    ) -> Option<TraceKey> {
        match timer {
            Timer::Election => effects.iter().find_map(|effect| match effect {
                Effect::Event(MultiPaxosEvent::Prepared { ballot, .. }) => {
                    Some(self.ballots.begin(node, ballot, format!("phase 1 ballot={ballot}")))
                }
                _ => None,
            }),
            Timer::Heartbeat => Some(TraceKey::heartbeats(node, "ballot", &view.promised)),
            Timer::LeaderContact | Timer::CheckQuorum | Timer::Execute => None,
        }
    }

    /// A value belongs to the trace of the call that it came from.
    fn message_traces(&mut self, _: NodeId, _: NodeId, message: &MultiPaxosMessage<Store>) -> Vec<TraceKey> {
        let MultiPaxosMessage::Accept(accept) = message else { return Vec::new() };
        let call = |value: &multi::Value<Command>| match value {
            multi::Value::Command { client, number, .. } => Some(TraceKey::call(*client, *number)),
            multi::Value::NoOp => None,
        };
        accept.values.iter().filter_map(call).collect()
    }

    fn milestones(&mut self, node: NodeId, event: &MultiPaxosEvent) -> Vec<Milestone> {
        match event {
            MultiPaxosEvent::Prepared { .. } => self.ballots.first_milestones(node),
            MultiPaxosEvent::Promised { ballot, .. } => self.ballots.mark(ballot.proposer, ballot),
            MultiPaxosEvent::BecameLeader { .. } => self.ballots.end(node, "won"),
            MultiPaxosEvent::SteppedDown { .. } => self.ballots.end(node, "lost"),
            _ => Vec::new(),
        }
    }

    fn request_span_name(&self, message: &MultiPaxosMessage<Store>) -> Option<&'static str> {
        match message {
            MultiPaxosMessage::Prepare { .. } => Some("promise"),
            MultiPaxosMessage::Accept(accept) if !accept.values.is_empty() => Some("accept"),
            _ => None,
        }
    }

    fn turn(&mut self, node: NodeId, event: &MultiPaxosEvent) -> Option<LeadershipChange> {
        use MultiPaxosEvent::{Accepted, Chose, Learned, Proposed};
        match event {
            // Each write has these events, and formatting their notes would slow a real node down.
            Proposed { .. } | Accepted { .. } | Chose { .. } | Learned { .. } => None,
            _ => LeadershipChange::of(node, event.describe()),
        }
    }

    fn leader(&self, view: &View) -> Option<NodeId> {
        view.leader
    }

    fn request_name(&self, request: &Request) -> String {
        first_word(request)
    }

    fn request_title(&self, request: &Request) -> String {
        request.to_string()
    }
}
