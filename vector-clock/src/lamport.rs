//! Lamport's clock: one number, and a total order that agrees with causality.
//!
//! Lamport, *Time, Clocks, and the Ordering of Events in a Distributed System*, 1978.
use serde::{Deserialize, Serialize};

use crate::{ClockError, ProcessId};

/// The Lamport timestamp of an event.
///
/// If a happened before b, then `a < b`. The reverse does not hold: of two stamps in order, neither event
/// need have influenced the other. The process decides between equal times, so that all events have one order
/// (condition for ⇒ in the paper).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct LamportStamp {
    // The order of the fields is the order of stamps.
    /// The value of the logical clock at the event: C(a) in the paper.
    #[serde(with = "crate::json_safe")]
    pub time: u64,
    /// Where the event happened. It breaks ties between equal times.
    pub process: ProcessId,
}

/// The clock of one process.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LamportClock {
    latest: LamportStamp,
}

impl LamportClock {
    /// Returns a clock at time 0. No other clock may use the same `process`.
    pub fn new(process: ProcessId) -> LamportClock {
        LamportClock { latest: LamportStamp { time: 0, process } }
    }

    /// Records a local event, or the sending of a message, which carries the stamp (rule IR1).
    ///
    /// # Errors
    /// [`ClockError::Exhausted`]
    pub fn tick(&mut self) -> Result<LamportStamp, ClockError> {
        self.after(0)
    }

    /// Records the receipt of a message with this stamp (rule IR2).
    ///
    /// # Errors
    /// [`ClockError::Exhausted`], if no time is left after the stamp, which is then not to be trusted.
    pub fn receive(&mut self, message: LamportStamp) -> Result<LamportStamp, ClockError> {
        self.after(message.time)
    }

    fn after(&mut self, time: u64) -> Result<LamportStamp, ClockError> {
        self.latest.time = self.latest.time.max(time).checked_add(1).ok_or(ClockError::Exhausted)?;
        Ok(self.latest)
    }

    /// Returns the stamp of the latest event; time 0, if there was none.
    pub fn latest(&self) -> LamportStamp {
        self.latest
    }
}
