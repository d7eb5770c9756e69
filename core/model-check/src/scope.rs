//! The configuration of a model check: a [`Scope`], the scripted steps before its search ([`Opening`]), and
//! what a crash can cut off ([`CrashModel`]).
use synod_protocol::{Node, NodeId, liars::Liars};

use crate::Budget;

/// A model-checking configuration: a small cluster, its clients' requests, its initial state and a
/// [`Budget`].
///
/// ```
/// # use synod_model_check::{Budget, Scope};
/// # use synod_protocol::Node;
/// fn two_writers<N: Node<Request = u64>>(config: N::Config) -> Scope<N> {
///     let budget = Budget { requests: 2, crashes: 1, ..Budget::default() };
///     let about = "two clients write, and one node crashes";
///     let mut scope = Scope::new("two-writers", about, 3, config, budget);
///     scope.scripts = vec![vec![1], vec![2]];
///     scope
/// }
/// ```
#[derive(Clone, Debug)]
pub struct Scope<N: Node> {
    /// The name that selects the scope.
    pub name: &'static str,
    /// A one-line description for listings and reports.
    pub about: &'static str,
    /// The number of nodes.
    pub nodes: u32,
    /// The configuration with which every node boots.
    pub config: N::Config,
    /// The limits on faults, timers and requests.
    pub budget: Budget,
    /// The Byzantine nodes. `nodes` does not count their twins (second copies with the same id). Invariants
    /// see only correct nodes.
    pub liars: Liars,
    /// The requests of each client, in order. [`Budget::requests`] limits how many are made in total.
    pub scripts: Vec<Vec<N::Request>>,
    /// Scripted steps that lead to the initial state, such as a first election. They use none of the budget.
    pub opening: Vec<Opening<N>>,
    /// Selects the timers that may fire.
    pub fires: fn(&N::Timer) -> bool,
    /// If set, the network is synchronous. A timer then fires only when no packet is in flight to a running
    /// node, and only if this function gives it the lowest rank among all armed timers.
    pub due: Option<fn(NodeId, &N::Timer) -> u32>,
    /// Whether requests cross the network like messages, and can be delayed, duplicated or lost. Otherwise
    /// they arrive at once.
    pub requests_travel: bool,
    /// Whether the search varies only the disk records that a crash loses, or also the messages and replies
    /// that stay unsent.
    pub cursors: CrashModel,
}

impl<N: Node> Scope<N> {
    /// Creates a scope without clients that starts at the first boot. All timers may fire, and requests
    /// arrive at once.
    pub fn new(
        name: &'static str,
        about: &'static str,
        nodes: u32,
        config: N::Config,
        budget: Budget,
    ) -> Self {
        Scope {
            name,
            about,
            nodes,
            config,
            budget,
            liars: Liars::default(),
            scripts: Vec::new(),
            opening: Vec::new(),
            fires: |_| true,
            due: None,
            requests_travel: false,
            cursors: CrashModel::Records,
        }
    }
}

/// A scripted step that precedes the initial state of a [`Scope`]. Each random choice in such a step is 0.
///
/// ```
/// # use synod_model_check::Opening;
/// # use synod_protocol::{Node, NodeId};
/// # fn opening<N: Node>() -> Vec<Opening<N>> {
/// // The first client calls n1, whose copy reaches n2 but not n3.
/// vec![Opening::Call(0, NodeId(1)), Opening::Deliver("Copy", NodeId(2)), Opening::Lose(NodeId(3))]
/// # }
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Opening<N: Node> {
    /// Fires this timer of this node.
    Fire(NodeId, N::Timer),
    /// Delivers all messages of this kind that are in flight to this node. On a connection, the messages
    /// ahead of them arrive too.
    Deliver(&'static str, NodeId),
    /// Delivers packets in rounds until none is in flight.
    Settle,
    /// Sends the next call of the script with this index to this node.
    Call(u8, NodeId),
    /// Drops all packets in flight to this node. This does not count as a loss for
    /// [`Watch::settled`](crate::Watch::settled). A connection that loses a packet breaks, and its notices
    /// are then in flight.
    Lose(NodeId),
}

impl<N: Node> Opening<N> {
    /// Returns the node that this step concerns, if there is just one.
    pub fn node(&self) -> Option<NodeId> {
        match self {
            Opening::Fire(node, _)
            | Opening::Deliver(_, node)
            | Opening::Call(_, node)
            | Opening::Lose(node) => Some(*node),
            Opening::Settle => None,
        }
    }
}

/// Selects the crashes that the search tries.
///
/// A crash keeps a prefix of the node's unsynced disk records, and a prefix of its outputs (messages and
/// replies). A cursor marks the end of such a prefix, and the variants say which of the two cursors the
/// search moves. See rule 2 of the contract of `Node`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CrashModel {
    /// A crash loses a suffix of the records, and every output that does not wait for a lost record is sent.
    /// An undelivered output is equivalent to an unsent one, so this misses nothing unless a property asks
    /// whether messages are still in flight.
    Records,
    /// A crash chooses both how many records are lost and how many outputs are never sent.
    Both,
    /// A crash cuts the list of effects at a single point, as in simpler checkers. This exists for
    /// comparison.
    One,
}
