//! `AnyState` hides the algorithm's types in a state of the model checker, so that the random walks and
//! stateright's searches are compiled once instead of once for each algorithm.
use std::sync::{Arc, OnceLock};

use synod_protocol::{Node, NodeId, Place, Violation};

use crate::{Action, Cluster, State, Watch};

/// The kinds of action that a random walk tells apart.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A packet arrives, or the nodes boot for the first time. Neither uses the budget.
    Delivery,
    Timer,
    /// A client makes a call, or retries one.
    Call,
    Crash,
    Restart,
    /// A packet is lost or duplicated, or a connection breaks.
    NetworkFault,
}

/// An enabled action, without the types of the algorithm.
#[derive(Clone, Copy)]
pub(crate) struct Move {
    /// The index among the actions of the state.
    pub(crate) index: usize,
    pub(crate) kind: Kind,
    /// The sender, if the action concerns a packet.
    pub(crate) from: Option<Place>,
    /// The node that takes a step or crashes, if there is just one.
    pub(crate) node: Option<NodeId>,
}

/// The operations that a search needs on a state. Actions are identified by index.
pub(crate) trait Explorable: Send + Sync {
    fn violation(&self) -> Option<&Violation>;
    fn nodes(&self) -> u32;
    /// Returns how many records a crash of this node could lose.
    fn unsynced_records(&self, node: NodeId) -> usize;
    #[cfg_attr(not(feature = "stateright"), expect(dead_code, reason = "walks remember no states"))]
    fn fingerprint(&self) -> u64;
    #[cfg_attr(not(feature = "stateright"), expect(dead_code, reason = "walks ask for the moves"))]
    fn action_count(&self) -> usize;
    /// Returns the enabled actions.
    fn moves(&self) -> Vec<Move>;
    /// Returns the state after an action, or `None` if the action changes nothing.
    fn successor(&self, index: usize) -> Option<AnyState>;
}

/// A state, together with its cluster.
#[derive(Clone)]
pub(crate) struct AnyState(pub(crate) Arc<dyn Explorable>);

struct ClusterState<N: Node, W> {
    cluster: Arc<Cluster<N, W>>,
    state: State<N, W>,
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
    fn enabled(&self) -> &[Action<N>] {
        self.actions.get_or_init(|| {
            let mut actions = Vec::new();
            self.cluster.enabled(&self.state, &mut actions);
            actions
        })
    }

    fn classify(&self, index: usize, action: &Action<N>) -> Move {
        let (kind, from, node) = match action {
            // This wrapper only fixes the node's random choices during the action.
            Action::Choosing { action, .. } => return self.classify(index, action),
            Action::Deliver { packet, again } => {
                let is_fault = *again || self.cluster.is_break(&self.state, packet);
                let receiver = if let Place::Node(id) = packet.to { Some(id) } else { None };
                (if is_fault { Kind::NetworkFault } else { Kind::Delivery }, Some(packet.from), receiver)
            }
            Action::Drop { packet } => (Kind::NetworkFault, Some(packet.from), None),
            Action::Fire { node, .. } => (Kind::Timer, None, Some(*node)),
            Action::Call { via, .. } | Action::Retry { via, .. } => (Kind::Call, None, Some(*via)),
            Action::Crash { node, .. } => (Kind::Crash, None, Some(*node)),
            Action::Boot { node } => (Kind::Restart, None, Some(*node)),
            Action::Start { .. } => (Kind::Delivery, None, None),
        };
        Move { index, kind, from, node }
    }
}

impl<N: Node, W: Watch<N>> Explorable for ClusterState<N, W> {
    fn violation(&self) -> Option<&Violation> {
        self.state.violation()
    }

    fn nodes(&self) -> u32 {
        self.cluster.scope.nodes
    }

    fn unsynced_records(&self, node: NodeId) -> usize {
        self.state.servers[node.0 as usize - 1].unsynced.len()
    }

    fn fingerprint(&self) -> u64 {
        self.cluster.fingerprint(&self.state)
    }

    fn action_count(&self) -> usize {
        self.enabled().len()
    }

    fn moves(&self) -> Vec<Move> {
        let actions = self.enabled();
        let mut moves = Vec::with_capacity(actions.len());
        for action in actions {
            moves.push(self.classify(moves.len(), action));
        }
        moves
    }

    fn successor(&self, index: usize) -> Option<AnyState> {
        let after = self.cluster.successor(&self.state, &self.enabled()[index])?;
        Some(AnyState::new(&self.cluster, after))
    }
}
