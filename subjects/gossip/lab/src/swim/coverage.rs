//! The coverage goals of SWIM. A goal that no seed reaches is untested.
use synod_gossip::swim::{State, SwimEvent};
use synod_protocol::{Input, Node, Nodes, Place, Step, StepKind};
use synod_simulator::{Predicates, Sometimes, Tally};

use super::SwimNode;
use crate::events;

#[derive(Debug)]
pub(super) struct SwimCoverage;

impl Sometimes<SwimNode> for SwimCoverage {
    fn names(&self) -> &'static [&'static str] {
        &[
            "failed_member_returned",
            "indirect_ping_saved_a_member",
            "late_update_named_a_removed_member",
            "leaver_joined_again",
            "live_member_was_declared_failed",
            "member_restarted_with_a_raised_incarnation",
            "suspect_refuted",
        ]
    }

    fn watch(&mut self, step: &Step<'_, SwimNode>, nodes: Nodes<'_, SwimNode>, tally: &mut Tally) {
        for event in events(step) {
            tally.reach(match event {
                SwimEvent::Refuted { accusation } if accusation.state == State::Failed => {
                    "failed_member_returned"
                }
                SwimEvent::Refuted { .. } => "suspect_refuted",
                SwimEvent::Reached { .. } => "indirect_ping_saved_a_member",
                SwimEvent::Rejoined => "leaver_joined_again",
                SwimEvent::Confirmed { member, .. } if nodes.get(*member).is_some() => {
                    "live_member_was_declared_failed"
                }
                _ => continue,
            });
        }
        match (step.place, &step.what) {
            (_, StepKind::Booted { view, .. }) if view.incarnation > 0 => {
                tally.reach("member_restarted_with_a_raised_incarnation");
            }
            (Place::Node(id), StepKind::Handled { input, .. }) => {
                if let (Input::Message(_, message), Some(node)) = (&**input, nodes.get(id))
                    && message
                        .updates
                        .iter()
                        .any(|it| it.status.is_listed() && !node.status(it.member).is_listed())
                {
                    tally.reach("late_update_named_a_removed_member");
                }
            }
            _ => {}
        }
    }
}

/// Returns the conditions that a scenario can wait for.
pub(super) fn predicates() -> Predicates<SwimNode> {
    let suspects =
        |nodes: Nodes<'_, SwimNode>| nodes.iter().find(|(_, it)| it.view().suspects > 0).map(|(id, _)| id);
    Predicates::default().with("member_suspects", suspects)
}
