//! Random times that are not uniform: exponential ones, and heavy-tailed ones.
//!
//! A time is a function of one [`Choice`] among [`Choice::QUANTILES`], so every harness records and replays
//! it like any other choice. The functions use only the four basic floating-point operations, on which all
//! machines agree to the last bit. The logarithms of their maths libraries may differ.
//!
//! The model checker tries two times for each such choice, so a node that stores the time doubles the states.
use core::{f64::consts::LN_2, ops::Range, time::Duration};

use crate::{Choice, Effects, Node};

/// Random times, for nodes.
impl<N: Node> Effects<N> {
    /// Returns an exponentially distributed time with this mean, in whole nanoseconds: a service time, or the
    /// gap between Poisson arrivals. It is at most 22 times the mean. To wait that long, call
    /// `set_timer(timer, time..time)`.
    ///
    /// This makes one [choice](Effects::choose). The model checker tries only the shortest and the longest
    /// time.
    pub fn exponential(&mut self, mean: Duration) -> Duration {
        exponential_time(self.choose(Choice::QUANTILES), mean)
    }

    /// Returns a Pareto distributed time, in whole nanoseconds. It is longer than t with probability
    /// (`range.start` / t)^α, where α is `shape_tenths` / 10, and longer times are cut to `range.end`. The
    /// smaller α, the heavier the tail: with a shape of 20 one time in 100 is ten times the least, and with a
    /// shape of 10 one in 10 is. A shape of 0 always gives `range.end`.
    ///
    /// This makes one [choice](Effects::choose). The model checker tries only the shortest and the longest
    /// time.
    pub fn pareto(&mut self, range: Range<Duration>, shape_tenths: u32) -> Duration {
        pareto_time(self.choose(Choice::QUANTILES), range, shape_tenths)
    }
}

fn exponential_time(quantile: u32, mean: Duration) -> Duration {
    scaled(mean, at_quantile(quantile))
}

/// If x is exponential with mean 1, then e^(x / α) is Pareto with shape α and least value 1.
fn pareto_time(quantile: u32, range: Range<Duration>, shape_tenths: u32) -> Duration {
    let max = range.end.max(range.start);
    if shape_tenths == 0 {
        return max;
    }
    let factor = power_of_e(at_quantile(quantile) * 10.0 / f64::from(shape_tenths));
    scaled(range.start, factor).clamp(range.start, max)
}

/// Multiplies a time, and saturates at 584 years.
fn scaled(time: Duration, factor: f64) -> Duration {
    Duration::from_nanos((time.as_nanos() as f64 * factor) as u64)
}

/// Returns the exponential distribution with mean 1, in the middle of this quantile. It grows with the
/// quantile.
fn at_quantile(quantile: u32) -> f64 {
    // The middle of quantile q has the share (2 (Q - q) - 1) / 2Q of the distribution above it, where Q is
    // `QUANTILES`. `exponential` takes that share scaled by 2^64.
    let halves_above = u128::from(2 * (Choice::QUANTILES - quantile) - 1);
    exponential(((halves_above << 63) / u128::from(Choice::QUANTILES)) as u64)
}

/// Turns 64 random bits into an exponentially distributed number with mean 1: `-ln u` for u = `bits` / 2^64.
pub fn exponential(bits: u64) -> f64 {
    // u = m · 2^-e with m in 1..2.
    // The lowest bit is set so that u is never 0, whose logarithm is infinite.
    let bits = bits | 1;
    let e = bits.leading_zeros() + 1;
    let m = (bits << (e - 1)) as f64 / (1u64 << 63) as f64;
    f64::from(e) * LN_2 - logarithm(m)
}

/// Returns the logarithm of a number from 1 to 2: ln m = 2 artanh((m - 1) / (m + 1)), whose series converges
/// quickly.
#[doc(hidden)]
pub const fn logarithm(m: f64) -> f64 {
    let z = (m - 1.0) / (m + 1.0);
    let mut series = 0.0;
    let mut n = 12;
    while n > 0 {
        n -= 1;
        series = series * z * z + 1.0 / (2 * n + 1) as f64;
    }
    2.0 * z * series
}

/// Returns e^x for x from 0 to 700: 2^k · e^r with r below ln 2, whose series converges quickly.
fn power_of_e(x: f64) -> f64 {
    let k = (x / LN_2) as u64;
    let r = x - k as f64 * LN_2;
    let mut series = 1.0;
    for n in (1..16u32).rev() {
        series = 1.0 + series * r / f64::from(n);
    }
    // The factor is 2^k, built from its exponent field, which has a bias of 1023.
    series * f64::from_bits((1023 + k) << 52)
}
