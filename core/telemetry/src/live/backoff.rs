//! Exponential backoff between the attempts at a request.
//!
//! The retry loop of `opentelemetry-otlp` is private to its exporters, so it cannot serve the generated gRPC
//! client.
use std::time::Duration;

/// The delays between the attempts at one request. Each is twice the previous one, and at least what the
/// collector asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backoff {
    /// The delay before the second attempt. The default is 500 ms.
    pub first: Duration,
    /// The doubling stops at this delay. The default is 8 s.
    pub longest: Duration,
    /// The limit on the total delay for one request. If a collector asks for more, the request fails at once.
    pub in_all: Duration,
}

impl Default for Backoff {
    fn default() -> Self {
        Backoff {
            first: Duration::from_millis(500),
            longest: Duration::from_secs(8),
            in_all: Duration::from_secs(30),
        }
    }
}

impl Backoff {
    /// Returns the delay before the next attempt, or `None` to give up. The collector may have asked for a
    /// minimum.
    pub(crate) fn wait(
        &self,
        attempts: u32,
        waited: Duration,
        asked_for: Option<Duration>,
    ) -> Option<Duration> {
        let doubled = self.first.saturating_mul(1 << attempts.saturating_sub(1).min(20)).min(self.longest);
        let wait = doubled.max(asked_for.unwrap_or_default());
        // Without a limit on attempts, zero delays would retry forever against a collector that never
        // recovers.
        (attempts < MAX_ATTEMPTS && waited.saturating_add(wait) <= self.in_all).then_some(wait)
    }
}

const MAX_ATTEMPTS: u32 = 100;

/// Shortens a wait by up to a half at random, so that clients that were refused together do not retry
/// together.
pub(crate) fn jittered(wait: Duration) -> Duration {
    wait / 2 + wait / 2_000 * rand::random_range(0..1_000)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns all delays for a request that is never accepted.
    fn waits(backoff: &Backoff, asked_for: Option<Duration>) -> Vec<u64> {
        let mut waits = Vec::new();
        let mut waited = Duration::ZERO;
        while let Some(wait) = backoff.wait(waits.len() as u32 + 1, waited, asked_for) {
            waited += wait;
            waits.push(wait.as_millis() as u64);
        }
        waits
    }

    #[test]
    fn waits_double_up_to_the_longest_and_come_to_an_end() {
        let defaults = Backoff::default();
        let doubled = [500, 1_000, 2_000, 4_000, 8_000, 8_000];
        assert_eq!(waits(&defaults, None), doubled);
        assert_eq!(
            waits(&defaults, Some(Duration::ZERO)),
            doubled,
            "nobody is asked a hundred times a second"
        );
        assert_eq!(
            waits(&defaults, Some(Duration::from_secs(3))),
            [3_000, 3_000, 3_000, 4_000, 8_000, 8_000]
        );
        assert_eq!(waits(&defaults, Some(Duration::from_secs(10))), [10_000; 3]);
        assert_eq!(waits(&defaults, Some(Duration::from_secs(31))), [0; 0], "it asks for more than there is");
        assert_eq!(waits(&Backoff { first: Duration::ZERO, ..defaults }, None).len(), 99);
        for wait in [Duration::ZERO, Duration::from_millis(1), Duration::from_secs(8)] {
            assert!((wait / 2..=wait).contains(&jittered(wait)), "{wait:?}");
        }
    }
}
