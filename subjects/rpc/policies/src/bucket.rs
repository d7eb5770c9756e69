//! The token bucket.
use core::time::Duration;

use crate::{
    PolicyError, Time,
    error::{above_zero, one_to},
    nanos,
};

/// Admits at most `burst + rate * t` calls in any time `t`, and refuses none that this bound allows. A bucket
/// starts full.
///
/// The level is counted in parts so small that each nanosecond adds a whole number of them. No fraction of a
/// token is ever rounded away, however often the bucket is asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Bucket {
    parts_per_token: u64,
    parts_per_nanosecond: u64,
    capacity: u64,
    level: u64,
    /// The latest reading of the clock so far.
    latest: Time,
}

impl Bucket {
    /// Returns a bucket that gains `tokens` in each `period`, and holds `burst` tokens.
    ///
    /// # Errors
    /// Fails if an argument is zero, or `burst * period` is above 584 years.
    pub fn new(tokens: u32, period: Duration, burst: u32) -> Result<Bucket, PolicyError> {
        let parts_per_token = nanos(period);
        above_zero(tokens, "the bucket's rate")?;
        above_zero(parts_per_token, "the bucket's period")?;
        one_to(u64::MAX / parts_per_token, burst, "the bucket's burst")?;
        let capacity = parts_per_token * u64::from(burst);
        let parts_per_nanosecond = tokens.into();
        Ok(Bucket { parts_per_token, parts_per_nanosecond, capacity, level: capacity, latest: Time::ZERO })
    }

    /// Takes a token, if there is one. While the clock is behind an earlier reading, the bucket gains
    /// nothing.
    #[inline]
    #[must_use]
    pub fn try_take(&mut self, now: Time) -> bool {
        self.gain(now.0.saturating_sub(self.latest.0));
        self.latest = self.latest.max(now);
        let Some(left) = self.level.checked_sub(self.parts_per_token) else { return false };
        self.level = left;
        true
    }

    /// Returns how long it takes from `now` until there is a token.
    pub fn wait(&self, now: Time) -> Duration {
        match self.parts_per_token.saturating_sub(self.level).div_ceil(self.parts_per_nanosecond) {
            0 => Duration::ZERO,
            lacking => Duration::from_nanos(self.latest.0.saturating_add(lacking).saturating_sub(now.0)),
        }
    }

    /// Adds the tokens of a span of time. A program without a clock calls this from a timer, and takes tokens
    /// at [`Time::ZERO`].
    pub fn refill(&mut self, span: Duration) {
        self.gain(nanos(span));
    }

    #[inline]
    fn gain(&mut self, nanoseconds: u64) {
        let gained = nanoseconds.saturating_mul(self.parts_per_nanosecond);
        self.level = self.level.saturating_add(gained).min(self.capacity);
    }
}
