//! Symmetry reduction, which treats states that differ only by a permutation of the node ids as one state.
//!
//! This part works on type-erased states, and is therefore compiled only once for all algorithms.
use std::collections::{HashSet, VecDeque};

use synod_protocol::Names as Permutation;

use crate::{CheckError, erased::AnyState};

/// The number of states that [`check_symmetry`] tests.
const STATES_TO_TEST: usize = 200;

/// Tests on the first states whether renaming the nodes commutes with every step. Algorithms with a
/// [`Symmetry`](crate::Symmetry) promise that.
///
/// Returns whether the test has finished. With seven nodes it takes minutes, so `should_continue` can end it.
///
/// # Errors
/// A renamed state has a step that is not the renamed form of a step of the original state.
pub(crate) fn check_symmetry(
    start: &AnyState,
    should_continue: &dyn Fn() -> bool,
) -> Result<bool, CheckError> {
    let mut visited = HashSet::from([fingerprint(start)]);
    let mut queue = VecDeque::from([start.clone()]);
    let permutations = permutations(start);

    for _ in 0..STATES_TO_TEST {
        let Some(state) = queue.pop_front() else { break };
        let successors: Vec<_> = steps(&state).map(|(_, successor)| successor).collect();
        for permutation in &permutations {
            if !should_continue() {
                return Ok(false);
            }
            check_commutes(&state, &successors, permutation)?;
        }

        for successor in successors {
            if successor.0.violation().is_none() && visited.insert(fingerprint(&successor)) {
                queue.push_back(successor);
            }
        }
    }
    Ok(true)
}

/// Checks that stepping and then renaming reaches every state that renaming and then stepping reaches.
fn check_commutes(
    state: &AnyState,
    successors: &[AnyState],
    permutation: &Permutation,
) -> Result<(), CheckError> {
    // Stepping first and renaming afterwards gives the expected states.
    let mut expected: Vec<_> = successors
        .iter()
        .filter_map(|successor| renamed(successor, permutation))
        .map(|successor| fingerprint(&successor))
        .collect();

    // Renaming first must lead to the same states. Each expected state can be matched only once.
    let renamed_state = renamed(state, permutation).ok_or(CheckError::NoSymmetry)?;
    for (action, successor) in steps(&renamed_state) {
        if let Some(index) = expected.iter().position(|other| *other == fingerprint(&successor)) {
            expected.swap_remove(index);
        } else if successor.0.violation().is_none() {
            // A violating state is exempt: its message may name nodes and is not renamed, so its fingerprint
            // need not match.
            return Err(CheckError::TellsNodesApart(renamed_state.0.details().describe_action(action)));
        }
    }
    Ok(())
}

/// Returns the canonical form of a state: the permutation of its nodes that has the least fingerprint.
pub(crate) fn representative(state: &AnyState) -> AnyState {
    let renamed = permutations(state)
        .iter()
        .filter_map(|permutation| renamed(state, permutation))
        .min_by_key(fingerprint);
    renamed.filter(|renamed| fingerprint(renamed) < fingerprint(state)).unwrap_or_else(|| state.clone())
}

/// Returns all permutations of the nodes except the identity.
fn permutations(state: &AnyState) -> Vec<Permutation> {
    Permutation::all(state.0.nodes()).split_off(1)
}

fn renamed(state: &AnyState, permutation: &Permutation) -> Option<AnyState> {
    state.0.details().renamed(permutation)
}

fn fingerprint(state: &AnyState) -> u64 {
    state.0.details().fingerprint()
}

/// Returns the index and successor of each action that changes the state.
fn steps(state: &AnyState) -> impl Iterator<Item = (usize, AnyState)> {
    (0..state.0.details().action_count()).filter_map(|index| Some((index, state.0.successor(index)?)))
}
