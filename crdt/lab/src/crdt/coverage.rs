//! The coverage goals of replicated data types, and the condition that a scenario can wait for.
use std::collections::BTreeMap;

use synod_crdt::{VersionVector, replica::CrdtMessage};
use synod_protocol::{Input, NodeId, Nodes, Place, Step, StepKind};
use synod_simulator::{Predicates, Sometimes, Tally};

use super::CrdtNode;

/// Detects the coverage goals. It keeps each server's state from before the current step.
#[derive(Debug, Default)]
pub(super) struct CrdtCoverage {
    previous: BTreeMap<NodeId, ServerState>,
}

/// A server's state after the last input that it handled.
#[derive(Debug, Default)]
struct ServerState {
    /// The updates that the server has.
    updates: VersionVector,
    /// Another server may lack an update that this one has.
    has_unacknowledged_updates: bool,
}

impl Sometimes<CrdtNode> for CrdtCoverage {
    fn names(&self) -> &'static [&'static str] {
        &[
            "changes_at_the_same_time_met",
            "server_crashed_with_updates_that_others_lacked",
            "several_titles_at_once",
            "update_waited_for_an_earlier_one",
        ]
    }

    fn watch(&mut self, step: &Step<'_, CrdtNode>, nodes: Nodes<'_, CrdtNode>, tally: &mut Tally) {
        let Place::Node(id) = step.place else { return };
        let before = self.previous.entry(id).or_default();
        match &step.what {
            StepKind::Crashed { .. } if before.has_unacknowledged_updates => {
                tally.reach("server_crashed_with_updates_that_others_lacked");
            }
            StepKind::Handled { input, .. } => {
                let Some(node) = nodes.get(id) else { return };

                // A message is concurrent with the receiver's state if each has an update that the other
                // lacks.
                let is_concurrent = |updates: &VersionVector| updates.is_concurrent_with(&before.updates);
                let has_concurrent_updates = match &**input {
                    Input::Message(_, CrdtMessage::Interval { part, .. }) => is_concurrent(&part.updates),
                    Input::Message(_, CrdtMessage::Updates(updates)) => {
                        updates.iter().any(|update| is_concurrent(&update.clock))
                    }
                    _ => false,
                };
                if has_concurrent_updates {
                    tally.reach("changes_at_the_same_time_met");
                }

                // The title is a multi-value register, which keeps all concurrent writes.
                if node.known().document.titles().count() > 1 {
                    tally.reach("several_titles_at_once");
                }
                if node.waiting() > 0 {
                    tally.reach("update_waited_for_an_earlier_one");
                }

                *before = ServerState {
                    updates: node.known().updates.clone(),
                    has_unacknowledged_updates: node.owes(),
                };
            }
            _ => {}
        }
    }
}

pub(super) fn predicates() -> Predicates<CrdtNode> {
    let first_with_unacknowledged_updates =
        |nodes: Nodes<'_, CrdtNode>| nodes.iter().find(|(_, node)| node.owes()).map(|(id, _)| id);
    Predicates::default().with("others_lack_updates", first_with_unacknowledged_updates)
}
