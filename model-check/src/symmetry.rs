//! Symmetry reduction: if nodes differ only by their names, states that differ only by these names need to be
//! explored once.
//!
//! This is sound if each step of a renamed state is the renamed form of a step of the original state: then
//! the same states can be reached from both, except for the names, and the verdict is the same. The initial
//! state need not be symmetric, as after a scripted first election. Fewer states merge then, but the
//! reduction is still sound. stateright's depth-first search stores only representatives in its visited set,
//! and expands the original states, so its paths can be replayed.
use std::sync::Arc;

use synod_protocol::{Input, Names, Node, NodeId, Place, Renamed, Shared};

use crate::{
    Cluster, State, Watch,
    network::{Content, Packet},
    server::Server,
};

/// Permutes the nodes of a state. It is available for each algorithm whose types can be renamed.
#[derive(Debug)]
pub struct Symmetry<N: Node, W> {
    #[cfg_attr(not(feature = "stateright"), expect(dead_code, reason = "only stateright's engines rename"))]
    pub(crate) renamed: fn(&State<N, W>, &Names) -> State<N, W>,
}

impl<N: Node, W> Clone for Symmetry<N, W> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<N: Node, W> Copy for Symmetry<N, W> {}

impl<N, W> Symmetry<N, W>
where
    N: Node<Message: Renamed, Timer: Renamed, Record: Renamed, Durable: Renamed> + Renamed,
    W: Watch<N> + Renamed,
{
    /// Declares that renaming the nodes commutes with every step. A search tests that on its first 200
    /// states.
    pub const fn new() -> Self {
        Symmetry { renamed: renamed::<N, W> }
    }
}

impl<N, W> Default for Symmetry<N, W>
where
    N: Node<Message: Renamed, Timer: Renamed, Record: Renamed, Durable: Renamed> + Renamed,
    W: Watch<N> + Renamed,
{
    fn default() -> Self {
        Symmetry::new()
    }
}

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Sets the symmetry of the nodes, so that [`Engine::Dfs`](crate::Engine::Dfs) can use it.
    pub fn with_symmetry(mut self, symmetry: Option<Symmetry<N, W>>) -> Self {
        // A Byzantine node cannot swap ids with a correct node, nor a node whose clock is ahead with one
        // whose clock is behind.
        let are_alike = self.scope.liars.is_empty() && N::clock_bound(&self.scope.config).is_none();
        self.symmetry = if are_alike && self.faults.is_symmetric() { symmetry } else { None };
        self
    }
}

fn renamed<N, W>(state: &State<N, W>, names: &Names) -> State<N, W>
where
    N: Node<Message: Renamed, Timer: Renamed, Record: Renamed, Durable: Renamed> + Renamed,
    W: Watch<N> + Renamed,
{
    let mut servers = state.servers.clone();
    for (id, server) in (1..).map(NodeId).zip(&state.servers) {
        servers[names.of(id).0 as usize - 1] = Shared::new(renamed_server(server, names));
    }

    State {
        servers,
        network: state.network.map_packets(|packet| renamed_packet(packet, names)),
        watch: Shared::new(state.watch.renamed(names)),
        ..state.clone()
    }
}

fn renamed_packet<N>(packet: &Packet<N>, names: &Names) -> Arc<Packet<N>>
where
    N: Node<Message: Renamed, Timer: Renamed>,
{
    let content = match &packet.content {
        Content::Input(Input::Message(from, message)) => {
            Content::Input(Input::Message(names.of(*from), message.renamed(names)))
        }
        Content::Input(Input::Timer(timer)) => Content::Input(Input::Timer(timer.renamed(names))),
        Content::Input(Input::Request(caller, request)) => {
            Content::Input(Input::Request(caller.renamed(names), request.clone()))
        }
        Content::Answer(caller, answer) => Content::Answer(caller.renamed(names), answer.clone()),
    };
    Packet::new(renamed_place(packet.from, names), renamed_place(packet.to, names), content)
}

fn renamed_place(place: Place, names: &Names) -> Place {
    match place {
        Place::Node(id) => Place::Node(names.of(id)),
        other => other,
    }
}

fn renamed_server<N>(server: &Server<N>, names: &Names) -> Server<N>
where
    N: Node<Timer: Renamed, Record: Renamed, Durable: Renamed> + Renamed,
{
    let mut other = Server::down(Shared::new(server.disk.renamed(names)), server.wipes);
    other.unsynced = server.unsynced.renamed(names);
    for timer in &server.timers {
        other.arm(timer.renamed(names));
    }
    if let Some(node) = server.node() {
        other.set_node(node.renamed(names));
    }
    other
}
