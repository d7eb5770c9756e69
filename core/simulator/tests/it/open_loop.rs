//! Open-loop load: calls arrive at their rate, independently of earlier calls.
//!
//! The nodes run `Ledger`, a toy set that stores each value on a majority. With `Bug::Silent`, it never
//! answers. The rate is in calls per second, and applies during the safety phase, in which faults are
//! injected. Times are in nanoseconds.
use std::ops::Range;
use std::time::Duration;

use insta::assert_snapshot;
use synod_protocol::{Place, StepKind, contract::Checker};
use synod_simulator::{Config, Fault, Liveness, Outages, Outcome};

use crate::toys::{Bug, Ledger, LedgerConfig, run, run_with, trace_of};

const NO_OBSERVER: () = ();

/// Returns a run whose safety phase lasts `seconds`. An open loop must ignore the limit on calls, so the
/// limit is as low as one call.
fn open_loop_config(rate: &str, seconds: u64) -> Config {
    let call_limit = 1;
    let mut config =
        Config { nodes: 3, operations: call_limit, safety: Duration::from_secs(seconds), ..Config::new(1) };
    config.set_knob("client.rate", rate).expect("it is a rate");
    config
}

/// Requires no successful calls after the faults, so that the run ends with its safety phase.
fn skip_liveness_phase(config: &mut Config) {
    config.liveness.operations = 0;
}

fn calls_in(outcome: &Outcome<Ledger>, seconds: Range<u64>) -> usize {
    outcome.calls.iter().filter(|call| seconds.contains(&(call.called.0 / 1_000_000_000))).count()
}

#[test]
fn calls_arrive_at_the_same_times_whether_or_not_they_are_answered() {
    let mut config = open_loop_config("300", 10);
    skip_liveness_phase(&mut config);
    // The timeout of one attempt (`try_for`) equals that of the whole call, so no client retries an
    // unanswered call.
    config.client.try_for = Duration::from_secs(8);
    config.client.give_up_after = Duration::from_secs(8);

    let served = run(config.clone(), NO_OBSERVER);
    let ignored = run_with(config.clone(), LedgerConfig::with_bug(&config, Bug::Silent), NO_OBSERVER);
    let times =
        |outcome: &Outcome<Ledger>| outcome.calls.iter().map(|call| call.called.0).collect::<Vec<_>>();
    assert_eq!(times(&served), times(&ignored));
    assert!((2_850..3_150).contains(&served.calls.len()), "{}", served.calls.len());

    // Of the gaps of a Poisson process, a share of 1/e is longer than their mean.
    let mean_gap_ns = 1_000_000_000 / 300;
    let long_gaps = times(&served).windows(2).filter(|pair| pair[1] - pair[0] > mean_gap_ns).count();
    assert!((1_020..1_190).contains(&long_gaps), "{long_gaps}");

    // Clients are reused, so there are about as many sessions as calls in progress.
    let clients = |outcome: &Outcome<Ledger>| outcome.calls.iter().map(|call| call.client.0).max();
    assert!(clients(&served) < Some(100) && clients(&ignored) > Some(2_800), "{:?}", clients(&served));
}

#[test]
fn the_rate_changes_at_its_stages() {
    let outcome = run(open_loop_config("20 then 400 at 2s then 20 at 3s", 5), NO_OBSERVER);
    let counts = [0..2, 2..3, 3..5].map(|seconds| calls_in(&outcome, seconds));
    assert!((25..60).contains(&counts[0]) && (340..460).contains(&counts[1]), "{counts:?}");
    assert!((25..60).contains(&counts[2]), "{counts:?}");
}

#[test]
fn under_faults_the_contract_holds_and_arrivals_end_with_the_safety_phase() {
    let config = open_loop_config("50", 12).with_faults(&[Fault::Crash, Fault::Loss, Fault::Pause]);
    // The `Checker` observes whether each step keeps the contract of the trait `Node`.
    let outcome = run(config.clone(), Checker::<Ledger>::new(LedgerConfig::correct(&config)));
    assert_eq!(outcome.violation, None);
    assert!(matches!(outcome.liveness, Liveness::Live { .. }), "{:?}", outcome.liveness);
    let calls_after_faults =
        outcome.calls.iter().filter(|call| call.called.0 >= 12_000_000_000).count() as u64;
    assert!(
        calls_after_faults < config.liveness.operations + u64::from(config.clients),
        "{calls_after_faults}"
    );
    assert_eq!(run(config, NO_OBSERVER).trace_hash, outcome.trace_hash);
}

#[test]
fn bad_rates_and_too_many_calls_are_refused() {
    for rate in ["0", "-1", "100001", "1.5", "", "5 then 6", "5 then 6 at 0s", "5 then 6 at 2s then 7 at 1s"]
    {
        let error = Config::new(1).set_knob("client.rate", rate).expect_err(rate).to_string();
        assert!(error.contains("from 1 to 100000"), "{error}");
    }
    assert_eq!(open_loop_config("1000", 1_000).check(), Ok(()));
    let error = open_loop_config("1000 then 2000 at 999s", 1_000).check().expect_err("too many").to_string();
    assert_snapshot!(error, @"the number of calls, client.rate times the length of the run (safety), is 1001000; it may be at most 1000000");
    let mut config = open_loop_config("5", 1);
    // The rate is a setting of the simulator, and must not appear among the parameters of the algorithm's
    // workload.
    assert!(config.load.is_empty() && config.to_string().contains("\nclient.rate = 5\n"));
    config.set_knob("client.rate", "none").expect("it ends the open loop");
    assert!(!config.is_open_loop());
}

/// `Outages` tracks whether any fault is active or any node is down. Here it parses the texts of the trace's
/// fault steps, so this test notices when their wording changes.
#[test]
fn every_lasting_fault_begins_and_ends_an_outage() {
    use Fault::{ClockStrobe, Clog, Crash, Disk, Filter, Flapping, OneWay, Partition, Pause, SlowNode};
    for fault in [Clog, ClockStrobe, Crash, Disk, Filter, Flapping, OneWay, Partition, Pause, SlowNode] {
        let mut config = open_loop_config("10", 5);
        config.set_knob(&format!("nemesis.{fault}"), "every 1s for 500ms").expect("it is a schedule");
        skip_liveness_phase(&mut config);

        let mut outages = Outages::default();
        let mut changes = 0;
        for step in trace_of(config) {
            let was_in_outage = outages.is_any();
            match (&step.what, step.place) {
                (StepKind::Fault { event, .. }, _) => outages.record(event),
                (StepKind::Booted { .. }, Place::Node(node)) => outages.set_up(node, true),
                (StepKind::Crashed { .. }, Place::Node(node)) => outages.set_up(node, false),
                _ => {}
            }
            changes += u32::from(was_in_outage != outages.is_any());
        }
        assert!(changes >= 4, "{fault}: {changes} changes");
    }
}
