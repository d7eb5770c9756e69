//! Two-phase commit with presumed abort: one test per claim. Sections are those of Bernstein, Hadzilacos &
//! Goodman (1987), chapter 7, unless it says otherwise.
use synod_atomic_commit::{
    CommitEvent, Decision, Response,
    two_phase::{Body, TwoPhase, TwoPhaseMessage},
};
use synod_protocol::Answer;

use crate::cluster::{BOTH, Cluster, append, n, read, txn};

/// If all vote yes and nothing fails, the decision is to commit. §7.3
#[test]
fn all_yes_commits() {
    let mut cluster = Cluster::<TwoPhase>::prepared();
    cluster.deliver();
    assert!(cluster.has_committed(3, 1));
    assert_eq!((cluster.list(1), cluster.list(2)), (vec![7], vec![7]));
}

/// One no is enough to abort, and nothing of the transaction is seen anywhere. §7.3
#[test]
fn one_no_aborts() {
    let mut cluster = Cluster::<TwoPhase>::new(3);
    cluster.call(2, 1, 1, &[append(2, 5)]);
    cluster.deliver_kind("Prepare");
    cluster.call_and_deliver(1, 3, 1, &BOTH);
    assert!(cluster.has_aborted(3, 1), "k2 was locked by c1");
    assert_eq!((cluster.list(1), cluster.list(2)), (vec![], vec![5]));
}

/// A coordinator that hears nothing from a participant aborts. §7.4
#[test]
fn silence_is_a_no() {
    let mut cluster = Cluster::<TwoPhase>::new(3);
    cluster.call(1, 3, 1, &BOTH);
    cluster.lose_kind_to("Prepare", 3);
    cluster.deliver();
    assert!(!cluster.has_aborted(3, 1));
    cluster.fire_and_deliver(1, "Votes", txn(3, 1, 1));
    assert!(cluster.has_aborted(3, 1) && !cluster.is_prepared(2, txn(3, 1, 1)));
}

/// A participant keeps its prepared branch and its locks across a crash. §7.4
#[test]
fn a_promise_survives_a_crash() {
    let mut cluster = Cluster::<TwoPhase>::prepared();
    cluster.reboot(2);
    assert!(cluster.is_prepared(2, txn(3, 1, 1)));
    cluster.call(2, 1, 1, &[read(1)]);
    cluster.deliver_if(|sent| sent.message.txn == txn(1, 1, 2));
    assert!(cluster.has_aborted(1, 1), "the lock on k1 was not taken anew");
    cluster.deliver();
    assert_eq!(cluster.list(1), [7]);
}

/// A participant in doubt decides nothing, however long it waits and whichever nodes it asks. §7.4
#[test]
fn doubt_decides_nothing() {
    let mut cluster = Cluster::<TwoPhase>::prepared();
    cluster.crash(1);
    for _ in 0..5 {
        cluster.fire(2, "Doubt", txn(3, 1, 1));
        cluster.fire(3, "Doubt", txn(3, 1, 1));
        cluster.deliver();
    }
    assert!(cluster.is_prepared(2, txn(3, 1, 1)) && cluster.is_prepared(3, txn(3, 1, 1)));
}

/// Two-phase commit blocks, and ends when its coordinator comes back. §7.4
#[test]
fn blocking_ends_with_the_coordinator() {
    let mut cluster = Cluster::<TwoPhase>::prepared();
    cluster.crash(1);
    cluster.deliver();
    cluster.restart(1);
    cluster.fire(2, "Doubt", txn(3, 1, 1));
    cluster.fire(3, "Doubt", txn(3, 1, 1));
    cluster.deliver();
    assert!(!cluster.is_prepared(2, txn(3, 1, 1)) && !cluster.is_prepared(3, txn(3, 1, 1)));
}

/// No record is written at the beginning, none for participants that abort, and no abort is acknowledged.
/// (Mohan, Lindsay & Obermarck 1986, §3)
#[test]
fn aborts_are_presumed() {
    let mut cluster = Cluster::<TwoPhase>::prepared();
    cluster.crash(1);
    cluster.drop_if(|_| true);
    cluster.restart(1);
    assert!(cluster.node(1).persistent().committed.is_empty());
    cluster.fire_and_deliver(2, "Doubt", txn(3, 1, 1));
    assert!(cluster.noted(1, &CommitEvent::Presumed { txn: txn(3, 1, 1), to: n(2) }));
    assert!(cluster.noted(2, &CommitEvent::Learned { txn: txn(3, 1, 1), decision: Decision::Abort }));
    assert_eq!(cluster.deliver_kind("Ack"), 0);
}

/// The commit record is kept until every participant has acknowledged, over any crash. (Mohan, Lindsay &
/// Obermarck 1986, §3)
#[test]
fn a_commit_is_kept_until_all_have_it() {
    let mut cluster = Cluster::<TwoPhase>::prepared();
    cluster.deliver_kind("VoteYes");
    cluster.lose_kind_to("Commit", 3);
    cluster.deliver();
    cluster.reboot(1);
    assert!(cluster.node(1).persistent().committed.contains_key(&txn(3, 1, 1)));
    cluster.fire_and_deliver(1, "Resend", txn(3, 1, 1));
    assert_eq!(cluster.list(2), [7]);
    assert!(cluster.node(1).persistent().committed.is_empty(), "everybody has it: it can be forgotten");
}

/// A repeated request prepares nothing twice, and a repeated commit appends nothing twice.
#[test]
fn repeated_messages_change_nothing() {
    let mut cluster = Cluster::<TwoPhase>::new(3);
    cluster.call(1, 3, 1, &BOTH);
    let prepare = cluster.network[0].clone();
    cluster.deliver_kind("Prepare");
    cluster.deliver_kind("VoteYes");
    let commit = TwoPhaseMessage { txn: txn(3, 1, 1), body: Body::Commit };
    cluster.deliver();
    cluster.hand(1, 2, prepare.message);
    cluster.hand(1, 2, commit);
    assert!(!cluster.is_prepared(2, txn(3, 1, 1)));
    assert_eq!(cluster.list(1), [7]);
}

/// A call that was answered is answered alike, also after a crash; one that was aborted is not run again.
#[test]
fn answers_are_kept() {
    let mut cluster = Cluster::<TwoPhase>::prepared();
    cluster.deliver();
    cluster.call(2, 1, 1, &[append(1, 8)]);
    cluster.drop_if(|_| true);
    cluster.fire_and_deliver(2, "Votes", txn(1, 1, 1));
    cluster.crash(1);
    cluster.crash(2);
    cluster.restart(1);
    cluster.restart(2);
    cluster.call(1, 3, 1, &BOTH);
    cluster.call(2, 1, 1, &[append(1, 8)]);
    cluster.deliver();
    assert_eq!(cluster.responses_to(3, 1).len(), 2);
    assert!(cluster.has_committed(3, 1) && cluster.has_aborted(1, 1) && !cluster.has_committed(1, 1));
    assert_eq!(cluster.list(1), [7]);
}

/// A read sees what its own transaction appended before it, and not what it appends later.
#[test]
fn reads_see_their_own_appends() {
    let mut cluster = Cluster::<TwoPhase>::new(3);
    cluster.call_and_deliver(1, 3, 1, &[append(1, 1), read(1), append(1, 2), read(2), read(1)]);
    let reads = [vec![1], vec![], vec![1, 2]].map(Into::into).into();
    assert_eq!(cluster.responses_to(3, 1), [&Answer::Done(Response::Committed { reads })]);
}

/// Readers share a lock, which excludes appends.
#[test]
fn readers_share() {
    let mut cluster = Cluster::<TwoPhase>::new(3);
    cluster.call(1, 3, 1, &[read(1)]);
    cluster.call(2, 1, 1, &[read(1)]);
    cluster.call(3, 2, 1, &[append(1, 9)]);
    cluster.deliver_kind("Prepare");
    cluster.deliver();
    assert!(cluster.has_committed(3, 1) && cluster.has_committed(1, 1) && cluster.has_aborted(2, 1));
}

/// A call is redirected to its client's home.
#[test]
fn a_call_is_redirected() {
    let mut cluster = Cluster::<TwoPhase>::new(3);
    cluster.call(2, 3, 1, &BOTH);
    assert_eq!(cluster.responses_to(3, 1), [&Answer::Elsewhere(Some(n(1)))]);
    assert!(cluster.network.is_empty());
}

/// A question that arrives after the commit is forgotten is answered with an abort, which finds no
/// participant prepared.
#[test]
fn a_late_presumed_abort_undoes_nothing() {
    let mut cluster = Cluster::<TwoPhase>::prepared();
    cluster.deliver();
    cluster.hand(2, 1, TwoPhaseMessage { txn: txn(3, 1, 1), body: Body::Inquire });
    assert_eq!(cluster.deliver_kind("Abort"), 1);
    assert!(!cluster.noted(2, &CommitEvent::Learned { txn: txn(3, 1, 1), decision: Decision::Abort }));
    assert_eq!(cluster.list(1), [7]);
}
