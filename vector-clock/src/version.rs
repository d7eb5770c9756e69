//! The version vector: which updates a replica has.
//!
//! Parker et al., *Detection of Mutual Inconsistency in Distributed Systems*, 1983.
use serde::{Deserialize, Serialize};

use crate::{
    ClockError, Dot, ProcessId,
    counters::{Counters, Sparse, is_of_counters},
};

/// The updates that a replica has: of each process, all from the first up to a number.
///
/// It differs from a vector clock in what it counts. Only updates count; to receive them is no event. So two
/// replicas that exchanged everything have equal version vectors, and those of two with different updates are
/// concurrent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct VersionVector<C = Sparse>(pub(crate) C);

impl VersionVector {
    /// Creates an empty vector. Unlike `default()`, it needs no type annotation for the storage.
    pub fn new() -> VersionVector {
        VersionVector::default()
    }
}

impl<C: Counters> VersionVector<C> {
    /// Records a new update by this process, and returns its dot.
    ///
    /// # Errors
    /// [`ClockError::Exhausted`], [`ClockError::NoPlace`]
    pub fn update(&mut self, process: ProcessId) -> Result<Dot, ClockError> {
        let dot = self.next(process)?;
        self.0.raise(process, dot.counter)?;
        Ok(dot)
    }

    /// Returns the name of the next update by this process.
    ///
    /// # Errors
    /// [`ClockError::Exhausted`]
    pub fn next(&self, process: ProcessId) -> Result<Dot, ClockError> {
        let counter = self.get(process).checked_add(1).ok_or(ClockError::Exhausted)?;
        Ok(Dot { process, counter })
    }

    /// Returns the name of the latest update by this process that is here, with counter 0 if there is none.
    pub fn latest(&self, process: ProcessId) -> Dot {
        Dot { process, counter: self.get(process) }
    }

    /// Adds all updates of the process up to this one.
    ///
    /// # Errors
    /// [`ClockError::NoPlace`]
    pub fn insert_up_to(&mut self, dot: Dot) -> Result<(), ClockError> {
        self.0.raise(dot.process, dot.counter)
    }

    /// Returns whether the vector covers this update: its counter for that process is at least the dot's.
    pub fn contains(&self, dot: Dot) -> bool {
        dot.counter <= self.get(dot.process)
    }

    /// Adds the updates of `other`.
    pub fn join(&mut self, other: &Self) {
        self.0.join(&other.0);
    }

    /// Returns the updates that both have.
    pub fn meet(&self, other: &Self) -> Self {
        VersionVector(self.0.meet(&other.0))
    }
}

is_of_counters!(VersionVector);
