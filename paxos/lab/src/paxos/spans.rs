//! Assigns the steps and messages of Paxos to Jaeger traces. There is a trace for each call of a client, and
//! for each ballot that begins because an earlier one failed.
use std::collections::BTreeMap;

use synod_paxos::{
    Ballot,
    single::{PaxosEvent, PaxosMessage, Timer, View},
};
use synod_protocol::{Effect, NodeId, Place, Step, StepKind};
use synod_telemetry::{LeadershipChange, Milestone, Narrator, TraceKey};

use super::{PaxosNode, Proposal};
use crate::spans::Attempts;

/// Remembers the ballots that are in progress.
#[derive(Debug, Default)]
pub(crate) struct PaxosNarrator {
    ballots: Attempts,
    /// The latest ballot that each proposer has begun.
    latest: BTreeMap<NodeId, Ballot>,
}

impl Narrator<PaxosNode> for PaxosNarrator {
    crate::narrates!(super::Paxos);

    fn watch(&mut self, step: &Step<'_, PaxosNode>) {
        if let (Place::Node(node), StepKind::Crashed { .. }) = (step.place, &step.what) {
            self.ballots.forget(node);
        }
    }

    fn timer_trace(
        &mut self,
        node: NodeId,
        Timer::Retry: Timer,
        effects: &[Effect<PaxosNode>],
        _: &View,
    ) -> Option<TraceKey> {
        let ballot = effects.iter().find_map(|effect| match effect {
            Effect::Event(PaxosEvent::Prepared { ballot }) => Some(*ballot),
            _ => None,
        })?;
        Some(self.ballots.begin(node, &ballot, format!("ballot {ballot}")))
    }

    fn milestones(&mut self, node: NodeId, event: &PaxosEvent) -> Vec<Milestone> {
        match event {
            PaxosEvent::Prepared { .. } => self.ballots.first_milestones(node),
            PaxosEvent::Promised { ballot, .. } | PaxosEvent::Accepted { ballot } => {
                self.ballots.mark(ballot.proposer, ballot)
            }
            PaxosEvent::Learned { .. } => self.ballots.end(node, "learned"),
            _ => Vec::new(),
        }
    }

    fn turn(&mut self, node: NodeId, event: &PaxosEvent) -> Option<LeadershipChange> {
        if let PaxosEvent::Prepared { ballot } = event {
            self.latest.insert(node, *ballot);
        }
        match event {
            // A proposer goes on after a refusal, because the other acceptors may still make a quorum.
            PaxosEvent::WasRefused { .. } => None,
            PaxosEvent::Learned { ballot } if self.latest.get(&node) != Some(ballot) => {
                Some(LeadershipChange::Resigns { why: "learns the value" })
            }
            _ => LeadershipChange::of(node, event.describe()),
        }
    }

    fn request_span_name(&self, message: &PaxosMessage<Proposal>) -> Option<&'static str> {
        match message {
            PaxosMessage::Prepare { .. } => Some("promise"),
            PaxosMessage::Accept { .. } => Some("accept"),
            _ => None,
        }
    }

    fn request_title(&self, proposal: &Proposal) -> String {
        format!("propose {proposal}")
    }
}
