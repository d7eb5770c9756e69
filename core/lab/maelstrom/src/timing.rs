//! The small times that no option sets: when nodes start, how their clocks differ, and when a message leaves
//! its sender.
//!
//! Each draw depends only on the seed and on its node and moment, so the shrinker can remove one request and
//! leave the others' times as they are.
//!
//! A `purpose` constant keeps each kind of draw in its own random stream.
//!
//! Nodes start within 100 ms, so that generators that are seeded from the clock differ. Each message waits
//! for up to 0.1 ms, and one in 32 for up to 2 ms, so that nodes that retry drift apart. It then travels for
//! 0.12 ms, plus the latency.
use std::time::Duration;

use clap::ValueEnum;

use crate::{Random, random::purpose};

/// Where the times come from that no option sets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[non_exhaustive]
pub enum Timing {
    /// The seed draws start times, clock offsets and the gaps between messages
    Seeded,
    /// Nodes start together with equal clocks, and each message takes 0.2 ms, as in a synod.plan/1 file
    Fixed,
}

/// Every message takes some time, so that nodes which answer each other for ever cannot stop the virtual
/// clock.
const FIXED_HOP: Duration = Duration::from_micros(200);
const MIN_HOP: Duration = Duration::from_micros(120);
const MEAN_STARTUP: Duration = Duration::from_millis(50);
/// Two clocks differ by less than a message takes, because under Maelstrom all nodes read one machine's
/// clock.
const MEAN_CLOCK_OFFSET: Duration = Duration::from_micros(50);
/// A gap separates two messages of one sender, and a stall is an occasional long gap.
const MEAN_GAP: Duration = Duration::from_micros(50);
const MEAN_STALL: Duration = Duration::from_millis(1);

impl Timing {
    /// Returns how long a node takes to start, or `None` if it starts at once.
    pub(crate) fn start(self, seed: u64, node: usize, incarnation: u64) -> Option<Duration> {
        (self == Timing::Seeded)
            .then(|| Random::new(seed, &[purpose::STARTS, node as u64, incarnation]).around(MEAN_STARTUP))
    }

    /// Returns how far a node's clock is ahead of the test's.
    pub(crate) fn offset(self, seed: u64, node: usize) -> Duration {
        match self {
            Timing::Seeded => Random::new(seed, &[purpose::CLOCKS, node as u64]).around(MEAN_CLOCK_OFFSET),
            Timing::Fixed => Duration::ZERO,
        }
    }

    /// Returns when a message arrives if there is no latency. `last_departure` is when the sender's latest
    /// message left, and is updated.
    ///
    /// All jitter is at the sender, so its messages keep their order, and none is overtaken by its own
    /// consequences.
    pub(crate) fn arrival(
        self,
        seed: u64,
        sender: usize,
        now: Duration,
        last_departure: &mut Duration,
    ) -> Duration {
        if self == Timing::Fixed {
            return now + FIXED_HOP;
        }
        let ready = now.max(*last_departure);
        let mut random = Random::new(seed, &[purpose::GAPS, sender as u64, ready.as_nanos() as u64]);
        let mean = match random.below(32) {
            // A sender that has fallen behind hurries, so that the gaps put no limit on its rate.
            _ if ready - now > 2 * MEAN_STALL => MEAN_GAP / 50,
            0 => MEAN_STALL,
            _ => MEAN_GAP,
        };
        *last_departure = ready + Duration::from_nanos(1) + random.around(mean);
        *last_departure + MIN_HOP
    }
}
