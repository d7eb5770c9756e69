//! Identifiers of nodes, clients and calls.
use core::fmt;

use serde::{Deserialize, Serialize};

/// A server. Harnesses number the nodes of a cluster 1, 2, … n.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct NodeId(pub u32);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

/// A client, or one session of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ClientId(pub u32);

impl ClientId {
    /// Returns the client id of a node that is itself a client of other nodes, such as a gateway or a worker.
    pub const fn of_node(node: NodeId) -> ClientId {
        ClientId(1 << 31 | node.0)
    }
}

impl fmt::Display for ClientId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "c{}", self.0)
    }
}

/// One call by one client.
///
/// A client has at most one call open, and numbers its calls 1, 2, 3, …. A retry keeps its number, so
/// `(client, number)` identifies duplicates. A client that abandons a call may continue with its next number.
/// Any node may answer a call, and the harness routes the response through `via`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Caller {
    /// The client that made the call.
    pub client: ClientId,
    /// The sequence number of the call within the client's session.
    pub number: u64,
    /// The node that received the request.
    pub via: NodeId,
}

/// A response or a redirect. A client can act on it without knowing the algorithm.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Answer<R> {
    /// The call took effect, once, and this is its result.
    Done(R),
    /// A redirect: the client should retry with the same call number at this node, or at any node if it is
    /// `None`.
    ///
    /// A redirect says nothing about earlier attempts. A leader may have replicated the call before it
    /// stepped down, so the call may have taken effect, or may do so later. With retries, it still takes
    /// effect only once.
    Elsewhere(Option<NodeId>),
}
