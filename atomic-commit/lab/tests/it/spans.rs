//! A transaction is one trace: its prepares, votes and decisions are spans under the client's request.
use std::collections::{BTreeMap, BTreeSet};

use synod_atomic_commit::{
    CommitEvent, Decision, paxos_commit::PaxosCommit, three_phase::ThreePhase, two_phase::TwoPhase,
};
use synod_atomic_commit_lab::atomic_commit::Commit;
use synod_lab_checks::{TracedRun, run_size, spans, traced_runs};
use synod_protocol::Node;
use synod_telemetry::{attribute::key, span::Span};

type Algo = Commit<TwoPhase>;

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

#[test]
#[ignore = "slow"]
fn the_outcomes_and_doubts_in_the_traces_are_those_of_the_run() {
    assert!(traced_runs::<Algo>(15, 60).map(count_true_doubts).sum::<usize>() > 10);
    assert!(traced_runs::<Commit<ThreePhase>>(15, 40).map(count_true_doubts).sum::<usize>() > 0);
    assert!(traced_runs::<Commit<PaxosCommit>>(15, 40).map(count_true_doubts).sum::<usize>() > 0);
}

/// Compares the outcome of each call and the waits of its participants with the events, and counts the waits.
fn count_true_doubts<N: Node<Event = CommitEvent>>(run: TracedRun<N>) -> usize {
    let mut facts = BTreeSet::new();
    let mut committed = BTreeSet::new();
    for (node, event) in run.events() {
        let (txn, name) = match event {
            CommitEvent::Prepared { txn } => (txn, "voted yes, waits in doubt".to_owned()),
            CommitEvent::Learned { txn, decision } => (txn, format!("learns: {}", decision.in_past())),
            CommitEvent::Decided { txn, decision: Decision::Commit } => (txn, "decides: commit".to_owned()),
            CommitEvent::Decided { txn, .. } => (txn, "decides: abort".to_owned()),
            _ => continue,
        };
        let call = format!("{}#{}", txn.client, txn.number);
        if name.contains("commit") {
            committed.insert(call.clone());
        }
        facts.insert((call, node, name));
    }

    for trace in run.summaries("transaction: committed") {
        let title = run.attribute(&trace.spans[0], key::STORY).expect("a call has a title");
        assert!(committed.iter().any(|call| title.ends_with(call)), "no node has committed {title}");
    }
    for trace in run.summaries("in doubt") {
        let call = run.attribute(&trace.spans[0], key::CAUSE).expect("it names its call");
        for span in &trace.spans {
            let name = span.name.split(" (").next().unwrap_or_default();
            if ["voted", "learns", "decides"].iter().any(|start| name.starts_with(start)) {
                assert!(
                    facts.contains(&(call.clone(), run.node_of(span), name.to_owned())),
                    "{call}: {span:?}"
                );
            }
        }
    }
    run.summaries("in doubt").count()
}
