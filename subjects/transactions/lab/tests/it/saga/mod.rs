//! Sagas under the simulator and the model checker.
use synod_lab_checks as checks;
use synod_lab_core::Simulated;
use synod_protocol::ClientId;
use synod_simulator::{Draws, Site};
use synod_transactions::saga::Step;
use synod_transactions_lab::saga::Saga;

mod expected;

#[test]
fn a_sweep_of_saga_holds() {
    checks::sweep_holds::<Saga>();
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_saga_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Saga>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_saga_are_as_pinned() {
    checks::scopes_are_as_pinned::<Saga>(include_str!("../../../scopes/saga.toml"));
}

#[test]
fn the_smallest_scope_of_saga_holds() {
    checks::smallest_scope_holds::<Saga>(include_str!("../../../scopes/saga.toml"));
}

/// The sweep counts anomalies instead of failing, so only this test and the next notice if marks stop giving
/// isolation.
#[test]
#[ignore = "slow"]
fn marks_remove_the_anomalies() {
    let anomalies = |marks| {
        let set =
            [("node.marks", marks), ("clients", "8"), ("operations", "100"), ("client.think", "0ms..0ms")];
        let tally = checks::run_sweep::<Saga>(4, &[], &set).tally;
        assert_eq!(tally.violated, []);
        let names = tally.sometimes.reached().filter_map(|(name, _)| name.strip_prefix("anomaly_"));
        names.map(str::to_owned).collect::<Vec<_>>()
    };
    let without = anomalies("none");
    assert!(["G1a", "G-single"].iter().all(|name| without.iter().any(|it| it == name)), "{without:?}");
    assert_eq!(anomalies("all"), [] as [&str; 0]);
}

#[test]
fn marks_isolate_under_faults() {
    let tally = checks::run_sweep::<Saga>(20, Saga::FAULTS, &[("node.marks", "all")]).tally;
    assert_eq!(tally.violated, []);
    let has = |prefix: &str| tally.sometimes.reached().any(|(name, _)| name.starts_with(prefix));
    assert!(has("mark"), "no mark has refused a step");
    assert!(!has("anomaly_"), "`synod sweep saga --set node.marks=all` names the anomaly and its seed");
}

/// Each read returns a whole list, so the cost of a run is linear only if the lists are bounded.
#[test]
fn lists_do_not_grow_with_the_length_of_a_run() {
    let longest_list = |calls| {
        let plan = |nth| Saga::request(ClientId(1), nth, &mut Draws::new(0, Site::Workload, 1, nth));
        let steps = (1..=calls).flat_map(|nth| plan(nth).steps);
        let mut keys: Vec<_> = steps.filter(|it| matches!(it, Step::Append { .. })).map(Step::key).collect();
        keys.sort_unstable();
        keys.chunk_by(|a, b| a == b).map(<[_]>::len).max().unwrap_or(0)
    };
    assert!(longest_list(10_000) < 2 * longest_list(1_000));
}
