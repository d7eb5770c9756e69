//! Paxos Commit: acceptors forget finished transactions, which must not be confused with those that they
//! never heard of.
//!
//! An acceptor without state for an old call replies `Outdated { taken_up }`, where `taken_up` counts the
//! outdated transactions that it has joined. A prepared leader echoes that count in `not_over`, and the
//! acceptor joins if the count is still current.
use synod_atomic_commit::{
    Ballot, Close, MicroOp, Past, Protocol, TxnId,
    paxos_commit::{Body, PaxosCommit, PaxosCommitMessage},
};
use synod_protocol::{Effect, Message as _};

use crate::cluster::{BOTH, Cluster, append, asked, n};

/// The first call of client 3, of which n3 alone has a part.
fn first() -> ([MicroOp; 1], TxnId) {
    let ops = [append(2, 7)];
    (ops, asked(3, 1, &ops))
}

/// n3 has promised. Its vote has reached n2, which has told the client that the call committed, and is cut
/// off then. n1 has heard nothing of it but the client's later calls.
fn committed_by_isolated_leader() -> Cluster<PaxosCommit> {
    let (ops, first) = first();
    let mut cluster = Cluster::<PaxosCommit>::new(3);
    cluster.call(2, 3, 1, &ops);
    cluster.deliver_kind("Prepare");
    cluster.lose_kind_to("Phase2a", 1);
    cluster.deliver_kind("Phase2a");
    cluster.deliver_kind("Phase2b");
    cluster.drop_if(|_| true);
    assert!(cluster.has_committed(3, 1) && cluster.is_prepared(3, first));
    cluster.isolate(2);
    make_later_calls(&mut cluster, 1);
    cluster
}

fn let_n3_take_over(cluster: &mut Cluster<PaxosCommit>) {
    cluster.fire_and_deliver(3, "Doubt", first().1);
}

/// A majority is up, but one of its acceptors cannot tell the transaction from a finished one. A prepared
/// participant can.
#[test]
fn a_majority_ends_what_one_of_it_never_heard_of() {
    let mut cluster = committed_by_isolated_leader();
    let_n3_take_over(&mut cluster);
    assert_eq!(cluster.node(3).branches().past(first().1), Past::Closed(Close::Committed));
    assert_eq!(cluster.list(2), [7], "as the client was told");
}

/// A `Phase1a` with `not_over` arrives late, when the transaction is over and forgotten. If the acceptor
/// joined again with an empty state, the committed transaction could be aborted.
#[test]
fn a_late_word_is_not_believed() {
    let mut cluster = committed_by_isolated_leader();
    let_n3_take_over(&mut cluster);
    let first = first().1;
    assert!(cluster.node(1).persistent().is_outdated(first), "taken up, and dropped again");
    let before = cluster.node(1).clone();
    let ballot = Ballot { round: 9, leader: Some(n(3)) };
    let body = Body::Phase1a { ballot, not_over: Some(0) };
    cluster.hand(3, 1, PaxosCommitMessage { txn: first, body });
    assert_eq!(*cluster.node(1), before);
    let reply = &cluster.told.last().expect("it was asked").effects;
    let outdated = PaxosCommitMessage { txn: first, body: Body::Outdated { taken_up: 1 } };
    assert!(reply.contains(&Effect::Send(n(3), outdated)), "{reply:?}");
}

/// Acceptors without state for the transaction decide nothing, however many they are. A prepared leader tells
/// each that it is not over.
#[test]
fn acceptors_that_have_nothing_end_nothing() {
    let txn_id = asked(3, 1, &BOTH);
    let mut cluster = Cluster::<PaxosCommit>::prepared();
    cluster.fire(2, "Doubt", txn_id);
    for from in [1, 3] {
        cluster.hand(from, 2, PaxosCommitMessage { txn: txn_id, body: Body::Outdated { taken_up: 4 } });
        assert!(cluster.is_prepared(2, txn_id));
        let last = cluster.network.last().expect("it answers");
        let is_answer = matches!(last.message.body, Body::Phase1a { not_over: Some(4), .. });
        assert!(is_answer && last.to == n(from), "{last:?}");
    }
}

/// A leader that is not prepared gives up an outdated transaction: the client has made later calls, and waits
/// no more.
#[test]
fn who_has_promised_nothing_leaves_it() {
    let txn_id = asked(3, 1, &BOTH);
    let mut cluster = Cluster::<PaxosCommit>::new(3);
    cluster.call(1, 3, 1, &BOTH);
    assert!(cluster.is_armed(1, "Lead", txn_id));
    cluster.hand(2, 1, PaxosCommitMessage { txn: txn_id, body: Body::Outdated { taken_up: 0 } });
    assert!(!cluster.is_armed(1, "Lead", txn_id) && cluster.node(1).locks().is_empty());
}

/// Commits calls 2 and 3 of the client, which makes its first call outdated at the acceptor `at`.
fn make_later_calls(cluster: &mut Cluster<PaxosCommit>, at: u32) {
    for number in 2..=3 {
        cluster.call_and_deliver(1, 3, number, &[append(0, number as i64)]);
        assert!(cluster.has_committed(3, number));
    }
    assert!(cluster.node(at).persistent().is_outdated(first().1));
}

/// A prepared participant need not ask itself whether it is over. It leads, and remembers what it has begun.
#[test]
fn who_is_prepared_takes_it_up_at_once() {
    let (ops, txn_id) = first();
    let mut cluster = Cluster::<PaxosCommit>::new(3);
    cluster.call(2, 3, 1, &ops);
    cluster.deliver_kind("Prepare");
    cluster.drop_if(|_| true);
    make_later_calls(&mut cluster, 3);
    for round in 1..=2 {
        cluster.fire(3, "Doubt", txn_id);
        let persistent = cluster.node(3).persistent();
        let ballot = Ballot { round, leader: Some(n(3)) };
        assert_eq!((persistent.ballots[&txn_id].promised, persistent.taken_up), (ballot, 1));
        cluster.drop_if(|_| true);
        cluster.reboot(3);
    }
    let_n3_take_over(&mut cluster);
    assert!(!cluster.is_prepared(3, txn_id) && cluster.node(3).persistent().is_outdated(txn_id));
}

/// A node that is not prepared begins no ballot for an outdated transaction: it would not remember the ballot
/// when all is over.
#[test]
fn who_is_not_prepared_begins_nothing_outdated() {
    let (ops, txn_id) = first();
    let mut cluster = Cluster::<PaxosCommit>::new(3);
    cluster.call(2, 3, 1, &ops);
    cluster.drop_if(|_| true);
    make_later_calls(&mut cluster, 2);
    cluster.fire(2, "Lead", txn_id);
    assert!(cluster.network.is_empty() && !cluster.is_armed(2, "Lead", txn_id));
    assert!(cluster.node(2).persistent().is_outdated(txn_id));
}

#[test]
fn a_late_forget_changes_nothing() {
    let mut cluster = committed_by_isolated_leader();
    let_n3_take_over(&mut cluster);
    cluster.call(1, 3, 4, &[append(0, 4)]);
    cluster.deliver_if(|envelope| envelope.message.kind() != "Phase2b");
    let before = cluster.node(1).clone();
    cluster.hand(3, 1, PaxosCommitMessage { txn: first().1, body: Body::Forget });
    assert_eq!(*cluster.node(1), before);
}
