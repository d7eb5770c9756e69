//! The coverage goals of Dynamo. A sweep counts the seeds that reach each goal.
use synod_protocol::{Effect, Nodes, Observer as _, Place, Step, StepKind};
use synod_quorum::dynamo::{DynamoEvent, Watch, Writer};
use synod_simulator::{Predicates, Sometimes, Tally};

use super::DynamoNode;

#[derive(Debug, Default)]
pub(super) struct DynamoCoverage {
    /// Counts the stale gets.
    watch: Watch<i64>,
    /// Whether R + W > N.
    quorums_add_up: bool,
}

impl Sometimes<DynamoNode> for DynamoCoverage {
    fn names(&self) -> &'static [&'static str] {
        &[
            "census_found_a_deleted_value",
            "get_repaired_a_home",
            "get_returned_siblings",
            "get_was_stale_although_r_plus_w_exceeds_n",
            "hash_trees_differed",
            "hint_outlived_a_crash",
            "hint_was_handed_off",
            "message_of_an_earlier_era_was_ignored",
            "put_was_acknowledged_with_a_stand_in",
            "server_wrote_on_a_new_disk",
            "stand_in_made_a_version",
            "tombstone_was_collected",
        ]
    }

    fn watch(&mut self, step: &Step<'_, DynamoNode>, nodes: Nodes<'_, DynamoNode>, tally: &mut Tally) {
        // The run's own invariants report what this finds.
        if self.watch.stale_gets() == 0
            && self.watch.observe(step, nodes).is_ok()
            && self.watch.stale_gets() > 0
            && self.quorums_add_up
        {
            tally.reach("get_was_stale_although_r_plus_w_exceeds_n");
        }
        if let (StepKind::Booted { .. }, Place::Node(id)) = (&step.what, step.place)
            && let Some(node) = nodes.get(id)
        {
            let config = node.config();
            self.quorums_add_up = config.read_quorum + config.write_quorum > config.replicas;
            if !node.hints().is_empty() {
                tally.reach("hint_outlived_a_crash");
            }
        }
        for effect in step.what.effects() {
            let Effect::Event(event) = effect else { continue };
            tally.reach(match event {
                DynamoEvent::Counted { alive: 1.. } => "census_found_a_deleted_value",
                DynamoEvent::Repairs { .. } => "get_repaired_a_home",
                DynamoEvent::Answered { siblings: 2.., .. } => "get_returned_siblings",
                DynamoEvent::TreesDiffer { .. } => "hash_trees_differed",
                DynamoEvent::HandedOff { .. } => "hint_was_handed_off",
                DynamoEvent::IgnoredOutdated { .. } => "message_of_an_earlier_era_was_ignored",
                DynamoEvent::Acknowledged { stand_ins: 1.., .. } => "put_was_acknowledged_with_a_stand_in",
                DynamoEvent::Wrote { dot, .. } if Writer::from(dot.process).disk > 0 => {
                    "server_wrote_on_a_new_disk"
                }
                DynamoEvent::Wrote { is_stand_in: true, .. } => "stand_in_made_a_version",
                DynamoEvent::Forgot { .. } => "tombstone_was_collected",
                _ => continue,
            });
        }
    }
}

/// Returns the conditions that a scenario can wait for.
pub(super) fn predicates() -> Predicates<DynamoNode> {
    let first = |holds: fn(&DynamoNode) -> bool| {
        move |nodes: Nodes<'_, DynamoNode>| nodes.iter().find(|(_, node)| holds(node)).map(|(id, _)| id)
    };
    Predicates::default()
        .with("stand_in_has_hints", first(|node| !node.hints().is_empty()))
        .with("home_has_tombstones", first(|node| !node.tombstones().is_empty()))
}
