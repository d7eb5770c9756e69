//! A node's [`Clock`], which converts between virtual time and the node's own readings. It may drift, jump,
//! or be strobed: run too fast and too slow in turn. [`IncarnationKeys`] seed the node's timer delays and
//! fsync durations.
use std::time::Duration;

use synod_protocol::{NodeId, Time};

use crate::config;
use crate::draw::{DrawKey, Draws, Site, nanos};

/// A clock that is ahead by an offset and runs at its own rate. It never goes back.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    offset: i64,
    /// How many of its seconds pass in a second of virtual time, in units of 2^-32.
    rate: u64,
    /// The rate while the clock is not strobed.
    normal_rate: u64,
    /// The least and the greatest error of a synchronised clock, in nanoseconds.
    error_bounds: Option<(i64, i64)>,
}

/// A strobed clock runs this many times too fast and too slow in turn. It is not set back and forth, because
/// the contract promises that no clock goes back while its node is up.
const STROBE_FACTOR: u64 = 8;

const TRUE_RATE: u64 = 1 << 32;

impl Clock {
    pub(crate) fn new(seed: u64, config: &config::Clock, node: u32, incarnation: u64) -> Clock {
        let (drift, offset) = Clock::draw_drift_and_offset(seed, config, node, incarnation);
        Clock::of(drift, offset)
    }

    /// Draws the node's drift in millionths, and its offset in nanoseconds for this incarnation.
    pub(crate) fn draw_drift_and_offset(
        seed: u64,
        config: &config::Clock,
        node: u32,
        incarnation: u64,
    ) -> (i64, u64) {
        let bound = i64::from(config.drift_ppm);
        // The arguments after the seed select a stream of random numbers. The drift's stream is the same for
        // all incarnations.
        let drift = Draws::new(seed, Site::Clock, node.into(), 0).below(2 * bound as u64 + 1) as i64 - bound;
        let offset = Draws::new(seed, Site::Clock, node.into(), incarnation).below(nanos(config.offset) + 1);
        (drift, offset)
    }

    /// Creates a clock that is too fast by `drift` millionths, and ahead by `offset` nanoseconds.
    pub(crate) fn of(drift: i64, offset: u64) -> Clock {
        let rate = (TRUE_RATE as i64 + drift * TRUE_RATE as i64 / 1_000_000) as u64;
        Clock { offset: offset as i64, rate, normal_rate: rate, error_bounds: None }
    }

    /// Sets the clock of a node that boots now, and keeps its error within the bound from then on. The offset
    /// of an even node puts it behind, so that clocks differ by up to twice the bound.
    pub(crate) fn synchronise(&mut self, node: NodeId, now: Time, bound: Duration) {
        let bound = nanos(bound).min(1 << 60) as i64;
        let offset = std::mem::take(&mut self.offset);
        // The offset puts a node with an odd id ahead, and one with an even id behind.
        let reading = now.skewed(node, Duration::from_nanos(offset.min(bound) as u64));
        self.offset = reading.0 as i64 - self.read(now).0 as i64;
        self.error_bounds = Some((-bound, bound));
    }

    /// Sets the clock forward by `by` nanoseconds.
    pub(crate) fn jump(&mut self, by: u64) {
        self.offset += by as i64;
        self.error_bounds = self.error_bounds.map(|(min, max)| (min + by as i64, max + by as i64));
    }

    /// Makes the clock much too fast or too slow from now on.
    pub(crate) fn strobe(&mut self, now: Time, fast: bool) {
        self.set_rate(
            now,
            if fast { self.normal_rate * STROBE_FACTOR } else { self.normal_rate / STROBE_FACTOR },
        );
    }

    /// Ends strobing, so that the clock runs at its own drifting rate again.
    pub(crate) fn end_strobe(&mut self, now: Time) {
        // When all faults end, this is called even for clocks that were never strobed. `set_rate` would end
        // their synchronisation.
        if self.rate != self.normal_rate {
            self.set_rate(now, self.normal_rate);
        }
    }

    /// A clock whose rate was changed is no longer synchronised, until its node boots again.
    fn set_rate(&mut self, now: Time, rate: u64) {
        // Choose the offset so that the reading stays the same at `now`, and only its slope changes.
        let reading = self.read(now);
        self.rate = rate;
        self.offset = 0;
        self.error_bounds = None;
        self.offset = reading.0 as i64 - self.read(now).0 as i64;
    }

    #[inline]
    pub(crate) fn read(self, now: Time) -> Time {
        let unbounded = self.read_unsynchronised(now);
        self.error_bounds
            .map_or(unbounded, |(min, max)| unbounded.clamp(shifted(now, min), shifted(now, max)))
    }

    #[inline]
    fn read_unsynchronised(self, now: Time) -> Time {
        if self.rate == TRUE_RATE {
            return Time(now.0.wrapping_add_signed(self.offset));
        }
        let elapsed = (u128::from(now.0) * u128::from(self.rate)) >> 32;
        Time((elapsed as u64).wrapping_add_signed(self.offset))
    }

    /// Returns the first moment at which the clock reads this or more.
    #[inline]
    pub(crate) fn time_of_reading(self, reading: Time) -> Time {
        let unbounded = self.time_of_unsynchronised_reading(reading);
        // This inverts the clamp in `read`: a clock whose error is within `min..=max` reaches a reading
        // between `reading - max` and `reading - min`.
        self.error_bounds
            .map_or(unbounded, |(min, max)| unbounded.clamp(shifted(reading, -max), shifted(reading, -min)))
    }

    #[inline]
    fn time_of_unsynchronised_reading(self, reading: Time) -> Time {
        let elapsed = (reading.0 as i64).saturating_sub(self.offset).max(0) as u64;
        if self.rate == TRUE_RATE {
            return Time(elapsed);
        }
        // Round up, so that a timer never fires before its node's clock shows the deadline.
        let moment = (u128::from(elapsed) << 32).div_ceil(self.rate.into());
        Time(u64::try_from(moment).unwrap_or(u64::MAX))
    }
}

fn shifted(time: Time, by: i64) -> Time {
    Time(time.0.saturating_add_signed(by))
}

/// The seeds of the random timer delays and fsync durations of one incarnation of a node, which lasts from a
/// boot to the next crash.
#[derive(Clone, Copy, Debug)]
pub(crate) struct IncarnationKeys {
    pub(crate) timer: DrawKey,
    pub(crate) sync: DrawKey,
}

impl IncarnationKeys {
    pub(crate) fn new(seed: u64, node: u32, incarnation: u64) -> IncarnationKeys {
        let key = |site| DrawKey::new(seed, site, node.into(), incarnation);
        IncarnationKeys { timer: key(Site::Timer), sync: key(Site::Sync) }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_clock_reads_what_is_asked_for_at_that_moment_and_not_before(
            drift in -400_000i64..400_000, offset in 0i64..1 << 40, after in 0u64..1 << 50,
        ) {
            let rate = (TRUE_RATE as i64 + drift * TRUE_RATE as i64 / 1_000_000) as u64;
            let clock = Clock { offset, rate, normal_rate: rate, error_bounds: None };
            let reading = Time(offset as u64 + after);
            let moment = clock.time_of_reading(reading);
            prop_assert!(clock.read(moment) >= reading);
            prop_assert!(moment.0 == 0 || clock.read(Time(moment.0 - 1)) < reading);
        }

        #[test]
        fn a_synchronised_clock_keeps_its_bound_and_its_timers(
            drift in -400_000i64..400_000, offset in 0u64..1 << 30, bound in 0u64..1 << 30, boot in 0u64..1 << 40, after in 1u64..1 << 34,
        ) {
            let mut clock = Clock::of(drift, offset);
            clock.synchronise(NodeId(offset as u32), Time(boot), Duration::from_nanos(bound));
            clock.end_strobe(Time(boot));
            prop_assert!(clock.read(Time(boot + after)).0.abs_diff(boot + after) <= bound);
            let reading = Time(clock.read(Time(boot)).0 + after);
            let moment = clock.time_of_reading(reading);
            prop_assert!(clock.read(moment) >= reading && clock.read(Time(moment.0 - 1)) < reading);
        }

        #[test]
        fn a_clock_that_is_set_and_strobed_never_goes_back(changes in prop::collection::vec((1u64..1 << 40, 0u64..1 << 36, 0u8..4), 1..20)) {
            let mut clock = Clock::new(1, &config::Clock { drift_ppm: 50_000, ..crate::Config::new(1).clock }, 1, 1);
            let (mut now, mut read) = (Time::ZERO, clock.read(Time::ZERO));
            for (wait, jump, change) in changes {
                now = Time(now.0 + wait);
                prop_assert!(clock.read(now) >= read);
                read = clock.read(now);
                match change {
                    0 => clock.jump(jump),
                    1 => clock.end_strobe(now),
                    fast => clock.strobe(now, fast == 2),
                }
                prop_assert!(clock.read(now) >= read);
                let due = Time(read.0 + jump);
                prop_assert!(clock.read(clock.time_of_reading(due)) >= due);
            }
        }
    }
}
