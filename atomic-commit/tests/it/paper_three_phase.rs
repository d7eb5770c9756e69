//! Three-phase commit: one test per claim of Bernstein, Hadzilacos & Goodman (1987), §7.5.
use synod_atomic_commit::{
    CommitEvent, Decision, Key, MicroOp, Protocol,
    three_phase::{Body, ThreePhase, ThreePhaseMessage, Timer},
};
use synod_protocol::Effect;

use crate::cluster::{BOTH, Cluster, n, txn};

/// The node that took over collects the others' states, and concludes at its timeout.
fn finish(cluster: &mut Cluster<ThreePhase>, id: u32) {
    let txn_id = txn(3, 1, 0);
    cluster.fire_and_deliver(id, "Doubt", txn_id);
    while cluster.is_armed(id, "Conclude", txn_id) {
        cluster.fire_and_deliver(id, "Conclude", txn_id);
    }
}

/// Without failures, all yes commits.
#[test]
fn all_yes_commits() {
    let mut cluster = Cluster::<ThreePhase>::prepared();
    cluster.deliver();
    assert!(cluster.has_committed(3, 1));
    assert_eq!((cluster.list(1), cluster.list(2)), (vec![7], vec![7]));
    assert!(cluster.node(1).persistent().begun.is_empty());
}

/// A coordinator that is no participant has nothing to refuse. This holds also when it has forgotten a
/// transaction that it decided, and another node tells it the decision.
#[test]
fn who_has_forgotten_refuses_nothing() {
    let mut cluster = Cluster::<ThreePhase>::prepared();
    cluster.fire_and_deliver(1, "Patience", txn(3, 1, 0));
    assert!(cluster.has_aborted(3, 1) && cluster.node(1).persistent().begun.is_empty());
    let before = cluster.node(1).clone();
    cluster.hand(2, 1, ThreePhaseMessage { txn: txn(3, 1, 0), body: Body::Abort });
    assert!(cluster.noted(1, &CommitEvent::IgnoredStale { txn: txn(3, 1, 0) }));
    assert_eq!(*cluster.node(1), before);
}

/// No node commits while any node that is up is uncertain: the coordinator waits for all to be pre-committed.
#[test]
fn nobody_commits_before_all_know() {
    let mut cluster = Cluster::<ThreePhase>::prepared();
    cluster.deliver_kind("VoteYes");
    cluster.deliver_kind_to("PreCommit", 2);
    cluster.deliver_kind("PreAck");
    assert!(!cluster.has_committed(3, 1) && cluster.network.iter().all(|sent| sent.to == n(3)));
}

/// Uncertain participants whose coordinator crashed abort, without waiting for it.
#[test]
fn the_uncertain_abort_without_their_coordinator() {
    let mut cluster = Cluster::<ThreePhase>::prepared();
    cluster.crash(1);
    cluster.deliver();
    finish(&mut cluster, 2);
    for id in [2, 3] {
        assert!(cluster.noted(id, &CommitEvent::Learned { txn: txn(3, 1, 0), decision: Decision::Abort }));
    }
}

/// One that is pre-committed among them makes them commit.
#[test]
fn one_that_knows_makes_all_commit() {
    let mut cluster = Cluster::<ThreePhase>::prepared();
    cluster.deliver_kind("VoteYes");
    cluster.deliver_kind_to("PreCommit", 3);
    cluster.crash(1);
    cluster.deliver_if(|sent| sent.to != n(2));
    cluster.drop_if(|_| true);
    // The uncertain one takes over, and learns of the other.
    finish(&mut cluster, 2);
    assert_eq!((cluster.list(1), cluster.list(2)), (vec![7], vec![7]));
}

/// The second to take over finishes what the first began.
#[test]
fn who_takes_over_may_crash_too() {
    let mut cluster = Cluster::<ThreePhase>::new(4);
    // c4 is at home at n1; k1, k2, k3 are held by n2, n3, n4.
    let ops = [1, 2, 3].map(|key| MicroOp::Append { key: Key(key), value: 7 });
    cluster.call(1, 4, 1, &ops);
    cluster.deliver_kind("Prepare");
    cluster.deliver_kind("VoteYes");
    cluster.deliver_kind_to("PreCommit", 2);
    cluster.crash(1);
    cluster.drop_if(|_| true);
    let txn_id = txn(4, 1, 0);
    cluster.fire_and_deliver(2, "Doubt", txn_id);
    cluster.fire(2, "Conclude", txn_id);
    cluster.deliver_kind_to("PreCommit", 3);
    cluster.crash(2);
    cluster.drop_if(|_| true);
    cluster.fire_and_deliver(4, "Doubt", txn_id);
    cluster.fire_and_deliver(4, "Conclude", txn_id);
    cluster.fire_and_deliver(4, "Conclude", txn_id);
    assert_eq!((cluster.list(2), cluster.list(3)), (vec![7], vec![7]));
    // A restarted participant is sent the decision.
    cluster.restart(2);
    cluster.fire_and_deliver(2, "Doubt", txn_id);
    assert_eq!(cluster.list(1), [7]);
}

/// A restarted node does not count when the others decide, and learns their decision.
#[test]
fn a_node_that_was_down_learns_the_decision() {
    let mut cluster = Cluster::<ThreePhase>::prepared();
    cluster.deliver_kind("VoteYes");
    cluster.deliver_kind_to("PreCommit", 2);
    cluster.crash(1);
    cluster.crash(2);
    cluster.drop_if(|_| true);
    cluster.restart(2);
    // n2 is pre-committed, and was down: n3, which was not, is uncertain and aborts.
    finish(&mut cluster, 3);
    cluster.deliver();
    assert!(cluster.noted(2, &CommitEvent::Learned { txn: txn(3, 1, 0), decision: Decision::Abort }));
}

/// A restarted node keeps asking until it gets the decision. It does not take over, so its requests do not
/// reset the others' timeouts. Those of a node that took over do.
#[test]
fn who_was_down_puts_off_nobody() {
    let waits = |was_down| {
        let mut cluster = Cluster::<ThreePhase>::prepared();
        let message = ThreePhaseMessage { txn: txn(3, 1, 0), body: Body::AskState { was_down } };
        cluster.hand(2, 3, message);
        let done = cluster.told.last().expect("it was asked");
        done.effects.iter().any(|effect| matches!(effect, Effect::SetTimer(Timer::Doubt(_), _)))
    };
    assert!(waits(false) && !waits(true));
}

/// After a total failure the last to come back completes the picture: what was pre-committed anywhere
/// commits.
#[test]
fn after_a_total_failure_all_must_be_back() {
    let mut cluster = Cluster::<ThreePhase>::prepared();
    cluster.deliver_kind("VoteYes");
    for id in [1, 2, 3] {
        cluster.crash(id);
    }
    cluster.drop_if(|_| true);
    cluster.restart(2);
    cluster.restart(3);
    finish_once(&mut cluster, 2);
    assert!(cluster.is_prepared(2, txn(3, 1, 0)), "n1 may have committed");
    cluster.restart(1);
    finish_once(&mut cluster, 2);
    cluster.deliver();
    // n1 had written that all voted yes.
    assert_eq!((cluster.list(1), cluster.list(2)), (vec![7], vec![7]));
}

/// Lets the node ask for the others' states and conclude once, which may leave the transaction undecided.
fn finish_once(cluster: &mut Cluster<ThreePhase>, id: u32) {
    cluster.fire_and_deliver(id, "Doubt", txn(3, 1, 0));
    if cluster.is_armed(id, "Conclude", txn(3, 1, 0)) {
        cluster.fire_and_deliver(id, "Conclude", txn(3, 1, 0));
    }
}

/// A coordinator that comes back does not begin a call again that others may have finished, and tells the
/// client what they did.
#[test]
fn a_call_is_not_begun_twice() {
    let mut cluster = Cluster::<ThreePhase>::prepared();
    cluster.deliver_kind("VoteYes");
    cluster.deliver_kind("PreCommit");
    cluster.crash(1);
    cluster.drop_if(|_| true);
    finish(&mut cluster, 2);
    cluster.restart(1);
    cluster.call(1, 3, 1, &BOTH);
    assert!(cluster.responses_to(3, 1).is_empty(), "n1 does not know yet");
    cluster.fire_and_deliver(1, "Doubt", txn(3, 1, 0));
    assert!(cluster.has_committed(3, 1));
    assert_eq!(cluster.list(1), [7]);
}

/// A client gives a call up and goes on to the next. n3 was down when the first was begun; n1 and n2 were
/// down since, so that only all of them together can end it. Had n3 ended the next by then, it could not say
/// any more that it never voted on the first, and n2 would keep its lock forever.
#[test]
fn a_later_call_waits_until_the_earlier_is_decided() {
    let first = txn(3, 1, 0);
    let next = txn(3, 2, 0);
    let mut cluster = Cluster::<ThreePhase>::new(3);
    cluster.crash(3);
    cluster.call_and_deliver(1, 3, 1, &BOTH);
    assert!(cluster.is_prepared(2, first));
    for id in [1, 2] {
        cluster.reboot(id);
    }
    cluster.restart(3);
    let ops = [MicroOp::Append { key: Key(2), value: 8 }];
    cluster.call_and_deliver(1, 3, 2, &ops);
    finish_once(&mut cluster, 2);
    cluster.deliver();
    assert!(
        cluster.ids().all(|id| cluster.node(id).locks().is_empty()),
        "all are back, and nobody is in doubt"
    );
    assert!(
        cluster.noted(1, &CommitEvent::PutOff { txn: next, open: first })
            && cluster.responses_to(3, 2).is_empty()
    );
    cluster.call_and_deliver(1, 3, 2, &ops);
    assert!(cluster.has_committed(3, 2));
    assert_eq!((cluster.list(1), cluster.list(2)), (vec![], vec![8]));
}

/// "3PC … is not resilient to communication failures": with a partition two sides decide differently. §7.5
#[test]
fn a_partition_breaks_it() {
    let mut cluster = Cluster::<ThreePhase>::prepared();
    cluster.expect_violations();
    cluster.deliver_kind("VoteYes");
    cluster.deliver_kind_to("PreCommit", 2);
    cluster.isolate(3);
    cluster.deliver();
    cluster.fire_and_deliver(1, "Patience", txn(3, 1, 0));
    finish(&mut cluster, 3);
    assert_eq!((cluster.list(1), cluster.list(2)), (vec![7], vec![]));
    assert_eq!(cluster.take_violations()[0].property, "AC1 Agreement");
}
