//! A pass of the shrinker that removes an action together with all deliveries that it causes.
//!
//! For example, an election timeout is removed with its vote requests, the votes, and the messages of the
//! winner. If the timeout alone were removed, those deliveries could match the packets of an earlier
//! election, and the list would no longer fail.
use std::collections::BTreeSet;

use super::interning::InternedAction;
use super::shrinker::Shrinker;

/// Removes actions with what follows from them: one such set, and then two at once if there are few enough.
pub(super) fn remove_with_consequences(
    shrinker: &mut Shrinker<'_>,
    cluster_size: u32,
    actions: &mut Vec<InternedAction>,
) {
    if actions.len() > MAX_LENGTH_FOR_SINGLES || shrinker.is_budget_spent() {
        return;
    }

    let mut causal_sets = consequences(shrinker, cluster_size, actions);
    let mut next = 0;
    while next < causal_sets.len() {
        if try_without(shrinker, cluster_size, actions, &causal_sets[next]) {
            causal_sets = consequences(shrinker, cluster_size, actions);
        } else {
            next += 1;
        }
    }

    if actions.len() > MAX_LENGTH_FOR_PAIRS {
        return;
    }
    let mut next_pair = (0, 1);
    loop {
        let (one, other) = next_pair;
        if one >= causal_sets.len() || shrinker.is_budget_spent() {
            break;
        }

        next_pair = if other + 1 < causal_sets.len() { (one, other + 1) } else { (one + 1, one + 2) };
        // If one action causes the other, their union is the first set, which was already tried.
        if other >= causal_sets.len() || causal_sets[one].contains(&(other as u32)) {
            continue;
        }

        let both = &causal_sets[one] | &causal_sets[other];
        if try_without(shrinker, cluster_size, actions, &both) {
            causal_sets = consequences(shrinker, cluster_size, actions);
            next_pair = (0, 1);
        }
    }
}

/// In longer lists there are too many sets to try each.
const MAX_LENGTH_FOR_SINGLES: usize = 1_000;
const MAX_LENGTH_FOR_PAIRS: usize = 200;

/// Removes the actions with these indices if the rest still fails, and returns whether it did.
fn try_without(
    shrinker: &mut Shrinker<'_>,
    cluster_size: u32,
    actions: &mut Vec<InternedAction>,
    removed: &BTreeSet<u32>,
) -> bool {
    let kept = (0..).zip(&*actions).filter(|(index, _)| !removed.contains(index));
    let candidate = kept.map(|(_, action)| action.clone()).collect();
    shrinker.keep_if_failing(cluster_size, actions, candidate)
}

/// Returns, for each action, its own index and those of all deliveries that it causes, directly or
/// indirectly.
fn consequences(
    shrinker: &Shrinker<'_>,
    cluster_size: u32,
    actions: &[InternedAction],
) -> Vec<BTreeSet<u32>> {
    let mut causal_sets: Vec<BTreeSet<u32>> = Vec::new();
    // Only a replay shows which action has sent the packet of each delivery.
    for (index, sending_action) in (0..).zip(shrinker.runner.senders(cluster_size, actions)) {
        if let Some(sending_action) = sending_action {
            for set in causal_sets.iter_mut().filter(|set| set.contains(&sending_action)) {
                set.insert(index);
            }
        }
        causal_sets.push(BTreeSet::from([index]));
    }
    causal_sets
}
