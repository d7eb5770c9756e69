//! One test for each claim of Corbett et al. (2012), and for each bug of its successors that two servers can
//! show.
//!
//! Each server is a group: n1 holds the lists `X` and `Z`, and n2 holds `Y`. Clocks start at 100 ms with an
//! uncertainty of 7 ms, so `latest` starts at 107 ms. The group of the first appended key coordinates a
//! transaction.
use synod_protocol::{Answer, Caller, ClientId, Effect, Message as _, NodeId};
use synod_transactions::spanner::{
    Clock, Config, Refusal, Request, Response, Snapshot, SpannerEvent, SpannerMessage, Timer, Timestamp,
};

use super::{Cluster, X, Y, Z, advance_micros, cluster, ms, prepared, result_of, settle, txn};

fn lists(cluster: &Cluster, caller: Caller) -> Option<Vec<Vec<i64>>> {
    result_of(cluster, caller).map(|(_, lists)| lists)
}

/// The coordinator picks `TT.now().latest`, and withholds the outcome until `earliest` is greater. Its timer
/// may fire too early (§4.1.2).
#[test]
fn a_commit_is_hidden_until_its_timestamp_has_passed() {
    let mut cluster = cluster(Config::new(2));
    let write = cluster.call(1, 1, 1, txn(&[], &[(X, 1), (Y, 2)]));
    cluster.deliver();
    let waiting = prepared(&cluster, 1);
    advance_micros(&mut cluster, 14_000);
    cluster.fire(1, Timer::CommitWait(waiting));
    cluster.fire(2, Timer::Vote(waiting));
    let read = cluster.call(2, 2, 1, txn(&[X, Y], &[]));
    cluster.deliver();
    assert_eq!(
        (result_of(&cluster, write), result_of(&cluster, read)),
        (None, None),
        "earliest equals the timestamp"
    );
    assert_eq!(prepared(&cluster, 2), waiting, "the participant is not told either");

    advance_micros(&mut cluster, 1);
    cluster.fire(1, Timer::CommitWait(waiting));
    cluster.deliver();
    assert_eq!(result_of(&cluster, write), Some((ms(107), vec![])));
    assert_eq!(result_of(&cluster, read), Some((ms(121), vec![vec![1], vec![2]])));
}

#[test]
fn a_coordinator_that_reboots_goes_on_waiting() {
    let mut cluster = cluster(Config::new(2));
    let write = cluster.call(2, 1, 1, txn(&[], &[(X, 1)]));
    cluster.deliver();
    cluster.crash(1);
    cluster.restart(1);
    cluster.deliver();
    assert_eq!(result_of(&cluster, write), None);
    settle(&mut cluster);
    assert_eq!(result_of(&cluster, write), Some((ms(107), vec![])));
}

/// A read raises the floor permanently, and the commit timestamp is no less than any prepare timestamp
/// (§4.1.3, §4.2.1).
#[test]
fn nothing_commits_below_a_read_that_was_served() {
    let mut cluster = cluster(Config::new(2));
    let write = cluster.call(1, 1, 1, txn(&[], &[(X, 1), (Y, 2)]));
    cluster.deliver_link(1, 1);
    advance_micros(&mut cluster, 5_000);
    let read = cluster.call(2, 2, 1, txn(&[Y], &[]));
    cluster.deliver_link(2, 2);
    assert_eq!(result_of(&cluster, read), Some((ms(112), vec![vec![]])));
    cluster.crash(2);
    cluster.restart(2);
    settle(&mut cluster);
    assert_eq!(result_of(&cluster, write), Some((ms(112).next(), vec![])));
}

/// A read-only transaction takes no locks, and waits only for a writer of its own keys (§4.1, §4.2.4).
#[test]
fn a_read_of_other_keys_passes_a_commit_wait() {
    let mut cluster = cluster(Config::new(2));
    cluster.call(1, 1, 1, txn(&[], &[(X, 1)]));
    cluster.deliver();
    let read = cluster.call(1, 2, 1, txn(&[Z], &[]));
    cluster.deliver();
    assert_eq!(lists(&cluster, read), Some(vec![vec![]]));
    assert_eq!(cluster.node(1).locks().count(), 0);
}

#[test]
fn a_snapshot_reads_the_past() {
    let mut cluster = cluster(Config::new(2));
    for number in 1..=2 {
        cluster.call(1, 1, number, txn(&[], &[(X, number as i64)]));
        settle(&mut cluster);
    }
    for (number, at, list) in [(1, ms(107).previous(), vec![]), (2, ms(107), vec![1])] {
        let read = cluster.call(2, 2, number, Request::Snapshot { reads: vec![X], at });
        cluster.deliver();
        assert_eq!(result_of(&cluster, read), Some((at, vec![list])));
    }
}

/// Each transaction prepares in one group, and needs a lock of the other one at its coordinator. The older
/// one wins (§4.2.1).
#[test]
fn wound_wait_resolves_a_deadlock_of_prepared_transactions() {
    let mut cluster = cluster(Config::new(2));
    let older = cluster.call(1, 1, 1, txn(&[], &[(X, 1), (Y, 1)]));
    advance_micros(&mut cluster, 1);
    let younger = cluster.call(2, 2, 1, txn(&[X], &[(Y, 2), (X, 2)]));
    cluster.deliver_one(|it| it.message.kind() == "Read");
    cluster.deliver_one(|it| it.message.kind() == "Values");
    cluster.deliver_link(2, 1);
    cluster.deliver_link(1, 2);
    assert_eq!([1, 2].map(|id| prepared(&cluster, id).call.client.0), [2, 1]);
    settle(&mut cluster);
    assert_eq!((lists(&cluster, older), lists(&cluster, younger)), (Some(vec![]), Some(vec![vec![1]])));
}

#[test]
fn a_younger_writer_waits_for_a_read_lock() {
    let mut cluster = cluster(Config::new(2));
    let older = cluster.call(2, 1, 1, txn(&[X], &[(Y, 1)]));
    cluster.deliver_link(2, 1);
    advance_micros(&mut cluster, 1);
    cluster.call(1, 2, 1, txn(&[], &[(X, 2)]));
    cluster.deliver_link(1, 1);
    assert!(cluster.node(1).group().prepared.is_empty());
    settle(&mut cluster);
    assert_eq!(lists(&cluster, older), Some(vec![vec![]]));
}

#[test]
fn a_transaction_reads_again_if_a_crash_has_let_a_writer_past_its_read_lock() {
    let mut cluster = cluster(Config::new(2));
    let reader = cluster.call(2, 1, 1, txn(&[X], &[(Y, 1)]));
    cluster.deliver_link(2, 1);
    cluster.crash(1);
    cluster.restart(1);
    cluster.call(1, 2, 1, txn(&[], &[(X, 2)]));
    cluster.deliver_link(1, 1);
    settle(&mut cluster);
    assert_eq!(lists(&cluster, reader), Some(vec![vec![2]]));
}

#[test]
fn a_call_that_is_tried_again_takes_effect_once_and_gets_the_same_answer() {
    let mut cluster = cluster(Config::new(2));
    let request = txn(&[X], &[(X, 1), (Y, 1)]);
    let first = cluster.call(1, 1, 1, request.clone());
    settle(&mut cluster);
    cluster.crash(1);
    cluster.restart(1);
    let again = [1, 2].map(|via| cluster.call(via, 1, 1, request.clone()));
    settle(&mut cluster);
    let answers: Vec<_> = again.iter().flat_map(|caller| cluster.answers_to(*caller)).collect();
    assert_eq!(answers, [cluster.answers_to(first)[0]; 3]);
    assert_eq!([(1, X), (2, Y)].map(|(id, key)| cluster.node(id).group().versions[&key].len()), [1, 1]);
}

#[test]
fn the_locks_of_a_lost_driver_are_freed() {
    let mut cluster = cluster(Config::new(2));
    cluster.call(1, 1, 1, txn(&[], &[(X, 1), (Y, 1)]));
    cluster.drop_if(|it| it.to == NodeId(1));
    cluster.crash(1);
    cluster.restart(1);
    cluster.deliver();
    cluster.fire(1, Timer::Abandon(prepared(&cluster, 2)));
    cluster.deliver();
    assert!(cluster.node(2).group().prepared.is_empty() && cluster.node(2).group().versions.is_empty());
}

/// n2 is heard, but hears nothing. If each repetition renewed its read lock, no younger transaction could
/// ever write x.
#[test]
fn a_driver_that_is_stuck_cannot_renew_its_locks_for_ever() {
    let mut cluster = cluster(Config::new(2));
    cluster.call(2, 1, 1, txn(&[X], &[(Y, 1)]));
    for _ in 0..20 {
        cluster.deliver_link(2, 1);
        cluster.drop_if(|it| it.to == NodeId(2));
        cluster.fire(2, Timer::Again(ClientId(1)));
    }
    let effects = cluster.told.iter().flat_map(|step| &step.effects);
    // The lock's timer is set once, and renewed at most eight times.
    assert_eq!(effects.filter(|it| matches!(it, Effect::SetTimer(Timer::Abandon(_), _))).count(), 1 + 8);
}

#[test]
fn the_lock_timeout_must_outlast_the_longest_pause_of_a_driver() {
    let defaults = Config::new(2);
    assert_eq!(defaults.validate(), Ok(()));
    assert!(Config { lock_timeout: defaults.retry * 8, ..defaults }.validate().is_err());
}

/// The read is at 105 ms, its limit is 119 ms, the version is at 110 ms, and a writer is prepared at 125 ms
/// (CockroachDB, PR 56762).
#[test]
fn with_hybrid_clocks_a_read_restarts_for_an_uncertain_version_below_a_prepared_one() {
    let mut cluster = cluster(Config { clock: Clock::Hybrid, ..Config::new(2) });
    advance_micros(&mut cluster, 5_000);
    let read = cluster.call(1, 1, 1, txn(&[Y], &[]));
    advance_micros(&mut cluster, 5_000);
    let write = cluster.call(2, 2, 1, txn(&[], &[(Y, 1)]));
    cluster.deliver_link(2, 2);
    assert_eq!(result_of(&cluster, write), Some((ms(110), vec![])), "a writer does not wait");
    advance_micros(&mut cluster, 15_000);
    cluster.call(2, 2, 2, txn(&[], &[(X, 2), (Y, 2)]));
    cluster.deliver_link(2, 2);
    cluster.deliver_if(|it| it.message.txn().call.client == ClientId(1));
    assert_eq!(result_of(&cluster, read), Some((ms(110), vec![vec![1]])));
    assert_eq!(
        cluster.events().iter().filter(|(_, it)| matches!(it, SpannerEvent::Restarted { .. })).count(),
        1
    );
}

/// The coordinator has answered a writer that is still prepared at n2, later than the read but within its
/// limit (CockroachDB 36431).
#[test]
fn with_hybrid_clocks_a_read_waits_for_an_uncertain_writer() {
    let mut cluster = cluster(Config { clock: Clock::Hybrid, ..Config::new(2) });
    let read = cluster.call(2, 1, 1, txn(&[Y], &[]));
    advance_micros(&mut cluster, 5_000);
    let write = cluster.call(1, 2, 1, txn(&[], &[(X, 1), (Y, 1)]));
    cluster.deliver_if(|it| {
        (it.to, it.message.kind()) != (NodeId(2), "Outcome") && it.message.kind() != "ReadAt"
    });
    assert!(result_of(&cluster, write).is_some());
    cluster.deliver_link(2, 2);
    cluster.deliver();
    assert_eq!(lists(&cluster, read), Some(vec![vec![1]]));
}

/// No clock within the bound can give a timestamp above 100 + 3 × 7 = 121 ms (YugabyteDB 10614).
#[test]
fn a_clock_that_is_far_ahead_does_not_raise_the_floor() {
    let mut cluster = cluster(Config::new(2));
    cluster.call(1, 1, 1, txn(&[Y], &[]));
    let txn = cluster.network.remove(0).message.txn();
    for (at, floor) in [(ms(121).next(), Timestamp(0)), (ms(121), ms(121))] {
        cluster.hand(1, 2, SpannerMessage::ReadAt { txn, read: Snapshot { keys: vec![Y], at, limit: at } });
        assert_eq!(cluster.node(2).group().floor, floor);
    }
}

#[test]
fn bad_requests_are_refused() {
    let mut cluster = cluster(Config { keys: 3, ..Config::new(2) });
    let bad = [
        (txn(&[], &[]), Refusal::Size),
        (txn(&[X; 257], &[]), Refusal::Size),
        (txn(&[X], &[(3, 1)]), Refusal::NoGroup(3)),
        (Request::Snapshot { reads: vec![X], at: ms(107).next() }, Refusal::Future(ms(107))),
    ];
    for ((request, why), number) in bad.into_iter().zip(1..) {
        let caller = cluster.call(1, 1, number, request);
        assert_eq!(cluster.answers_to(caller), [&Answer::Done(Response::Refused(why))]);
    }
    assert!(cluster.network.is_empty());
}

/// The driver n2 forgets the call while n1 and n2 hold its locks. The client asks again after the commit.
#[test]
fn a_call_that_its_driver_has_forgotten_takes_effect_once() {
    let mut cluster = cluster(Config::new(2));
    let request = txn(&[X], &[(X, 1), (Y, 2)]);
    let write = cluster.call(2, 1, 1, request.clone());
    cluster.deliver();
    // The driver pauses the call after the lock timeout of 1 s, and forgets it after ten times that.
    for (micros, calls) in [(1_000_001, 1), (9_000_000, 0)] {
        advance_micros(&mut cluster, micros);
        cluster.fire(2, Timer::Again(write.client));
        assert_eq!((cluster.network.len(), cluster.node(2).calls().count()), (0, calls));
    }
    assert_eq!(cluster.answers_to(write), [&synod_protocol::Answer::Elsewhere(None)]);
    cluster.answers.clear();
    settle(&mut cluster);
    cluster.call(2, 1, 1, request);
    let read = cluster.call(1, 2, 1, txn(&[X, Y], &[]));
    settle(&mut cluster);
    assert_eq!(
        [write, read].map(|it| lists(&cluster, it)),
        [Some(vec![vec![]]), Some(vec![vec![1], vec![2]])]
    );
}
