//! These tests check the span names that a run shows in Jaeger.
use synod_lab_checks::assert_has_spans;
use synod_quorum_lab::{abd::Abd, dynamo::Dynamo};

#[test]
fn a_call_of_a_register_has_a_fan_for_each_phase() {
    assert_has_spans::<Abd>(60, &[("answers", "has .c (query)"), ("answers", "yes (store)")]);
}

#[test]
#[ignore = "slow"]
fn dynamo_tells_who_stood_in() {
    assert_has_spans::<Dynamo>(200, &[("answers", "yes (put)"), ("answers", "stands in for n (put)")]);
}
