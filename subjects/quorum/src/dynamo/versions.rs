//! The versions of a key, and the names that tell them apart (§4.4).
//!
//! Deviation: the paper has a vector clock for each version, which it truncates at a threshold. Here a key
//! has one dotted version vector set (Almeida et al. 2014), so two puts through one server are known to be
//! concurrent, and nothing is truncated.
use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;
use synod_vector_clock::{DottedVersionVectorSet, ProcessId, VersionVector};

use crate::{CallId, Key};

/// A value, with the call that put it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Sibling<V> {
    /// Lets a get return a put once, even if two servers have made versions of it.
    pub by: CallId,
    /// The client's data, which the store never merges.
    pub value: V,
}

/// The current versions of a key. A version without a value is a tombstone.
pub type Versions<V> = DottedVersionVectorSet<Sibling<Option<V>>>;

/// Returns whether some current version is not a tombstone.
pub fn has_value<V: Clone>(versions: &Versions<V>) -> bool {
    versions.values().any(|sibling| sibling.value.is_some())
}

/// The versions of a key that a get has seen. The client gives it back unchanged with its next put or delete
/// of that key.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Context {
    /// A put of any other key is refused with this context.
    pub key: Key,
    /// The latest write of each [`Writer`] that the get has covered.
    pub seen: VersionVector,
}

/// The name under which a server counts its writes of one key.
///
/// A server that has forgotten a key would count from 1 again, and its new writes would look like old ones
/// that were replaced long ago. So it takes a new name whenever it begins to write a key from scratch: after
/// a handoff, after a collection, and on a new disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Writer {
    /// The server that makes the versions. Its number must fit into 16 bits.
    pub server: NodeId,
    /// How often the server's disk was replaced.
    pub disk: u16,
    /// How many names the server has taken on this disk, including this one.
    pub epoch: u32,
}

impl From<Writer> for ProcessId {
    fn from(Writer { server, disk, epoch }: Writer) -> ProcessId {
        ProcessId(u64::from(server.0) << 48 | u64::from(disk) << 32 | u64::from(epoch))
    }
}

impl From<ProcessId> for Writer {
    fn from(ProcessId(bits): ProcessId) -> Writer {
        Writer { server: NodeId((bits >> 48) as u32), disk: (bits >> 32) as u16, epoch: bits as u32 }
    }
}
