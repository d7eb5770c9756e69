//! These tests check the span names that a run shows in Jaeger.
use std::collections::BTreeSet;

use synod_crdt_lab::crdt::Crdt;
use synod_lab_checks::{assert_has_spans, run_size, spans};
use synod_telemetry::span::Span;

#[test]
#[ignore = "slow"]
fn a_replica_asks_nobody_before_it_answers() {
    assert_has_spans::<Crdt>(60, &[("vote", "answers"), ("answers", "waits for its disk")]);
    let (spans, _) = spans::<Crdt>(1, &run_size(5, 60, 10), &[]);
    let rows = spans.traces.iter().filter(|trace| trace.is_summary()).flat_map(|trace| &trace.spans);
    let is_of_server = |row: &&Span| spans.services[row.service].starts_with("crdt-");
    let names: BTreeSet<&str> = rows.filter(is_of_server).map(|row| &*row.name).collect();
    assert_eq!(names, BTreeSet::from(["answers", "waits for its disk"]));
}
