//! The coverage goals of broadcast. A sweep counts the seeds that reach each goal, and reports unreached
//! goals as untested.
use std::collections::BTreeMap;

use synod_broadcast::{BroadcastEvent, BroadcastMessage};
use synod_protocol::{Effect, NodeId, Nodes, Place, Step, StepKind};
use synod_simulator::{Predicates, Sometimes, Tally};

use super::BroadcastNode;

/// Detects the coverage goals. It remembers how much each server had delivered.
#[derive(Debug, Default)]
pub(super) struct BroadcastCoverage {
    delivered: BTreeMap<NodeId, u64>,
}

impl Sometimes<BroadcastNode> for BroadcastCoverage {
    fn names(&self) -> &'static [&'static str] {
        &[
            "crash_took_back_a_delivery",
            "message_found_no_room_to_wait",
            "message_outlived_its_sender",
            "message_waited_for_an_earlier_one",
        ]
    }

    fn watch(&mut self, step: &Step<'_, BroadcastNode>, nodes: Nodes<'_, BroadcastNode>, tally: &mut Tally) {
        let Place::Node(id) = step.place else { return };
        match &step.what {
            // Each record is a delivery.
            StepKind::Crashed { records } if self.delivered.get(&id).is_some_and(|max| max > records) => {
                tally.reach("crash_took_back_a_delivery");
            }
            StepKind::Handled { view, .. } => {
                self.delivered.insert(id, view.delivered);
            }
            _ => {}
        }
        for effect in step.what.effects() {
            match effect {
                Effect::Event(BroadcastEvent::Waits { .. }) => {
                    tally.reach("message_waited_for_an_earlier_one");
                }
                // Members send nothing else that could be refused.
                Effect::Event(BroadcastEvent::Refused { .. }) => {
                    tally.reach("message_found_no_room_to_wait");
                }
                Effect::Send(_, BroadcastMessage::Messages(messages)) => {
                    let sender = |from: u64| nodes.iter().find(|(node, _)| u64::from(node.0) == from);
                    if messages.iter().any(|message| sender(message.from.0).is_none()) {
                        tally.reach("message_outlived_its_sender");
                    }
                }
                _ => {}
            }
        }
    }
}

/// Returns the conditions that a scenario can wait for.
pub(super) fn predicates() -> Predicates<BroadcastNode> {
    let waits =
        |nodes: Nodes<'_, BroadcastNode>| nodes.iter().find(|(_, node)| node.waiting() > 0).map(|(id, _)| id);
    Predicates::default().with("message_waits", waits)
}
