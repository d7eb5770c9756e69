//! Events for traces. They also mark where each action of the spec begins.
use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, NodeId, macros::Event};

use crate::Ballot;

/// Something that happened inside a server. It never influences behaviour.
/// `Paxos.tla` has no state for proposers and learners, because that follows from the messages.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum PaxosEvent {
    /// The proposer begins a ballot.
    #[event(action = "Phase1a")]
    Prepared {
        /// The proposal number, n in the paper.
        ballot: Ballot,
    },
    /// The acceptor promised a ballot; `voted` is the ballot of the vote that it reported.
    #[event(action = "Phase1b")]
    Promised {
        /// The proposal number, n in the paper.
        ballot: Ballot,
        /// The ballot of the acceptor's latest vote, if it has voted.
        voted: Option<Ballot>,
    },
    /// The proposer received a promise.
    GotPromise {
        /// The proposal number, n in the paper.
        ballot: Ballot,
        /// The sender of the promise.
        acceptor: NodeId,
        /// The ballot of the acceptor's latest vote, if it has voted.
        voted: Option<Ballot>,
    },
    /// The proposer proposes the value of the vote in ballot `bound_by`, or its own value if there is no such
    /// vote.
    #[event(action = "Phase2a")]
    Proposed {
        /// The proposal number, n in the paper.
        ballot: Ballot,
        /// The ballot of the earlier vote whose value is adopted, if any.
        bound_by: Option<Ballot>,
    },
    /// The acceptor voted for what is proposed in this ballot.
    #[event(action = "Phase2b")]
    Accepted {
        /// The proposal number, n in the paper.
        ballot: Ballot,
    },
    /// The learner knows that a quorum voted in this ballot: its value is chosen.
    Learned {
        /// The proposal number, n in the paper.
        ballot: Ballot,
    },
    /// The acceptor has promised `promised` and takes no part in `ballot`.
    Refused {
        /// The ballot of the rejected request.
        ballot: Ballot,
        /// The highest ballot that the acceptor has promised.
        promised: Ballot,
    },
    /// The proposer heard that its ballot was overruled.
    WasRefused {
        /// The ballot of the rejected request.
        ballot: Ballot,
        /// The highest ballot that the acceptor has promised.
        promised: Ballot,
    },
    /// A client repeated a call with another value. The first value still waits, and is proposed.
    SawCallAgain {
        /// The client that made the call.
        client: ClientId,
        /// The call's sequence number in the client's session.
        number: u64,
    },
    /// There is no later ballot number.
    OutOfBallots,
    /// The server ignored a message from an unknown node, or one that no correct member sends.
    IgnoredNonsense {
        /// The sender of the message.
        from: NodeId,
    },
}

/// The part of a server's state that is shown in traces and to observers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// How far the proposer has come with its ballot.
    pub phase: super::Phase,
    /// The proposer's latest ballot.
    pub tried: Ballot,
    /// The highest ballot that the acceptor has promised.
    pub promised: Ballot,
    /// The ballot of its vote.
    pub voted: Option<Ballot>,
    /// The ballot in which it learned the chosen value.
    pub chosen: Option<Ballot>,
}
