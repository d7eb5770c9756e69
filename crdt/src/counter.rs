//! Counters: one number for each replica, which only that replica raises.
//!
//! An update changes the local counter, and returns a delta for the other replicas to join.
use serde::{Deserialize, Serialize};
use synod_vector_clock::{ClockError, Dot, ProcessId, VersionVector, json_safe};

use crate::{CrdtError, DocumentVersion, Lattice, loaded::Loaded};

/// A counter that only grows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(from = "Written")]
pub struct GCounter {
    #[serde(with = "json_safe")]
    counts: VersionVector,
    #[serde(skip)]
    loaded: Loaded,
}

#[derive(Deserialize)]
#[serde(rename = "GCounter")]
struct Written {
    #[serde(with = "json_safe")]
    counts: VersionVector,
}

impl From<Written> for GCounter {
    fn from(Written { counts }: Written) -> GCounter {
        GCounter { loaded: Loaded::of(&counts), counts }
    }
}

impl GCounter {
    /// # Errors
    /// [`ClockError::Exhausted`], if the replica's count would overflow; [`CrdtError::Restored`]
    pub fn increment(&mut self, replica: ProcessId, by: u64) -> Result<GCounter, CrdtError> {
        self.loaded.check(replica)?;
        let counter = self.counts.get(replica).checked_add(by).ok_or(ClockError::Exhausted)?;
        let mut delta = GCounter::default();
        delta.counts.insert_up_to(Dot { process: replica, counter })?;
        self.join(&delta);
        Ok(delta)
    }

    /// Returns the sum of all increments that this replica has seen.
    pub fn value(&self) -> u128 {
        self.counts.iter().map(|(_, count)| u128::from(count)).sum()
    }
}

impl Lattice for GCounter {
    fn join(&mut self, other: &Self) {
        self.loaded.join(&other.loaded, |author| other.counts.get(author) > self.counts.get(author));
        self.counts.join(&other.counts);
    }
    fn visit_loaded(&mut self, visit: &mut dyn FnMut(&mut Loaded)) {
        visit(&mut self.loaded);
    }
    fn latest_by(&self, replica: ProcessId) -> u64 {
        self.counts.get(replica)
    }
    fn new_part_of(&self, other: &Self) -> Self {
        GCounter { counts: self.counts.new_part_of(&other.counts), ..Self::default() }
    }
    fn known_updates(&self) -> DocumentVersion {
        self.counts.known_updates()
    }
    fn updates_beyond(&self, version: &DocumentVersion) -> Self {
        GCounter { counts: self.counts.updates_beyond(version), ..Self::default() }
    }
}

/// A counter that goes up and down, made of two grow-only counters.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PnCounter {
    up: GCounter,
    down: GCounter,
}

impl PnCounter {
    /// # Errors
    /// [`ClockError::Exhausted`], [`CrdtError::Restored`]
    pub fn add(&mut self, replica: ProcessId, by: i64) -> Result<PnCounter, CrdtError> {
        // An old ID may so far have counted only in the other direction.
        self.up.loaded.check(replica)?;
        self.down.loaded.check(replica)?;

        let mut delta = PnCounter::default();
        if by >= 0 {
            delta.up = self.up.increment(replica, by.unsigned_abs())?;
        } else {
            delta.down = self.down.increment(replica, by.unsigned_abs())?;
        }
        Ok(delta)
    }

    /// Returns the increments minus the decrements that this replica has seen.
    pub fn value(&self) -> i128 {
        // This cannot overflow: with fewer than 2⁶³ replicas, each sum fits into 127 bits.
        self.up.value() as i128 - self.down.value() as i128
    }
}

impl Lattice for PnCounter {
    fn join(&mut self, other: &Self) {
        self.up.join(&other.up);
        self.down.join(&other.down);
    }
    fn visit_loaded(&mut self, visit: &mut dyn FnMut(&mut Loaded)) {
        self.up.visit_loaded(visit);
        self.down.visit_loaded(visit);
    }
    /// The sum of both counters is not the number of an update, but it grows with either of them.
    fn latest_by(&self, replica: ProcessId) -> u64 {
        self.up.latest_by(replica).saturating_add(self.down.latest_by(replica))
    }
    crate::__deltas_by_fields!(up, down);
}
