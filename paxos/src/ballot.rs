//! Ballot numbers and their order.
use core::fmt;

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

/// A ballot number. "Different proposals have different numbers" (*Paxos Made Simple* §2.2): the proposer's
/// id is a part of it, so no two proposers ever share one.
///
/// The round compares first. The proposer's id only breaks ties.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Ballot {
    // The derived order compares the round first: keep it first.
    /// A proposer raises this to overrule the ballots that it has seen.
    pub round: u64,
    /// The only server that may propose in this ballot.
    pub proposer: NodeId,
}

impl Ballot {
    /// The initial promise of an acceptor. It is lower than every real ballot, and has no proposer.
    pub const ZERO: Ballot = Ballot { round: 0, proposer: NodeId(0) };

    /// Returns this proposer's ballot that overrules `self`, or `None` on overflow, which no run of correct
    /// servers comes near. Such a server stops proposing, but keeps its other roles.
    pub fn overruled_by(self, proposer: NodeId) -> Option<Ballot> {
        Some(Ballot { round: self.round.checked_add(1)?, proposer })
    }
}

impl Default for Ballot {
    fn default() -> Self {
        Ballot::ZERO
    }
}

impl fmt::Display for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.round, self.proposer.0)
    }
}
