//! The OpenTelemetry spans of the full Raft and the Raft of Figure 2.
//!
//! Each copy of a message is a producer span, even if it is lost, and each delivery is a consumer span.
use synod::{record_spans, reports::SpanKind};
use synod_raft_basic_lab::basic_raft::BasicRaft;
use synod_raft_lab::raft::FullRaft;

#[test]
fn every_message_has_a_span() {
    let seed = 3;
    for run in [record_spans::<FullRaft>(seed), record_spans::<BasicRaft>(seed)] {
        let name = &run.spans.algorithm;
        assert!(run.counts.dropped() > 0 && run.counts.duplicated > 0, "{name} has too few faults");

        assert_eq!(run.count(SpanKind::Producer), run.counts.sent + run.counts.duplicated, "{name}");
        assert_eq!(run.count(SpanKind::Consumer), run.counts.delivered, "{name}");
    }
}

#[test]
fn the_span_of_a_lost_message_has_an_error() {
    let run = record_spans::<FullRaft>(1);

    let mut dropped = 0;
    for span in run.spans.traces.iter().flat_map(|trace| &trace.spans) {
        let error = span.error.as_deref().unwrap_or_default();
        if span.kind == SpanKind::Producer && error.starts_with("dropped: ") {
            dropped += 1;
        }
    }
    assert!(dropped > 0);
    assert_eq!(dropped, run.counts.dropped());
}
