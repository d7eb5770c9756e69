//! A transaction is one trace: its prepares, votes and decisions are spans under the client's request.
//!
//! `spans(seed, &size(nodes, calls, seconds), faults)` simulates a run, and returns its Jaeger spans and its outcome.
use std::collections::{BTreeMap, BTreeSet};

use synod_atomic_commit::two_phase::TwoPhase;
use synod_atomic_commit_lab::atomic_commit::Commit;
use synod_lab_checks::{run_size, spans};
use synod_simulator::Fault;
use synod_telemetry::span::{Kind, Span};

type Algo = Commit<TwoPhase>;

#[test]
fn every_message_is_a_span() {
    let (spans, outcome) = spans::<Algo>(1, &run_size(5, 60, 10), &Fault::DEFAULT);
    let count =
        |kind| spans.traces.iter().flat_map(|trace| &trace.spans).filter(|it| it.kind == kind).count();
    assert_eq!(count(Kind::Producer) as u64, outcome.counts.sent + outcome.counts.duplicated);
    assert_eq!(count(Kind::Consumer) as u64, outcome.counts.delivered);
}

#[test]
fn a_transaction_is_one_trace() {
    let (spans, _) = spans::<Algo>(2, &run_size(5, 60, 10), &[]);
    let mut committed = 0;
    for trace in &spans.traces {
        let handled = |kind: &str| {
            let name = format!("{kind} handle");
            trace.spans.iter().filter(|span| span.name == name).count()
        };
        let asked = handled("Prepare");
        // The run ends before the last transactions do.
        if handled("Commit") == 0 || handled("Ack") < asked {
            continue;
        }
        committed += 1;
        // Each participant received a prepare, voted, received the decision and acknowledged it.
        assert_eq!((handled("VoteYes"), handled("Commit"), handled("Ack")), (asked, asked, asked));
        let roots: Vec<&Span> = trace.spans.iter().filter(|span| span.parent.is_none()).collect();
        let [root] = roots[..] else { panic!("{} roots", roots.len()) };
        assert!(
            spans.services[root.service].contains("client"),
            "{} of {}",
            root.name,
            spans.services[root.service]
        );
        let ids: BTreeMap<_, _> = trace.spans.iter().map(|span| (span.id, span)).collect();
        let services: BTreeSet<usize> = trace.spans.iter().map(|span| span.service).collect();
        assert!(services.len() >= 2, "the client, and who coordinates");
        for span in &trace.spans {
            let mut above = span;
            while let Some(parent) = above.parent {
                above = ids.get(&parent).unwrap_or_else(|| panic!("{} hangs in the air", above.name));
            }
            assert_eq!(above.id, root.id, "{} belongs to the request", span.name);
        }
    }
    assert!(committed >= 20, "only {committed} transactions committed");
}
