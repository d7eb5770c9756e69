//! Shrinks the lists of nodes that count ticks.
//!
//! Such a node draws how many ticks its next timeout takes. If an earlier action is removed, it draws another number, and the ticks in the
//! list no longer fit. So the ticks are first replaced by timeouts that take as many ticks as they need, and are written out again at the end.
//!
//! This is a pass of the shrinker for failing lists of actions. `search.adopt` runs a candidate on a cluster of `nodes` nodes, and keeps
//! it if it ends in the same violation. `pieces` removes chunks of the list, and `pairs` two actions at a time. The `flush` timer makes
//! such a node process its buffered inputs.
use super::Action;
use super::minimise::PAIRS_UP_TO;
use super::removal::{pairs, pieces};
use super::search::Search;
use super::symbols::SymbolicAction;

/// The number of a timer that stands for ticks up to the one that makes the node send something.
pub(super) const TIMEOUT: u32 = u32::MAX;

/// No timeout takes more ticks than this.
pub(super) const MAX_TICKS: usize = 40;

pub(super) fn shrink_as_timeouts(search: &mut Search<'_>, nodes: u32, actions: &mut Vec<SymbolicAction>) {
    let [Some(tick), flush] = search.runner.tick_and_flush() else { return };
    let replaced = |list: &[SymbolicAction], index: usize, by: &[SymbolicAction]| {
        [&list[..index], by, &list[index + 1..]].concat()
    };
    let mut list = actions.clone();
    for index in (0..list.len()).rev() {
        if let Some(&Action::Fire { node, timer }) = list.get(index)
            && timer == tick
        {
            let candidates = [
                replaced(&list, index, &[]),
                replaced(&list, index, &[Action::Fire { node, timer: TIMEOUT }]),
            ];
            candidates.into_iter().any(|candidate| search.adopt(nodes, &mut list, candidate));
        }
    }
    search.shorten(nodes, &mut list, &|list, trial| pieces(list, trial));
    if list.len() <= PAIRS_UP_TO {
        search.shorten(nodes, &mut list, &|list, trial| pairs(list, trial));
    }
    while let Some(index) =
        list.iter().position(|action| matches!(action, Action::Fire { timer: TIMEOUT, .. }))
    {
        let Action::Fire { node, .. } = list[index] else { return };
        let mut ticks = Vec::new();
        let is_written_out = (0..MAX_TICKS).any(|_| {
            ticks.extend([Some(tick), flush].into_iter().flatten().map(|timer| Action::Fire { node, timer }));
            let candidate = replaced(&list, index, &ticks);
            search.adopt(nodes, &mut list, candidate)
        });
        if !is_written_out {
            return;
        }
    }
    search.shorten(nodes, &mut list, &|list, trial| pieces(list, trial));
    if list.len() < actions.len() {
        *actions = list;
    }
}
