//! Spanner under the simulator and the model checker.
use synod_lab_checks as checks;
use synod_lab_core::{Fault, Simulated};
use synod_transactions_lab::spanner::Spanner;

mod clocks;
mod elections;
mod leaders;
mod set_back;

#[test]
fn a_sweep_of_spanner_holds() {
    checks::sweep_holds::<Spanner>();
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_spanner_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Spanner>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_spanner_are_as_pinned() {
    checks::scopes_are_as_pinned::<Spanner>(include_str!("../../../scopes/spanner.toml"));
}

#[test]
fn the_smallest_scope_of_spanner_holds() {
    checks::smallest_scope_holds::<Spanner>(include_str!("../../../scopes/spanner.toml"));
}

#[test]
fn commit_wait_is_a_span_in_the_trace_of_its_transaction() {
    let (spans, _) = checks::spans::<Spanner>(1, &checks::run_size(3, 20, 2), &[Fault::Clock]);
    let writes: Vec<_> = spans
        .traces
        .iter()
        .filter(|it| it.is_summary() && it.spans[0].name.starts_with("read-write"))
        .collect();
    assert!(!writes.is_empty());
    for trace in writes {
        let wait = trace
            .spans
            .iter()
            .find(|span| span.name.contains("passed (commit wait)"))
            .expect("each write waits");
        assert!(!(wait.end - wait.start).is_zero(), "{wait:?}");
    }
}

#[test]
fn a_typed_request_reads_as_it_is_displayed() {
    let round_trip =
        |text| Spanner::parse_request(synod_protocol::ClientId(1), text).map(|request| request.to_string());
    for text in ["x", "x k7 y+=-2", "x y @12.005"] {
        assert_eq!(round_trip(text).as_deref(), Ok(text));
    }
    for text in ["", "@1", "x @", "x @1.2345", "x+=1 @2", "x=1"] {
        assert!(round_trip(text).is_err(), "{text}");
    }
}

/// No seed draws hybrid clocks, because they are not strictly serializable. So their invariant needs a sweep
/// of its own.
#[test]
fn a_sweep_with_hybrid_clocks_checks_for_stale_reads() {
    let faults = <Spanner as synod_lab_core::Simulated>::FAULTS;
    let coverage = checks::run_sweep::<Spanner>(3, faults, &[("node.clock", "hybrid")]).coverage;
    assert!(coverage.iter().any(|it| it.property == "No Stale Reads" && it.holds == 3), "{coverage:?}");
}

/// Each write holds its keys for 1.2 s, so many clients give up. The run must answer ten more calls at its
/// end.
#[test]
#[ignore = "slow"]
fn abandoned_calls_leave_the_locks_to_clients_that_wait() {
    let clients =
        ["nodes=5", "operations=50", "safety=60s", "client.think=0ms..1ms", "load.keys=4", "load.reads=0"];
    let table = synod_lab_core::testing::measure::<Spanner>("node.uncertainty=600ms", 0..1, &clients);
    assert!(table.column("calls")[0] >= 25.0, "{:?}", table.column("calls"));
}

/// The timer of an abandoned call fires, and the same step answers the waiting read of another client.
#[test]
fn serving_a_waiting_read_is_no_repetition_of_an_abandoned_call() {
    let replay = include_str!("timer_serves_a_read.replay.jsonl");
    synod_lab_core::check_replay::<Spanner>(replay).expect("the replay violates nothing");
}
