//! MapReduce under the simulator and the model checker.
use synod_lab_checks as checks;
use synod_mapreduce_lab::mapreduce::MapReduce;

mod course;
mod rows;
mod under_load;

#[test]
fn a_sweep_of_mapreduce_holds() {
    checks::sweep_holds::<MapReduce>();
}

#[test]
fn the_scopes_of_mapreduce_are_as_pinned() {
    checks::scopes_are_as_pinned::<MapReduce>(include_str!("../../scopes/mapreduce.toml"));
}
