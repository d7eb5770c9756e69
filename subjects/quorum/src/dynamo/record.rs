//! The durable state of a server.
use alloc::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, Data, Durable, NodeId};

use super::{Versions, has_value};
use crate::{CallId, Key};

/// A server's state for one key.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Entry<V> {
    /// The siblings and tombstones that no write known here has replaced.
    pub versions: Versions<V>,
    /// The epoch of the [`Writer`](super::Writer) as which the server writes this key; 0 if it has not
    /// written it.
    pub epoch: u32,
    /// The homes for which the server keeps the versions as a hint. It is empty at a home.
    pub hint_for: BTreeSet<NodeId>,
}

/// A derived `Default` would require `V: Default`.
impl<V> Default for Entry<V> {
    fn default() -> Self {
        Entry { versions: Versions::default(), epoch: 0, hint_for: BTreeSet::new() }
    }
}

/// One change of the disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Record<V> {
    /// The key has this entry now. `by` is the call for which this server has made a version in it.
    Kept {
        /// The key whose previous entry, if any, is replaced.
        key: Key,
        /// The whole new state of the key, and not a difference.
        entry: Entry<V>,
        /// `None` means that the server has only joined versions or handed them off.
        by: Option<CallId>,
    },
    /// The key's hint is delivered, or its tombstones are collected.
    Dropped {
        /// The key whose whole entry is removed.
        key: Key,
    },
    /// The server has moved to a later era, which clears [`Disk::emptied`].
    Entered {
        /// The era that its messages carry from now on.
        era: u64,
    },
}

/// The fold of the records.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Disk<V> {
    /// The keys that the server stores as a home or as a stand-in.
    pub entries: BTreeMap<Key, Entry<V>>,
    /// The greatest epoch that an entry ever had.
    pub epochs: u32,
    /// The number of each client's latest call for which this server has made a version.
    pub written: BTreeMap<ClientId, u64>,
    /// The latest era of tombstone collection that the server has entered; 0 at first.
    pub era: u64,
    /// The keys that have lost their last value here in this era.
    pub emptied: BTreeSet<Key>,
}

/// A derived `Default` would require `V: Default`.
impl<V> Default for Disk<V> {
    fn default() -> Self {
        Disk {
            entries: BTreeMap::new(),
            epochs: 0,
            written: BTreeMap::new(),
            era: 0,
            emptied: BTreeSet::new(),
        }
    }
}

impl<V: Data> Disk<V> {
    pub(super) fn has_value(&self, key: Key) -> bool {
        self.entries.get(&key).is_some_and(|entry| has_value(&entry.versions))
    }

    fn replace(&mut self, key: Key, entry: Option<&Entry<V>>) {
        let had_value = self.has_value(key);
        match entry {
            Some(entry) => self.entries.insert(key, entry.clone()),
            None => self.entries.remove(&key),
        };
        if had_value && !self.has_value(key) {
            self.emptied.insert(key);
        }
    }
}

impl<V: Data> Durable for Disk<V> {
    type Record = Record<V>;

    fn apply(&mut self, record: &Record<V>) {
        match record {
            Record::Kept { key, entry, by } => {
                self.replace(*key, Some(entry));
                self.epochs = self.epochs.max(entry.epoch);
                self.written.extend(by.map(|call| (call.client, call.number)));
            }
            Record::Dropped { key } => self.replace(*key, None),
            Record::Entered { era } => {
                self.era = *era;
                self.emptied = BTreeSet::new();
            }
        }
    }
}
