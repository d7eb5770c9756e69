//! A pass of the shrinker for nodes that measure timeouts by counting the ticks of a periodic timer, as
//! raft-rs does. Such a node processes its buffered inputs when a second timer, the flush timer, fires.
//!
//! The node draws how many ticks its next timeout takes. If the shrinker removes an earlier action, the node
//! draws another number, and the recorded ticks no longer cause the timeout. This pass therefore shrinks with
//! a placeholder, which ticks as often as needed:
//!
//! ```text
//! original   deliver, tick, tick, tick, tick, tick, crash
//! collapsed  deliver, TIMEOUT, crash
//! shrunk     TIMEOUT, crash
//! expanded   tick, flush, tick, flush, crash
//! ```
use super::Action;
use super::interning::InternedAction;
use super::minimise::PAIRS_UP_TO;
use super::shrinker::Shrinker;
use synod_protocol_harness::removal::{remove_chunks, remove_pairs};

/// The timer id of the placeholder. Firing it ticks the node until the node sends a message.
pub(super) const TIMEOUT: u32 = u32::MAX;

/// No timeout takes more ticks than this.
pub(super) const MAX_TICKS: usize = 40;

/// Replaces `actions` by a shorter list that still fails in a cluster of `nodes` nodes, if this pass finds
/// one.
pub(super) fn shrink_as_timeouts(shrinker: &mut Shrinker<'_>, nodes: u32, actions: &mut Vec<InternedAction>) {
    let [Some(tick), flush] = shrinker.runner.tick_and_flush() else { return };
    let with_replacement = |list: &[InternedAction], index: usize, replacement: &[InternedAction]| {
        [&list[..index], replacement, &list[index + 1..]].concat()
    };
    let mut list = actions.clone();

    // Collapse: remove each tick, or turn it into a placeholder if the failure needs it.
    for index in (0..list.len()).rev() {
        if let Some(&Action::Fire { node, timer }) = list.get(index)
            && timer == tick
        {
            let candidates = [
                with_replacement(&list, index, &[]),
                with_replacement(&list, index, &[Action::Fire { node, timer: TIMEOUT }]),
            ];
            for candidate in candidates {
                if shrinker.keep_if_failing(nodes, &mut list, candidate) {
                    break;
                }
            }
        }
    }

    // Shrink: remove chunks of actions, and then pairs if the list is short enough to try them all.
    shrinker.shorten(nodes, &mut list, &|list, trial| remove_chunks(list, trial));
    if list.len() <= PAIRS_UP_TO {
        shrinker.shorten(nodes, &mut list, &|list, trial| remove_pairs(list, trial));
    }

    // Expand: replace each placeholder by the fewest ticks that keep the failure.
    while let Some(index) =
        list.iter().position(|action| matches!(action, Action::Fire { timer: TIMEOUT, .. }))
    {
        let Action::Fire { node, .. } = list[index] else { return };
        let mut ticks = Vec::new();
        let is_expanded = (0..MAX_TICKS).any(|_| {
            ticks.extend([Some(tick), flush].into_iter().flatten().map(|timer| Action::Fire { node, timer }));
            let candidate = with_replacement(&list, index, &ticks);
            shrinker.keep_if_failing(nodes, &mut list, candidate)
        });
        if !is_expanded {
            return;
        }
    }

    shrinker.shorten(nodes, &mut list, &|list, trial| remove_chunks(list, trial));
    if list.len() < actions.len() {
        *actions = list;
    }
}
