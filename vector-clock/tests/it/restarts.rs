//! Hybrid clocks of processes that crash and come back.
//!
//! A clock issues no timestamp above a bound that is on disk, and resumes from that bound after a crash.
use proptest::prelude::*;
use synod_vector_clock::{ClockError, HybridClock, Timestamp};

/// A server with its disk. It writes a new bound when its clock asks for one.
struct Server {
    clock: HybridClock,
    written: Timestamp,
    for_ms: u64,
}

impl Server {
    fn new(max_drift_ms: u64, for_ms: u64) -> Server {
        let written = Timestamp::default();
        Server { clock: HybridClock::restarted(max_drift_ms, written), written, for_ms }
    }

    fn crash(&mut self, max_drift_ms: u64) {
        self.clock = HybridClock::restarted(max_drift_ms, self.written);
    }

    fn now(&mut self, wall_ms: u64) -> Timestamp {
        self.clock.now(wall_ms).unwrap_or_else(|error| {
            assert!(matches!(error, ClockError::BoundNotWritten { .. }), "{error}");
            self.written = self.clock.next_bound(wall_ms, self.for_ms).expect("an early time");
            self.clock.bound_is_written(self.written);
            self.clock.now(wall_ms).expect("the bound is written")
        })
    }
}

/// A bound for three seconds, where others allow half a second: a server that came back within the three
/// seconds would be refused by all.
#[test]
fn who_restarts_is_understood_at_once() {
    let mut server = Server::new(500, 3_000);
    let before = server.now(10_000);
    server.crash(500);
    let mut other = HybridClock::new(500);
    for wall_ms in [10_000, 10_100, 11_000, 12_000, 12_600] {
        let message = server.now(wall_ms);
        assert!(message > before);
        other.receive(message, wall_ms).unwrap_or_else(|error| panic!("at {wall_ms} ms: {error}"));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    /// Wall clocks are right, and the server crashes now and then: its timestamps rise, and others take them.
    #[test]
    fn timestamps_rise_across_restarts_and_others_take_them(
        (max_drift_ms, for_ms) in (10..1_000u64, 0..5_000u64),
        steps in prop::collection::vec((1..700u64, any::<bool>()), 1..40),
    ) {
        let mut server = Server::new(max_drift_ms, for_ms);
        let mut other = HybridClock::new(max_drift_ms);
        let (mut wall_ms, mut latest) = (10_000, Timestamp::default());
        for (later_ms, crashes) in steps {
            wall_ms += later_ms;
            let message = server.now(wall_ms);
            prop_assert!(message > latest);
            prop_assert!(other.receive(message, wall_ms).is_ok(), "{message} at {wall_ms} ms");
            latest = message;
            if crashes {
                server.crash(max_drift_ms);
            }
        }
    }
}

#[test]
fn one_wrong_reading_shuts_no_node_out() {
    const NOON: u64 = 1_800_000_000_000;
    for (pause_ms, error_ms) in [(10, 18_000_000), (3_000, 18_000_000), (3_000, 501)] {
        for wrong in 1..5 {
            let mut clock = HybridClock::restarted(500, Timestamp::from_millis(NOON).expect("a time"));
            for number in 1..9 {
                let true_ms = NOON + number * pause_ms;
                let read_ms = if number == wrong { true_ms + error_ms } else { true_ms };
                if number == 8 {
                    clock.confirm(true_ms);
                }
                let bound = clock.next_bound(read_ms, 400).expect("a time");
                clock.bound_is_written(bound);
                assert!(bound.millis() <= true_ms + 500, "a restart would begin at {bound}");

                let stamp = match clock.now(read_ms) {
                    Err(ClockError::Unconfirmed { .. }) if number == wrong => continue,
                    stamp => stamp.expect("the bound is written"),
                };
                assert!(stamp.millis() + 10_000 >= read_ms, "{stamp} lags too far");
                assert!(stamp.millis() <= true_ms, "{stamp} after reading {wrong}");
                assert!(stamp.millis() == true_ms || number < 8, "{stamp} lags");
            }
        }
    }
}
