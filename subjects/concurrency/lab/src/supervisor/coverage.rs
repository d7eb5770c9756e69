//! The coverage goals. A rule that no seed and no scope reaches is untested.
use synod_concurrency::{Process, ProcessEvent, Reason, Strategy};
use synod_protocol::{Effect, Nodes, Step};
use synod_simulator::{Sometimes, Tally};

pub(super) const NAMES: &[&str] = &[
    "child_killed_at_its_limit",
    "child_needed_no_restart",
    "orphan_blocked_a_start",
    "orphan_stopped",
    "restart_expired",
    "siblings_restarted",
    "supervisor_gave_up",
];

/// Returns the goal that an effect reaches.
pub(super) fn reached(effect: &Effect<Process>) -> Option<&'static str> {
    let Effect::Event(event) = effect else { return None };
    Some(match event {
        ProcessEvent::Kills { .. } => "child_killed_at_its_limit",
        ProcessEvent::LetsGo { .. } => "child_needed_no_restart",
        ProcessEvent::Refused { .. } => "orphan_blocked_a_start",
        ProcessEvent::Terminates { reason: Reason::Killed } => "orphan_stopped",
        ProcessEvent::Expired => "restart_expired",
        ProcessEvent::Restarts { strategy: Strategy::OneForAll | Strategy::RestForOne, .. } => {
            "siblings_restarted"
        }
        ProcessEvent::GivesUp { .. } => "supervisor_gave_up",
        _ => return None,
    })
}

#[derive(Debug)]
pub(super) struct CoverageGoals;

impl Sometimes<Process> for CoverageGoals {
    fn names(&self) -> &'static [&'static str] {
        NAMES
    }

    fn watch(&mut self, step: &Step<'_, Process>, _: Nodes<'_, Process>, tally: &mut Tally) {
        step.what.effects().iter().filter_map(reached).for_each(|name| tally.reach(name));
    }
}
