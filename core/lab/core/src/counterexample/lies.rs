//! Reads and shrinks the Byzantine behaviour in a counterexample.
//!
//! The plan (`Liars`) lets a Byzantine node misbehave in two ways. The node may run two copies with one
//! identity (twins), which different peers hear in different periods. Or rules may mutate its messages to
//! some receivers.
//!
//! A simulator configuration includes the plan. With a list of actions, the plan is stored in the JSON of the
//! node settings.
use synod_protocol::liars::Liars;

use super::{Counterexample, Schedule, actions::Line, file::check_nodes_exist, replay::Until, search::Found};
use crate::{byzantine, subject::Subject};

impl Counterexample {
    /// Returns the plan of the Byzantine nodes, which is empty in most counterexamples.
    pub fn liars(&self) -> Liars {
        match self.schedule() {
            // The plan was checked when the file was read.
            Schedule::Actions(_) => byzantine::plan_in(&self.node).unwrap_or_default(),
            Schedule::Timed(config) => config.liars.plan.clone(),
        }
    }

    /// Returns the number of simulated processes: the nodes, their twins, and a replaced disk that has booted
    /// again.
    pub fn places(&self) -> u32 {
        let nodes_and_twins = self.liars().nodes_and_twins(self.nodes);
        if self.old_disk_of().is_some() { nodes_and_twins + 1 } else { nodes_and_twins }
    }

    /// Replaces the schedule by a list of actions, and keeps the Byzantine nodes.
    #[must_use]
    pub fn with_actions(self, actions: Vec<Line>) -> Counterexample {
        // A list of actions has no times, so the plan drops the periods that begin or end during the run.
        let plan = self.liars().untimed();
        Counterexample { course: Schedule::Actions(actions), ..self }.with_liars(plan)
    }

    /// Returns a copy with this plan.
    fn with_liars(&self, plan: Liars) -> Counterexample {
        let mut changed = self.clone();
        match &mut changed.course {
            Schedule::Actions(_) => {
                changed.node = byzantine::with_plan(byzantine::without_plan(&self.node).clone(), &plan)
            }
            Schedule::Timed(config) => config.liars.plan = plan,
        }
        changed
    }
}

/// Removes the twins, periods, rules and receivers that the violation does not need, and then shrinks the
/// actions once more.
pub(crate) fn shrink_byzantine_plan(algorithm: &Subject, mut found: Found) -> Found {
    let mut has_shrunk = false;
    loop {
        let current = &found.counterexample;
        // Take the first simpler plan that still violates the same property.
        let simpler = byzantine::simpler_plans(&current.liars()).into_iter().find_map(|plan| {
            let changed = current.with_liars(plan);
            // A replay file must not name the node id of a twin that was removed.
            if let Schedule::Timed(config) = changed.schedule() {
                check_nodes_exist(config).ok()?;
            }
            let end_of_run = Until::default();
            let replayed = (algorithm.replay)(&changed, end_of_run).ok()?;
            let violation = replayed.violation.filter(|violation| violation.is_same(&current.violation))?;
            Some(Counterexample { violation, ..changed })
        });
        let Some(simpler) = simpler else { break };
        found.counterexample = simpler;
        has_shrunk = true;
    }

    if has_shrunk
        && !found.counterexample.needs_timing()
        && let Some(shorter) = (algorithm.shrink_actions)(&found.counterexample)
    {
        found.counterexample = shorter.counterexample;
    }
    found
}
