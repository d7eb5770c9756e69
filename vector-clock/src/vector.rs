//! The vector clock, which captures the happened-before relation exactly.
//!
//! Fidge, *Timestamps in Message-Passing Systems That Preserve the Partial Ordering*, 1988; Mattern, *Virtual
//! Time and Global States of Distributed Systems*, 1989. `tla/vector-clock/VectorClock.tla` specifies it.
use serde::{Deserialize, Serialize};

use crate::{
    ClockError, ProcessId,
    counters::{Counters, Sparse, is_of_counters},
};

/// How many events of each process an event has seen, itself included.
///
/// a happened before b if and only if `a < b`. If neither happened before the other, see
/// [`is_concurrent_with`](VectorClock::is_concurrent_with).
///
/// The storage is [`Sparse`] unless another is named: `VectorClock<Dense>` is faster where the members of a
/// cluster are numbered.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct VectorClock<C = Sparse>(pub(crate) C);

impl VectorClock {
    /// Creates the clock before any event. Unlike `default()`, it needs no type annotation for the storage.
    pub fn new() -> VectorClock {
        VectorClock::default()
    }
}

impl<C: Counters> VectorClock<C> {
    /// Records an event of this process: a local one, or the sending of a message, which carries a copy of
    /// the clock.
    ///
    /// # Errors
    /// [`ClockError::Exhausted`], [`ClockError::NoPlace`]
    pub fn tick(&mut self, process: ProcessId) -> Result<(), ClockError> {
        let next = self.get(process).checked_add(1).ok_or(ClockError::Exhausted)?;
        self.0.raise(process, next)
    }

    /// Records the receipt of a message with this clock, which is an event of its own.
    ///
    /// # Errors
    /// [`ClockError::Exhausted`], [`ClockError::NoPlace`]
    pub fn receive(&mut self, process: ProcessId, message: &Self) -> Result<(), ClockError> {
        let seen = self.get(process).max(message.get(process));
        // The only steps that can fail come first, so that nothing is half done.
        self.0.raise(process, seen.checked_add(1).ok_or(ClockError::Exhausted)?)?;
        self.join(message);
        Ok(())
    }

    /// Merges `other` into this clock, which becomes the least upper bound of both.
    pub fn join(&mut self, other: &Self) {
        self.0.join(&other.0);
    }
}

is_of_counters!(VectorClock);
