//! The coverage goals of a stream. A sweep counts the seeds that reach each goal, and reports unreached goals
//! as untested.
use synod_protocol::{Effect, Node, Nodes, Step};
use synod_simulator::{Predicates, Sometimes, Tally};
use synod_snapshot::stream::{Attempt, Role, StreamEvent};

use super::StreamNode;

#[derive(Debug)]
pub(super) struct StreamCoverage;

impl Sometimes<StreamNode> for StreamCoverage {
    fn names(&self) -> &'static [&'static str] {
        &[
            "barrier_overtook_a_queue",
            "checkpoint_was_given_up",
            "item_was_held_behind_a_barrier",
            "item_was_stored_in_flight",
            "packet_of_an_earlier_attempt_came",
            "stored_items_were_restored",
            "went_back_to_a_checkpoint",
        ]
    }

    fn watch(&mut self, step: &Step<'_, StreamNode>, _: Nodes<'_, StreamNode>, tally: &mut Tally) {
        for effect in step.what.effects() {
            let Effect::Event(event) = effect else { continue };
            tally.reach(match event {
                StreamEvent::Overtook { is_first: true, queued: 1.., .. } => "barrier_overtook_a_queue",
                StreamEvent::Began { gives_up: true, .. } => "checkpoint_was_given_up",
                StreamEvent::Arrived { is_held: true, .. } => "item_was_held_behind_a_barrier",
                StreamEvent::Arrived { is_stored: true, .. } => "item_was_stored_in_flight",
                StreamEvent::Outdated { .. } => "packet_of_an_earlier_attempt_came",
                StreamEvent::Restored { in_flight: 1.., .. } => "stored_items_were_restored",
                StreamEvent::Restored { attempt: Attempt { base: 1.., .. }, .. } => {
                    "went_back_to_a_checkpoint"
                }
                _ => continue,
            });
        }
    }
}

/// Returns the conditions that a scenario can wait for.
pub(super) fn predicates() -> Predicates<StreamNode> {
    let first = |is: fn(&StreamNode) -> bool| {
        move |nodes: Nodes<'_, StreamNode>| nodes.iter().find(|(_, node)| is(node)).map(|(id, _)| id)
    };
    let waits_for_copies =
        |node: &StreamNode| node.role() == Role::Source && node.view().epoch > node.disk().complete.epoch;
    Predicates::default()
        .with("join_blocks_an_input", first(|node| node.view().blocked > 0))
        .with("source_waits_for_copies", first(waits_for_copies))
}
