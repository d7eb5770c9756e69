//! Remote calls under the simulator and the model checker.
use synod_lab_checks as checks;
use synod_lab_core::{Fault, RunDefaults, Simulated};
use synod_rpc_lab::rpc::RemoteCalls;

mod figures;

#[test]
fn a_sweep_of_rpc_holds() {
    checks::sweep_holds::<RemoteCalls>();
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_rpc_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<RemoteCalls>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_rpc_are_as_pinned() {
    checks::scopes_are_as_pinned::<RemoteCalls>(include_str!("../../scopes/rpc.toml"));
}

#[test]
fn the_smallest_scope_of_rpc_holds() {
    checks::smallest_scope_holds::<RemoteCalls>(include_str!("../../scopes/rpc.toml"));
}

#[test]
fn each_attempt_is_a_span_below_its_call() {
    let size = RunDefaults { operations: 60, ..RemoteCalls::run_defaults() };
    let (spans, _) = checks::spans::<RemoteCalls>(1, &size, &[Fault::Loss, Fault::Partition]);
    let mut has_retry = false;
    for trace in spans.traces.iter().filter(|trace| trace.is_summary()) {
        let attempts: Vec<_> = trace.spans.iter().filter(|span| span.name.ends_with("(attempt)")).collect();
        let parent = |id| trace.spans.iter().find(|span| span.id == id).and_then(|span| span.parent);
        // The span between the two is the client's request at n1.
        assert!(
            attempts.iter().all(|span| span.parent.and_then(parent) == Some(trace.spans[0].id)),
            "{trace:#?}"
        );
        assert!(
            trace.spans[0].name != "work" || attempts.iter().any(|span| span.name.starts_with("done")),
            "{trace:#?}"
        );
        has_retry |= matches!(attempts[..], [first, second] if first.name.starts_with("timed out") && second.error.is_none());
    }
    assert!(has_retry, "no call has an attempt that timed out, and one that succeeded");
}
