//! These tests check the span names that a run shows in Jaeger.
use synod_lab_checks::assert_has_spans;
use synod_mapreduce_lab::mapreduce::MapReduce;

#[test]
#[ignore = "slow"]
fn a_job_has_a_row_for_each_attempt() {
    assert_has_spans::<MapReduce>(
        20,
        &[
            ("answers", "done (map)"),
            ("answers", "done (reduce)"),
            ("done (reduce)", "yes (read)"),
            ("answers", "done (map again)"),
            ("no answer in time", "worker taken for dead (map)"),
        ],
    );
}
