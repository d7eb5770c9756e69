//! The replicated database (§1.1) and its death certificates (§2).
use alloc::collections::BTreeMap;
use core::hash::Hash;

use serde::{Deserialize, Serialize};
use synod_protocol::{Digest, Durable, NodeId};

/// The name of an item. Each key has its own sequence of versions.
pub type Key = u32;

/// Orders the updates of one key.
///
/// Deviation: the paper reads a clock. Here a write takes the next number after the version that its site
/// holds, and the site breaks ties.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Version {
    /// One above the number that the writing site held; 1 if it held none.
    pub number: u64,
    /// The site that took the write. Of two equal numbers, the greater site wins.
    pub site: NodeId,
}

/// A site's entry for one key. Of two items, the greater one wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Item {
    /// Takes the place of the paper's timestamp, and is compared first.
    pub version: Version,
    /// `None` makes the item a death certificate.
    pub value: Option<i64>,
}

/// An item with its key, as it travels and as it is written to the disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Update {
    /// The key that was written or deleted.
    pub key: Key,
    /// Replaces the receiver's item only if it is greater.
    pub item: Item,
}

/// The durable state of a site.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Database {
    /// The greatest item that the site has seen of each key. Death certificates stay for ever.
    pub items: BTreeMap<Key, Item>,
}

impl Database {
    /// Returns the key's item, which may be a death certificate, or `None` if no update of it has arrived.
    pub fn get(&self, key: Key) -> Option<Item> {
        self.items.get(&key).copied()
    }

    /// Returns whether the update is newer than what this database has for its key.
    pub fn lacks(&self, update: &Update) -> bool {
        self.get(update.key) < Some(update.item)
    }

    /// Returns the held item of a key as an update.
    pub fn update(&self, key: Key) -> Option<Update> {
        Some(Update { key, item: self.get(key)? })
    }

    /// Equal databases have equal checksums, on any machine.
    pub fn checksum(&self) -> u64 {
        let mut digest = Digest::new(0);
        self.items.iter().for_each(|(key, item)| (key, item.version).hash(&mut digest));
        core::hash::Hasher::finish(&digest)
    }
}

impl Durable for Database {
    type Record = Update;

    fn apply(&mut self, update: &Update) {
        self.items.insert(update.key, update.item);
    }
}
