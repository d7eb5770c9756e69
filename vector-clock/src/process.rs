//! The ids of processes and events.
use core::fmt;

use serde::{Deserialize, Serialize};

/// The id of a participant in a clock: a process, a replica or a device.
///
/// Two live processes never share a number. A process that loses its state must restart under a new number.
/// JSON has a number from 2⁵³ on as a string, because JavaScript and jq would round it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ProcessId(#[serde(with = "crate::json_safe")] pub u64);

impl fmt::Display for ProcessId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "p{}", self.0)
    }
}

/// The id of an event: the `counter`-th of `process`, counted from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Dot {
    /// Where the event happened.
    pub process: ProcessId,
    /// The event's position among those of its process, from 1.
    #[serde(with = "crate::json_safe")]
    pub counter: u64,
}

impl fmt::Display for Dot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.process, self.counter)
    }
}
