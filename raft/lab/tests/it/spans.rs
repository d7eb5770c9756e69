//! The spans of a Raft run match the run: they include every message, and show the elections.
//!
//! `spans(seed, &size(nodes, calls, seconds), faults)` simulates a run, and returns its Jaeger spans and its outcome.
use std::collections::BTreeSet;

use synod_lab_checks::{run_size, spans};
use synod_lab_core::Fault;
use synod_raft_lab::raft::Raft;
use synod_telemetry::span::{Kind, Span};

#[test]
#[ignore = "slow"]
fn every_message_is_a_span() {
    for seed in [1, 2] {
        let (spans, outcome) = spans::<Raft>(seed, &run_size(5, 300, 10), &Fault::DEFAULT);
        let all: Vec<&Span> = spans.traces.iter().flat_map(|trace| &trace.spans).collect();
        let count = |pick: &dyn Fn(&&&Span) -> bool| all.iter().filter(|span| pick(span)).count() as u64;
        let producers = count(&|span| span.kind == Kind::Producer);
        assert_eq!(producers, outcome.counts.sent + outcome.counts.duplicated, "seed {seed}");
        let consumers = count(&|span| span.kind == Kind::Consumer);
        assert_eq!(consumers, outcome.counts.delivered, "seed {seed}");
        let dropped = count(&|span| {
            span.kind == Kind::Producer
                && span.error.as_ref().is_some_and(|error| error.starts_with("dropped: "))
        });
        assert_eq!(dropped, outcome.counts.dropped(), "seed {seed}");
    }
}

/// Each change of leader is one trace, with the winning election and a child span for each server that was asked to vote.
#[test]
fn elections_can_be_read() {
    let (spans, _) = spans::<Raft>(3, &run_size(5, 300, 10), &Fault::DEFAULT);
    let mut won = 0;
    for trace in spans.traces.iter().filter(|trace| trace.is_summary() && trace.leads_at().is_some()) {
        let elections = trace.spans.iter().filter_map(|span| {
            let votes =
                span.name.strip_prefix("election: won, ")?.split(' ').next()?.parse::<usize>().ok()?;
            Some((span, votes))
        });
        for (election, votes) in elections {
            won += 1;
            let voters: BTreeSet<usize> = trace
                .spans
                .iter()
                .filter(|span| span.parent == Some(election.id) && span.name == "yes (vote)")
                .map(|span| span.service)
                .collect();
            // Its own vote has no span.
            assert!(
                voters.len() + 1 == votes && !voters.contains(&election.service),
                "{}: {voters:?}",
                trace.spans[0].name
            );
        }
    }
    assert!(won >= 2, "only {won} elections were won");
}
