//! These tests check the span names that a run shows in Jaeger.
use synod_lab_checks::has_rows;
use synod_quorum_lab::{abd::Abd, dynamo::Dynamo};

#[test]
fn a_call_of_a_register_has_a_fan_for_each_phase() {
    has_rows::<Abd>(60, &[("answers", "has .c (query)"), ("answers", "yes (store)")]);
}

#[test]
#[ignore = "slow"]
fn dynamo_tells_who_stood_in() {
    has_rows::<Dynamo>(200, &[("answers", "yes (put)"), ("answers", "stands in for n (put)")]);
}
