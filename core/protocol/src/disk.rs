//! Tells apart the disks that one node has had.
use core::{
    hash::{Hash, Hasher},
    num::NonZeroU32,
};

use serde::{Deserialize, Serialize};

/// Identifies one of a node's disks. A machine that was presumed lost may boot again, so two processes can
/// have one [`NodeId`](crate::NodeId). Their disk ids tell them apart.
///
/// ```
/// use synod_protocol::DiskId;
///
/// assert!(DiskId::new(1).supersedes(DiskId::new(0)));
/// assert!(!DiskId::new(1).supersedes(DiskId::new(1)));
/// ```
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DiskId {
    /// A node's first disk is 0, and each replacement has a higher number.
    pub number: u64,
    /// Two real machines can be given the same number, so each also draws this at random. A simulated disk
    /// needs none.
    #[serde(default)]
    pub nonce: Option<NonZeroU32>,
}

/// A disk without a nonce hashes as its number, because trace hashes cover the states of nodes.
impl Hash for DiskId {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.number.hash(state);
        if let Some(nonce) = self.nonce {
            nonce.hash(state);
        }
    }
}

impl DiskId {
    /// Returns the disk with this number.
    pub const fn new(number: u64) -> DiskId {
        DiskId { number, nonce: None }
    }

    /// Sets the nonce. Zero means none.
    #[must_use]
    pub const fn with_nonce(self, nonce: u32) -> DiskId {
        DiskId { nonce: NonZeroU32::new(nonce), ..self }
    }

    /// Returns whether both name the same disk. An id without a nonce matches each disk of its number.
    pub fn matches(self, other: DiskId) -> bool {
        self.number == other.number && self.nonce.zip(other.nonce).is_none_or(|(ours, theirs)| ours == theirs)
    }

    /// Returns whether `other` must not count once this disk is admitted: it is an earlier disk, or a rival
    /// for the same number.
    pub fn supersedes(self, other: DiskId) -> bool {
        self.number >= other.number && !self.matches(other)
    }
}
