//! Errors of clocks. An error leaves the clock unchanged.
use core::fmt;

use crate::{Dot, ProcessId, Timestamp};

/// The reason why an operation on a clock or a causal buffer was refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClockError {
    /// A local or received counter is at its maximum.
    Exhausted,
    /// The process number is too large for a dense clock, which has an entry for each lower number.
    NoPlace {
        /// The process that was refused.
        process: ProcessId,
        /// The most entries that a dense clock may have.
        places: u64,
    },
    /// A received timestamp is too far ahead to be right.
    AheadOfWallClock {
        /// How far ahead it is, in milliseconds.
        by_ms: u64,
        /// The largest lead that is tolerated, in milliseconds.
        most_ms: u64,
    },
    /// The wall clock has moved far ahead, after a pause or by a wrong reading. The clock remembers the
    /// reading, so that another one can confirm it.
    Unconfirmed {
        /// The size of the step, in milliseconds.
        by_ms: u64,
    },
    /// The wall clock shows a time that no timestamp can hold, thousands of years from now.
    NoSuchTime {
        /// The reading of the wall clock, in milliseconds.
        wall_ms: u64,
    },
    /// The timestamp could be issued again after a restart. Persist a higher bound first.
    BoundNotWritten {
        /// The timestamp that the bound has to cover.
        next: Timestamp,
    },
    /// Two stamps own the same part of the interval, so they come from one that was copied and not forked.
    OverlappingIds,
    /// A stamp without an id, as `peek` gives it, counts no events.
    Anonymous,
    /// An id was forked so often that its tree is too deep.
    TooDeep,
    /// This process is not among the members.
    NotAMember {
        /// The process that was refused.
        process: ProcessId,
    },
    /// A message whose clock does not count the message itself.
    Uncounted {
        /// The sender of the message.
        process: ProcessId,
    },
    /// Two different messages, or writes, have one name: a number is used by two processes, or by one that
    /// lost its state.
    UsedTwice {
        /// The id that both claim.
        dot: Dot,
    },
    /// The buffer has no room for another message that waits for earlier ones.
    BufferFull {
        /// The capacity of the buffer, in messages.
        most: usize,
    },
}

impl fmt::Display for ClockError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ClockError::Exhausted => write!(f, "a counter is at its maximum; was it altered in transit?"),
            ClockError::NoPlace { process, places } => {
                write!(f, "{process} does not fit a dense clock of {places} entries; use a sparse one")
            }
            ClockError::AheadOfWallClock { by_ms, most_ms } => write!(
                f,
                "a timestamp is {by_ms} ms ahead of the wall clock, and {most_ms} ms are allowed: one of the two clocks is wrong"
            ),
            ClockError::Unconfirmed { by_ms } => write!(
                f,
                "the wall clock has moved by {by_ms} ms, which may be a wrong reading; read it again, and call `confirm` first"
            ),
            ClockError::NoSuchTime { wall_ms } => write!(
                f,
                "the wall clock shows {wall_ms} ms since 1970, which is beyond the largest timestamp"
            ),
            ClockError::BoundNotWritten { next } => {
                write!(f, "{next} is above the bound on disk; write a higher one first")
            }
            ClockError::OverlappingIds => {
                write!(f, "two stamps own the same id: one was copied where it should have been forked")
            }
            ClockError::Anonymous => write!(f, "a stamp without an id cannot count events"),
            ClockError::TooDeep => {
                write!(f, "the id was forked too often; join stamps that are no longer used")
            }
            ClockError::NotAMember { process } => write!(f, "{process} is not a member"),
            ClockError::Uncounted { process } => {
                write!(f, "the clock of a message from {process} does not count that message")
            }
            ClockError::UsedTwice { dot } => write!(
                f,
                "{dot} names two different events: {} is used twice, or lost its state",
                dot.process
            ),
            ClockError::BufferFull { most } => {
                write!(f, "{most} messages wait for earlier ones already; fetch those first")
            }
        }
    }
}

impl core::error::Error for ClockError {}
