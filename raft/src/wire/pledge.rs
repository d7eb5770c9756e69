//! The record and the message with which a server stores the length of its pledge.
//!
//! A pledge is a follower's promise not to vote while a leader's lease may last (`lease.rs`). The record and
//! the message reuse other variants, with values that have no other meaning. The length is stored as an empty
//! chunk in the middle of a snapshot. In a serialized log, that chunk comes first. The message is a `Stored`
//! of term 0, which has no leader.
use alloc::{string::String, sync::Arc};
use core::time::Duration;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use synod_protocol::{DiskId, Shared, Time};

use crate::{
    Body, Chunk, Index, LastLog, Members, RaftMessage, Record, SnapshotHead, Term,
    lease::{PledgeId, StoredPledge},
    log::compacted::Compacted,
};

impl StoredPledge {
    fn to_chunk(self) -> Chunk {
        let nanos = Time::ZERO.after(self.length).0;
        let members = Arc::new(Members::new(&[], &[]));
        let head = SnapshotHead { cluster: 0, last: LastLog::default(), members, bytes: 0, checksum: nanos };
        Chunk { head: Arc::new(head), offset: self.version as usize, data: Shared::new(String::new()) }
    }

    fn from_chunk(chunk: &Chunk) -> Option<Self> {
        let version = u32::try_from(chunk.offset).ok()?;
        let length = Duration::from_nanos(chunk.head.checksum);
        (version > 0 && chunk.data.is_empty()).then_some(StoredPledge { length, version })
    }
}

impl<C> Record<C> {
    pub(crate) fn pledge(pledge: StoredPledge) -> Self {
        Record::Chunk(pledge.to_chunk())
    }

    pub(crate) fn as_pledge(&self) -> Option<StoredPledge> {
        let Record::Chunk(chunk) = self else { return None };
        StoredPledge::from_chunk(chunk)
    }

    /// Returns whether this record stores the length of a pledge.
    #[doc(hidden)]
    pub fn is_promise(&self) -> bool {
        self.as_pledge().is_some()
    }
}

/// `remote = "Self"` has turned the derived code into inherent functions, which this impl and the next one
/// wrap.
impl Serialize for Compacted {
    fn serialize<W: Serializer>(&self, serializer: W) -> Result<W::Ok, W::Error> {
        let mut written = self.clone();
        if self.pledge != StoredPledge::default() {
            written.chunks.insert(0, self.pledge.to_chunk());
        }
        Compacted::serialize(&written, serializer)
    }
}

impl<'de> Deserialize<'de> for Compacted {
    fn deserialize<R: Deserializer<'de>>(deserializer: R) -> Result<Self, R::Error> {
        let mut read = Compacted::deserialize(deserializer)?;
        if let Some(pledge) = read.chunks.first().and_then(StoredPledge::from_chunk) {
            read.chunks.remove(0);
            read.pledge = pledge;
        }
        Ok(read)
    }
}

impl PledgeId {
    /// The message has room for the low half of the disk's number.
    pub(crate) fn new(disk: DiskId, version: u32) -> Self {
        PledgeId { disk: disk.number as u32, version }
    }

    fn to_index(self) -> Index {
        Index((u64::from(self.disk) << 32) | u64::from(self.version))
    }

    pub(super) fn from_index(index: Index) -> Self {
        PledgeId { disk: (index.0 >> 32) as u32, version: index.0 as u32 }
    }
}

impl<C> RaftMessage<C> {
    /// Returns the message that tells its own sender that this pledge is durable.
    pub(crate) fn pledge_stored(pledge: PledgeId) -> Self {
        RaftMessage { term: Term(0), body: Body::Stored { index: pledge.to_index() } }
    }

    /// Returns whether this message says that the length of a pledge is durable.
    #[doc(hidden)]
    pub fn is_promise_stored(&self) -> bool {
        self.term == Term(0) && matches!(self.body, Body::Stored { .. })
    }
}
