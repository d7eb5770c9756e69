//! Lists the invariants and coverage goals of a model check, and reports which goals the search reached.
//!
//! An invariant must hold in every state, and a coverage goal should be reached on some path. Reached goals
//! are stored as a bit set. The checker's built-in goals, `goal::NAMES`, take the low bits, and the
//! algorithm's goals follow.
use crate::{
    Budget,
    cluster::{ASSERTION, READS_THE_CLOCK, goal},
    engine::{GoalPath, GoalResult},
};

/// The names of all properties. Each state records which invariant its last step violated and which coverage
/// goals that step reached, so checking a property takes one comparison.
#[derive(Clone, Debug)]
pub(crate) struct Properties {
    /// The invariants.
    pub(crate) always: Vec<&'static str>,
    /// The coverage goals, each with its bit in a state's `reached_goals`.
    pub(crate) sometimes: Vec<(&'static str, u64)>,
    /// For some steps that reach goals: the bits of those goals, and the fingerprint of the state after the
    /// step. stateright checks a state only on its first visit, which may be by a step that reaches no goal.
    #[cfg_attr(not(feature = "stateright"), expect(dead_code))]
    pub(crate) witnesses: Vec<(u64, u64)>,
}

/// The last built-in goal, with its bit.
const CALL_RETURNED: (&str, u64) = (goal::NAMES[goal::NAMES.len() - 1], goal::RETURNED);

/// The maximum number of invariants, and of coverage goals.
pub(crate) const MAX_PROPERTIES: usize = 64;

impl Properties {
    /// Collects the checker's own properties, the consistency guarantee, and the algorithm's properties. A
    /// built-in goal is listed only if the budget of faults and requests allows it.
    pub(crate) fn new(
        budget: Budget,
        has_clients: bool,
        consistency_guarantee: Option<&'static str>,
        algorithm_invariants: &[&'static str],
        algorithm_goals: &[&'static str],
        has_clocks: bool,
    ) -> Self {
        // Two invariants are built in: no assertion fails in a node, and no node reads a clock unless the
        // model has clocks.
        let no_clock_reads = (!has_clocks).then_some(READS_THE_CLOCK);
        let always = algorithm_invariants
            .iter()
            .copied()
            .chain(consistency_guarantee)
            .chain([ASSERTION])
            .chain(no_clock_reads)
            .collect();

        // These are in the order of `goal::NAMES`.
        let reachable = [
            budget.crashes > 0,                 // A node crashes.
            budget.crashes > 0,                 // A crash loses a record.
            budget.crashes > 0,                 // A node restarts.
            budget.drops > 0,                   // A packet is dropped.
            budget.duplicates > 0,              // A packet is duplicated.
            budget.retries > 0,                 // A client retries.
            budget.requests > 0 && has_clients, // A call returns.
        ];
        let mut sometimes = Vec::new();
        for (index, (name, is_reachable)) in goal::NAMES.iter().zip(reachable).enumerate() {
            if is_reachable {
                sometimes.push((*name, 1 << index));
            }
        }
        for (name, index) in algorithm_goals.iter().zip(goal::NAMES.len()..) {
            sometimes.push((*name, 1 << index));
        }

        Properties { always, sometimes, witnesses: Vec::new() }
    }

    /// Adds an invariant, or a goal with the bit at this index. Returns the goal's bit, or 0.
    pub(crate) fn add(&mut self, name: &'static str, goal_index: Option<usize>) -> Result<u64, String> {
        if self.always.contains(&name) || self.sometimes.iter().any(|(other, _)| *other == name) {
            return Err(format!("two properties are named {name:?}: rename one"));
        }

        match goal_index {
            None if self.always.len() < MAX_PROPERTIES => {
                self.always.push(name);
                Ok(0)
            }
            // The last bit stands for a lost disk.
            Some(index) if index < MAX_PROPERTIES - 1 => {
                self.sometimes.push((name, 1 << index));
                Ok(1 << index)
            }
            _ => Err(format!(
                "no room for {name:?}: a model has at most {MAX_PROPERTIES} properties of each kind, including its own; combine some"
            )),
        }
    }

    /// Returns the result for each coverage goal. `goal_paths` has the first path to each, if the engine
    /// records paths.
    pub(crate) fn goal_results(&self, reached_goals: u64, goal_paths: &[GoalPath]) -> Vec<GoalResult> {
        let depth = |bit| goal_paths.iter().find(|first| first.bit == bit).map(|first| first.depth);
        let result = |(name, bit)| GoalResult { name, did: reached_goals & bit != 0, depth: depth(bit) };
        self.goals(reached_goals).map(result).collect()
    }

    /// Returns the coverage goals of a report, each with its bit.
    pub(crate) fn goals(&self, reached_goals: u64) -> impl Iterator<Item = (&'static str, u64)> {
        // A scripted call made before the search can return without any budget for requests.
        let unlisted = Some(CALL_RETURNED)
            .filter(|&(name, bit)| reached_goals & bit != 0 && !self.sometimes.contains(&(name, bit)));
        self.sometimes.iter().copied().chain(unlisted)
    }
}
