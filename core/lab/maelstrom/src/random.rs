//! Random numbers that depend only on a seed and on their purpose.
use std::time::Duration;

use synod_protocol::mix64;

/// A stream of random numbers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Random(u64);

impl Random {
    /// Returns the stream for one purpose. Separate streams keep a run the same where the shrinker has not
    /// changed it.
    pub fn new(seed: u64, purpose: &[u64]) -> Random {
        Random(purpose.iter().fold(mix64(seed), |state, part| mix64(state ^ mix64(*part))))
    }

    /// Draws 64 bits.
    pub fn bits(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        mix64(self.0)
    }

    /// Draws a number below `bound`, or 0 if that is 0.
    pub fn below(&mut self, bound: usize) -> usize {
        ((u128::from(self.bits()) * bound as u128) >> 64) as usize
    }

    /// Draws a number from 0 to 1, without 1.
    pub(crate) fn fraction(&mut self) -> f64 {
        (self.bits() >> 11) as f64 / (1_u64 << 53) as f64
    }

    /// Draws a time uniformly from zero to twice the mean.
    pub fn around(&mut self, mean: Duration) -> Duration {
        mean.mul_f64(2.0 * self.fraction())
    }

    /// Returns the numbers below `count` in a random order.
    pub(crate) fn shuffled(&mut self, count: usize) -> Vec<usize> {
        let mut all: Vec<usize> = (0..count).collect();
        for index in 1..count {
            all.swap(index, self.below(index + 1));
        }
        all
    }
}

/// The first part of each stream's purpose.
pub(crate) mod purpose {
    pub(crate) const REQUESTS: u64 = 1;
    pub(crate) const FAULTS: u64 = 2;
    pub(crate) const LINKS: u64 = 3;
    pub(crate) const PROGRAMS: u64 = 4;
    pub(crate) const SERVICES: u64 = 5;
    pub(crate) const STARTS: u64 = 6;
    pub(crate) const CLOCKS: u64 = 7;
    pub(crate) const GAPS: u64 = 8;
}
