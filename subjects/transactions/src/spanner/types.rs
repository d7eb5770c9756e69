//! Timestamps, the names of transactions, and requests and responses.
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, ClientId, NodeId};

/// Each key holds a list, so that a history shows the order of all writes.
pub type Key = u64;
/// One element of a key's list.
pub type Value = i64;

/// Groups are numbered from 0.
pub type GroupId = u32;

/// Microseconds on the clocks of the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Timestamp(pub u64);

impl Timestamp {
    /// Returns the timestamp one microsecond later, saturating at the greatest one.
    pub fn next(self) -> Timestamp {
        Timestamp(self.0.saturating_add(1))
    }

    /// Returns the timestamp one microsecond earlier, saturating at 0.
    pub fn previous(self) -> Timestamp {
        Timestamp(self.0.saturating_sub(1))
    }
}

/// A client's call, whichever node it is tried at.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct CallId {
    /// The caller, which has one call open at a time.
    pub client: ClientId,
    /// Rises with each new call of the client. A retry keeps it.
    pub number: u64,
}

impl From<Caller> for CallId {
    fn from(Caller { client, number, .. }: Caller) -> CallId {
        CallId { client, number }
    }
}

/// One attempt at a call. At most one attempt of a call commits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct TxnId {
    /// Attempts sort by this first, so those of one call are adjacent.
    pub call: CallId,
    /// The node that runs the attempt for the client.
    pub driver: NodeId,
    /// How often the driver has booted.
    pub life: u64,
    /// Counts the driver's attempts in this incarnation.
    pub serial: u64,
}

/// The content of a key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct List {
    /// The timestamp of the last append.
    pub written: Timestamp,
    /// The appended elements, oldest first.
    pub values: Vec<Value>,
}

/// One group's share of a read-write transaction.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Part {
    /// When the first attempt began. Older transactions get locks first.
    pub age: Timestamp,
    /// The group of the first key that is appended to, which decides the outcome.
    pub coordinator: GroupId,
    /// The other groups that the transaction reads or writes.
    pub participants: Vec<GroupId>,
    /// The keys that were read in this group, each with the timestamp of its last append.
    pub reads: Vec<(Key, Timestamp)>,
    /// The appends to this group's keys, in the order of the request.
    pub appends: Vec<(Key, Value)>,
}

/// A client's call. Any server takes it, and becomes its driver.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Request {
    /// Reads, and then appends: the reads do not see the appends (§4.2.1). Without appends it is a read-only
    /// transaction.
    Transaction {
        /// The keys whose whole lists are returned. They may be in different groups.
        reads: Vec<Key>,
        /// Each value goes to the end of its key's list. All take effect at one timestamp.
        appends: Vec<(Key, Value)>,
    },
    /// Reads the lists as they were at a timestamp.
    Snapshot {
        /// The keys whose whole lists are returned. They may be in different groups.
        reads: Vec<Key>,
        /// The request is refused if this is after the driver's `TT.now().latest`.
        at: Timestamp,
    },
}

impl Request {
    /// The maximum number of reads and appends of one request.
    pub const MAX_OPERATIONS: usize = 256;

    /// Returns the keys to read, in the order of the lists in the response.
    pub fn reads(&self) -> &[Key] {
        let (Request::Transaction { reads, .. } | Request::Snapshot { reads, .. }) = self;
        reads
    }

    /// Returns the writes, of which a snapshot or a read-only transaction has none.
    pub fn appends(&self) -> &[(Key, Value)] {
        match self {
            Request::Transaction { appends, .. } => appends,
            Request::Snapshot { .. } => &[],
        }
    }

    /// Lists the key of each read and each append.
    pub fn keys(&self) -> impl Iterator<Item = Key> {
        self.reads().iter().copied().chain(self.appends().iter().map(|(key, _)| *key))
    }
}

/// The driver's answer. A client sees no aborts, because the driver retries them.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Response {
    /// The request took effect at this timestamp, and read these lists, in the order of its reads.
    Done {
        /// The commit timestamp, or the timestamp of the reads if nothing was appended.
        at: Timestamp,
        /// One list for each read, without the request's own appends.
        lists: Vec<Vec<Value>>,
    },
    /// The request had no effect.
    Refused(Refusal),
}

/// Why a driver rejects a request before it asks any group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Refusal {
    /// The request has no operation, or more than [`Request::MAX_OPERATIONS`].
    Size,
    /// No group holds this key.
    NoGroup(Key),
    /// The timestamp of the snapshot is later than this one, which is the latest that it can be now.
    Future(Timestamp),
}
