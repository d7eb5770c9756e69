//! The servers of the chain and their order: one configuration for each epoch.
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

use crate::{Epoch, RoleName};

/// The chain of an epoch, as the master decided it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Configuration {
    /// The version of the configuration. The master raises it with each change.
    pub epoch: Epoch,
    /// The head first, the tail last. Every one of them has every update that was ever answered.
    pub chain: Vec<NodeId>,
    /// The server to which the tail is transferring its state. It does not count until it is in the chain.
    pub joining: Option<NodeId>,
    /// Whether the chain is long enough to answer. A shorter one only transfers its state to others.
    pub serves: bool,
}

impl Configuration {
    /// Returns the first chain, in the order given.
    pub fn first(servers: &[NodeId], min: usize) -> Configuration {
        let chain = servers.to_vec();
        Configuration { epoch: Epoch(1), serves: chain.len() >= min, chain, joining: None }
    }

    /// Returns the first server, which orders updates, or `None` if the chain is empty.
    pub fn head(&self) -> Option<NodeId> {
        self.chain.first().copied()
    }

    /// Returns the last server, which commits updates, or `None` if the chain is empty.
    pub fn tail(&self) -> Option<NodeId> {
        self.chain.last().copied()
    }

    /// Returns the head, if the chain is long enough to answer.
    pub(crate) fn serving_head(&self) -> Option<NodeId> {
        if self.serves { self.head() } else { None }
    }

    /// Returns the tail, if the chain is long enough to answer.
    pub(crate) fn serving_tail(&self) -> Option<NodeId> {
        if self.serves { self.tail() } else { None }
    }

    /// Returns whether the server is in the chain. A joining server is not yet.
    pub fn is_member(&self, id: NodeId) -> bool {
        self.chain.contains(&id)
    }

    /// Returns whether the server is the first of the chain.
    pub(crate) fn is_head(&self, id: NodeId) -> bool {
        self.head() == Some(id)
    }

    /// Returns whether the server is the last of the chain.
    pub fn is_tail(&self, id: NodeId) -> bool {
        self.tail() == Some(id)
    }

    /// Returns whether the tail is transferring its state to this server.
    pub(crate) fn is_joining(&self, id: NodeId) -> bool {
        self.joining == Some(id)
    }

    /// Returns the server from which `id` gets its updates. A server that is joining gets them from the tail.
    pub fn predecessor(&self, id: NodeId) -> Option<NodeId> {
        match self.position(id) {
            Some(position) => self.chain.get(position.checked_sub(1)?).copied(),
            None if self.is_joining(id) => self.tail(),
            None => None,
        }
    }

    /// Returns the server to which `id` sends updates. The tail sends them to the server that is joining, if
    /// there is one.
    pub fn successor(&self, id: NodeId) -> Option<NodeId> {
        let position = self.position(id)?;
        self.chain.get(position + 1).copied().or(self.joining)
    }

    /// Returns the node's place in this configuration. An unknown node is [`RoleName::Outside`].
    pub fn role(&self, id: NodeId) -> RoleName {
        match (self.is_head(id), self.is_tail(id)) {
            (true, true) => RoleName::Alone,
            (true, false) => RoleName::Head,
            (false, true) => RoleName::Tail,
            _ if self.is_member(id) => RoleName::Middle,
            _ if self.is_joining(id) => RoleName::Joining,
            _ => RoleName::Outside,
        }
    }

    fn position(&self, id: NodeId) -> Option<usize> {
        self.chain.iter().position(|&member| member == id)
    }
}
