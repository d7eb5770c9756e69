//! The phi accrual detector (Hayashibara et al. 2004).
use std::time::Duration;

use synod_gossip::phi;
use synod_protocol::mix64;

const SECOND: Duration = Duration::from_secs(1);

/// At threshold Φ, a live process is suspected in a share 10^−Φ of its intervals, if they are distributed as
/// the model assumes.
#[test]
fn a_threshold_bounds_the_false_alarms() {
    let uniform = |nth: u64| ((mix64(nth) >> 11) + 1) as f64 / (1u64 << 53) as f64;
    let intervals: Vec<_> = (0..20_100).map(|nth| SECOND.mul_f64(-uniform(nth).ln())).collect();
    let levels: Vec<f64> = intervals.windows(101).map(|last| phi(SECOND, &last[..100], last[100])).collect();
    for (threshold, expected) in [(1.0, 2_000.0), (2.0, 200.0)] {
        let alarms = levels.iter().filter(|level| **level > threshold).count() as f64;
        assert!((alarms / expected - 1.0).abs() < 0.25, "{alarms} alarms at {threshold}");
    }
}

#[test]
fn a_process_that_sent_one_heartbeat_is_suspected() {
    assert!(phi(SECOND, &[], SECOND) < 1.0);
    assert!(phi(SECOND, &[], 20 * SECOND) > 8.0);
}

#[test]
fn the_detector_adapts_to_slow_heartbeats_but_not_to_an_outage() {
    assert!(phi(SECOND, &[5 * SECOND; 9], 20 * SECOND) < 2.0);
    assert!(phi(SECOND, &[SECOND, 3_600 * SECOND, SECOND], 20 * SECOND) > 8.0);
}

#[test]
fn extreme_times_give_a_number() {
    for time in [Duration::ZERO, Duration::MAX] {
        assert!(phi(time, &[time; 3], time).is_finite() && phi(time, &[], Duration::MAX).is_finite());
    }
}
