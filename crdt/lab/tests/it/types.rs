//! Stateright's own checker explores the scope of each type, and must find the pinned count.
//!
//! `crdt/mutants/types.toml` has a bug for each scope, which is also a model `bug_…` of the type's spec.
use synod_crdt_lab::crdt::Crdt;
use synod_lab_checks as checks;

#[track_caller]
fn check(scope: &str) {
    let mut tables = include_str!("../../scopes/crdt.toml").split("\n\n");
    let pinned = tables.find(|table| table.starts_with(&format!("[{scope}]"))).expect("the scope is pinned");
    checks::stateright_finds_the_pinned_count::<Crdt>(pinned);
}

#[test]
#[ignore = "slow"]
fn the_counter_counts_each_vote_once() {
    check("counter");
}

#[test]
#[ignore = "slow"]
fn the_register_keeps_the_latest_writes() {
    check("register");
}

#[test]
#[ignore = "slow"]
fn the_map_removes_what_was_observed() {
    check("map");
}

#[test]
#[ignore = "slow"]
fn the_sequence_does_not_interleave() {
    check("sequence");
}

#[test]
#[ignore = "slow"]
fn the_tree_has_no_cycle() {
    check("tree");
}
