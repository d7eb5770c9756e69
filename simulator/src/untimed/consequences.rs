//! A pass of the shrinker that removes an action together with everything that follows from it: an election with its votes and with the
//! messages of its winner. If only the election was removed, the votes would answer the election before, and the list would not fail any
//! more.
use std::collections::BTreeSet;

use super::interning::InternedAction;
use super::shrinker::Shrinker;

/// Removes actions with what follows from them: one such set, and then two at once if there are few enough.
pub(super) fn remove_with_consequences(
    shrinker: &mut Shrinker<'_>,
    nodes: u32,
    actions: &mut Vec<InternedAction>,
) {
    if actions.len() > MAX_LENGTH_FOR_SINGLES || shrinker.is_budget_spent() {
        return;
    }
    let mut sets = consequences(shrinker, nodes, actions);
    let mut first = 0;
    while first < sets.len() {
        if try_without(shrinker, nodes, actions, &sets[first]) {
            sets = consequences(shrinker, nodes, actions);
        } else {
            first += 1;
        }
    }
    if actions.len() > MAX_LENGTH_FOR_PAIRS {
        return;
    }
    let mut pair = (0, 1);
    while pair.0 < sets.len() && !shrinker.is_budget_spent() {
        let (one, other) = pair;
        pair = if other + 1 < sets.len() { (one, other + 1) } else { (one + 1, one + 2) };
        if other >= sets.len() || sets[one].contains(&(other as u32)) {
            continue;
        }
        let both = &sets[one] | &sets[other];
        if try_without(shrinker, nodes, actions, &both) {
            sets = consequences(shrinker, nodes, actions);
            pair = (0, 1);
        }
    }
}

/// In longer lists there are too many sets to try each.
const MAX_LENGTH_FOR_SINGLES: usize = 1_000;
const MAX_LENGTH_FOR_PAIRS: usize = 200;

fn try_without(
    shrinker: &mut Shrinker<'_>,
    nodes: u32,
    actions: &mut Vec<InternedAction>,
    removed: &BTreeSet<u32>,
) -> bool {
    let kept = (0..).zip(&*actions).filter(|(index, _)| !removed.contains(index));
    let candidate = kept.map(|(_, action)| action.clone()).collect();
    shrinker.keep_if_failing(nodes, actions, candidate)
}

/// Returns, for each action, its own index and those of all deliveries that it causes, directly or indirectly.
fn consequences(shrinker: &Shrinker<'_>, nodes: u32, actions: &[InternedAction]) -> Vec<BTreeSet<u32>> {
    let mut sets: Vec<BTreeSet<u32>> = Vec::new();
    for (index, sender) in (0..).zip(shrinker.runner.senders(nodes, actions)) {
        if let Some(sender) = sender {
            for set in sets.iter_mut().filter(|set| set.contains(&sender)) {
                set.insert(index);
            }
        }
        sets.push(BTreeSet::from([index]));
    }
    sets
}
