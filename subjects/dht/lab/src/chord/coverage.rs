//! The coverage goals of a sweep, and the hops that `synod measure` counts.
//!
//! The goals count a node as dead if it is down or outside the ring.
use synod_dht::{ChordEvent, ChordMessage};
use synod_protocol::{Effect, Input, Nodes, Observer, Place, Step, StepKind, Time, Violation};
use synod_simulator::{Sometimes, Tally};

use super::ChordNode;
use crate::meter::{Meter, Readings};

#[derive(Debug)]
pub(super) struct CoverageGoals;

impl Sometimes<ChordNode> for CoverageGoals {
    fn names(&self) -> &'static [&'static str] {
        &[
            "call_reached_an_owner_that_lacked_its_key",
            "dead_predecessor_was_replaced",
            "dead_successor_was_dropped",
            "keys_moved_from_a_node_that_left",
            "keys_moved_to_a_new_predecessor",
            "lookup_went_to_a_dead_node",
            "parcel_arrived_again",
            "put_arrived_again",
            "whole_successor_list_was_dead",
        ]
    }

    fn watch(&mut self, step: &Step<'_, ChordNode>, nodes: Nodes<'_, ChordNode>, tally: &mut Tally) {
        let (Place::Node(id), StepKind::Handled { input, effects, view, .. }) = (step.place, &step.what)
        else {
            return;
        };
        let is_dead = |id| nodes.get(id).is_none_or(|node| node.pointers().is_none());
        // A duplicate handover has only one effect, the acknowledgement.
        if matches!(**input, Input::Message(_, ChordMessage::Handover(_))) && effects.len() == 1 {
            tally.reach("parcel_arrived_again");
        }
        for effect in &**effects {
            tally.reach(match effect {
                Effect::Event(ChordEvent::Lacks { .. }) => "call_reached_an_owner_that_lacked_its_key",
                Effect::Event(ChordEvent::Replaced { .. }) => "dead_predecessor_was_replaced",
                Effect::Event(ChordEvent::Dropped { .. }) => "dead_successor_was_dropped",
                Effect::Event(ChordEvent::Gave { keys: 1.., .. }) if is_dead(id) => {
                    "keys_moved_from_a_node_that_left"
                }
                Effect::Event(ChordEvent::Gave { keys: 1.., .. }) => "keys_moved_to_a_new_predecessor",
                Effect::Event(ChordEvent::Forwarded { to, .. }) if is_dead(*to) => {
                    "lookup_went_to_a_dead_node"
                }
                Effect::Event(ChordEvent::Repeated { .. }) => "put_arrived_again",
                Effect::Send(_, ChordMessage::AskState)
                    if view.successors.len() > 1 && view.successors.iter().all(|id| is_dead(*id)) =>
                {
                    "whole_successor_list_was_dead"
                }
                _ => continue,
            });
        }
    }
}

/// Counts the hops of clients' lookups up to the last member before the key, as Stoica et al. do. Only the
/// last third of a run counts, because nodes join and learn their fingers first.
#[derive(Debug, Default)]
pub(super) struct Hops {
    lookups: Vec<(Time, u32)>,
    last_repair: Time,
}

impl Observer<ChordNode> for Hops {
    fn observe(&mut self, step: &Step<'_, ChordNode>, _: Nodes<'_, ChordNode>) -> Result<(), Violation> {
        for effect in step.what.effects() {
            match effect {
                Effect::Event(ChordEvent::Found { hops, .. }) => self.lookups.push((step.at, *hops)),
                Effect::Event(ChordEvent::Adopted { .. } | ChordEvent::Dropped { .. }) => {
                    self.last_repair = step.at
                }
                _ => {}
            }
        }
        Ok(())
    }
}

impl Meter<ChordNode> for Hops {
    fn report(&mut self, end: Time, readings: &mut Readings) {
        let late =
            || self.lookups.iter().filter(|(at, _)| at.0 >= end.0 / 3 * 2).map(|(_, hops)| f64::from(*hops));
        readings.ratio("hops", late().sum(), late().count() as f64);
        readings.sample("most_hops", late().fold(0.0, f64::max));
        readings.time("ring_settled_ms", self.last_repair - Time::ZERO);
    }
}
