//! Makes the model checker explore every outcome of a node's random choices.
//!
//! A step is first tried without values for its choices. If the node asks for one, the resulting state is
//! only a placeholder: it is marked as a violation, and its `Choosing::Open` lists all combinations of
//! values. [`Cluster::branch`] then replaces the action by one [`Action::Choosing`] for each. For example, a
//! timer whose handler calls `choose(2)` and `choose(3)` becomes six actions. Branching executes every action
//! twice, so a search does it only after it has met a choice.
use std::sync::{Arc, atomic::Ordering};

use synod_protocol::{Choice, Node, NodeId};

use crate::{Action, Cluster, State, Watch};

/// The property that fails if a node's choices have too many combinations to check.
pub(crate) const TOO_MANY_CHOICES: &str = "Choices are few";

/// The maximum number of combinations of the choices of one step, and of all first boots together.
pub(crate) const MAX_COMBINATIONS: usize = 1_024;

/// The maximum number of actions of one state. A search numbers them with 16 bits.
const MAX_ACTIONS: usize = 60_000;

/// The choices that a step is given, or that it asks for. `State::choosing` carries them into the step and
/// out of it.
#[derive(Debug)]
pub(crate) enum Choosing {
    /// The step must make these choices.
    Dictated(Vec<u32>),
    /// The node's step needs one of these combinations.
    Open(NodeId, Vec<Vec<u32>>),
}

/// The choices of the nodes that have booted so far, and the state after those boots.
type BootOutcome<N, W> = (Vec<(NodeId, Vec<u32>)>, State<N, W>);

/// Lists the combinations of a step's choices in ascending order; `None` if there are too many. `step` takes
/// the step with its first choices dictated, and returns all that it made. Later choices may depend on
/// earlier ones.
pub(crate) fn combinations(step: &dyn Fn(&[u32]) -> Vec<Choice>) -> Option<Vec<Vec<u32>>> {
    let mut complete = Vec::new();
    let mut prefixes = vec![Vec::new()];
    while let Some(values) = prefixes.pop() {
        let Some(&Choice { among, .. }) = step(&values).get(values.len()) else {
            complete.push(values);
            continue;
        };

        // A choice has the values `0..among`, and a random duration is a choice among exactly `QUANTILES`
        // values. Trying only the shortest and the longest duration covers both sides of one threshold, but
        // not the range between two.
        let is_duration = among == Choice::QUANTILES;
        let (count, stride) = if is_duration { (2, among - 1) } else { (among, 1) };
        if complete.len() + prefixes.len() + count as usize > MAX_COMBINATIONS {
            return None;
        }
        prefixes.extend((0..count).rev().map(|nth| [&values[..], &[nth * stride]].concat()));
    }
    Some(complete)
}

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Boots all nodes, executes the scope's scripted first steps (the opening), and stores the result in
    /// `self.start`.
    ///
    /// If a node chooses in its boot, `self.start` stays unbooted instead. `self.starts` then lists its
    /// successors, with an [`Action::Start`] for each combination.
    pub(crate) fn build_initial_states(&mut self) {
        let unbooted = self.start.clone();

        let mut boot_outcomes = vec![(Vec::new(), unbooted.clone())];
        for id in (1..=self.scope.nodes).map(NodeId) {
            boot_outcomes = self.boot_in_each(boot_outcomes, id);
        }

        for (chosen, mut booted) in boot_outcomes {
            self.check_invariants(&mut booted);
            self.start = booted;
            // The opening runs on `self.start`, and records its actions in `self.opening`.
            self.run_opening();
            // No node made a choice in its boot, so this is the only outcome, and it stays in `self.start`.
            if chosen.is_empty() {
                return;
            }

            let index = self.starts.len();
            let opening = std::mem::take(&mut self.opening);
            let opened = std::mem::replace(&mut self.start, unbooted.clone());
            self.starts.push((Action::Start { place: index, chosen, opening }, opened));
        }
    }

    /// Boots one more node in each of the earlier outcomes, once for each combination of its choices.
    fn boot_in_each(&self, earlier: Vec<BootOutcome<N, W>>, id: NodeId) -> Vec<BootOutcome<N, W>> {
        let earlier_count = earlier.len();
        let mut outcomes = Vec::new();
        for (chosen, before) in earlier {
            let mut after = before.clone();
            self.boot(&mut after, id);

            match after.choosing.take().as_deref() {
                Some(Choosing::Open(_, alternatives))
                    if alternatives.len() * earlier_count <= MAX_COMBINATIONS =>
                {
                    for values in alternatives {
                        let mut chosen = Vec::clone(&chosen);
                        let mut after = before.clone();
                        after.choosing = Some(Arc::new(Choosing::Dictated(values.clone())));
                        self.boot(&mut after, id);
                        chosen.push((id, values.clone()));
                        outcomes.push((chosen, after));
                    }
                }
                _ => outcomes.push((chosen, after)),
            }
        }
        outcomes
    }

    /// Turns branching on if any step has made a choice, and otherwise off. Returns whether it is on.
    pub(crate) fn branch_if_needed(&self) -> bool {
        let is_needed = self.has_met_choice.load(Ordering::Relaxed);
        self.branches_on_choices.store(is_needed, Ordering::Relaxed);
        is_needed
    }

    /// Returns whether the state comes before the first boots.
    pub(crate) fn is_unbooted(&self, state: &State<N, W>) -> bool {
        // If all nodes are down although the budget of crashes is untouched, none has booted yet.
        !self.starts.is_empty()
            && state.budget_left.crashes == self.scope.budget.crashes
            && state.servers.iter().all(|server| !server.is_up())
    }

    /// Replaces each action from index `from` on in which a node chooses by one action for each combination.
    #[inline]
    pub(crate) fn branch(&self, state: &State<N, W>, actions: &mut Vec<Action<N>>, from: usize) {
        // A search leaves this flag off until it meets a choice.
        if !self.branches_on_choices.load(Ordering::Relaxed) {
            return;
        }

        let mut after = state.clone();
        for action in actions.split_off(from) {
            let has_step = !matches!(action, Action::Drop { .. } | Action::Crash { .. });
            after.reset_to(state);
            let has_effect = has_step && self.apply(&mut after, &action);
            match after.choosing.as_deref().filter(|_| has_effect) {
                Some(Choosing::Open(node, alternatives))
                    if actions.len() + alternatives.len() <= MAX_ACTIONS =>
                {
                    for values in alternatives {
                        actions.push(action.clone().choosing(*node, values));
                    }
                }
                // The action makes no choice, or has too many combinations. In the second case its successor
                // carries the violation `TOO_MANY_CHOICES`, which ends the check with an error.
                _ => actions.push(action),
            }
        }
    }
}

impl<N: Node> Action<N> {
    pub(crate) fn choosing(self, node: NodeId, values: &[u32]) -> Self {
        Action::Choosing { action: Box::new(self), node, values: values.to_vec() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the combinations of a step that chooses among `among(values so far)`, until that is 0.
    fn combinations_of(among: fn(&[u32]) -> u32) -> Option<Vec<Vec<u32>>> {
        combinations(&|values| {
            let known = values.iter().map(|&value| Choice { value, among: 2 });
            known.chain((among(values) > 0).then(|| Choice { value: 0, among: among(values) })).collect()
        })
    }

    #[test]
    fn a_choice_may_depend_on_the_one_before() {
        let found = combinations_of(|values| match values {
            [] => 2,
            [1] => 3,
            _ => 0,
        });
        assert_eq!(found, Some(vec![vec![0], vec![1, 0], vec![1, 1], vec![1, 2]]));
    }

    #[test]
    fn a_random_time_is_the_shortest_or_the_longest() {
        let found = combinations_of(|values| if values.is_empty() { Choice::QUANTILES } else { 0 });
        assert_eq!(found, Some(vec![vec![0], vec![Choice::QUANTILES - 1]]));
    }

    #[test]
    fn the_limit_is_exact_and_ends_a_loop_that_draws_until_one_fits() {
        assert_eq!(
            combinations_of(|values| if values.len() < 2 { 32 } else { 0 }).map(|all| all.len()),
            Some(MAX_COMBINATIONS)
        );
        assert_eq!(combinations_of(|values| if values.is_empty() { 1_025 } else { 0 }), None);
        assert_eq!(combinations_of(|values| if values.last() == Some(&1) { 0 } else { 2 }), None);
    }
}
