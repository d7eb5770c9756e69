//! Skips the actions that only take a packet out of the network: a drop, and a delivery that its receiver
//! ignores. Without this, a search has a state for each subset of the stale messages.
//!
//! # Why that is sound
//!
//! Let such an action lead from the state S to T. The two have the same nodes, timers, history and watch. S
//! has one more packet, no less budget, and perhaps unsynced records that the packet's arrival has made
//! durable in T. So S can follow every path of T: it leaves that packet in flight for ever, and none of its
//! crashes loses those records. The states along both paths again differ only in this way. Hence every
//! violation and coverage goal after T is also reached from S, one action sooner, and no shortest path has a
//! skipped action before its end. The watch still sees an ignored delivery, and its goals count.
//!
//! The argument fails wherever something can tell that a packet stays in flight:
//!
//! | what can tell | what the checker does |
//! |---|---|
//! | the packets behind it on a connection | It skips no packet of a connection. |
//! | `Scope::due`, `Watch::quiet`, a check of recovery, or an observer of paths | It skips nothing. |
//! | a user's property that looks at the network | It notices the look, and starts again without skipping. |
//! | `Watch::settled` | It asks in every state, and starts again unless the answer is `Ok` without a look at the nodes. |
//!
//! A search that a user runs in stateright cannot start again. If its model has a watch or a user's property,
//! it skips only after a complete search of this crate's own has shown that sound.
//!
//! The tests compare the reduced search with the unreduced one on every pinned scope of up to 200,000 states.
use std::{
    iter,
    sync::atomic::{AtomicBool, Ordering::Relaxed},
};

use synod_protocol::{Node, Place};
use synod_protocol_harness::panics::catch_node_panic;

use crate::{Action, Cluster, Content, State, Watch, cluster::goal};

/// Says which reductions a search uses. It gives up one that proves unsound, and then starts again.
#[derive(Debug, Default)]
pub(crate) struct Reductions {
    pub(crate) are_forbidden: bool,
    pub(crate) skips: AtomicBool,
    pub(crate) uses_symmetry: AtomicBool,
    pub(crate) must_restart: AtomicBool,
    /// Decides once whether a user's own search skips.
    #[cfg(feature = "stateright")]
    pub(crate) for_stateright: std::sync::Once,
}

impl Reductions {
    pub(crate) fn give_up(&self, reduction: &AtomicBool) {
        if reduction.load(Relaxed) {
            reduction.store(false, Relaxed);
            self.must_restart.store(true, Relaxed);
        }
    }
}

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Makes the search visit every state: it skips no action, and does not use symmetry by itself.
    #[must_use]
    pub fn unreduced(mut self, is_unreduced: bool) -> Self {
        self.reductions.are_forbidden = is_unreduced;
        self
    }

    /// Turns skipping on if the caller allows it, and nothing is known to need an empty network.
    pub(crate) fn skip_if(&self, is_allowed: bool) {
        let needs_every_action =
            self.scope.due.is_some() || W::JUDGES_QUIET_STATES || self.conditions.replays_paths();
        let skips = is_allowed && !needs_every_action && !self.reductions.are_forbidden;
        self.reductions.skips.store(skips, Relaxed);
    }

    /// If the search skips this action, returns the bits of the coverage goals that it reaches.
    pub(crate) fn skipped(&self, state: &State<N, W>, action: &Action<N>) -> Option<u64> {
        if !self.reductions.skips.load(Relaxed) {
            return None;
        }

        let (action, choices) = match action {
            Action::Choosing { action, values, .. } => (&**action, &values[..]),
            _ => (action, &[][..]),
        };
        let goals = match action {
            Action::Drop { .. } => goal::DROPPED,
            Action::Deliver { packet, again } if self.connection(packet).is_none() => {
                let (Content::Input(input), Place::Node(to)) = (&packet.content, packet.to) else {
                    return None;
                };
                let of_watch = self.ignored(state, to, input, packet.digest(), choices)?;
                if *again { of_watch | goal::DUPLICATED } else { of_watch }
            }
            _ => return None,
        };
        self.note_goals(goals);
        Some(goals)
    }

    /// Gives up skipping unless [`Watch::settled`] accepts this state's watch with any nodes, as the default
    /// implementation does. The symmetry goes too, because nothing tests it for that function.
    pub(crate) fn probe_settled(&self, state: &State<N, W>) {
        if !self.has_watch || !self.reductions.skips.load(Relaxed) {
            return;
        }

        let mut has_looked = false;
        let mut no_nodes = iter::from_fn(|| {
            has_looked = true;
            None
        });
        let verdict = catch_node_panic(|| state.watch.settled(&mut no_nodes));
        if has_looked || !matches!(verdict, Ok(Ok(()))) {
            self.reductions.give_up(&self.reductions.skips);
            self.reductions.give_up(&self.reductions.uses_symmetry);
        }
    }
}
