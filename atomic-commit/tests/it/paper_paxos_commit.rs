//! Paxos Commit: one test per claim of Gray & Lamport (2006).
use synod_atomic_commit::{
    Ballot, Branch, CommitEvent, Decision, Protocol,
    paxos_commit::{Body, PaxosCommit, PaxosCommitMessage},
};

use crate::cluster::{BOTH, Cluster, append, asked, n, read};

const TXN: fn() -> synod_atomic_commit::TxnId = || asked(3, 1, &BOTH);

/// "The transaction commits if and only if each instance chooses Prepared." §4
#[test]
fn all_prepared_commits() {
    let mut cluster = Cluster::<PaxosCommit>::prepared();
    cluster.deliver();
    assert!(cluster.has_committed(3, 1));
    assert_eq!((cluster.list(1), cluster.list(2)), (vec![7], vec![7]));
}

/// One instance that chooses Aborted aborts it. §4
#[test]
fn one_aborted_aborts() {
    let mut cluster = Cluster::<PaxosCommit>::new(3);
    cluster.call(2, 1, 1, &[append(2, 5)]);
    cluster.deliver_kind("Prepare");
    cluster.call_and_deliver(1, 3, 1, &BOTH);
    assert!(cluster.has_aborted(3, 1) && cluster.has_committed(1, 1));
    assert_eq!((cluster.list(1), cluster.list(2)), (vec![], vec![5]));
}

/// A majority of the acceptors is enough. §4
#[test]
fn a_majority_is_enough() {
    let mut cluster = Cluster::<PaxosCommit>::prepared();
    cluster.lose_kind_to("Phase2a", 3);
    cluster.deliver();
    assert!(cluster.has_committed(3, 1));
}

/// A minority is not enough: one acceptor alone decides nothing.
#[test]
fn a_minority_is_not() {
    let mut cluster = Cluster::<PaxosCommit>::prepared();
    cluster.lose_kind_to("Phase2a", 3);
    cluster.lose_kind_to("Phase2a", 2);
    cluster.deliver();
    assert!(!cluster.has_committed(3, 1) && !cluster.has_aborted(3, 1));
}

/// No single crash blocks it: whichever node dies, and whenever, the others terminate. §1
#[test]
fn no_single_crash_blocks() {
    for dead in [1, 2, 3] {
        for delivered in 0..20 {
            let mut cluster = Cluster::<PaxosCommit>::new(3);
            cluster.call(1, 3, 1, &BOTH);
            for _ in 0..delivered {
                cluster.deliver_oldest();
            }
            cluster.crash(dead);
            cluster.deliver();
            for id in (1..=3).filter(|id| *id != dead) {
                if cluster.is_prepared(id, TXN()) {
                    cluster.fire_and_deliver(id, "Doubt", TXN());
                }
                assert!(!cluster.is_prepared(id, TXN()), "n{id} waits, with n{dead} dead after {delivered}");
            }
        }
    }
}

/// "If … no value could have been chosen, the leader is free": it proposes Aborted for a participant that has
/// not voted. §4
#[test]
fn a_silent_participant_is_aborted() {
    let mut cluster = Cluster::<PaxosCommit>::new(3);
    cluster.call(1, 3, 1, &BOTH);
    cluster.lose_kind_to("Prepare", 3);
    cluster.deliver();
    cluster.fire_and_deliver(1, "Lead", TXN());
    assert!(cluster.has_aborted(3, 1));
    assert!(cluster.noted(2, &CommitEvent::Learned { txn: TXN(), decision: Decision::Abort }));
}

/// What may have been chosen is proposed again, so two leaders decide alike. §3
#[test]
fn two_leaders_decide_alike() {
    let mut cluster = Cluster::<PaxosCommit>::prepared();
    cluster.deliver_kind("Phase2a");
    // The leader's answers are lost, and both participants lead at once.
    cluster.drop_if(|_| true);
    cluster.fire(2, "Doubt", TXN());
    cluster.fire(3, "Doubt", TXN());
    cluster.deliver();
    for id in [2, 3] {
        let learned = CommitEvent::Learned { txn: TXN(), decision: Decision::Commit };
        assert!(cluster.noted(id, &learned) || !cluster.is_prepared(id, TXN()));
    }
    assert_eq!((cluster.list(1), cluster.list(2)), (vec![7], vec![7]));
}

/// An acceptor that promised accepts nothing in an earlier ballot, also after a crash. §3
#[test]
fn promises_are_kept() {
    let mut cluster = Cluster::<PaxosCommit>::prepared();
    let ballot = Ballot::ZERO.next(n(2)).expect("there are more");
    let body = Body::Phase1a { ballot, not_over: None };
    cluster.hand(2, 3, PaxosCommitMessage { txn: TXN(), body });
    cluster.reboot(3);
    cluster.deliver_kind_to("Phase2a", 3);
    let ballots = &cluster.node(3).persistent().ballots[&TXN()];
    assert_eq!((ballots.promised, ballots.accepted.len()), (ballot, 0));
}

/// A client that retries at another node gets the result of the call's only execution.
#[test]
fn any_node_answers() {
    let mut cluster = Cluster::<PaxosCommit>::prepared();
    cluster.deliver_kind("Phase2a");
    cluster.crash(1);
    cluster.drop_if(|_| true);
    cluster.call_and_deliver(3, 3, 1, &BOTH);
    assert!(cluster.has_committed(3, 1), "both are up and repeat their votes");
    assert_eq!((cluster.list(1), cluster.list(2)), (vec![7], vec![7]));
}

/// The same when all is over: acceptors keep a client's latest transaction, with what its reads saw.
#[test]
fn the_latest_call_is_remembered() {
    let mut cluster = Cluster::<PaxosCommit>::new(3);
    cluster.call_and_deliver(1, 3, 1, &[append(1, 7), read(1)]);
    cluster.call_and_deliver(2, 3, 1, &[append(1, 7), read(1)]);
    cluster.fire_and_deliver(2, "Lead", asked(3, 1, &[append(1, 7), read(1)]));
    let reply = cluster.responses_to(3, 1);
    assert_eq!((reply.len(), reply[0] == reply[1]), (2, true));
    assert_eq!(cluster.list(1), [7]);
}

/// Acceptors drop a client's earlier transaction once every participant has its decision. A retry of that
/// call gets no response.
#[test]
fn earlier_calls_are_forgotten() {
    let mut cluster = Cluster::<PaxosCommit>::prepared();
    cluster.deliver();
    cluster.call_and_deliver(1, 3, 2, &[append(1, 8)]);
    assert!((1..=3).all(|id| !cluster.node(id).persistent().ballots.contains_key(&TXN())));
    cluster.call(2, 3, 1, &BOTH);
    assert!(cluster.noted(2, &CommitEvent::SawCallAgain { txn: TXN() }) && cluster.network.is_empty());
    assert_eq!(cluster.responses_to(3, 1).len(), 1);
    // Different operations under the forgotten call number are not prepared either, so they take no locks.
    let other = [append(0, 9), append(1, 9)];
    let participants = [n(1), n(2)].into();
    let branch = Branch { participants, ops: vec![append(0, 9)] };
    let message = PaxosCommitMessage { txn: asked(3, 1, &other), body: Body::Prepare(branch.into()) };
    cluster.hand(3, 1, message);
    cluster.call_and_deliver(3, 3, 1, &other);
    assert!(cluster.ids().all(|id| cluster.node(id).locks().is_empty()));
    assert_eq!(cluster.list(1), [7, 8]);
}
