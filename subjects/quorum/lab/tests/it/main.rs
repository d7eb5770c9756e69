//! ABD registers and Dynamo under the simulator and the model checker.
use synod_lab_checks as checks;
use synod_lab_core::explore::{Options, checked};
use synod_model_check::Limits;
use synod_quorum_lab::{abd::Abd, dynamo::Dynamo};

mod large;
mod span_names;

#[test]
fn a_sweep_of_abd_holds() {
    checks::sweep_holds::<Abd>();
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_abd_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Abd>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_abd_are_as_pinned() {
    checks::scopes_are_as_pinned::<Abd>(include_str!("../../scopes/abd.toml"));
}

#[test]
fn the_smallest_scope_of_abd_holds() {
    checks::smallest_scope_holds::<Abd>(include_str!("../../scopes/abd.toml"));
}

#[test]
fn a_sweep_of_dynamo_holds() {
    checks::sweep_holds::<Dynamo>();
}

#[test]
#[ignore = "slow"]
fn servers_of_dynamo_converge_although_their_trees_differ_in_depth() {
    let set = [
        ("nodes", "3"),
        ("operations", "20"),
        ("node.tree_levels", "1"),
        ("mixed.node.tree_levels", "3"),
        ("mixed.n2", "new"),
        ("network.loss", "30%"),
    ];
    assert_eq!(checks::run_sweep::<Dynamo>(8, &[], &set).tally.violated, []);
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_dynamo_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Dynamo>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_dynamo_are_as_pinned() {
    checks::scopes_are_as_pinned::<Dynamo>(include_str!("../../scopes/dynamo.toml"));
}

#[test]
fn a_write_that_a_crash_cuts_off_with_its_answer_is_not_lost() {
    for scope in ["siblings", "deleted"] {
        let options = Options {
            scope: Some(scope.to_owned()),
            budget: Some("crashes=1".to_owned()),
            limits: Limits { states: Some(3_000), ..Limits::default() },
            ..Options::default()
        };
        let explored = checked::<Dynamo>(&options).unwrap();
        assert_eq!(explored.counterexample.map(|found| found.violation), None, "{scope}");
        assert!(explored.sometimes.iter().any(|goal| goal.did && goal.name == "a crash lost a record"));
    }
}

#[test]
fn the_smallest_scope_of_dynamo_holds() {
    checks::smallest_scope_holds::<Dynamo>(include_str!("../../scopes/dynamo.toml"));
}
