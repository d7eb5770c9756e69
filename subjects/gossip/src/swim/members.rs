//! The membership list, and the order in which updates override each other (§4.2).
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use synod_protocol::{Durable, NodeId};

/// Within one incarnation, a later state overrides an earlier one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum State {
    /// Nothing was heard of this address.
    Unknown,
    /// The member is listed, and no accusation of this incarnation is known.
    Alive,
    /// A probe of the member has failed. It stays listed while it has time to refute.
    Suspect,
    /// The paper's `Confirm`: a suspicion has timed out.
    Failed,
    /// The member itself has said that it leaves.
    Left,
}

/// One member's belief about another. The greater status wins, and the incarnation counts first.
///
/// Deviation: in the paper, `Confirm` overrides every incarnation, and a process returns under a new name.
/// Here a higher incarnation overrides it, so that a node can return under its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Status {
    /// Only the member itself raises its incarnation.
    pub incarnation: u64,
    /// Decides between two statuses of the same incarnation.
    pub state: State,
}

impl Status {
    /// The least status, which an address has until something is heard of it.
    pub const UNKNOWN: Status = Status { incarnation: 0, state: State::Unknown };

    /// Returns whether the member is on the list. A suspect still is.
    pub fn is_listed(self) -> bool {
        matches!(self.state, State::Alive | State::Suspect)
    }
}

/// A piece of news about a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Update {
    /// The subject of the news, which may be the packet's sender or receiver.
    pub member: NodeId,
    /// This claim about the member may be outdated on arrival.
    pub status: Status,
    /// The member that has first said so. Lifeguard counts the different accusers of a suspect.
    pub by: NodeId,
}

/// The durable state of a member, and the record that replaces it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Own {
    /// The member's own incarnation number, which starts at 0 and survives a restart.
    pub incarnation: u64,
    /// Whether the node has left the group on request, and not joined again.
    pub has_left: bool,
}

impl Own {
    /// Returns what the member says of itself, which is either `Alive` or `Left`.
    pub fn status(self) -> Status {
        Status {
            incarnation: self.incarnation,
            state: if self.has_left { State::Left } else { State::Alive },
        }
    }
}

impl Durable for Own {
    type Record = Own;

    fn apply(&mut self, record: &Own) {
        *self = *record;
    }
}

/// The status of every other address. Failed members keep theirs, because a late update would otherwise list
/// them again.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Members {
    /// The status of n1 comes first. The member's own place stays unknown.
    statuses: Vec<Status>,
    listed: u32,
}

impl Members {
    pub(super) fn new(addresses: u32) -> Members {
        Members { statuses: alloc::vec![Status::UNKNOWN; addresses as usize], listed: 0 }
    }

    /// Returns `None` for an unknown address.
    pub fn get(&self, member: NodeId) -> Option<Status> {
        self.statuses.get((member.0 as usize).checked_sub(1)?).copied()
    }

    pub(super) fn set(&mut self, member: NodeId, status: Status) {
        if let Some(before) = self.get(member) {
            self.listed = self.listed + u32::from(status.is_listed()) - u32::from(before.is_listed());
            self.statuses[member.0 as usize - 1] = status;
        }
    }

    /// Returns whether this is another member that is alive or suspected.
    pub fn lists(&self, member: NodeId) -> bool {
        self.get(member).is_some_and(Status::is_listed)
    }

    /// Returns the other members that are alive or suspected.
    pub fn listed(&self) -> Vec<NodeId> {
        let listed = (1..).zip(&self.statuses).filter(|(_, status)| status.is_listed());
        listed.map(|(id, _)| NodeId(id)).collect()
    }

    /// Returns the size of the group, including this member.
    pub fn size(&self) -> u32 {
        self.listed + 1
    }
}
