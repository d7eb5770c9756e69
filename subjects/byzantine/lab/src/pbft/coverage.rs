//! The coverage goals of PBFT's sweeps.
use synod_byzantine::pbft::{Event, Invalid};
use synod_protocol::{Effect, Nodes, Step};
use synod_simulator::{Sometimes, Tally};

use super::PbftNode;

const CARRIED: &str = "new_view_carried_a_batch_over";
const PULLED: &str = "others_pulled_a_replica_into_a_view_change";
const STABLE: &str = "checkpoint_became_stable";
const TRANSFERRED: &str = "state_came_in_several_pieces";
const EQUIVOCATED: &str = "replica_saw_two_stories";
const FORGED: &str = "signature_was_wrong";
const OUTSIDE: &str = "number_was_above_the_window";

#[derive(Debug)]
pub(super) struct PbftCoverage;

impl Sometimes<PbftNode> for PbftCoverage {
    fn names(&self) -> &'static [&'static str] {
        &[STABLE, CARRIED, OUTSIDE, PULLED, EQUIVOCATED, FORGED, TRANSFERRED]
    }

    fn watch(&mut self, step: &Step<'_, PbftNode>, _: Nodes<'_, PbftNode>, tally: &mut Tally) {
        for effect in step.what.effects() {
            let Effect::Event(event) = effect else { continue };
            tally.reach(match event {
                Event::Entered { carried: 1.., .. } => CARRIED,
                Event::LeftFor { timed_out: false, .. } => PULLED,
                Event::Stabilized { .. } => STABLE,
                Event::Installed { pieces: 2.., .. } => TRANSFERRED,
                Event::Ignored { why: Invalid::Equivocation, .. } => EQUIVOCATED,
                Event::Ignored { why: Invalid::Signature, .. } => FORGED,
                Event::Ignored { why: Invalid::OutsideWindow, .. } => OUTSIDE,
                _ => continue,
            });
        }
    }
}
