//! Supervision trees under the simulator and the model checker.
use synod_concurrency_lab::supervisor::Supervisor;
use synod_lab_checks as checks;
use synod_lab_core::Simulated;

#[test]
fn a_sweep_of_supervisor_holds() {
    checks::sweep_holds::<Supervisor>();
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_supervisor_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Supervisor>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_supervisor_are_as_pinned() {
    checks::scopes_are_as_pinned::<Supervisor>(include_str!("../../scopes/supervisor.toml"));
}

#[test]
fn the_smallest_scope_of_supervisor_holds() {
    checks::smallest_scope_holds::<Supervisor>(include_str!("../../scopes/supervisor.toml"));
}

#[test]
fn each_restart_is_a_trace_with_its_stops_and_starts() {
    let (spans, _) = checks::spans::<Supervisor>(1, &Supervisor::run_defaults(), &[]);
    let summaries = spans.traces.iter().filter(|trace| trace.is_summary());
    let rows: Vec<String> = summaries
        .map(|trace| trace.spans.iter().map(|row| &*row.name).collect::<Vec<_>>().join(", "))
        .collect();
    for wanted in [
        "restart 1 of n4 by n2: done, exits (stop), started (start), started (start)",
        "escalation 2 by n2: gave up, exits (stop)",
    ] {
        assert!(rows.iter().any(|row| row == wanted), "{wanted} is not among {rows:#?}");
    }
}
