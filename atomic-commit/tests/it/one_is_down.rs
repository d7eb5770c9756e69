//! A participant that is down costs its coordinators few messages, however many decisions it misses.
use synod_atomic_commit::{
    CommitEvent, Protocol, TxnId, paxos_commit::PaxosCommit, three_phase::ThreePhase, two_phase::TwoPhase,
};

use crate::cluster::{Cluster, append};

const CALLS: u64 = 100;

/// Client 3 makes `CALLS` calls at its coordinator n1. Each needs n2 and n3, and aborts on a timeout because
/// n3 is down.
fn without_n3<P: Protocol>() -> Cluster<P> {
    let mut cluster = Cluster::<P>::new(3);
    cluster.crash(3);
    for number in 1..=CALLS {
        cluster.call_and_deliver(1, 3, number, &[append(1, number as i64), append(2, number as i64)]);
        while !cluster.has_aborted(3, number) {
            for run in cluster.runs_of(3, number) {
                for timeout in ["Votes", "Patience", "Lead"] {
                    if cluster.is_armed(1, timeout, run) {
                        cluster.fire_and_deliver(1, timeout, run);
                    }
                }
            }
        }
    }
    cluster
}

/// Resends each pending decision once, and returns the number of messages.
fn resend<P: Protocol>(cluster: &mut Cluster<P>) -> usize {
    let all: Vec<TxnId> = (1..=CALLS).flat_map(|number| cluster.runs_of(3, number)).collect();
    let mut sent = 0;
    for run in all {
        if cluster.is_armed(1, "Resend", run) {
            cluster.fire(1, "Resend", run);
            sent += cluster.network.len();
            cluster.deliver();
        }
    }
    sent
}

fn is_reminded_of_one<P: Protocol>() {
    let mut cluster = without_n3::<P>();
    for _ in 0..5 {
        let sent = resend(&mut cluster);
        assert!(sent <= 1, "{}: {sent} messages to one that is down, after {CALLS} calls", P::NAME);
    }
    cluster.restart(3);
    let before = cluster.events().len();
    for _ in 0..3 {
        resend(&mut cluster);
    }
    assert_eq!(cluster.node(1).view().unacknowledged, 0, "{}: it is told all when it is back", P::NAME);
    let again = |event: &CommitEvent| matches!(event, CommitEvent::SentAgain { .. });
    let again = cluster.events().into_iter().skip(before).filter(|(_, event)| again(event)).count() as u64;
    assert!(again <= CALLS + 3, "{}: {again} reminders of {CALLS} decisions", P::NAME);
}

#[test]
fn one_that_is_down_is_reminded_of_one_decision() {
    is_reminded_of_one::<TwoPhase>();
    is_reminded_of_one::<ThreePhase>();
    is_reminded_of_one::<PaxosCommit>();
}

/// A restarted participant can commit a new transaction before it has acknowledged the decisions that it
/// missed. This is why a coordinator does not abort at once if a participant has been silent.
fn takes_part_as_soon_as_it_is_back<P: Protocol>() {
    let mut cluster = without_n3::<P>();
    resend(&mut cluster);
    cluster.restart(3);
    cluster.call_and_deliver(1, 3, CALLS + 1, &[append(1, -1), append(2, -1)]);
    assert!(cluster.has_committed(3, CALLS + 1), "{}: all are up, and want to commit", P::NAME);
}

#[test]
fn one_that_is_back_takes_part_at_once() {
    takes_part_as_soon_as_it_is_back::<TwoPhase>();
    takes_part_as_soon_as_it_is_back::<ThreePhase>();
    takes_part_as_soon_as_it_is_back::<PaxosCommit>();
}

fn refuses_long_transactions_beyond_its_limit<P: Protocol>() {
    let mut cluster = Cluster::<P>::new(3);
    let ops = vec![append(2, 1); 100_000];
    // All these clients have n1 as their coordinator, and nothing is delivered.
    for client in 1..=10 {
        cluster.call(1, 3 * client, 1, &ops);
    }
    let begun = cluster.events().into_iter().filter(|(_, event)| matches!(event, CommitEvent::Began { .. }));
    assert_eq!(begun.count(), 7, "each has 2.4 MB");
}

#[test]
fn a_coordinator_holds_sixteen_mebibytes_of_undecided_transactions() {
    refuses_long_transactions_beyond_its_limit::<TwoPhase>();
    refuses_long_transactions_beyond_its_limit::<ThreePhase>();
    refuses_long_transactions_beyond_its_limit::<PaxosCommit>();
}
