//! Tests which votes the watch counts as chosen, and that after a crash it keeps the facts whose records
//! survived.
use std::sync::Arc;

use insta::assert_snapshot;
use synod_atomic_commit::{
    Ballot, Branch, BranchRecord, CommitEvent, Decision, TxnId, Watch,
    paxos_commit::{Body, PaxosCommit, PaxosCommitMessage, Record, Tally, Vote},
};
use synod_protocol::{Effect, NodeId, Nodes, Observer, Place, Step, StepKind, Time, Violation};

use crate::cluster::{Cluster, append, asked, n};

fn report_step(
    watch: &mut Watch<PaxosCommit>,
    id: NodeId,
    what: StepKind<'_, PaxosCommit>,
) -> Result<(), Violation> {
    watch.observe(&Step { number: 0, at: Time::ZERO, place: Place::Node(id), what }, Nodes::new(&[]))
}

fn booted(effects: Vec<Effect<PaxosCommit>>) -> StepKind<'static, PaxosCommit> {
    let view = Default::default();
    StepKind::Booted { clock: Time::ZERO, records: 0, effects: effects.into(), view, durable: None }
}

/// n1 writes one record, decides to abort without writing that, and crashes. Then n2 decides to commit.
/// Returns whether the watch reports the disagreement. `synced` is the number of n1's records that an fsync
/// covered, and `survived` the number that the crash kept.
fn finds_disagreement(synced: Option<u64>, survived: u64) -> bool {
    let ops = vec![append(1, 7)];
    let txn: TxnId = asked(3, 1, &ops);
    let decided = |decision| Effect::Event(CommitEvent::Decided { txn, decision });
    let branch = Arc::new(Branch { participants: [n(2)].into(), ops });
    let prepared = Effect::Persist(Record::Branch(BranchRecord::Prepared { txn, branch }));
    let other = Effect::Persist(Record::Forgotten { txn: asked(3, 0, &[]) });
    let mut watch = Watch::default();
    let mut report = |id, what| report_step(&mut watch, n(id), what);
    report(1, booted(vec![other, decided(Decision::Abort)])).expect("nobody has decided");
    if let Some(records) = synced {
        report(1, StepKind::Synced { records }).expect("nothing new");
    }
    report(1, StepKind::Crashed { records: survived }).expect("nothing new");
    match report(2, booted(vec![prepared, decided(Decision::Commit)])) {
        Err(violation) => violation.property == "AC1 Agreement",
        Ok(()) => false,
    }
}

/// In Paxos Commit a decision has no record. Once the records before it are durable it may have been sent,
/// and is final.
#[test]
fn a_reported_decision_is_remembered() {
    assert!(finds_disagreement(Some(1), 1), "it was durable for a while");
    assert!(finds_disagreement(None, 1), "it was durable just then");
}

#[test]
fn a_decision_that_nobody_can_have_heard_of_is_not() {
    assert!(!finds_disagreement(None, 0));
    assert!(!finds_disagreement(Some(0), 0));
}

/// n1 is the only participant, and its yes is in flight to the acceptors. n3 leads.
fn voted() -> (Cluster<PaxosCommit>, TxnId) {
    let ops = [append(0, 7)];
    let mut cluster = Cluster::<PaxosCommit>::new(3);
    cluster.expect_violations();
    cluster.call(3, 3, 1, &ops);
    cluster.deliver_kind("Prepare");
    (cluster, asked(3, 1, &ops))
}

/// Shows these nodes to a tally, as the model checker does after their steps.
fn follow(tally: &mut Tally, cluster: &Cluster<PaxosCommit>, ids: [u32; 2]) -> Result<(), Violation> {
    ids.into_iter().try_for_each(|id| tally.follow(n(id), cluster.node(id), |_| true))
}

/// n1 and n2 take the yes, unless n2 loses it in a crash. Then n3 and n2 take a no in a later ballot, and no
/// leader hears of any of it. Returns what the watch found, and what the model checker's tally did.
fn yes_and_then_no(keeps_the_yes: bool) -> (Vec<Violation>, Vec<Violation>) {
    let (mut cluster, txn) = voted();
    let mut tally = Tally::default();
    cluster.deliver_kind_to("Phase2a", 1);
    if keeps_the_yes {
        cluster.deliver_kind_to("Phase2a", 2);
    } else {
        cluster.drop_if(|sent| sent.to != n(2));
        cluster.crash_during_delivery(0);
        cluster.restart(2);
    }
    follow(&mut tally, &cluster, [1, 2]).expect("one vote is chosen at most");
    let ballot = Ballot { round: 1, leader: Some(n(3)) };
    let votes = [(n(1), Vote::Aborted)].into();
    let no = PaxosCommitMessage { txn, body: Body::Phase2a { ballot, votes, leader: n(3) } };
    cluster.hand(3, 3, no.clone());
    assert_eq!(cluster.take_violations(), []);
    cluster.hand(3, 2, no);
    let found = follow(&mut tally, &cluster, [3, 2]).err();
    (cluster.take_violations(), found.into_iter().collect())
}

#[test]
fn an_instance_that_chooses_both_votes_violates_agreement_before_anybody_decides() {
    let (watched, checked) = yes_and_then_no(true);
    assert_eq!(watched, checked);
    let [violation] = &watched[..] else { panic!("{watched:?}") };
    assert_snapshot!(violation, @"AC1 Agreement violated: for c3.1, two votes of n1 are chosen: a majority accepted yes in ballot 0, and another accepted no in ballot 1@n3");
    assert_eq!(yes_and_then_no(false), (Vec::new(), Vec::new()));
}

/// The leader is told of votes that no acceptor took.
#[test]
fn a_decision_needs_votes_that_are_chosen() {
    let yes = Vote::Prepared { reads: Arc::default() };
    for (vote, property) in [(yes, "AC2 Unanimity"), (Vote::Aborted, "AC1 Agreement")] {
        let (mut cluster, txn) = voted();
        let body = Body::Phase2b { ballot: Ballot::ZERO, votes: [(n(1), vote)].into() };
        for acceptor in [1, 2] {
            cluster.hand(acceptor, 3, PaxosCommitMessage { txn, body: body.clone() });
        }
        let violations = cluster.take_violations();
        let found: Vec<&str> = violations.iter().map(|violation| &*violation.property).collect();
        assert_eq!(found, [property]);
    }
}
