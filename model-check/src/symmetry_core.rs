//! The part of symmetry reduction that does not depend on the algorithm, and is therefore compiled only once.
//!
//! `Names` is a permutation of the node ids, and `AnyState` is a type-erased state of the model.
use std::collections::{HashSet, VecDeque};

use synod_protocol::Names;

use crate::{CheckError, erased::AnyState};

/// The number of states that [`check_symmetry`] tests.
const STATES_TO_TEST: usize = 200;

/// Tests on the first states whether renaming the nodes commutes with every step. Algorithms with a
/// [`Symmetry`](crate::Symmetry) promise that.
///
/// # Errors
/// A renamed state has a step that is not the renamed form of a step of the original state.
pub(crate) fn check_symmetry(start: &AnyState) -> Result<(), CheckError> {
    let mut known = HashSet::from([fingerprint(start)]);
    let mut queue = VecDeque::from([start.clone()]);
    let permutations = permutations(start);
    for _ in 0..STATES_TO_TEST {
        let Some(state) = queue.pop_front() else { break };
        let after: Vec<_> = steps(&state).map(|(_, after)| after).collect();
        for names in &permutations {
            let mut expected: Vec<_> = after
                .iter()
                .filter_map(|after| renamed(after, names))
                .map(|after| fingerprint(&after))
                .collect();
            let Some(state) = renamed(&state, names) else { return Err(CheckError::NoSymmetry) };
            let unmatched = steps(&state).find(|(_, after)| {
                let index = expected.iter().position(|known| *known == fingerprint(after));
                index.map(|index| expected.swap_remove(index)).is_none() && after.0.violation().is_none()
            });
            if let Some((action, _)) = unmatched {
                return Err(CheckError::TellsNodesApart(state.0.details().describe_action(action)));
            }
        }
        let is_fresh = |after: &AnyState| after.0.violation().is_none() && known.insert(fingerprint(after));
        queue.extend(after.into_iter().filter(is_fresh));
    }
    Ok(())
}

/// Returns the canonical form of a state: the permutation of its nodes that has the least fingerprint.
pub(crate) fn representative(state: &AnyState) -> AnyState {
    let renamed =
        permutations(state).iter().filter_map(|names| renamed(state, names)).min_by_key(fingerprint);
    renamed.filter(|renamed| fingerprint(renamed) < fingerprint(state)).unwrap_or_else(|| state.clone())
}

/// Returns all permutations of the nodes except the identity.
fn permutations(state: &AnyState) -> Vec<Names> {
    Names::all(state.0.details().nodes()).split_off(1)
}

fn renamed(state: &AnyState, names: &Names) -> Option<AnyState> {
    state.0.details().renamed(names)
}

fn fingerprint(state: &AnyState) -> u64 {
    state.0.details().fingerprint()
}

/// Returns the index and successor of each action that changes the state.
fn steps(state: &AnyState) -> impl Iterator<Item = (usize, AnyState)> {
    (0..state.0.action_count()).filter_map(|index| Some((index, state.0.successor(index)?)))
}
