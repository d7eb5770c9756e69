//! A type-erased state, so that searches which need not be fast are compiled once instead of once for each algorithm.
//!
//! The budget limits faults, timers and requests, while deliveries and restarts are free. Random walks schedule these free actions by
//! their link.
use std::{
    hash::{Hash, Hasher},
    sync::{Arc, OnceLock},
};

use synod_protocol::{Digest, Node, Violation};

use crate::{Action, Cluster, State, Watch};

/// The operations that a search needs on a state. Actions are identified by index.
pub(crate) trait Explorable: Send + Sync {
    fn violation(&self) -> Option<&Violation>;
    /// Returns the number of enabled actions.
    fn action_count(&self) -> usize;
    /// Returns an id of the link on which this action delivers, or `None` if the action uses the budget.
    fn link(&self, index: usize) -> Option<u64>;
    /// Returns the state after an action, or `None` if the action changes nothing.
    fn successor(&self, index: usize) -> Option<AnyState>;
    #[cfg(feature = "stateright")]
    fn details(&self) -> &dyn crate::with_stateright::Details;
}

/// A state, together with its cluster.
#[derive(Clone)]
pub(crate) struct AnyState(pub(crate) Arc<dyn Explorable>);

pub(crate) struct ClusterState<N: Node, W> {
    pub(crate) cluster: Arc<Cluster<N, W>>,
    pub(crate) state: State<N, W>,
    /// The enabled actions, computed on first use.
    actions: OnceLock<Vec<Action<N>>>,
}

impl AnyState {
    #[inline(never)]
    pub(crate) fn new<N: Node, W: Watch<N>>(cluster: &Arc<Cluster<N, W>>, state: State<N, W>) -> Self {
        AnyState(Arc::new(ClusterState { cluster: cluster.clone(), state, actions: OnceLock::new() }))
    }
}

impl<N: Node, W: Watch<N>> ClusterState<N, W> {
    pub(crate) fn enabled(&self) -> &[Action<N>] {
        self.actions.get_or_init(|| {
            let mut actions = Vec::new();
            self.cluster.enabled(&self.state, &mut actions);
            actions
        })
    }
}

impl<N: Node, W: Watch<N>> Explorable for ClusterState<N, W> {
    fn violation(&self) -> Option<&Violation> {
        self.state.violation()
    }

    fn action_count(&self) -> usize {
        self.enabled().len()
    }

    fn link(&self, index: usize) -> Option<u64> {
        let action = match &self.enabled()[index] {
            Action::Choosing { action, .. } => action,
            action => action,
        };
        match action {
            Action::Deliver { packet, again: false } => {
                let mut digest = Digest::new(9);
                (packet.from, packet.to).hash(&mut digest);
                Some(digest.finish())
            }
            // A restart counts as a link, so that a node either restarts at once or stays down for long.
            Action::Boot { node } => Some(node.0.into()),
            _ => None,
        }
    }

    fn successor(&self, index: usize) -> Option<AnyState> {
        let after = self.cluster.successor(&self.state, self.enabled()[index].clone())?;
        Some(AnyState::new(&self.cluster, after))
    }

    #[cfg(feature = "stateright")]
    fn details(&self) -> &dyn crate::with_stateright::Details {
        self
    }
}
