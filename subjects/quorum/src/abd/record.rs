//! The durable state of a server.
use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, Data, Durable};

use super::Tagged;
use crate::{CallId, Key};

/// A write that has its tag.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Chosen<V> {
    /// A retry of this call reuses the tag.
    pub call: CallId,
    /// The register that the call writes.
    pub key: Key,
    /// The new value under the chosen tag.
    pub copy: Tagged<V>,
}

/// One change of the disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Record<V> {
    /// The server has taken a copy with a greater tag than its own.
    Stored {
        /// The register whose copy is replaced.
        key: Key,
        /// The copy that the server reports from now on.
        copy: Tagged<V>,
    },
    /// A write has got its tag. This replaces the previous write of the same client.
    Chosen(Chosen<V>),
}

/// The server's copies, and the latest write of each of its clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Disk<V> {
    /// The newest copy that has reached this server. A missing register counts as [`Tagged::EMPTY`].
    pub copies: BTreeMap<Key, Tagged<V>>,
    /// Each client's latest write that got a tag here, so that a retry gets no second one.
    pub chosen: BTreeMap<ClientId, Chosen<V>>,
}

/// A derived `Default` would require `V: Default`.
impl<V> Default for Disk<V> {
    fn default() -> Self {
        Disk { copies: BTreeMap::new(), chosen: BTreeMap::new() }
    }
}

impl<V: Data> Durable for Disk<V> {
    type Record = Record<V>;

    fn apply(&mut self, record: &Record<V>) {
        match record {
            Record::Stored { key, copy } => drop(self.copies.insert(*key, copy.clone())),
            Record::Chosen(chosen) => drop(self.chosen.insert(chosen.call.client, chosen.clone())),
        }
    }
}
