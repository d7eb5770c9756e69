//! [`State`]: one state of the whole cluster, which the model checker hashes and compares to recognise the
//! states that it has visited.
use std::{
    hash::{Hash, Hasher},
    sync::Arc,
};

use synod_protocol::{Digest, Node, NodeId, Shared, Violation};

use crate::{
    Budget, Scope, Watch,
    choices::Choosing,
    conditions::Trail,
    history::{Client, History},
    network::Network,
    server::Server,
};

/// Everything that later steps and the checked properties depend on.
///
/// 1. A state shares its unchanged parts with its predecessor, and each part caches its digest. A new state
///    therefore costs one step of one node, and its fingerprint costs one word per part.
/// 2. Equivalent states are equal: the network and the timers are sorted, the history keeps only which calls
///    came after which returns, and disks are forgotten after the last crash.
#[derive(Clone)]
pub struct State<N: Node, W> {
    /// Each node with its disk and its armed timers, in the order of the ids.
    pub(crate) servers: Vec<Shared<Server<N>>>,
    /// The packets in flight.
    pub(crate) network: Network<N>,
    /// Each client's position in its script of calls.
    pub(crate) clients: Vec<Client>,
    /// The clients' calls and responses so far.
    pub(crate) history: Shared<History<N>>,
    /// How many more faults, timers and requests are allowed.
    pub(crate) budget_left: Budget,
    /// The state of the monitor that checks the algorithm's invariants.
    pub(crate) watch: Shared<W>,
    /// A state with a violation has no successors.
    pub(crate) violation: Option<Arc<Violation>>,
    /// One bit for each coverage goal that the step to this state reached. The bits are not compared or
    /// hashed, because another step may lead to the same state.
    pub(crate) reached_goals: u64,
    /// Scratch space for a node's random choices, such as the peer to gossip with. Before a step, the checker
    /// puts here the results that the node must get. A step that chooses without given results leaves all
    /// possible combinations here, and the checker makes an action of each. The field is not compared or
    /// hashed.
    pub(crate) choosing: Option<Arc<Choosing>>,
    /// The path to this state, if a property must replay it. The field is not compared or hashed.
    pub(crate) trail: Option<Trail<N>>,
}

impl<N: Node, W: Watch<N>> Hash for State<N, W> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        for server in &self.servers {
            server.hash(state);
        }
        self.network.hash(state);
        for client in &self.clients {
            state.write_u64(client.packed());
        }
        self.history.hash(state);
        state.write_u64(self.budget_left.packed());
        self.watch.hash(state);
        if let Some(violation) = &self.violation {
            violation.hash(state);
        }
    }
}

impl<N: Node, W: Watch<N>> PartialEq for State<N, W> {
    fn eq(&self, other: &Self) -> bool {
        self.servers == other.servers
            && self.network == other.network
            && self.clients == other.clients
            && self.history == other.history
            && self.budget_left == other.budget_left
            && self.watch == other.watch
            && self.violation == other.violation
    }
}

impl<N: Node, W: Watch<N>> State<N, W> {
    /// Returns the state before the first boots.
    pub(crate) fn unbooted(scope: &Scope<N>, empty_disk: &Shared<N::Durable>) -> Self {
        let disks_lost = 0;
        let server = || Shared::new(Server::down(empty_disk.clone(), disks_lost));
        State {
            servers: (0..scope.nodes).map(|_| server()).collect(),
            network: Network::default(),
            clients: vec![Client { id: None, calls_made: 0, is_open: false }; scope.scripts.len()],
            history: Shared::new(History::default()),
            budget_left: scope.budget,
            watch: Shared::new(W::default()),
            violation: None,
            reached_goals: 0,
            choosing: None,
            trail: None,
        }
    }

    /// Makes this a copy of `other`. The two mostly share their parts already, so that is cheaper than a clone.
    pub(crate) fn reset_to(&mut self, other: &Self) {
        for (server, original) in self.servers.iter_mut().zip(&other.servers) {
            server.clone_from(original);
        }
        self.network.reset_to(&other.network);
        self.clients.clone_from(&other.clients);
        self.history.clone_from(&other.history);
        self.budget_left = other.budget_left;
        self.watch.clone_from(&other.watch);
        self.violation.clone_from(&other.violation);
        self.choosing.clone_from(&other.choosing);
        self.trail.clone_from(&other.trail);
    }

    /// Copies the shared parts. Two threads would otherwise contend for their reference counts, in all
    /// descendants of this state.
    pub(crate) fn unshare(&mut self) {
        for server in &mut self.servers {
            *server = Shared::new(Server::clone(server));
        }
        self.network.unshare();
        self.history = Shared::new(History::clone(&self.history));
        self.watch = Shared::new(W::clone(&self.watch));
    }

    /// Returns a node, or `None` if it is down. Ids start at 1.
    pub fn node(&self, id: NodeId) -> Option<&N> {
        self.servers.get((id.0 as usize).checked_sub(1)?)?.node()
    }

    /// Returns the servers whose nodes are up, in the order of their ids.
    pub(crate) fn running_servers(&self) -> impl Iterator<Item = (NodeId, &Shared<Server<N>>)> {
        (1..).map(NodeId).zip(&self.servers).filter(|(_, server)| server.is_up())
    }

    /// Returns the remaining budget.
    pub fn left(&self) -> Budget {
        self.budget_left
    }

    /// Returns the violation that the last step caused, if any.
    pub fn violation(&self) -> Option<&Violation> {
        self.violation.as_deref()
    }

    /// Returns a hash that is the same on every machine. Among a million states, a collision has probability
    /// 3e-8.
    pub fn fingerprint(&self) -> u64 {
        let mut digest = const { Digest::new(0) };
        self.hash(&mut digest);
        digest.finish()
    }
}
