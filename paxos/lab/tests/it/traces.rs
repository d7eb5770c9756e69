//! The OpenTelemetry spans of Paxos and Multi-Paxos.
//!
//! Each copy of a message is a producer span, even if it is lost, and each delivery is a consumer span.
use synod::{record_spans, reports::SpanKind};
use synod_paxos_lab::{multi_paxos::MultiPaxos, paxos::Paxos};

#[test]
fn every_message_has_a_span() {
    let seed = 3;
    for run in [record_spans::<Paxos>(seed), record_spans::<MultiPaxos>(seed)] {
        let name = &run.spans.algorithm;
        assert!(run.counts.dropped() > 0 && run.counts.duplicated > 0, "{name} has too few faults");

        assert_eq!(run.count(SpanKind::Producer), run.counts.sent + run.counts.duplicated, "{name}");
        assert_eq!(run.count(SpanKind::Consumer), run.counts.delivered, "{name}");
    }
}
