//! The coverage goals of Paxos, and the conditions that a scenario can wait for.
use std::collections::BTreeMap;

use synod_paxos::single::{PaxosEvent, Phase};
use synod_protocol::{Effect, NodeId, Nodes, Place, Step, StepKind};
use synod_simulator::{Predicates, Sometimes, Tally};

use super::PaxosNode;

/// Detects the coverage goals. It remembers the proposer phase of each live server.
#[derive(Debug, Default)]
pub(super) struct PaxosCoverage {
    phases: BTreeMap<NodeId, Phase>,
}

impl Sometimes<PaxosNode> for PaxosCoverage {
    fn names(&self) -> &'static [&'static str] {
        &[
            "acceptor_refused_an_earlier_ballot",
            "promises_told_of_several_ballots",
            "proposer_crashed_in_phase_2",
            "server_ended_for_good",
            "two_proposers_dueled",
            "value_of_an_earlier_ballot_was_proposed",
        ]
    }

    fn watch(&mut self, step: &Step<'_, PaxosNode>, nodes: Nodes<'_, PaxosNode>, tally: &mut Tally) {
        let Place::Node(id) = step.place else { return };

        match &step.what {
            StepKind::Handled { effects, view, .. } => {
                self.phases.insert(id, view.phase);
                if self.phases.values().filter(|phase| **phase != Phase::Idle).count() > 1 {
                    tally.reach("two_proposers_dueled");
                }

                for effect in &**effects {
                    match effect {
                        Effect::Event(PaxosEvent::Proposed { bound_by: Some(_), .. }) => {
                            tally.reach("value_of_an_earlier_ballot_was_proposed");
                        }
                        Effect::Event(PaxosEvent::Refused { ballot, promised }) if promised > ballot => {
                            tally.reach("acceptor_refused_an_earlier_ballot");
                        }
                        Effect::Event(PaxosEvent::GotPromise { voted: Some(_), .. })
                            if nodes.get(id).is_some_and(PaxosNode::heard_of_several_votes) =>
                        {
                            tally.reach("promises_told_of_several_ballots");
                        }
                        _ => {}
                    }
                }
            }
            StepKind::Crashed { .. } if self.phases.remove(&id) == Some(Phase::Proposing) => {
                tally.reach("proposer_crashed_in_phase_2");
            }
            StepKind::Ended { .. } => tally.reach("server_ended_for_good"),
            _ => {}
        }
    }
}

/// Returns the conditions that a scenario can wait for.
pub(super) fn predicates() -> Predicates<PaxosNode> {
    let in_phase = |phase| {
        move |nodes: Nodes<'_, PaxosNode>| {
            nodes.iter().find(|(_, node)| node.phase() == phase).map(|(id, _)| id)
        }
    };
    Predicates::default()
        .with("proposer_prepares", in_phase(Phase::Preparing))
        .with("proposer_proposes", in_phase(Phase::Proposing))
}
