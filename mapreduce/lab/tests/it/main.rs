//! MapReduce under the simulator and the model checker.
//!
//! `scopes/mapreduce.toml` pins the state count of each scope.
use synod_lab_checks as checks;
use synod_mapreduce_lab::mapreduce::MapReduce;

mod faults;
mod stateright;
mod spec;
mod traces;

mod course;
mod span_names;
mod under_load;

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_mapreduce_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<MapReduce>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_mapreduce_are_as_pinned() {
    checks::scopes_are_as_pinned::<MapReduce>(include_str!("../../scopes/mapreduce.toml"));
}

#[test]
fn the_smallest_scope_of_mapreduce_holds() {
    checks::smallest_scope_holds::<MapReduce>(include_str!("../../scopes/mapreduce.toml"));
}
