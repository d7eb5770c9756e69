//! Rewrites actions so that they name each packet by its age: the number of newer packets of its kind on its
//! link.
//!
//! A `Deliver` or `Drop` action selects its packet with an `Address`: either by a hash of the contents
//! (`digest`), or by age (`older`). Replay files store only ages. If three `Vote`s are in flight from n1 to
//! n2, the newest has the age 0 and the oldest the age 2. An age depends on the packets in flight at that
//! moment, so the actions are replayed to find it.
use std::cell::RefCell;

use synod_protocol::Node;

use super::{Action, RandomChoices, UntimedCluster};
use crate::DynObserver;

/// Replaces addresses by content with addresses by age, which can be written to a file.
pub fn named_by_age<N: Node>(nodes: u32, config: N::Config, actions: &mut [Action<N>]) {
    let no_observer = RefCell::new(());
    UntimedCluster::<N, DynObserver<'_, N>>::with_random_choices(
        nodes,
        config,
        &no_observer,
        // The nodes boot with the random choices that the list has recorded.
        RandomChoices::of(&*actions),
    )
    .name_by_age(actions);
}

impl<N: Node> UntimedCluster<N, DynObserver<'_, N>> {
    /// Carries the actions out, and renames their addresses as [`named_by_age`] does.
    pub fn name_by_age(mut self, actions: &mut [Action<N>]) {
        for action in actions {
            let original = action.clone();
            if let Action::Deliver(address) | Action::Drop(address) = action {
                address.older = self.age(address).unwrap_or(0);
                address.digest = None;
            }
            self.act(&original);
        }
    }
}
