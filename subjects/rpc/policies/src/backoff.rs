//! Exponential backoff, with the kinds of jitter of Brooker's "Exponential Backoff And Jitter" (2015).
//!
//! Decorrelated jitter differs from the formula of the AWS Architecture Blog in one point: the cap limits the
//! range and not the sampled wait, so waits do not pile up at the cap.
use core::{ops::Range, time::Duration};

use serde::{Deserialize, Serialize};

use crate::{PolicyError, error::above_zero, nanos};

/// How waits are spread. Below, `limit` is `min(cap, base * 2^retry)`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Jitter {
    /// Exactly `limit`. Callers that failed together retry together.
    None,
    /// From `limit / 2` to `limit`.
    Equal,
    /// From zero to `limit`.
    Full,
    /// From `base` to three times the previous wait, and at most `cap`.
    Decorrelated,
}

/// Gives the range of the wait before each retry. A timer or [`draw`] picks the wait from that range.
///
/// The cap limits the range and not the drawn wait. Otherwise all callers that have reached the cap would
/// wait alike.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Backoff {
    jitter: Jitter,
    base: u64,
    cap: u64,
}

impl Backoff {
    /// No backoff: every retry is sent at once.
    pub const NONE: Backoff = Backoff { jitter: Jitter::None, base: 0, cap: 0 };

    /// Returns a backoff whose waits start at `base` and grow up to `cap`.
    ///
    /// # Errors
    /// Fails if the base is zero, or the cap is below the base.
    pub fn new(jitter: Jitter, base: Duration, cap: Duration) -> Result<Backoff, PolicyError> {
        above_zero(nanos(base), "the backoff's base")?;
        if cap < base {
            return Err(PolicyError::CapBelowBase { base, cap });
        }
        Ok(Backoff { jitter, base: nanos(base), cap: nanos(cap) })
    }

    /// Returns the range of the wait before a retry; the first retry is number 0. An empty range means
    /// exactly its start.
    ///
    /// Only [`Jitter::Decorrelated`] reads `previous`, the wait before the previous retry. Pass zero if there
    /// was none.
    pub fn wait(&self, retry: u32, previous: Duration) -> Range<Duration> {
        let limit = self.base.saturating_mul(2u64.saturating_pow(retry)).min(self.cap);
        let (min, max) = match self.jitter {
            Jitter::None => (limit, limit),
            Jitter::Equal => (limit / 2, limit),
            Jitter::Full => (0, limit),
            Jitter::Decorrelated => {
                (self.base, nanos(previous).max(self.base).saturating_mul(3).min(self.cap))
            }
        };
        Duration::from_nanos(min)..Duration::from_nanos(max)
    }
}

/// Picks a wait from a range, uniformly if `random` is uniform over all of `u64`.
pub fn draw(range: &Range<Duration>, random: u64) -> Duration {
    let width = nanos(range.end.saturating_sub(range.start));
    let offset = (u128::from(width) * u128::from(random)) >> 64;
    range.start + Duration::from_nanos(offset as u64)
}
