//! Summaries of a server's state, for traces and observers.
use alloc::sync::Arc;

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

use crate::{Index, Members, RoleName, Term};

/// The view of a [`Raft`](crate::Raft): the state of Figure 2.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// Whether the server follows, campaigns or leads.
    pub role: RoleName,
    /// The latest term that the server has seen.
    pub current_term: Term,
    /// The candidate that got its vote in that term, if any.
    pub voted_for: Option<NodeId>,
    /// The leader of the current term, as far as the server knows. It may be the server itself.
    pub leader: Option<NodeId>,
    /// The index of the last entry, or 0 for a new log.
    pub last_log_index: Index,
    /// The term of the last entry, or 0 for a new log.
    pub last_log_term: Term,
    /// The highest index known to be committed.
    pub commit_index: Index,
}

/// The view of a [`Server`](crate::Server): the fields of a [`View`], its snapshot and its members.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Status {
    /// Whether the server follows, campaigns or leads.
    pub role: RoleName,
    /// The latest term that the server has seen.
    pub current_term: Term,
    /// The candidate that got its vote in that term, if any.
    pub voted_for: Option<NodeId>,
    /// The leader of the current term, as far as the server knows. It may be the server itself.
    pub leader: Option<NodeId>,
    /// The index of the last entry, or 0 for a new log.
    pub last_log_index: Index,
    /// The term of the last entry, or 0 for a new log.
    pub last_log_term: Term,
    /// The highest index known to be committed.
    pub commit_index: Index,
    /// The last entry that the snapshot includes, or `None` without a snapshot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_index: Option<Index>,
    /// The current members, or `None` while they are the initial ones from the settings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub members: Option<Arc<Members>>,
}
