//! Epochs, indexes, entries and roles.
use core::fmt;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Data, Shared};

/// The number of a configuration of the chain; the first is 1. Servers ignore what other servers say in an
/// earlier epoch, except for clients' calls that they pass on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Epoch(pub u64);

impl Epoch {
    /// Returns the next epoch; `None` after the last. A chain that had 2⁶⁴ configurations keeps its last one.
    pub fn next(self) -> Option<Epoch> {
        self.0.checked_add(1).map(Epoch)
    }
}

impl fmt::Display for Epoch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A position in the history of updates (the papers' sequence and version numbers). The first update has 1; 0
/// is the empty history.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Index(pub u64);

impl Index {
    /// The position before the first update, where an empty history ends.
    pub const ZERO: Index = Index(0);

    /// Returns the following position. It saturates at `u64::MAX`.
    pub fn next(self) -> Index {
        Index(self.0.saturating_add(1))
    }

    /// Returns the index before this one, or 0 if this is the empty history.
    pub fn previous(self) -> Index {
        Index(self.0.saturating_sub(1))
    }

    /// Returns the position that many places later. It saturates at `u64::MAX`.
    pub fn plus(self, entries: usize) -> Index {
        Index(self.0.saturating_add(entries as u64))
    }

    /// Returns how many entries this is ahead of `other`; 0 if it is not ahead.
    pub fn since(self, other: Index) -> usize {
        usize::try_from(self.0.saturating_sub(other.0)).unwrap_or(usize::MAX)
    }
}

impl fmt::Display for Index {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// One update: a client's call. The tail answers it, wherever the client asked.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "C: Data")]
pub struct Entry<C> {
    /// The call to answer.
    pub caller: Caller,
    /// Shared by all histories, messages and records that hold it.
    pub command: Shared<C>,
}

/// Identifies a request. A server never reuses a round on one disk, even after a restart, so it cannot
/// mistake an earlier reply for the reply to this request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Round {
    /// The server's incarnation number, which counts its boots.
    pub life: u64,
    /// Counts the requests of this incarnation.
    pub number: u64,
}

/// A server's role in its configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RoleName {
    /// The first server. It puts the clients' updates in order.
    Head,
    /// A server between head and tail. It passes updates down the chain, and acknowledgements up.
    Middle,
    /// The last server. An update is committed when it arrives here.
    Tail,
    /// The only one of its chain: head and tail.
    Alone,
    /// A server that is receiving the state, to become the tail.
    Joining,
    /// Not in the chain: a server that was considered dead or has not joined yet, or the master.
    Outside,
}
