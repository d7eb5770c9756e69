//! [`ClusterView`] shows one state to the closures that users write as properties.
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use synod_protocol::{Input, Node, NodeId, Place, Shared};

use crate::{
    Call, Content, Packet, Scope, State,
    history::{Client, History},
    network::{InFlight, Network},
    server::Server,
};

/// The nodes, the network and the clients' history in one state.
#[derive(Debug)]
pub struct ClusterView<'a, N: Node> {
    scope: &'a Scope<N>,
    servers: &'a [Shared<Server<N>>],
    network: &'a Network<N>,
    clients: &'a [Client],
    history: &'a History<N>,
    has_shown_network: AtomicBool,
}

impl<'a, N: Node> ClusterView<'a, N> {
    pub(crate) fn new<W>(scope: &'a Scope<N>, state: &'a State<N, W>) -> Self {
        let State { servers, network, clients, history, .. } = state;
        ClusterView { scope, servers, network, clients, history, has_shown_network: false.into() }
    }

    /// Returns whether a property has looked at the network, and may thus need a [skipped](crate::skip) state.
    pub(crate) fn has_shown_network(&self) -> bool {
        self.has_shown_network.load(Relaxed)
    }

    fn flights(&self) -> impl Iterator<Item = &'a InFlight<N>> {
        self.has_shown_network.store(true, Relaxed);
        self.network.iter()
    }

    /// Returns a node, or `None` if it is down, is Byzantine or does not exist.
    pub fn node(&self, id: NodeId) -> Option<&'a N> {
        let server = self.servers.get((id.0 as usize).checked_sub(1)?)?;
        if self.scope.liars.is_liar(id) { None } else { server.node() }
    }

    /// Returns the correct nodes that are up, in the order of their ids.
    pub fn nodes(&self) -> impl Iterator<Item = (NodeId, &'a N)> {
        (1..=self.scope.nodes).map(NodeId).filter_map(|id| Some((id, self.node(id)?)))
    }

    /// Returns each copy of each packet in flight, including those that still wait for their sender's fsync.
    /// The model sends neither redirects nor responses that no client awaits.
    pub fn packets(&self) -> impl Iterator<Item = &'a Packet<N>> {
        self.flights().flat_map(|flight| std::iter::repeat_n(&*flight.packet, flight.copies as usize))
    }

    /// Returns the sender, the receiver and the content of those [packets](Self::packets) that are messages
    /// between nodes.
    pub fn messages(&self) -> impl Iterator<Item = (NodeId, NodeId, &'a N::Message)> {
        self.packets().filter_map(|packet| match (&packet.content, packet.to) {
            (Content::Input(Input::Message(from, message)), Place::Node(to)) => Some((*from, to, message)),
            _ => None,
        })
    }

    /// Returns whether no packet can be delivered, because any that is in flight waits for a node that is
    /// down.
    pub fn is_quiescent(&self) -> bool {
        let is_down = |id: NodeId| !self.servers[id.0 as usize - 1].is_up();
        self.flights().all(|flight| matches!(flight.packet.to, Place::Node(id) if is_down(id)))
    }

    /// Returns the calls so far, including the open ones. Their times order a call against a return, but
    /// neither two neighbouring calls nor two neighbouring returns.
    pub fn calls(&self) -> Vec<Call<'a, N>> {
        self.history.calls(&self.scope.scripts, self.clients)
    }
}
