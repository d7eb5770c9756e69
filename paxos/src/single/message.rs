//! The four messages of the paper, and a refusal.
use serde::{Deserialize, Serialize};
use synod_protocol::{Data, macros::Message};

use crate::Ballot;

/// A message of Paxos.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
#[serde(bound = "V: Data")]
pub enum PaxosMessage<V> {
    /// "A proposer selects a proposal number n and sends a prepare request with number n" (phase 1a).
    Prepare {
        /// The proposal number, n in the paper.
        ballot: Ballot,
    },
    /// "… a promise not to accept any more proposals numbered less than n and with the highest-numbered
    /// proposal (if any) that it has accepted" (phase 1b).
    ///
    /// The promise is matched to its `Prepare` by the ballot. No crash makes a proposer use a ballot twice,
    /// because the ballot is durable before the `Prepare` leaves. A lost disk would, and Paxos does not
    /// survive one.
    Promise {
        /// The proposal number, n in the paper.
        ballot: Ballot,
        /// The highest-numbered proposal that the acceptor has accepted, if any.
        vote: Option<Vote<V>>,
    },
    /// "Then it sends an accept request … with a value v" (phase 2a).
    Accept {
        /// The proposal number, n in the paper.
        ballot: Ballot,
        /// The proposal's value, v in the paper.
        value: V,
    },
    /// An acceptor voted; it tells all learners (phase 2b).
    ///
    /// A ballot has one value, and the vote is durable before this leaves. So the message stays true however
    /// late it arrives, and it counts only with votes of the same ballot.
    Accepted {
        /// The proposal number, n in the paper.
        ballot: Ballot,
        /// The proposal's value, v in the paper.
        value: V,
    },
    /// "It is probably a good idea to abandon a proposal if some proposer has begun trying to issue a
    /// higher-numbered one … the acceptor should probably inform the proposer" (§2.2). An optimisation.
    Nack {
        /// The ballot of the rejected request.
        ballot: Ballot,
        /// The highest ballot that the acceptor has promised.
        promised: Ballot,
    },
}

/// A proposal that an acceptor has accepted.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "V: Data")]
pub struct Vote<V> {
    /// The proposal number, n in the paper.
    pub ballot: Ballot,
    /// The proposal's value, v in the paper.
    pub value: V,
}
