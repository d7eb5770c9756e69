//! The phi accrual failure detector (Hayashibara et al. 2004), as a plain function.
use core::{f64::consts::LOG10_E, time::Duration};

/// An interval of more than this many expected ones was an outage, and says nothing about the next heartbeat.
const OUTAGE: u32 = 10;

/// Returns how suspicious a `silence` is: a live process is silent for this long with probability
/// 10<sup>−φ</sup>.
///
/// `intervals` are the recent times between the process's heartbeats. `expected` is the time that it is
/// configured to leave between them. That counts as one more interval, so a process that crashes after its
/// first heartbeat is suspected too.
///
/// Deviation: the paper assumes normally distributed intervals. This function assumes exponential ones, as
/// Cassandra does for heartbeats that travel by gossip. Then φ is a quotient, and needs no logarithm, whose
/// last bits differ between machines.
///
/// ```
/// # use core::time::Duration;
/// let second = Duration::from_secs(1);
/// assert!(synod_gossip::phi(second, &[second; 5], 2 * second) < 1.0);
/// assert!(synod_gossip::phi(second, &[second; 5], 19 * second) > 8.0);
/// ```
pub fn phi(expected: Duration, intervals: &[Duration], silence: Duration) -> f64 {
    let regular = intervals.iter().filter(|interval| **interval <= expected.saturating_mul(OUTAGE));
    let (sum, count) =
        regular.fold((expected.as_secs_f64(), 1.0), |(sum, count), it| (sum + it.as_secs_f64(), count + 1.0));
    // The floor of one nanosecond keeps the result a number if all intervals are zero.
    silence.as_secs_f64() / f64::max(sum / count, 1e-9) * LOG10_E
}
