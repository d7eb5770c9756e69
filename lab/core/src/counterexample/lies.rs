//! Reads and shrinks the Byzantine behaviour in a counterexample.
//!
//! A liar is a Byzantine node, and the plan (`Liars`) says how each misbehaves. A twin is a second copy of a liar with the same identity;
//! for each period, the plan says which nodes hear which copy. A rule mutates a liar's messages to some receivers. A timed counterexample
//! keeps the plan in the simulator's configuration, and a list of actions keeps it in the node settings.
use synod_protocol::liars::Liars;
use synod_simulator::untimed::is_same;

use super::{Counterexample, Schedule, actions::Line, file::check_nodes_exist, replay::Until, search::Found};
use crate::{byzantine, subject::Subject};

impl Counterexample {
    /// Returns the plan of the liars, which is empty in most counterexamples.
    pub fn liars(&self) -> Liars {
        match &self.course {
            // The plan was checked when the file was read.
            Schedule::Actions(_) => byzantine::plan_in(&self.node).unwrap_or_default(),
            Schedule::Timed(config) => config.liars.plan.clone(),
        }
    }

    /// Returns the number of nodes, twins and old disks.
    pub fn places(&self) -> u32 {
        self.liars().places(self.nodes) + u32::from(self.old_disk_of().is_some())
    }

    /// Replaces the schedule by a list of actions, and keeps the liars.
    #[must_use]
    pub fn with_actions(self, actions: Vec<Line>) -> Counterexample {
        let plan = self.liars().untimed();
        Counterexample { course: Schedule::Actions(actions), ..self }.with_liars(plan)
    }

    fn with_liars(&self, plan: Liars) -> Counterexample {
        let mut other = self.clone();
        match &mut other.course {
            Schedule::Actions(_) => {
                other.node = byzantine::with_plan(byzantine::without_plan(&self.node).clone(), &plan)
            }
            Schedule::Timed(config) => config.liars.plan = plan,
        }
        other
    }
}

/// Removes the twins, periods, rules and receivers that the violation does not need, and then shrinks the actions once more.
pub(crate) fn with_fewer_lies(subject: &Subject, mut found: Found) -> Found {
    let mut has_shrunk = false;
    loop {
        let old = &found.counterexample;
        // Take the first simpler plan that still reproduces the violation.
        let simpler = byzantine::simpler_plans(&old.liars()).into_iter().find_map(|plan| {
            let other = old.with_liars(plan);
            // A replay file must not name the node id of a twin that was removed.
            if let Schedule::Timed(config) = &other.course {
                check_nodes_exist(config).ok()?;
            }
            let replayed = (subject.replay)(&other, Until::default()).ok()?;
            let violation = replayed.violation.filter(|violation| is_same(violation, &old.violation))?;
            Some(Counterexample { violation, ..other })
        });
        let Some(simpler) = simpler else { break };
        found.counterexample = simpler;
        has_shrunk = true;
    }
    if has_shrunk
        && !found.counterexample.needs_timing()
        && let Some(shorter) = (subject.shrink_actions)(&found.counterexample)
    {
        found.counterexample = shorter.counterexample;
    }
    found
}
