//! Messages that no correct member would send at that point: votes and states of other nodes, ballots without
//! a leader, and the highest possible ballots.
use std::{collections::BTreeMap, sync::Arc};

use synod_atomic_commit::{
    Ballot, Branch, CommitEvent, MicroOp, Protocol, Run, TxnId,
    paxos_commit::{self, PaxosCommit, PaxosCommitMessage, Vote, Votes},
    three_phase::{self, Standing, ThreePhase, ThreePhaseMessage},
    two_phase::{self, TwoPhase, TwoPhaseMessage},
};
use synod_protocol::{Effect, Effects, Input, Time};

use crate::cluster::{Cluster, append, asked, n, read, txn};

const CALL: [MicroOp; 2] = [append(0, 7), append(1, 8)];

/// Returns four nodes at which call 1 of client 3 has just begun, together with its id `txn`.
fn begin<P: Protocol>(txn: TxnId) -> (Cluster<P>, TxnId) {
    let mut cluster = Cluster::new(4);
    // n4 coordinates without participating. n1 and n2 participate, and n3 is not involved.
    cluster.call(4, 3, 1, &CALL);
    (cluster, txn)
}

/// Asserts that node `to` only emits `IgnoredNonsense` for this message, and keeps its state. The step runs
/// on a copy, without the invariant monitor, because the message may contradict the decision.
fn assert_ignored<P: Protocol>(cluster: &Cluster<P>, from: u32, to: u32, message: P::Message) {
    let mut after = cluster.node(to).clone();
    let mut out = Effects::default();
    out.step(Time::ZERO, &mut after, &Input::Message(n(from), message.clone()));
    let effects = out.as_slice();
    let is_noted = matches!(
        effects,
        [Effect::Event(CommitEvent::IgnoredNonsense { from: noted })] if *noted == n(from)
    );
    assert!(is_noted, "{message:?}: {effects:?}");
    assert!(after == *cluster.node(to), "{message:?}");
}

#[test]
fn in_two_phase_commit() {
    use two_phase::Body::*;
    let (mut cluster, txn) = begin::<TwoPhase>(txn(3, 1, 1));
    let with_body = |body| TwoPhaseMessage { txn, body };
    // A non-participant votes.
    assert_ignored(&cluster, 3, 4, with_body(VoteYes { reads: vec![] }));
    assert_ignored(&cluster, 3, 4, with_body(VoteNo));
    // A commit arrives before the vote, and a yes names a future incarnation.
    assert_ignored(&cluster, 4, 1, with_body(Commit));
    let later = TxnId { run: Run::in_life(u32::MAX), ..txn };
    assert_ignored(&cluster, 1, 4, TwoPhaseMessage { txn: later, body: VoteYes { reads: vec![] } });
    assert_ignored(&cluster, 1, 4, TwoPhaseMessage { txn: later, body: Inquire });
    cluster.deliver();
    assert!(cluster.has_committed(3, 1));
}

#[test]
fn in_three_phase_commit() {
    use three_phase::Body::*;
    let (mut cluster, txn) = begin::<ThreePhase>(txn(3, 1, 0));
    let with_body = |body| ThreePhaseMessage { txn, body };
    // A non-participant votes. A commit arrives before the votes, at a participant and at the coordinator.
    assert_ignored(&cluster, 3, 4, with_body(VoteYes { reads: vec![] }));
    assert_ignored(&cluster, 3, 4, with_body(VoteNo));
    assert_ignored(&cluster, 4, 1, with_body(Commit));
    assert_ignored(&cluster, 1, 4, with_body(Commit));
    cluster.deliver_kind("Prepare");
    cluster.deliver_kind("VoteYes");
    // The non-participant n3 also acknowledges a pre-commit, and later reports a state.
    assert_ignored(&cluster, 3, 4, with_body(PreAck));
    cluster.lose_kind_to("PreCommit", 1);
    cluster.lose_kind_to("PreCommit", 2);
    cluster.crash(4);
    cluster.fire(1, "Doubt", txn);
    assert_ignored(&cluster, 3, 1, with_body(State { standing: Standing::Uncertain, was_down: true }));
    assert_ignored(&cluster, 3, 1, with_body(State { standing: Standing::PreCommitted, was_down: false }));
    cluster.deliver();
    cluster.fire_and_deliver(1, "Conclude", txn);
    assert!(cluster.list(0).is_empty() && cluster.node(1).locks().is_empty());
}

/// An answer from a member outside of the transaction does not count towards a total failure.
#[test]
fn a_stranger_completes_no_total_failure() {
    let (mut cluster, txn) = begin::<ThreePhase>(txn(3, 1, 0));
    cluster.deliver_kind("Prepare");
    cluster.crash(1);
    cluster.crash(2);
    cluster.crash(4);
    cluster.restart(1);
    cluster.restart(2);
    cluster.fire(1, "Doubt", txn);
    let body = three_phase::Body::State { standing: Standing::Uncertain, was_down: true };
    cluster.hand(3, 1, ThreePhaseMessage { txn, body });
    cluster.deliver_kind_to("AskState", 2);
    cluster.deliver_kind_to("State", 1);
    cluster.fire(1, "Conclude", txn);
    assert!(cluster.is_prepared(1, txn), "the coordinator may know more, and is not back");
}

fn ballot(round: u64, leader: Option<u32>) -> Ballot {
    Ballot { round, leader: leader.map(n) }
}

fn prepared() -> Vote {
    Vote::Prepared { reads: Arc::default() }
}

#[test]
fn in_paxos_commit() {
    use paxos_commit::Body::*;
    let (mut cluster, txn) = begin::<PaxosCommit>(asked(3, 1, &CALL));
    let with_body = |body| PaxosCommitMessage { txn, body };
    let votes = |of: &[u32]| -> Votes { of.iter().map(|of| (n(*of), prepared())).collect() };
    let propose = |ballot, of, leader| Phase2a { ballot, votes: votes(of), leader: n(leader) };

    // These ballots have no leader, a different leader, or one that may not lead.
    for ballot in
        [ballot(0, Some(2)), ballot(1, None), ballot(u64::MAX, None), ballot(1, Some(1)), Ballot::ZERO]
    {
        assert_ignored(&cluster, 2, 3, with_body(Phase1a { ballot, not_over: None }));
    }
    for ballot in [ballot(0, Some(2)), ballot(1, None), ballot(u64::MAX, None), ballot(u64::MAX, Some(1))] {
        assert_ignored(&cluster, 2, 3, with_body(propose(ballot, &[2], 4)));
    }
    for ballot in [Ballot::ZERO, ballot(u64::MAX, None), ballot(u64::MAX, Some(9))] {
        assert_ignored(&cluster, 2, 4, with_body(Promised { ballot }));
    }

    // These votes of ballot 0 belong to another node, no node or a non-member, or are to be reported to a
    // non-member.
    assert_ignored(&cluster, 2, 3, with_body(propose(Ballot::ZERO, &[1], 4)));
    assert_ignored(&cluster, 2, 3, with_body(propose(Ballot::ZERO, &[], 4)));
    assert_ignored(&cluster, 2, 3, with_body(propose(Ballot::ZERO, &[2], 9)));
    assert_ignored(&cluster, 2, 3, with_body(propose(ballot(1, Some(2)), &[1, 2, 9], 2)));

    // A commit before the vote.
    assert_ignored(&cluster, 4, 1, with_body(Commit));

    // A non-participant votes, and a vote differs from the one accepted in the same ballot.
    assert_ignored(&cluster, 2, 4, with_body(Phase2b { ballot: Ballot::ZERO, votes: votes(&[3]) }));
    cluster.hand(2, 4, with_body(Phase2b { ballot: Ballot::ZERO, votes: votes(&[1]) }));
    let other = Votes::from([(n(1), Vote::Aborted)]);
    assert_ignored(&cluster, 3, 4, with_body(Phase2b { ballot: Ballot::ZERO, votes: other }));

    // A promise reports a vote from the promised ballot or a later one.
    cluster.fire(4, "Lead", txn);
    for taken in [ballot(1, Some(4)), ballot(2, Some(1)), ballot(u64::MAX, Some(1))] {
        let accepted = BTreeMap::from([(n(1), (taken, prepared()))]);
        assert_ignored(&cluster, 1, 4, with_body(Phase1b { ballot: ballot(1, Some(4)), accepted }));
    }

    cluster.deliver();
    assert!(cluster.has_committed(3, 1) || cluster.has_aborted(3, 1));
}

/// Acceptors treat the highest ballot like any other. No later ballot exists, and any node that tries to lead
/// one reports that.
#[test]
fn the_last_ballot() {
    use paxos_commit::Body::*;
    let (mut cluster, txn) = begin::<PaxosCommit>(asked(3, 1, &CALL));
    let last = ballot(u64::MAX, Some(2));
    cluster.deliver_kind("Prepare");
    cluster.drop_if(|_| true);
    for acceptor in 1..=3 {
        cluster.hand(2, acceptor, PaxosCommitMessage { txn, body: Phase1a { ballot: last, not_over: None } });
        assert!(cluster.noted(acceptor, &CommitEvent::Promised { txn, ballot: last }));
    }
    cluster.drop_if(|_| true);
    // n4 learns of it, and then has no ballot left.
    cluster.fire_and_deliver(4, "Lead", txn);
    cluster.fire(4, "Lead", txn);
    assert!(cluster.noted(4, &CommitEvent::OutOfBallots { txn }) && cluster.network.is_empty());
    // A participant in doubt would take over, and has promised it.
    cluster.fire(1, "Doubt", txn);
    assert!(cluster.noted(1, &CommitEvent::OutOfBallots { txn }) && cluster.network.is_empty());
    // No node has decided yet. The leader of the highest ballot still can.
    let votes = Votes::from([(n(1), Vote::Aborted), (n(2), Vote::Aborted)]);
    for acceptor in 1..=4 {
        let body = Phase2a { ballot: last, votes: votes.clone(), leader: n(2) };
        cluster.hand(2, acceptor, PaxosCommitMessage { txn, body });
        assert!(cluster.noted(acceptor, &CommitEvent::Accepted { txn, ballot: last, of: n(1) }));
    }
}

/// Three acceptors tolerate one failure. With two failures they wait, and they continue when one acceptor is
/// back.
#[test]
fn more_faults_than_acceptors_for() {
    let mut cluster = Cluster::<PaxosCommit>::new(3);
    let txn = asked(1, 1, &[append(0, 7)]);
    cluster.call(1, 1, 1, &[append(0, 7)]);
    cluster.deliver_kind("Prepare");
    cluster.crash(2);
    cluster.crash(3);
    for _ in 0..3 {
        cluster.deliver();
        cluster.fire(1, "Lead", txn);
        cluster.fire(1, "Doubt", txn);
    }
    cluster.deliver();
    assert!(cluster.responses_to(1, 1).is_empty() && cluster.is_prepared(1, txn));
    cluster.restart(3);
    cluster.fire_and_deliver(1, "Lead", txn);
    assert!(cluster.has_committed(1, 1) && cluster.list(0) == [7]);
}

/// The leader and the acceptors that took a vote know the participants, so a request with other participants
/// is a different transaction. The original call is answered.
#[test]
fn another_command_is_not_led() {
    let (mut cluster, txn) = begin::<PaxosCommit>(asked(3, 1, &CALL));
    cluster.deliver_kind("Prepare");
    cluster.deliver_kind_to("Phase2a", 3);
    cluster.crash(4);
    cluster.fire(1, "Doubt", txn);
    // n1 leads it, and n3 took the votes.
    for via in [1, 3] {
        let on_their_way = cluster.network.len();
        cluster.call(via, 3, 1, &[read(2)]);
        let other = asked(3, 1, &[read(2)]);
        assert!(cluster.noted(via, &CommitEvent::SawCallAgain { txn: other }));
        assert_eq!(cluster.network.len(), on_their_way, "nobody is asked");
    }
    cluster.deliver();
    assert!(cluster.responses_to(3, 1).is_empty());
    cluster.call(1, 3, 1, &[read(2)]);
    assert!(cluster.responses_to(3, 1).is_empty());
    cluster.call_and_deliver(3, 3, 1, &CALL);
    cluster.fire_and_deliver(3, "Lead", txn);
    assert!(cluster.has_committed(3, 1) && cluster.list(0) == [7] && cluster.list(1) == [8]);
}

/// A node that had no part in a transaction cannot restart it once an acceptor has finished it: its client is
/// reusing the number of an earlier call. An acceptor that has promised for one request does not promise for
/// another.
#[test]
fn another_command_does_not_prepare() {
    let (mut cluster, txn) = begin::<PaxosCommit>(asked(3, 1, &CALL));
    let branch = |participants: &[u32], key| {
        let participants = participants.iter().copied().map(n).collect();
        Arc::new(Branch { participants, ops: vec![append(key, 9)] })
    };
    let prepare = |branch| PaxosCommitMessage { txn, body: paxos_commit::Body::Prepare(branch) };
    cluster.deliver_kind("Prepare");
    assert_ignored(&cluster, 3, 1, prepare(branch(&[1, 2], 0)));
    assert_ignored(&cluster, 3, 1, prepare(branch(&[1, 2, 3], 0)));
    cluster.deliver();
    assert_ignored(&cluster, 3, 3, prepare(branch(&[1, 2, 3], 2)));
}
