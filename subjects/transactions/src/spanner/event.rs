//! The events that a server reports to observers.
use alloc::vec::Vec;
use core::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, macros::Event};

use super::{CallId, Request, Timestamp, TxnId, Value};

/// Something that happened inside a server. It never influences behaviour.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum SpannerEvent {
    /// A driver has taken a call, at this `TT.now().latest`.
    #[event(action = "Begin")]
    Began {
        /// The client's call that this server drives.
        call: CallId,
        /// The age of a read-write transaction, or the timestamp at which a read-only one reads.
        latest: Timestamp,
    },
    /// A driver has its reads, and asks the groups to commit.
    #[event(action = "Submit")]
    Submitted {
        /// The attempt that enters two-phase commit.
        txn: TxnId,
    },
    /// An older transaction wants a lock that a younger one holds (wound-wait, §4.2.1).
    Wounded {
        /// The younger attempt. It loses its locks, or its coordinator is asked to abort it.
        txn: TxnId,
        /// The older attempt, which waits until the locks are free.
        by: TxnId,
    },
    /// A list has changed while the transaction was without its read lock.
    ReadsChanged {
        /// The attempt with the stale reads, which its coordinator is asked to abort.
        txn: TxnId,
    },
    /// A participant has all its locks, records that, and votes to commit.
    #[event(action = "Prepare")]
    Prepared {
        /// The attempt, whose locks in this group now survive a crash.
        txn: TxnId,
        /// The participant's prepare timestamp.
        at: Timestamp,
    },
    /// `start` is `TT.now().latest` at the arrival of `Commit`.
    #[event(action = "Decide")]
    Committed {
        /// The attempt that this group coordinates.
        txn: TxnId,
        /// The commit timestamp, which the paper calls s.
        at: Timestamp,
        /// The reading of the coordinator's own clock.
        start: Timestamp,
    },
    /// The coordinator decides against an attempt. Its driver may make another.
    #[event(action = "Abort")]
    Aborted {
        /// The attempt that this group coordinates.
        txn: TxnId,
    },
    /// The commit wait begins, or a new leader takes it over.
    #[event(name = "commit_wait")]
    Waits {
        /// The attempt that this group coordinates.
        txn: TxnId,
        /// The paper's ε, from the settings.
        uncertainty: Duration,
    },
    /// The commit wait is over, at this `TT.now().earliest`.
    #[event(action = "Release")]
    Released {
        /// The attempt that this group coordinates.
        txn: TxnId,
        /// The commit timestamp, which the paper calls s.
        at: Timestamp,
        /// The coordinator's lower bound on the true time.
        earliest: Timestamp,
    },
    /// A group has carried the outcome out. `None` is an abort.
    #[event(action = "Apply")]
    Applied {
        /// The attempt, which is over in this group.
        txn: TxnId,
        /// The timestamp of the transaction's appends, which is the same in all groups.
        at: Option<Timestamp>,
    },
    /// The leader writes a [`Record::Floor`](super::Record::Floor) on behalf of a read (§4.2.4).
    #[event(action = "RaiseFloor")]
    RaisedFloor {
        /// The timestamp that the read asks for.
        at: Timestamp,
    },
    /// A read without locks waits for the outcome of a writer.
    ReadWaits {
        /// The attempt that reads without locks.
        txn: TxnId,
        /// The timestamp that the read asks for.
        at: Timestamp,
        /// One attempt that holds the read up. There may be others.
        writer: TxnId,
    },
    /// A replica sends the driver the lists for a read without locks (§4.1.3).
    #[event(action = "Serve")]
    Served {
        /// The attempt that reads without locks.
        txn: TxnId,
        /// The timestamp that the read asks for.
        at: Timestamp,
        /// This is false if a follower has served the read.
        by_leader: bool,
    },
    /// With hybrid clocks, a read has met a version that may be in its past.
    Restarted {
        /// The client's call that this server drives.
        call: CallId,
        /// The timestamp of the uncertain version, at which the next attempt reads.
        at: Timestamp,
    },
    /// The driver sends its client the result, and forgets the call.
    #[event(action = "Answer")]
    Answered {
        /// The client's call that this server drives.
        call: CallId,
        /// The commit timestamp, or the timestamp of the reads if nothing was appended.
        at: Timestamp,
        /// What the client asked for, so that observers can check the result.
        request: Request,
        /// One list for each read, without the request's own appends.
        lists: Vec<Vec<Value>>,
    },
    /// A message was dropped, because its sender or its driver is not a server of the cluster.
    IgnoredNonsense {
        /// The sender, which need not be the unknown one of the two.
        from: NodeId,
    },
}
