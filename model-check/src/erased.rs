//! `AnyState` hides the algorithm's types in a state of the model checker, so that the random walks and
//! stateright's searches are compiled once instead of once for each algorithm.
use std::{
    hash::{Hash, Hasher},
    sync::{Arc, OnceLock},
};

use synod_protocol::{Digest, Node, Violation};

use crate::{Action, Cluster, State, Watch};

/// An arbitrary seed for the hash that identifies a link.
const LINK_HASH_SEED: u64 = 9;

/// The operations that a search needs on a state. Actions are identified by index.
pub(crate) trait Explorable: Send + Sync {
    fn violation(&self) -> Option<&Violation>;
    /// Returns the number of enabled actions.
    fn action_count(&self) -> usize;
    /// Returns an id of the network link on which this action delivers. A random walk makes some links slow,
    /// by postponing the actions with their ids. Returns `None` for a fault, a timer or a request.
    fn link(&self, index: usize) -> Option<u64>;
    /// Returns the state after an action, or `None` if the action changes nothing.
    fn successor(&self, index: usize) -> Option<AnyState>;
    /// Returns the further operations that only stateright needs.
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
            // This wrapper only fixes the node's random choices during the action.
            Action::Choosing { action, .. } => action,
            action => action,
        };
        match action {
            // With `again`, a duplicate would stay in flight, which is a fault.
            Action::Deliver { packet, again: false } => {
                let mut digest = Digest::new(LINK_HASH_SEED);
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
