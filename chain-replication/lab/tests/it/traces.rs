//! The OpenTelemetry spans of chain replication and CRAQ.
//!
//! Each copy of a message is a producer span, even if it is lost, and each delivery is a consumer span.
use synod::{record_spans, reports::SpanKind};
use synod_chain_replication_lab::chain::{Chain, Craq};

#[test]
fn every_message_has_a_span() {
    let seed = 3;
    for run in [record_spans::<Chain>(seed), record_spans::<Craq>(seed)] {
        let name = &run.spans.algorithm;
        assert!(run.counts.dropped() > 0 && run.counts.duplicated > 0, "{name} has too few faults");

        assert_eq!(run.count(SpanKind::Producer), run.counts.sent + run.counts.duplicated, "{name}");
        assert_eq!(run.count(SpanKind::Consumer), run.counts.delivered, "{name}");
    }
}
