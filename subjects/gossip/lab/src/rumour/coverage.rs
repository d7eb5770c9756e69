//! The coverage goals of epidemic replication. A goal that no seed reaches is untested.
use synod_gossip::rumour::{RumourEvent, RumourMessage};
use synod_protocol::{Input, Node, Nodes, Place, Step, StepKind};
use synod_simulator::{Predicates, Sometimes, Tally};

use super::RumourNode;
use crate::events;

#[derive(Debug)]
pub(super) struct RumourCoverage;

impl Sometimes<RumourNode> for RumourCoverage {
    fn names(&self) -> &'static [&'static str] {
        &[
            "anti_entropy_brought_a_deletion",
            "death_certificate_stopped_an_old_copy",
            "rumour_was_pulled",
            "site_lost_interest_too_early",
        ]
    }

    fn watch(&mut self, step: &Step<'_, RumourNode>, nodes: Nodes<'_, RumourNode>, tally: &mut Tally) {
        let (Place::Node(id), StepKind::Handled { input, .. }) = (step.place, &step.what) else { return };
        let message = if let Input::Message(_, message) = &**input { Some(message) } else { None };
        for event in events(step) {
            match event {
                RumourEvent::Repaired { update, .. } if update.item.value.is_none() => {
                    tally.reach("anti_entropy_brought_a_deletion");
                }
                RumourEvent::Told { .. } if message == Some(&RumourMessage::Pull) => {
                    tally.reach("rumour_was_pulled")
                }
                RumourEvent::LostInterest { update }
                    if nodes.iter().any(|(_, it)| it.database().lacks(update)) =>
                {
                    tally.reach("site_lost_interest_too_early");
                }
                _ => {}
            }
        }
        let is_deleted =
            |key| nodes.get(id).and_then(|it| it.database().get(key)).is_some_and(|it| it.value.is_none());
        if message
            .is_some_and(|it| it.updates().iter().any(|it| it.item.value.is_some() && is_deleted(it.key)))
        {
            tally.reach("death_certificate_stopped_an_old_copy");
        }
    }
}

/// Returns the conditions that a scenario can wait for.
pub(super) fn predicates() -> Predicates<RumourNode> {
    let spreads =
        |nodes: Nodes<'_, RumourNode>| nodes.iter().find(|(_, it)| it.view().hot > 0).map(|(id, _)| id);
    Predicates::default().with("site_is_infective", spreads)
}
