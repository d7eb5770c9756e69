//! The TLA+ spec `tla/mapreduce/MapReduce.tla` holds, and allows every step of simulated runs.
//!
//! The runs must take the listed actions, because any spec accepts a run in which little happens.
use synod::{check_spec_of, validate_covering};
use synod_mapreduce_lab::mapreduce::MapReduce;

#[test]
fn the_spec_holds() {
    check_spec_of::<MapReduce>();
}

#[test]
fn runs_are_behaviours_of_the_spec() {
    let actions = [
        "Accept",
        "Assign",
        "Commit",
        "Kill",
        "LoseWorker",
        "Restart",
        "Begin",
        "Read",
        "CarryOut",
        "Fail",
        "Forget",
    ];
    validate_covering::<MapReduce>(0..6, &actions);
}
