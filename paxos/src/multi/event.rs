//! Events for traces. They also mark where each action of the spec begins.
use core::hash::{Hash, Hasher};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, NodeId, macros::Event};

use crate::Ballot;

use super::{RoleName, Slot};

/// Something that happened inside a server. It never influences behaviour.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum MultiPaxosEvent {
    /// A server begins a ballot, promises it itself, and asks for promises for the slots after `chosen`.
    #[event(action = "Prepare")]
    Prepared {
        /// The candidate's ballot.
        ballot: Ballot,
        /// All slots up to this one are known to be chosen.
        chosen: Slot,
    },
    /// An acceptor promised, and reported `votes` votes.
    #[event(action = "Promise")]
    Promised {
        /// The candidate's ballot.
        ballot: Ballot,
        /// How many slots it reported a vote for.
        votes: u64,
    },
    /// A candidate received an acceptor's promise (phase 1b).
    #[event(action = "HandlePromise")]
    GotPromise {
        /// The candidate's ballot.
        ballot: Ballot,
        /// The sender of the promise.
        acceptor: NodeId,
    },
    /// A phase-1 quorum promised; slots up to `recovered` may have votes of earlier ballots, later ones have
    /// none.
    #[event(action = "BecomeLeader")]
    BecameLeader {
        /// The leader's ballot.
        ballot: Ballot,
        /// The last slot that may have a vote of an earlier ballot.
        recovered: Slot,
    },
    /// The leader proposes values for slots `first` to `last`, and votes for them itself.
    #[event(action = "Propose")]
    Proposed {
        /// The leader's ballot.
        ballot: Ballot,
        /// The slot of the first value.
        first: Slot,
        /// The slot of the last value.
        last: Slot,
        /// How many of the values only fill holes.
        no_ops: u64,
    },
    /// An acceptor took part in the ballot; it voted for slots `first` to `last`, or in none (0).
    #[event(action = "Accept")]
    Accepted {
        /// The leader's ballot.
        ballot: Ballot,
        /// The slot of the first value.
        first: Slot,
        /// The slot of the last value.
        last: Slot,
    },
    /// The leader knows that all slots up to this one are chosen, and executed them.
    #[event(action = "Choose")]
    Chose {
        /// The leader's ballot.
        ballot: Ballot,
        /// The end of the chosen prefix of the log.
        through: Slot,
    },
    /// A follower learned that slots are chosen, knows their values, and executes them.
    #[event(action = "Learn")]
    Learned {
        /// The leader's ballot.
        ballot: Ballot,
        /// The end of the chosen prefix of the log.
        through: Slot,
    },
    /// A candidate or leader became a follower.
    #[event(action = "StepDown")]
    SteppedDown {
        /// The highest ballot that it has promised at that moment.
        ballot: Ballot,
    },
    /// The leader was not heard for the shortest election timeout.
    LostLeader {
        /// The leader that fell silent.
        leader: NodeId,
    },
    /// No phase-2 quorum answered the leader for the longest election timeout.
    LostQuorum {
        /// The leader's ballot.
        ballot: Ballot,
    },
    /// A ballot was refused: a later one is promised, or the leader of an earlier one is still heard.
    Refused {
        /// The ballot of the rejected request.
        ballot: Ballot,
        /// The highest ballot that the acceptor has promised.
        promised: Ballot,
        /// The acceptor's objection.
        #[serde(default, skip_serializing_if = "Why::is_none")]
        why: Why,
    },
    /// The candidate or leader heard that its ballot is overruled.
    WasRefused {
        /// The ballot of the rejected request.
        ballot: Ballot,
        /// The highest ballot that the acceptor has promised.
        promised: Ballot,
    },
    /// The leader sends a heartbeat, and resends proposals that seem lost.
    #[event(action = "Heartbeat")]
    SentHeartbeat {
        /// The leader's ballot.
        ballot: Ballot,
    },
    /// The leader begins a round that confirms its ballot for reads.
    #[event(action = "StartRound")]
    StartedRound {
        /// The leader's ballot.
        ballot: Ballot,
        /// Counts the leader's broadcasts in this ballot.
        round: u64,
    },
    /// The leader answered reads from its state machine, without the log.
    #[event(action = "AnswerReads")]
    AnsweredReads {
        /// The leader's ballot.
        ballot: Ballot,
        /// How many reads were answered.
        reads: u64,
    },
    /// A duplicate call arrived. It was executed before (see `Replicated`), or a different request is waiting
    /// under its number, and that one will be answered.
    SawCallAgain {
        /// The client that made the call.
        client: ClientId,
        /// The call's sequence number in the client's session.
        number: u64,
    },
    /// A server takes a snapshot of the slots up to `through`, and compacts its log.
    #[event(action = "TakeSnapshot")]
    TookSnapshot {
        /// The last slot that the snapshot includes.
        through: Slot,
        /// The last slot whose vote is dropped from the log.
        cut: Slot,
    },
    /// A server installs a snapshot of the slots up to `through`.
    #[event(action = "InstallSnapshot")]
    Installed {
        /// The last slot that the snapshot includes.
        through: Slot,
    },
    /// The log changes the acceptors from this slot on.
    Reconfigured {
        /// The number of the new configuration.
        epoch: u64,
        /// The first slot that the new members decide.
        from: Slot,
    },
    /// There is no later ballot number.
    OutOfBallots,
    /// The server ignored a message from an unknown node, or one that no correct member sends.
    IgnoredNonsense {
        /// The sender of the message.
        from: NodeId,
    },
    /// Promises reported votes after this slot, but none for the slot α before the next. No correct server
    /// can have cast those votes, so they were ignored.
    IgnoredVotes {
        /// The last slot before the gap.
        after: Slot,
    },
    /// A phase-2 quorum answers the leader's pings, but for too long has sent no `Accepted`, which needs
    /// working disks.
    Stalled {
        /// The leader's ballot.
        ballot: Ballot,
    },
    /// More slots are chosen than one step executes. Those after `executed` follow in later steps.
    Deferred {
        /// The last slot that was applied to the state machine.
        executed: Slot,
    },
}

/// Why an acceptor refused a ballot. Traces of older versions lack it.
///
/// The reason follows from the acceptor's state and the ballot. So it is left out of a run's hash, and
/// earlier runs keep their hashes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Why(pub Option<Objection>);

/// The reason why an acceptor refused a ballot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Objection {
    /// The acceptor has promised a later ballot (§2.2).
    Promised(Ballot),
    /// The request is a duplicate: the acceptor has already promised this ballot.
    Again,
    /// The acceptor has a live leader, and does not help to replace it.
    Follows(NodeId),
    /// The leader of the promised ballot holds a lease, so the acceptor refuses other proposers.
    Leased(NodeId),
}

impl Why {
    fn is_none(&self) -> bool {
        self.0.is_none()
    }
}

impl Hash for Why {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

/// The part of a server's state that is shown in traces and to observers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// Whether the server follows, campaigns or leads.
    pub role: RoleName,
    /// The highest ballot that the acceptor has promised.
    pub promised: Ballot,
    /// The leader, as far as the server knows. It may be the server itself.
    pub leader: Option<NodeId>,
    /// The last slot that it voted for.
    pub last_voted: Slot,
    /// All slots up to here are known to be chosen. A follower may still be executing them.
    pub chosen: Slot,
    /// The last slot of its snapshot.
    pub snapshot: Slot,
}
