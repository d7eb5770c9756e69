//! Links like TCP, for nodes that ask for them with [`Node::reconnected`].
//!
//! The rules are those of the simulator's asynchronous runs, so that every path replays there:
//!
//! 1. A connection delivers only its oldest message, and neither drops nor duplicates a single one.
//! 2. A break replaces the messages in both directions by a notice for each end.
//! 3. What a node sends is lost until it has handled its notice.
//! 4. A restart breaks the node's connections, and only its peers get a notice.
//!
//! No node can tell that a connection has broken before one end gets its notice. So a break is no action of
//! its own: it is the delivery of a notice that is not in flight, and it uses one of the budget's `drops`.
use std::sync::Arc;

use synod_protocol::{Input, Node, NodeId, Place};

use crate::{
    Action, Cluster, Scope, State, Watch,
    cluster::goal,
    network::{Content, InFlight, Packet},
};

/// Returns the notice for each pair of a sender and a receiver, or nothing if the links are ordinary ones.
pub(crate) fn notices<N: Node>(scope: &Scope<N>) -> Vec<Arc<Packet<N>>> {
    let mut notices = Vec::new();
    let Some(message) = N::reconnected(&scope.config) else { return notices };
    for from in (1..=scope.nodes).map(NodeId) {
        for to in (1..=scope.nodes).map(NodeId) {
            let content = Content::Input(Input::Message(from, message.clone()));
            notices.push(Packet::new(Place::Node(from), Place::Node(to), content));
        }
    }
    notices
}

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    pub(crate) fn has_connections(&self) -> bool {
        !self.notices.is_empty()
    }

    /// Returns the sender and the receiver, if the packet travels on a connection. Clients have none, and a
    /// node has none to itself.
    pub(crate) fn connection(&self, packet: &Packet<N>) -> Option<(NodeId, NodeId)> {
        match (packet.from, packet.to) {
            (Place::Node(from), Place::Node(to)) if self.has_connections() && from != to => Some((from, to)),
            _ => None,
        }
    }

    /// Returns the packet that tells `to` of a new connection to `from`.
    fn notice(&self, from: NodeId, to: NodeId) -> &Arc<Packet<N>> {
        &self.notices[((from.0 - 1) * self.scope.nodes + to.0 - 1) as usize]
    }

    /// Returns whether the connection has broken, and `node` has not yet learnt of that.
    pub(crate) fn awaits_notice(&self, state: &State<N, W>, node: NodeId, peer: NodeId) -> bool {
        state.network.contains(self.notice(peer, node))
    }

    /// Returns whether delivering this packet breaks a connection.
    pub(crate) fn is_break(&self, state: &State<N, W>, packet: &Packet<N>) -> bool {
        self.connection(packet).is_some_and(|(from, to)| {
            packet.digest() == self.notice(from, to).digest() && !self.awaits_notice(state, to, from)
        })
    }

    /// Lists each break that a running node can learn of first.
    pub(crate) fn push_breaks(&self, state: &State<N, W>, actions: &mut Vec<Action<N>>) {
        for (node, _) in state.running_servers() {
            for peer in self.peers(node) {
                if !self.awaits_notice(state, node, peer) {
                    actions.push(Action::Deliver { packet: self.notice(peer, node).clone(), again: false });
                }
            }
        }
    }

    /// Breaks the connection of this packet as a fault. Returns false if the budget allows none.
    pub(crate) fn break_connection(&self, state: &mut State<N, W>, packet: &Packet<N>) -> bool {
        let Some((from, to)) = self.connection(packet) else { return false };
        let Some(drops_left) = state.budget_left.drops.checked_sub(1) else { return false };
        state.budget_left.drops = drops_left;
        state.reached_goals |= goal::DROPPED;

        state.network.clear_connection(from, to);
        self.queue_notice(state, from, to);
        self.queue_notice(state, to, from);
        true
    }

    /// Breaks the connections of a node that is about to boot again.
    pub(crate) fn reconnect(&self, state: &mut State<N, W>, node: NodeId) {
        for peer in self.peers(node) {
            state.network.clear_connection(node, peer);
            self.queue_notice(state, node, peer);
        }
    }

    fn queue_notice(&self, state: &mut State<N, W>, from: NodeId, to: NodeId) {
        state.network.append(InFlight::sent(self.notice(from, to).clone()));
    }

    fn peers(&self, node: NodeId) -> impl Iterator<Item = NodeId> {
        (1..=self.scope.nodes).map(NodeId).filter(move |peer| *peer != node)
    }
}
