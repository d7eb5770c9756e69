//! Leases among servers whose configurations differ, or change at a restart.
use std::time::Duration;

use synod_paxos::multi::{Config, LeaseConfig, Record, Slot, Timer, Value};
use synod_protocol::{Answer, Durable};

use crate::servers::{
    MultiMessage, NOTHING, Replicas, accept, ask, b, elect, get, members, n, put, replicas_with, settle,
};

fn lease(length_ms: u64, drift_ms: u64) -> LeaseConfig {
    LeaseConfig { length: Duration::from_millis(length_ms), drift: Duration::from_millis(drift_ms) }
}

/// All servers bind themselves for 100 ms with a drift of 10 ms, and n1 has just got a lease. n4 and n5 are
/// spares.
fn leased() -> Replicas {
    let mut replicas = replicas_with(Config {
        lease: Some(lease(100, 10)),
        spares: vec![n(4), n(5)],
        window: 3,
        snapshot_every: 1,
        ..Config::new((1..=3).map(n))
    });
    pass_ms(&mut replicas, 100);
    elect(&mut replicas, 1);
    replicas
}

fn pass_ms(replicas: &mut Replicas, ms: u64) {
    replicas.now = replicas.now.after(Duration::from_millis(ms));
}

/// Restarts these servers with another lease, lets all leases end, and has n1 ask for new ones.
fn change(replicas: &mut Replicas, ids: &[u32], lease: Option<&LeaseConfig>) {
    for id in ids {
        replicas.reboot_with(*id, |config| config.lease = lease.cloned());
    }
    pass_ms(replicas, 100);
    settle(replicas, 1);
}

fn reads_at_once(replicas: &mut Replicas) -> bool {
    let read = replicas.call(1, 9, replicas.steps.len() as u64, get(1));
    replicas.answers_to(read) == [&Answer::Done(NOTHING)]
}

#[track_caller]
fn check_lease_lasts(replicas: &mut Replicas, ms: u64) {
    pass_ms(replicas, ms - 1);
    assert!(reads_at_once(replicas), "the lease is too short");
    pass_ms(replicas, 1);
    assert!(!reads_at_once(replicas), "the lease is too long");
}

/// Checks for how long n3 takes no part in a ballot of n2.
#[track_caller]
fn check_is_bound_for(replicas: &mut Replicas, ms: u64) {
    for (ms, proposer) in [(ms - 1, 1), (1, 2)] {
        pass_ms(replicas, ms);
        replicas.hand(2, 3, accept(b(9, 2), 0, 0, 0));
        assert_eq!(replicas.node(3).promised().proposer, n(proposer));
    }
}

#[test]
fn a_lease_lasts_as_long_as_a_quorum_has_granted() {
    let mut replicas = leased();
    for (follower, ms) in [(2, 90), (3, 45)] {
        change(&mut replicas, &[follower], Some(&lease(50, 5)));
        check_lease_lasts(&mut replicas, ms);
    }
}

/// The leader states a drift of a tenth.
#[test]
fn the_greater_of_two_drifts_counts() {
    for (drift_ms, ms) in [(0, 45), (20, 30)] {
        let mut replicas = leased();
        change(&mut replicas, &[2, 3], Some(&lease(50, drift_ms)));
        check_lease_lasts(&mut replicas, ms);
    }
}

/// A server without leases echoes the round, as does one that knows no grants.
#[test]
fn without_grants_a_quorum_confirms_each_read() {
    let mut replicas = leased();
    change(&mut replicas, &[2, 3], None);
    assert!(!reads_at_once(&mut replicas));
    assert_eq!(ask(&mut replicas, 1, 1, 1, get(1)), [Answer::Done(NOTHING)]);
}

/// A leader that knows no grants relies on the acceptor all the same.
#[test]
fn a_leader_that_asks_for_no_grant_gets_its_round_back_and_binds_the_acceptor() {
    let mut replicas = leased();
    pass_ms(&mut replicas, 50);
    replicas.hand(1, 3, accept(b(1, 1), 0, 0, 0));
    assert!(matches!(replicas.network[0].message, MultiMessage::Accepted(accepted) if accepted.round == 1));
    check_is_bound_for(&mut replicas, 100);
}

#[test]
fn a_grant_outlasts_a_snapshot_and_restarts_with_other_settings() {
    for lease in [Some(lease(50, 5)), None] {
        let mut replicas = leased();
        replicas.reboot_with(3, |config| config.lease.clone_from(&lease));
        ask(&mut replicas, 1, 1, 1, put(2, 2));
        settle(&mut replicas, 1);
        assert!(replicas.disk(3).snapshot.is_some());
        replicas.reboot_with(3, |config| config.lease = lease);
        replicas.fire(3, Timer::Election);
        check_is_bound_for(&mut replicas, 100);
    }
}

#[test]
fn the_stored_length_shrinks_when_the_longer_lease_has_ended() {
    let mut replicas = leased();
    change(&mut replicas, &[3], Some(&lease(50, 5)));
    replicas.reboot_with(3, |config| config.lease = None);
    check_is_bound_for(&mut replicas, 50);
}

#[test]
fn a_lease_is_granted_only_when_its_length_is_durable() {
    let mut replicas = leased();
    change(&mut replicas, &[2, 3], None);
    replicas.slow_disk(3);
    change(&mut replicas, &[3], Some(&lease(100, 10)));
    assert!(!reads_at_once(&mut replicas));
    replicas.sync(3);
    replicas.deliver();
    check_lease_lasts(&mut replicas, 90);
}

#[test]
fn the_grants_of_former_acceptors_do_not_count() {
    let mut replicas = leased();
    change(&mut replicas, &[4, 5], Some(&lease(50, 5)));
    ask(&mut replicas, 1, 1, 1, members(&[1, 4, 5]));
    settle(&mut replicas, 1);
    check_lease_lasts(&mut replicas, 45);
}

#[test]
fn a_checkpoint_keeps_the_length() {
    let mut disk = leased().disk(3).clone();
    let values = vec![Value::NoOp; 300].into();
    disk.apply(&Record::Voted { ballot: b(1, 1), first: Slot(1), values, chosen: Slot::ZERO });
    let (mut first, records) = disk.split().expect("it has many votes");
    for record in &records {
        first.apply(record);
    }
    assert_eq!(first, disk);
}
