//! These tests check the span names that a run shows in Jaeger.
use std::collections::BTreeSet;

use synod_crdt::replica::CrdtEvent;
use synod_crdt_lab::crdt::Crdt;
use synod_lab_checks::{assert_has_spans, run_size, spans, traced_runs};
use synod_telemetry::span::Span;

#[test]
#[ignore = "slow"]
fn a_replica_asks_nobody_before_it_answers() {
    assert_has_spans::<Crdt>(60, &[("vote", "answers"), ("answers", "waits for its disk")]);
    let (spans, _) = spans::<Crdt>(1, &run_size(5, 60, 10), &[]);
    let rows = spans
        .traces
        .iter()
        .filter(|trace| trace.is_summary() && trace.is_call())
        .flat_map(|trace| &trace.spans);
    let is_of_server = |row: &&Span| spans.services[row.service].starts_with("crdt-");
    let names: BTreeSet<&str> = rows.filter(is_of_server).map(|row| &*row.name).collect();
    assert_eq!(names, BTreeSet::from(["answers", "waits for its disk"]));
}

#[test]
#[ignore = "slow"]
fn each_update_has_a_trace_that_follows_it_to_the_replicas() {
    for run in traced_runs::<Crdt>(10, 30) {
        let mut updates = 0;
        let mut news = BTreeSet::new();
        for (node, event) in run.events() {
            updates += usize::from(matches!(event, CrdtEvent::Changed { .. }));
            if let CrdtEvent::Learned { from } | CrdtEvent::Delivered { from } = event {
                news.insert((node, format!("gets it from {from}")));
            }
        }

        assert_eq!(run.summaries("update of").count(), updates);
        // Each run ends with convergence.
        for trace in run.summaries("update of").filter(|trace| trace.spans[0].error.is_none()) {
            assert!(trace.spans[0].name.ends_with("at 5 of 5 replicas"), "{trace:?}");
            assert!(
                trace.spans[2..].iter().all(|span| news.contains(&(run.node_of(span), span.name.clone()))),
                "{trace:?}"
            );
        }
    }
}
