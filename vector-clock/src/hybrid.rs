//! The hybrid logical clock: timestamps that people can read, and that never contradict cause and effect.
//!
//! Kulkarni et al., *Logical Physical Clocks and Consistent Snapshots in Globally Distributed
//! Databases*, 2014.
//!
//! The paper has two numbers, `l` (the highest wall clock seen) and `c` (which counts events within one `l`),
//! and four cases for what becomes of them. As one number with `l` in the upper bits, all four are one rule:
//! the next timestamp is the one after all that were seen, or the wall clock with `c = 0`, whichever is
//! higher.
//!
//! Deviation: the paper assumes that wall clocks are close. Here a timestamp lags behind a wall clock that has
//! jumped ahead, until another reading confirms the jump.
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::ClockError;

const LOGICAL_BITS: u32 = 16;

/// A timestamp that would lag further behind the wall clock is refused, since it would misorder writes.
const MAX_LAG_MS: u64 = 10_000;

/// Milliseconds since 1970 in the upper 48 bits (`l`), and a counter within the millisecond in the lower 16
/// (`c`).
///
/// If a happened before b, then `a < b`. JSON has it as a string, because JavaScript and jq would round it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Timestamp(#[serde(with = "crate::json_safe")] pub u64);

impl Timestamp {
    /// Returns the first timestamp of this millisecond.
    ///
    /// # Errors
    /// [`ClockError::NoSuchTime`], from the year 10889 on.
    pub fn from_millis(wall_ms: u64) -> Result<Timestamp, ClockError> {
        match wall_ms >> (u64::BITS - LOGICAL_BITS) {
            0 => Ok(Timestamp(wall_ms << LOGICAL_BITS)),
            _ => Err(ClockError::NoSuchTime { wall_ms }),
        }
    }

    /// Returns the physical part in milliseconds: l in the paper.
    pub fn millis(self) -> u64 {
        self.0 >> LOGICAL_BITS
    }

    /// Returns the counter that orders timestamps with the same physical part: c in the paper.
    pub fn logical(self) -> u16 {
        self.0 as u16
    }
}

impl fmt::Display for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}ms+{}", self.millis(), self.logical())
    }
}

/// The hybrid logical clock of one process. The caller supplies the wall clock's time, which this crate never
/// reads.
///
/// The clock never goes back, so following one wrong reading would make peers refuse it for as long as that
/// was ahead. It therefore follows a step of more than `max_drift_ms` only at the next reading. Until then,
/// timestamps lag by up to ten seconds, or are refused. A pause looks like such a step, so a program that
/// pauses calls [`confirm`](HybridClock::confirm).
///
/// If the wall clock is ahead at two readings in a row, or at a new clock's first, peers refuse the node even
/// after it is corrected. Stop the node, and discard its stored bound and what it has stamped with the wrong
/// time, which no peer has accepted. Wait for `max_drift_ms` plus the largest offset between the nodes'
/// clocks, and start it with a new clock.
///
/// Timestamps rise even if the wall clock stands still or jumps back. They rise across restarts too, if the
/// clock was made by [`restarted`](HybridClock::restarted): it gives no timestamp above a bound that is on
/// disk, and continues above that bound when it comes back. So the disk is written once in a while, and not
/// for each timestamp.
///
/// ```
/// use synod_vector_clock::{ClockError, HybridClock, Timestamp};
///
/// let mut clock = HybridClock::restarted(500, Timestamp::default()); // a new disk holds no bound
/// let bound = clock.next_bound(1_000, 400)?; // for the next 400 milliseconds
/// // … write the bound to the disk, and when it is there:
/// clock.bound_is_written(bound);
/// let before = clock.now(1_000)?;
///
/// // The process crashes, and the wall clock jumps back.
/// let mut clock = HybridClock::restarted(500, bound);
/// clock.bound_is_written(clock.next_bound(200, 400)?);
/// assert!(clock.now(200)? > before);
/// # Ok::<(), ClockError>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct HybridClock {
    latest: Timestamp,
    /// The persisted bound. The clock issues no timestamp above it.
    written: Timestamp,
    max_drift_ms: u64,
    /// The previous reading of the wall clock, if the clock has not followed it.
    #[serde(skip)]
    withheld_ms: Option<u64>,
}

impl HybridClock {
    /// Creates a clock for a process that never restarts. It refuses messages from more than `max_drift_ms`
    /// ahead.
    pub fn new(max_drift_ms: u64) -> HybridClock {
        HybridClock { latest: Timestamp(0), written: Timestamp(u64::MAX), max_drift_ms, withheld_ms: None }
    }

    /// Creates a clock for a process that may have run before, with the bound that its disk holds.
    pub fn restarted(max_drift_ms: u64, written: Timestamp) -> HybridClock {
        HybridClock { latest: written, written, max_drift_ms, withheld_ms: None }
    }

    /// Returns a timestamp for a local event, or for a message to send.
    ///
    /// # Errors
    /// [`ClockError::Unconfirmed`], [`ClockError::BoundNotWritten`], [`ClockError::NoSuchTime`],
    /// [`ClockError::Exhausted`]
    pub fn now(&mut self, wall_ms: u64) -> Result<Timestamp, ClockError> {
        self.after(self.latest, wall_ms)
    }

    /// Records the receipt of a message with this timestamp.
    ///
    /// # Errors
    /// Those of [`now`](HybridClock::now), and [`ClockError::AheadOfWallClock`]: one clock that is fifty
    /// years ahead would otherwise take all others with it, for fifty years.
    pub fn receive(&mut self, message: Timestamp, wall_ms: u64) -> Result<Timestamp, ClockError> {
        let by_ms = message.millis().saturating_sub(wall_ms);
        if by_ms > self.max_drift_ms {
            return Err(ClockError::AheadOfWallClock { by_ms, most_ms: self.max_drift_ms });
        }
        self.after(self.latest.max(message), wall_ms)
    }

    /// Reports a reading of the wall clock without making a timestamp. After a pause, call this and then
    /// [`now`](HybridClock::now), each with a reading of its own, so that the timestamp does not lag.
    pub fn confirm(&mut self, wall_ms: u64) {
        // An equal reading confirms nothing, but two real ones may well fall into the same millisecond.
        self.withheld_ms = Some(wall_ms.saturating_sub(1));
    }

    /// Returns the latest time that one wrong reading cannot have put more than `max_drift_ms` ahead.
    fn believed_ms(&self, seen: Timestamp, wall_ms: u64) -> u64 {
        let is_near = |earlier_ms: u64| wall_ms.saturating_sub(earlier_ms) <= self.max_drift_ms;
        // A new clock has nothing to compare its first reading with.
        let is_new = self.latest == Timestamp(0) && self.withheld_ms.is_none();
        if is_new || is_near(seen.millis()) {
            return wall_ms;
        }

        // A caller may pass one reading to several methods, so only a different one counts.
        match self.withheld_ms.filter(|withheld_ms| *withheld_ms != wall_ms) {
            Some(withheld_ms) if is_near(withheld_ms) => wall_ms,
            Some(withheld_ms) => withheld_ms,
            None => seen.millis(),
        }
    }

    fn after(&mut self, seen: Timestamp, wall_ms: u64) -> Result<Timestamp, ClockError> {
        // If more than 65,536 events are in one millisecond, the counter runs over into the next one.
        let logical = Timestamp(seen.0.checked_add(1).ok_or(ClockError::Exhausted)?);
        Timestamp::from_millis(wall_ms)?;

        let believed_ms = self.believed_ms(seen, wall_ms);
        let by_ms = wall_ms.saturating_sub(believed_ms.max(seen.millis()));
        if by_ms > MAX_LAG_MS {
            self.withheld_ms = Some(wall_ms);
            return Err(ClockError::Unconfirmed { by_ms });
        }

        let next = logical.max(Timestamp::from_millis(believed_ms)?);
        if next > self.written {
            return Err(ClockError::BoundNotWritten { next });
        }

        self.latest = next;
        self.withheld_ms = (believed_ms < wall_ms).then_some(wall_ms);
        Ok(next)
    }

    /// Returns the bound to persist, so that the clock can run for this long, but at most `max_drift_ms`.
    /// Persist the next one when [`now`](HybridClock::now) returns [`ClockError::BoundNotWritten`].
    ///
    /// After a restart, timestamps begin at the bound. If it were further ahead than others allow, they would
    /// refuse every message until their wall clocks had come near it.
    ///
    /// # Errors
    /// [`ClockError::NoSuchTime`]
    pub fn next_bound(&self, wall_ms: u64, for_ms: u64) -> Result<Timestamp, ClockError> {
        // The bound is a millisecond after that time.
        let for_ms = for_ms.min(self.max_drift_ms.saturating_sub(1));
        // Count from the wall clock, and not from the latest timestamp, or each restart in a crash loop would
        // add to the drift.
        let until_ms =
            self.believed_ms(self.latest, wall_ms).saturating_add(for_ms).max(self.latest.millis());
        Timestamp::from_millis(until_ms.saturating_add(1))
    }

    /// Reports that the bound is durable, so that the clock may issue timestamps up to it. A lower bound than
    /// before changes nothing.
    pub fn bound_is_written(&mut self, bound: Timestamp) {
        self.written = self.written.max(bound);
    }

    /// Returns how far the clock is ahead of the wall clock: more than a moment after the wall clock jumped
    /// back.
    pub fn drift_ms(&self, wall_ms: u64) -> u64 {
        self.latest.millis().saturating_sub(wall_ms)
    }
}
