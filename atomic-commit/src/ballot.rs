//! Ballots of Paxos Commit.
use core::fmt;

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

/// A ballot, led by one node; the first has no leader. Ballots are ordered by their rounds, and in a round by
/// their leaders.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Ballot {
    /// 0 in the first ballot. A node that takes over picks a higher round.
    pub round: u64,
    /// The ballot's leader; `None` in ballot 0, in which each participant proposes its own vote.
    pub leader: Option<NodeId>,
}

impl Ballot {
    /// The first ballot. It has no leader, and participants propose their own votes.
    pub const ZERO: Ballot = Ballot { round: 0, leader: None };

    /// Returns the ballot of `leader` in the next round; `None` after the last round.
    pub fn next(self, leader: NodeId) -> Option<Ballot> {
        Some(Ballot { round: self.round.checked_add(1)?, leader: Some(leader) })
    }
}

impl fmt::Display for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.leader {
            None => write!(f, "{}", self.round),
            Some(leader) => write!(f, "{}@{leader}", self.round),
        }
    }
}
