//! The coverage goals of the algorithm. A sweep counts the seeds that reach each goal.
use std::collections::BTreeSet;

use synod_protocol::{Effect, NodeId, Nodes, Place, Step, StepKind};
use synod_quorum::abd::{AbdEvent, Phase};
use synod_simulator::{Predicates, Sometimes, Tally};

use super::AbdNode;

#[derive(Debug, Default)]
pub(super) struct AbdCoverage {
    /// The servers that are in the second phase of a write.
    storing: BTreeSet<NodeId>,
}

impl Sometimes<AbdNode> for AbdCoverage {
    fn names(&self) -> &'static [&'static str] {
        &[
            "own_copy_was_newer_than_the_quorums",
            "read_wrote_back_what_its_server_lacked",
            "server_crashed_in_the_middle_of_a_write",
            "two_writes_had_the_same_number",
            "write_went_on_with_its_tag",
        ]
    }

    fn watch(&mut self, step: &Step<'_, AbdNode>, nodes: Nodes<'_, AbdNode>, tally: &mut Tally) {
        let Place::Node(id) = step.place else { return };
        if nodes.get(id).is_some_and(stores_a_write) {
            self.storing.insert(id);
        } else if self.storing.remove(&id) && matches!(step.what, StepKind::Crashed { .. }) {
            tally.reach("server_crashed_in_the_middle_of_a_write");
        }
        let mut is_read = false;
        for effect in step.what.effects() {
            let Effect::Event(event) = effect else { continue };
            match event {
                AbdEvent::WritesBack { .. } => is_read = true,
                AbdEvent::StoredOwn { tag, had, .. } if had > tag => {
                    tally.reach("own_copy_was_newer_than_the_quorums")
                }
                AbdEvent::StoredOwn { tag, had, .. } if is_read && had < tag => {
                    tally.reach("read_wrote_back_what_its_server_lacked");
                }
                AbdEvent::Stored { tag, had, .. } if tag != had && tag.number == had.number => {
                    tally.reach("two_writes_had_the_same_number");
                }
                AbdEvent::Resumed { .. } => tally.reach("write_went_on_with_its_tag"),
                _ => {}
            }
        }
    }
}

pub(super) fn stores_a_write(node: &AbdNode) -> bool {
    node.running().any(|running| running.phase == Phase::Store && running.writes.is_some())
}

/// Returns the conditions that a scenario can wait for.
pub(super) fn predicates() -> Predicates<AbdNode> {
    Predicates::default().with("server_stores_a_write", |nodes: Nodes<'_, AbdNode>| {
        nodes.iter().find(|(_, node)| stores_a_write(node)).map(|(id, _)| id)
    })
}
