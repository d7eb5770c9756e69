//! Tests the guarantees of each kind of clock, and what clients see when a clock exceeds its bound.
//!
//! With TrueTime, writers wait out the clock uncertainty. With hybrid clocks, readers restart instead, and
//! plain clocks ignore it.
use std::time::Duration;

use synod_lab_checks as checks;
use synod_lab_core::{
    Fault, Simulated,
    promise::{History, Judged},
    simulate,
    transactions::Level,
};
use synod_protocol::{Nodes, Observer, Step, StepKind, Violation};
use synod_transactions::spanner::{Clock, Config};
use synod_transactions_lab::spanner::{Spanner, SpannerNode};

const EPSILON: Duration = Duration::from_millis(50);

/// The least and the greatest error of all readings, in nanoseconds.
#[derive(Default)]
struct ClockErrors(i64, i64);

impl Observer<SpannerNode> for ClockErrors {
    fn observe(&mut self, step: &Step<'_, SpannerNode>, _: Nodes<'_, SpannerNode>) -> Result<(), Violation> {
        if let StepKind::Handled { clock, .. } | StepKind::Booted { clock, .. } = step.what {
            let error = clock.0 as i64 - step.at.0 as i64;
            *self = ClockErrors(self.0.min(error), self.1.max(error));
        }
        Ok(())
    }
}

/// Counts the runs of eight seeds that are not strictly serializable. Each must be serializable, and keep its
/// invariants.
fn stale_runs(node: &Config, faults: &[Fault], errors: &mut ClockErrors) -> usize {
    let is_stale = |seed: &u64| {
        let mut config = checks::config::<Spanner>(*seed, &checks::run_size(node.servers, 100, 2), faults);
        config.clock.drift_ppm = 400_000;
        config.clock.jump = 10 * EPSILON;
        // This sets the pause between two injected jumps.
        config.nemesis.strikes.entry(Fault::ClockJump).and_modify(|it| it.pause = EPSILON..10 * EPSILON);
        config.load.insert("keys".into(), "4".into());
        let outcome = simulate::<Spanner>(&config, Config { uncertainty: EPSILON, ..node.clone() }, errors)
            .expect("the knobs make sense");
        assert_eq!(outcome.violation, None, "seed {seed}");
        let Ok(History::Transactions(strict, history)) = Spanner::promise().history(&outcome.calls) else {
            panic!("there is no history")
        };
        let holds = |model| matches!(History::Transactions(model, history.clone()).judge(0), Judged::Kept(_));
        assert!(holds(Level::Serializable.into()), "seed {seed}");
        !holds(strict)
    };
    (0..8).filter(is_stale).count()
}

#[test]
fn the_simulator_keeps_clocks_within_their_bound_across_reboots_and_uses_all_of_it() {
    let mut errors = ClockErrors::default();
    assert_eq!(stale_runs(&Config::new(3), &[Fault::Clock, Fault::Crash], &mut errors), 0);
    let bound = EPSILON.as_nanos() as i64;
    assert_eq!((errors.0, errors.1), (-bound, bound));
}

#[test]
#[ignore = "slow"]
fn the_check_of_histories_finds_a_stale_read_without_the_wait_or_outside_the_bound() {
    let defaults = Config::new(3);
    for (node, fault) in [
        (Config { clock: Clock::Plain, ..defaults.clone() }, Fault::Clock),
        (Config { commit_wait: false, ..defaults.clone() }, Fault::Clock),
        (defaults, Fault::ClockJump),
    ] {
        assert!(stale_runs(&node, &[fault], &mut ClockErrors::default()) > 0, "{node:?} under {fault:?}");
    }
}

/// The invariant No Stale Reads holds. Strict serializability need not: a read may see a write without an
/// earlier one to another key.
#[test]
#[ignore = "slow"]
fn hybrid_clocks_are_serializable_and_never_stale() {
    for (servers, replicas) in [(3, 1), (6, 3)] {
        let node = Config { clock: Clock::Hybrid, replicas, ..Config::new(servers) };
        stale_runs(&node, &[Fault::Clock, Fault::Crash, Fault::Partition], &mut ClockErrors::default());
    }
}
