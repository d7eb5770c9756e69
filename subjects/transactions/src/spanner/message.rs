//! The messages. A message for a group goes to all of its servers, and the leader handles it.
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use synod_protocol::macros::Message;

use super::{Key, List, Part, Timestamp, TxnId};

/// A read without locks.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Snapshot {
    /// Those of the request's reads that the receiving group holds.
    pub keys: Vec<Key>,
    /// The result has the appends up to and including this timestamp.
    pub at: Timestamp,
    /// With hybrid clocks, a version after `at` and up to here may have been committed before the read began.
    pub limit: Timestamp,
}

/// A message between servers, each of which may act as driver, coordinator, participant or replica.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub enum SpannerMessage {
    /// Driver to group: take read locks, and send the lists.
    Read {
        /// The attempt that reads. It names the driver, which gets the answer.
        txn: TxnId,
        /// When the driver took the call. In a conflict over locks, the earlier one wins.
        age: Timestamp,
        /// Those of the request's reads that the receiving group holds.
        keys: Vec<Key>,
    },
    /// Group to driver: the answer to `Read`.
    Values {
        /// Echoes the attempt of the `Read`.
        txn: TxnId,
        /// The newest list of each key, read under its lock.
        lists: Vec<(Key, List)>,
    },
    /// Driver to each group of the transaction: begin two-phase commit.
    Commit {
        /// The attempt, which has finished its reads.
        txn: TxnId,
        /// The receiver's reads and appends, and which group coordinates.
        part: Part,
    },
    /// Participant to coordinator: a vote for a commit at this timestamp or later. It also asks for the
    /// outcome.
    Prepared {
        /// The attempt, whose locks in this group now survive a crash.
        txn: TxnId,
        /// The participant's prepare timestamp.
        at: Timestamp,
    },
    /// Participant to coordinator: abort, unless the transaction has committed.
    Abort {
        /// The attempt that was wounded, or whose reads have changed.
        txn: TxnId,
    },
    /// Coordinator to driver and participants: the commit timestamp, or `None` for an abort.
    Outcome {
        /// The decided attempt. A driver may be told of another attempt of its call, if that one has
        /// committed.
        txn: TxnId,
        /// The timestamp of the transaction's appends, which is the same in all groups.
        at: Option<Timestamp>,
    },
    /// Driver to any replica.
    ReadAt {
        /// The attempt that reads. It names the driver, which gets the answer.
        txn: TxnId,
        /// The keys, and the timestamp at which to read them without locks.
        read: Snapshot,
    },
    /// Replica to driver: the answer to `ReadAt`. A list that is `written` after `at` lacks a write that may
    /// have been acknowledged.
    ValuesAt {
        /// Echoes the attempt of the `ReadAt`.
        txn: TxnId,
        /// Echoes the timestamp of the `ReadAt`.
        at: Timestamp,
        /// Each key's values as of that timestamp.
        lists: Vec<(Key, List)>,
    },
    /// Replica to driver, with hybrid clocks: read again at this timestamp.
    Uncertain {
        /// Echoes the attempt of the `ReadAt`.
        txn: TxnId,
        /// The timestamp of the uncertain version, at which the next attempt reads.
        at: Timestamp,
    },
    /// Follower to leader: promise to give only later timestamps, so that a read can be served.
    RaiseFloor {
        /// The attempt that reads without locks.
        txn: TxnId,
        /// The timestamp that the read asks for.
        at: Timestamp,
    },
}

impl SpannerMessage {
    /// Returns the attempt that the message is about.
    pub fn txn(&self) -> TxnId {
        use SpannerMessage::*;
        let (Read { txn, .. }
        | Values { txn, .. }
        | Commit { txn, .. }
        | Prepared { txn, .. }
        | Abort { txn }
        | Outcome { txn, .. }
        | ReadAt { txn, .. }
        | ValuesAt { txn, .. }
        | Uncertain { txn, .. }
        | RaiseFloor { txn, .. }) = self;
        *txn
    }
}
