//! Fits a late move into the history of a tree, without repeating all moves after it.
//!
//! Compare the history without the late move (*old*) with the one that has it (*new*). A node is *displaced*
//! at some time if it has different parents in the two. At first that is only the child of the late move.
//!
//! 1. A move is skipped if the path up from its new parent meets its child.
//! 2. That path is the same in both histories up to the first displaced node. So the decision can differ only
//!    if the move's child is an ancestor of a displaced node, in one of the histories.
//! 3. These ancestors stay the same until one of them or a displaced node moves. So only that next move must
//!    be decided again.
//! 4. Once no node is displaced, the histories agree from then on.
use alloc::collections::BTreeMap;
use core::ops::Bound::{Excluded, Included, Unbounded};

use synod_vector_clock::LamportStamp;

use super::MovableTree;

/// Each displaced node, with its parent in the old history.
type Displaced<N> = BTreeMap<N, Option<N>>;

/// The search has visited as many nodes as it was allowed to.
pub(super) struct OverBudget;

impl<N: Clone + Ord, L: Clone + Eq> MovableTree<N, L> {
    /// Decides a move that was just logged, and the later moves that it can affect. Each visit to a node
    /// takes one from the budget.
    pub(super) fn fit_in(&mut self, late: LamportStamp, budget: &mut u64) -> Result<(), OverBudget> {
        let mut displaced = Displaced::new();
        let mut next = Some(late);
        while let Some(stamp) = next {
            // Find the child's parent after this move in the old history. If that history skipped the move, a
            // displaced child still has the old parent that was noted for it.
            let child = self.log[&stamp].child.clone();
            let was_applied = self.nodes[&child].applied.contains(&stamp);
            let old_parent = match displaced.remove(&child) {
                Some(old_parent) if !was_applied => old_parent,
                _ => self.parent_until(&child, Included(stamp)).cloned(),
            };
            self.decide(stamp);

            // A node that no move names as a parent is always a leaf. Its place cannot affect any other move,
            // so it is not tracked as displaced.
            let is_inner = self.nodes[&child].parent_since.is_some();
            if is_inner && self.parent_until(&child, Included(stamp)) != old_parent.as_ref() {
                displaced.insert(child, old_parent);
            }
            next = self.next_affected(&displaced, stamp, budget)?;
        }
        Ok(())
    }

    /// Returns the first move after `now` of a displaced node or of one of its ancestors, in either history.
    fn next_affected(
        &self,
        displaced: &Displaced<N>,
        now: LamportStamp,
        budget: &mut u64,
    ) -> Result<Option<LamportStamp>, OverBudget> {
        // Only the new history is stored, but its paths also cover the old ancestors: above an old parent,
        // the two paths are equal up to the next displaced node, whose old parent is in `starts` too.
        let starts = displaced.keys().chain(displaced.values().flatten());
        let mut first = None;
        for node in starts.flat_map(|start| self.path_until(start, Included(now))) {
            *budget = budget.checked_sub(1).ok_or(OverBudget)?;
            let node = &self.nodes[node];
            // A skipped move counts too, because the new history may apply it.
            let next =
                [&node.applied, &node.skipped].map(|moves| moves.range((Excluded(now), Unbounded)).next());
            first = next.into_iter().flatten().copied().chain(first).min();
        }
        Ok(first)
    }
}
