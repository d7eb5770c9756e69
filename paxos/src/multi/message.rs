//! The messages of Paxos, for many slots at once, and the transfer of snapshots.
use alloc::sync::Arc;

use serde::{Deserialize, Serialize};
use synod_protocol::{StateMachine, macros::Message};

use crate::Ballot;

use super::{Slot, Snapshot, Value, Vote};

/// A message of Multi-Paxos.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
#[serde(bound = "")]
pub enum MultiPaxosMessage<S: StateMachine> {
    /// Phase 1a, for all slots after `chosen`, which its sender knows to be chosen.
    Prepare {
        /// The ballot that the sender wants to lead.
        ballot: Ballot,
        /// All slots up to this one are known to be chosen.
        chosen: Slot,
    },
    /// Phase 1b.
    Promise(Promise<S>),
    /// Phase 2a, for a run of slots; without values, a heartbeat.
    Accept(Accept<S::Command>),
    /// Phase 2b, to the leader alone, who tells the others what is chosen.
    Accepted(Accepted),
    /// Its sender has promised `promised`, and takes no part in `ballot`.
    Nack {
        /// Echoes the ballot of the request.
        ballot: Ballot,
        /// The highest ballot that the acceptor has promised.
        promised: Ballot,
    },
    /// A snapshot for a follower that lacks slots which the leader's log no longer has.
    Install {
        /// The leader's ballot.
        ballot: Ballot,
        /// The state that replaces a prefix of the log.
        snapshot: Arc<Snapshot<S>>,
    },
    /// The leader is alive, though its heartbeats may wait for a disk. This message waits for none, and
    /// promises nothing. A ping also goes before each long `Accept` or `Install`.
    Ping {
        /// The leader's ballot.
        ballot: Ballot,
    },
    /// The answer to a `Ping`, which waits for no disk either. A pong also goes before a long `Promise`.
    ///
    /// A `Ping` may leave before its ballot is durable, so after a crash an old pong may count for a ballot
    /// of the same number. That only delays the leader's stepping down: a pong confirms no vote, read or
    /// lease.
    Pong {
        /// Echoes the ballot of the request.
        ballot: Ballot,
    },
}

/// An acceptor's promise for all slots.
///
/// The promise is matched to its `Prepare` by the ballot. No crash makes a candidate use a ballot twice,
/// because its own promise is durable before the `Prepare` leaves. A lost disk would, and Multi-Paxos does
/// not survive one: the server must not come back under its name.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Promise<S: StateMachine> {
    /// Echoes the ballot of the request.
    pub ballot: Ballot,
    /// All votes for slots after the one that was asked for, or after the snapshot, if there is one.
    pub votes: Arc<[(Slot, Vote<S::Command>)]>,
    /// The snapshot, if the candidate asks about compacted slots. Without it the candidate would see no votes
    /// there, and treat chosen slots as free.
    pub snapshot: Option<Arc<Snapshot<S>>>,
}

/// A leader's proposals for consecutive slots (phase 2a).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "C: synod_protocol::Data")]
pub struct Accept<C> {
    /// The leader's ballot.
    pub ballot: Ballot,
    /// The slot of the first value; the others follow. 0 if there are no values.
    pub first: Slot,
    /// Shared by the messages to all followers, and with the leader's record.
    pub values: Arc<[Value<C>]>,
    /// All slots up to here are chosen. Any value that this ballot proposes for one of them is the chosen
    /// one.
    pub chosen: Slot,
    /// Counts the leader's broadcasts: an acceptor that answers this one still took part in `ballot` after it
    /// was sent. Reads wait for that. With leases, the high bits ask for one.
    pub round: u64,
}

/// An acceptor's vote. It also confirms reads and grants a lease.
///
/// The vote is matched to its `Accept` by ballot and slots, and the confirmation by ballot and round. Rounds
/// begin again with each ballot, but a server leads a ballot only once: after a crash, or when it has stepped
/// down, it needs a later one. Neither message is sent early, so both votes are durable when the leader
/// counts this one. As for [`Promise`], no disk may be lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Accepted {
    /// Echoes the ballot of the request.
    pub ballot: Ballot,
    /// The slots that it voted for: those of the request.
    pub first: Slot,
    /// How many slots it voted for, from `first` on. 0 in the reply to a heartbeat.
    pub count: u64,
    /// Echoes the round of the request. With leases, the high bits grant one.
    pub round: u64,
    /// The first slot that the request reports as chosen, but whose value this acceptor lacks.
    pub missing: Option<Slot>,
}
