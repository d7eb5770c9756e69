//! The bulkhead: each peer has permits of its own.
use alloc::vec::Vec;

use crate::{PolicyError, error::above_zero};

/// Limits the calls under way to each peer, so that a slow peer cannot take the permits of the others.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Bulkhead<K> {
    permits: u32,
    /// The permits in use, sorted by peer. A peer that uses none has no entry, so equal states compare equal.
    used: Vec<(K, u32)>,
}

impl<K: Ord> Bulkhead<K> {
    /// Returns a bulkhead with this many permits for each peer.
    ///
    /// # Errors
    /// Fails if the number of permits is zero.
    pub fn new(permits: u32) -> Result<Self, PolicyError> {
        above_zero(permits, "the bulkhead's number of permits")?;
        Ok(Bulkhead { permits, used: Vec::new() })
    }

    /// Takes one of the peer's permits, if one is free.
    #[must_use]
    pub fn try_acquire(&mut self, peer: K) -> bool {
        match self.find(&peer) {
            Ok(at) if self.used[at].1 == self.permits => return false,
            Ok(at) => self.used[at].1 += 1,
            Err(at) => self.used.insert(at, (peer, 1)),
        }
        true
    }

    /// Gives a permit back, however its call ended. Nothing happens if the peer uses none.
    pub fn release(&mut self, peer: &K) {
        let Ok(at) = self.find(peer) else { return };
        self.used[at].1 -= 1;
        if self.used[at].1 == 0 {
            self.used.remove(at);
        }
    }

    /// Returns how many permits the calls to this peer hold, which is 0 for an unknown peer.
    pub fn in_use(&self, peer: &K) -> u32 {
        self.find(peer).map_or(0, |at| self.used[at].1)
    }

    fn find(&self, peer: &K) -> Result<usize, usize> {
        self.used.binary_search_by(|(other, _)| other.cmp(peer))
    }
}
