//! The interval tree clock: for processes that come and go without a central allocator of ids.
//!
//! Almeida, Baquero, Fonte, *Interval Tree Clocks: A Logical Clock for Dynamic Systems*, 2008.
//!
//! Each process owns a part of the interval from 0 to 1: that is its id. What it has seen is a function over
//! the whole interval, a counter for each point. A new process gets half of another's part, and a process
//! that leaves gives its part back.
//!
//! ```text
//! seed     [■■■■■■■■]
//! fork     [■■■■    ]  [    ■■■■]
//! fork     [■■      ]  [  ■■    ]  [    ■■■■]
//! join     [■■      ]  [  ■■■■■■]
//! ```
use core::{cmp::Ordering, mem};

use serde::{Deserialize, Serialize};

use crate::{
    ClockError, DecodeError,
    encoding::{Encoded, Reader},
};

mod events;
mod id;

use events::Events;
use id::Id;

/// The maximum depth of the trees, and so of a chain of forks.
const MAX_DEPTH: usize = 512;

/// A process of an interval tree clock: its id, and what it has seen.
///
/// Stamps are compared by what they have seen: `a < b`, if a's latest event happened before b's.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(try_from = "alloc::vec::Vec<u8>", into = "alloc::vec::Vec<u8>")]
pub struct IntervalTreeClock {
    id: Id,
    events: Events,
}

impl IntervalTreeClock {
    /// Returns the first process, which owns the whole interval. There is one in a system: all others are
    /// forked.
    pub fn seed() -> IntervalTreeClock {
        IntervalTreeClock { id: Id::All, events: Events::Flat(0) }
    }

    /// Gives half of the id to a new process, which has seen the same.
    ///
    /// # Errors
    /// [`ClockError::TooDeep`], [`ClockError::Anonymous`]
    pub fn fork(&mut self) -> Result<IntervalTreeClock, ClockError> {
        if self.is_anonymous() {
            return Err(ClockError::Anonymous);
        }
        let (kept, given) = mem::take(&mut self.id).split();
        if given.depth() > MAX_DEPTH || kept.depth() > MAX_DEPTH {
            // The halves are put together again, so that the id is as it was.
            self.id = kept.sum(given).ok_or(ClockError::OverlappingIds)?;
            return Err(ClockError::TooDeep);
        }
        self.id = kept;
        Ok(IntervalTreeClock { id: given, events: self.events.clone() })
    }

    /// Returns a stamp for a message: all events seen, and no id.
    pub fn peek(&self) -> IntervalTreeClock {
        IntervalTreeClock { id: Id::None, events: self.events.clone() }
    }

    /// Records a local event, or the sending of a message.
    ///
    /// # Errors
    /// [`ClockError::Anonymous`], [`ClockError::Exhausted`]
    pub fn event(&mut self) -> Result<(), ClockError> {
        if self.is_anonymous() {
            return Err(ClockError::Anonymous);
        }
        if self.events.max_count() >= Events::MAX_COUNT {
            return Err(ClockError::Exhausted);
        }
        self.events = self.events.inflate(&self.id);
        Ok(())
    }

    /// Merges the other stamp's events and id into this one. Use it to receive a message, or to retire a
    /// process.
    ///
    /// # Errors
    /// [`ClockError::OverlappingIds`]
    pub fn join(&mut self, other: &IntervalTreeClock) -> Result<(), ClockError> {
        self.id = self.id.clone().sum(other.id.clone()).ok_or(ClockError::OverlappingIds)?;
        self.events = self.events.join(&other.events);
        Ok(())
    }

    /// Returns whether it owns no part of the interval.
    pub(crate) fn is_anonymous(&self) -> bool {
        self.id == Id::None
    }

    /// Compares the events that they have seen. Returns `None` if they are concurrent. (There is no
    /// `PartialOrd`: it would have to call two processes equal that have seen the same.)
    pub fn compare(&self, other: &IntervalTreeClock) -> Option<Ordering> {
        match (self.events.is_within(&other.events), other.events.is_within(&self.events)) {
            (true, true) => Some(Ordering::Equal),
            (true, false) => Some(Ordering::Less),
            (false, true) => Some(Ordering::Greater),
            (false, false) => None,
        }
    }
}

impl Encoded for IntervalTreeClock {
    const KIND: u8 = b'I';

    fn write(&self, out: &mut alloc::vec::Vec<u8>) {
        self.id.write(out);
        self.events.write(out);
    }

    fn read(input: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok(IntervalTreeClock { id: Id::read(input, MAX_DEPTH)?, events: Events::read(input, MAX_DEPTH, 0)? })
    }
}

impl TryFrom<alloc::vec::Vec<u8>> for IntervalTreeClock {
    type Error = DecodeError;
    fn try_from(bytes: alloc::vec::Vec<u8>) -> Result<Self, DecodeError> {
        IntervalTreeClock::from_bytes(&bytes)
    }
}
impl From<IntervalTreeClock> for alloc::vec::Vec<u8> {
    fn from(clock: IntervalTreeClock) -> Self {
        clock.to_bytes()
    }
}
