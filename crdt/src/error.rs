//! The errors of updates. A failed update leaves the state unchanged.
use core::fmt;

use synod_vector_clock::{ClockError, ProcessId};

/// The reason why an update was refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CrdtError {
    /// An index past the end of a sequence.
    PastEnd {
        /// The position that was asked for, counted from 0.
        index: usize,
        /// The number of elements, without deleted ones.
        len: usize,
    },
    /// The update cannot get a unique dot or timestamp.
    Clock(ClockError),
    /// The copy was loaded, and this ID may have made updates that it lacks.
    Restored {
        /// The ID under which the update was tried.
        replica: ProcessId,
    },
}

impl fmt::Display for CrdtError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            CrdtError::PastEnd { index, len } => {
                write!(f, "index {index} is out of range for a sequence of length {len}")
            }
            CrdtError::Clock(error) => error.fmt(f),
            CrdtError::Restored { replica } => write!(
                f,
                "this copy was loaded, and may lack updates of {replica}. Draw a new 64-bit ID at each start, \
                 or call `resume` if the copy has every update that {replica} ever sent"
            ),
        }
    }
}

impl core::error::Error for CrdtError {}

impl From<ClockError> for CrdtError {
    fn from(error: ClockError) -> Self {
        CrdtError::Clock(error)
    }
}
