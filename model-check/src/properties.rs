//! The names of the checked properties.
//!
//! An invariant must hold in every state, and a coverage goal should be reached on some path. The checker's own goals, `goal::NAMES`,
//! take the low bits. The goals of the watch, which is the algorithm's monitor, follow.
use crate::{
    Budget,
    cluster::{ASSERTION, READS_THE_CLOCK, goal},
    engine::{GoalPath, GoalResult},
};

/// The names of all properties. Each state records which invariant its last step violated and which coverage goals that step reached, so
/// checking a property takes one comparison.
#[derive(Clone, Debug)]
pub(crate) struct Properties {
    /// The invariants.
    pub(crate) always: Vec<&'static str>,
    /// The coverage goals, each with its bit in a state's `reached_goals`.
    pub(crate) sometimes: Vec<(&'static str, u64)>,
}

impl Properties {
    /// Collects the checker's own properties, the consistency guarantee, and the properties of the watch.
    pub(crate) fn new(
        budget: Budget,
        has_clients: bool,
        guarantee: Option<&'static str>,
        always: &[&'static str],
        sometimes: &[&'static str],
        has_clocks: bool,
    ) -> Self {
        let no_clock = (!has_clocks).then_some(READS_THE_CLOCK);
        let always = always.iter().copied().chain(guarantee).chain([ASSERTION]).chain(no_clock).collect();
        // Whether the budget allows each of `goal::NAMES`: crash, lost record, restart, drop, duplicate, retry, returned call.
        let possible = [
            budget.crashes > 0,
            budget.crashes > 0,
            budget.crashes > 0,
            budget.drops > 0,
            budget.duplicates > 0,
            budget.retries > 0,
            budget.requests > 0 && has_clients,
        ];
        let built_in = goal::NAMES.iter().zip(possible).zip(0..);
        let built_in =
            built_in.filter(|((_, possible), _)| *possible).map(|((name, _), bit)| (*name, 1 << bit));
        let of_watch = sometimes.iter().zip(goal::NAMES.len()..).map(|(name, bit)| (*name, 1 << bit));
        Properties { always, sometimes: built_in.chain(of_watch).collect() }
    }

    /// Returns the result for each coverage goal. `goal_paths` has the first path to each, if the engine records paths.
    pub(crate) fn goal_results(&self, reached_goals: u64, goal_paths: &[GoalPath]) -> Vec<GoalResult> {
        let depth = |bit| goal_paths.iter().find(|first| first.bit == bit).map(|first| first.depth);
        let result = |(name, bit)| GoalResult { name, did: reached_goals & bit != 0, depth: depth(bit) };
        // The last built-in goal is "a call returned". A scripted call made before the search can reach it without any budget for
        // requests.
        let last = goal::NAMES.len() - 1;
        let returned = Some((goal::NAMES[last], 1 << last));
        let unlisted = returned.filter(|goal| reached_goals & goal.1 != 0 && !self.sometimes.contains(goal));
        self.sometimes.iter().copied().chain(unlisted).map(result).collect()
    }
}
