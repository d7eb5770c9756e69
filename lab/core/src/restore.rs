//! The algorithms' part in `synod admin backup` and `restore`: each reads the store out of a node's log, and
//! writes it into new logs.
//!
//! A new log holds one put for each key, as if one client had made them. It has no snapshot, no members and
//! no other session, so nothing of the old cluster but its data reaches the new one.
use synod_protocol::NodeId;
use synod_runtime_driver::Salvage;

pub mod puts;

/// How the key–value store of an algorithm is backed up and restored.
#[derive(Clone, Copy, Debug)]
pub struct Restorable {
    /// Makes a read of the store, in JSON. A node that has answered one has all acknowledged writes in its
    /// log.
    pub read: fn() -> String,
    /// Creates the reader that recovers the store from a node's records.
    pub salvage: fn() -> Box<dyn Salvage>,
    /// This node holds the data in a cluster of two with the default settings. A backup has its first records.
    pub server: NodeId,
}
