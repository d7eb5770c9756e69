//! The durable state of a group: all that a new leader must not forget or undercut.
//!
//! The attempts of one call are adjacent in its tables, because a `TxnId` sorts by its call first.
use alloc::{collections::BTreeMap, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{Durable, NodeId};

use super::{CallId, Key, List, Part, Timestamp, TxnId, Value};

/// One change of a [`Group`]. In a group of several servers, the leader replicates it through the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Record {
    /// The server has booted. This record is the server's own, and is not replicated.
    Booted,
    /// A participant has prepared, or the coordinator has committed and begins its wait.
    Prepared {
        /// The attempt, whose locks in this group now survive a crash.
        txn: TxnId,
        /// The prepare timestamp; at the coordinator, the commit timestamp.
        at: Timestamp,
        /// This group's reads and appends, from which a new leader knows the locks.
        part: Part,
    },
    /// The transaction is applied at this timestamp, or aborted, and its locks are free.
    Ended {
        /// The attempt, which is over in this group.
        txn: TxnId,
        /// The timestamp of the transaction's appends, which is the same in all groups.
        at: Option<Timestamp>,
    },
    /// The group gives only later timestamps from now on (`MinNextTS`, §4.2.4).
    Floor(Timestamp),
}

/// A transaction whose locks survive a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Prepared {
    /// The prepare timestamp; at the coordinator, the commit timestamp.
    pub at: Timestamp,
    /// This group's reads and appends, from which a new leader knows the locks.
    pub part: Part,
}

/// The state that a group's records add up to. A follower's copy may lag behind the leader's.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Group {
    /// Counts the [`Record::Booted`] records, so that a driver never reuses a [`TxnId`] after a crash.
    pub boots: u64,
    /// The greatest timestamp that the group has given, applied or served a read at. Each new timestamp is
    /// greater.
    pub floor: Timestamp,
    /// The appends to each key, in the order of their timestamps.
    pub versions: BTreeMap<Key, Vec<(Timestamp, Value)>>,
    /// The attempts that have a `Prepared` record here, and no `Ended` record yet.
    pub prepared: BTreeMap<TxnId, Prepared>,
    /// The outcomes, which keep a late message from bringing a transaction back.
    pub ended: BTreeMap<TxnId, Option<Timestamp>>,
}

impl Durable for Group {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Booted => self.boots += 1,
            Record::Prepared { txn, at, part } => {
                self.floor = self.floor.max(*at);
                self.prepared.insert(*txn, Prepared { at: *at, part: part.clone() });
            }
            Record::Ended { txn, at } => {
                self.ended.insert(*txn, *at);
                let (Some(Prepared { part, .. }), Some(at)) = (self.prepared.remove(txn), *at) else {
                    return;
                };
                // The floor also rises in a group that was only read, or the next writer there could commit
                // before this reader.
                self.floor = self.floor.max(at);
                for (key, value) in part.appends {
                    self.versions.entry(key).or_default().push((at, value));
                }
            }
            Record::Floor(at) => self.floor = self.floor.max(*at),
        }
    }
}

impl Group {
    /// Returns the list of a key as it was at this timestamp.
    pub(crate) fn list_at(&self, key: Key, at: Timestamp) -> List {
        let versions = self.versions_up_to(key, at);
        List { written: self.written(key, at), values: versions.iter().map(|(_, value)| *value).collect() }
    }

    /// Returns the timestamp of the last append to a key up to this timestamp.
    pub fn written(&self, key: Key, up_to: Timestamp) -> Timestamp {
        self.versions_up_to(key, up_to).last().map_or(Timestamp(0), |(at, _)| *at)
    }

    fn versions_up_to(&self, key: Key, at: Timestamp) -> &[(Timestamp, Value)] {
        let versions = self.versions.get(&key).map_or(&[][..], Vec::as_slice);
        &versions[..versions.partition_point(|(written, _)| *written <= at)]
    }

    /// Finds the attempt of this call that has been applied, and its timestamp.
    pub fn applied(&self, call: CallId) -> Option<(TxnId, Timestamp)> {
        let first = TxnId { call, driver: NodeId(0), life: 0, serial: 0 };
        let mut attempts = self.ended.range(first..).take_while(|(txn, _)| txn.call == call);
        attempts.find_map(|(txn, at)| Some((*txn, (*at)?)))
    }
}
