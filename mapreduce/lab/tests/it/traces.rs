//! The OpenTelemetry spans of MapReduce.
//!
//! Each copy of a message is a producer span, even if it is lost, and each delivery is a consumer span.
use synod::{record_spans, reports::SpanKind};
use synod_mapreduce_lab::mapreduce::MapReduce;

#[test]
fn every_message_has_a_span() {
    let seed = 3;
    let run = record_spans::<MapReduce>(seed);
    assert!(run.counts.dropped() > 0 && run.counts.duplicated > 0, "the run has too few faults");

    assert_eq!(run.count(SpanKind::Producer), run.counts.sent + run.counts.duplicated);
    assert_eq!(run.count(SpanKind::Consumer), run.counts.delivered);
}
