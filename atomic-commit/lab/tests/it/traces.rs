//! The OpenTelemetry spans of two-phase commit, three-phase commit and Paxos Commit.
//!
//! Each copy of a message is a producer span, even if it is lost, and each delivery is a consumer span.
use synod::{record_spans, reports::SpanKind};
use synod_atomic_commit::{paxos_commit::PaxosCommit, three_phase::ThreePhase, two_phase::TwoPhase};
use synod_atomic_commit_lab::atomic_commit::Commit;

#[test]
fn every_message_has_a_span() {
    let seed = 3;
    for run in [
        record_spans::<Commit<TwoPhase>>(seed),
        record_spans::<Commit<ThreePhase>>(seed),
        record_spans::<Commit<PaxosCommit>>(seed),
    ] {
        let name = &run.spans.algorithm;
        assert!(run.counts.dropped() > 0 && run.counts.duplicated > 0, "{name} has too few faults");

        assert_eq!(run.count(SpanKind::Producer), run.counts.sent + run.counts.duplicated, "{name}");
        assert_eq!(run.count(SpanKind::Consumer), run.counts.delivered, "{name}");
    }
}
