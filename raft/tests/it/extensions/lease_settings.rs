//! Leases among servers whose settings differ, or change at a restart.
use std::time::Duration;

use synod_kv::Command;
use synod_protocol::Message;
use synod_raft::{Body, Persistent, RoleName, Settings, Timer};

use super::{leases::reads_at_once, servers::*};
use crate::cluster::{get, n};

/// All servers promise 150 ms and trust their clocks, and n1 has just got a lease.
fn leased() -> Servers {
    with_leader(3, |settings| settings.lease_drift_ppm = Some(0))
}

fn shorter(settings: &mut Settings) {
    settings.election_timeout.start = Duration::from_millis(60);
}

fn without_leases(settings: &mut Settings) {
    settings.lease_drift_ppm = None;
}

/// Lets all promises end, and has n1 ask for new ones.
fn renew(cluster: &mut Servers) {
    cluster.pass_ms(150);
    cluster.settle(1);
}

#[track_caller]
fn check_lease_lasts(cluster: &mut Servers, ms: u64) {
    cluster.pass_ms(ms - 1);
    assert!(reads_at_once(cluster, 1), "the lease is too short");
    cluster.pass_ms(1);
    assert!(!reads_at_once(cluster, 1), "the lease is too long");
}

#[track_caller]
fn check_promise_lasts(cluster: &mut Servers, ms: u64) {
    cluster.pass_ms(ms - 1);
    assert!(!cluster.votes_for(3, 2, 2, last(1, 9)), "the promise is too short");
    cluster.pass_ms(1);
    assert!(cluster.votes_for(3, 2, 2, last(1, 9)), "the promise is too long");
}

#[test]
fn a_lease_lasts_as_long_as_a_quorum_has_promised() {
    let mut cluster = leased();
    for (follower, ms) in [(2, 150), (3, 60)] {
        cluster.reboot_with(follower, shorter);
        renew(&mut cluster);
        check_lease_lasts(&mut cluster, ms);
    }
}

/// A server without leases echoes the round, as does one that knows no grants.
#[test]
fn without_grants_a_quorum_confirms_each_read() {
    let mut cluster = leased();
    cluster.write(1, 1);
    for id in 2..=3 {
        cluster.reboot_with(id, without_leases);
    }
    renew(&mut cluster);
    assert!(!reads_at_once(&mut cluster, 1));
    cluster.check(1, get(0), value(1));
}

/// A leader that knows no grants relies on the promise all the same.
#[test]
fn a_leader_that_asks_for_no_grant_gets_its_round_back_and_a_promise() {
    let mut cluster = leased();
    cluster.pass_ms(100);
    cluster.hand(1, 3, 1, Body::Heartbeat { committed: last(1, 1), round: 9 });
    assert_eq!(cluster.on_the_way(3, 1), [&Body::HeartbeatReply { round: 9 }]);
    check_promise_lasts(&mut cluster, 150);
}

#[test]
fn the_greater_of_two_drifts_counts() {
    for (leaders, followers) in [(0, 200_000), (200_000, 0)] {
        let mut cluster = booted(2, defaults);
        cluster.reboot_with(1, |settings| settings.lease_drift_ppm = Some(leaders));
        cluster.reboot_with(2, |settings| {
            settings.lease_drift_ppm = Some(followers);
            settings.election_timeout.start = Duration::from_millis(90);
        });
        cluster.pass_ms(150);
        cluster.elect(1);
        cluster.settle(1);
        check_lease_lasts(&mut cluster, 60);
    }
}

#[test]
fn a_promise_outlasts_restarts_with_other_settings() {
    for change in [shorter, without_leases] {
        let mut cluster = leased();
        for _ in 0..2 {
            cluster.reboot_with(3, change);
            cluster.settle(1);
        }
        check_promise_lasts(&mut cluster, 150);
    }
}

#[test]
fn a_server_reports_a_promise_of_its_earlier_settings_until_it_has_ended() {
    let mut cluster = leased();
    cluster.reboot_with(3, without_leases);
    assert_eq!(cluster.node(3).longer_promise(), Some(Duration::from_millis(150)));
    renew(&mut cluster);
    assert_eq!(cluster.node(3).longer_promise(), None);
}

#[test]
fn a_server_that_is_bound_does_not_vote_for_itself() {
    let mut cluster = leased();
    cluster.reboot_with(3, shorter);
    for (ms, role) in [(149, RoleName::Follower), (1, RoleName::PreCandidate)] {
        cluster.pass_ms(ms);
        cluster.fire(3, Timer::Election);
        assert_eq!(cluster.node(3).role_name(), role);
    }
}

#[test]
fn a_leader_that_votes_has_no_lease() {
    let mut cluster = leased();
    assert!(cluster.votes_for(1, 2, 2, last(1, 9)));
    let read = cluster.read(1);
    cluster.assert_responses(read, &[TRY_AGAIN]);
}

#[test]
fn the_stored_length_shrinks_when_the_longer_promise_has_ended() {
    let mut cluster = leased();
    cluster.reboot_with(3, shorter);
    renew(&mut cluster);
    cluster.reboot_with(3, shorter);
    check_promise_lasts(&mut cluster, 60);
}

/// Replies to heartbeats wait for no disk. The late `Stored` is about the same length, which the disk has
/// dropped since.
#[test]
fn a_promise_is_granted_only_when_its_length_is_durable() {
    let mut cluster = leased();
    cluster.crash(2);
    let turn_off_and_on = |cluster: &mut Servers| {
        cluster.reboot_with(3, without_leases);
        renew(cluster);
        cluster.reboot(3);
    };

    turn_off_and_on(&mut cluster);
    cluster.fire(1, Timer::Heartbeat);
    cluster.deliver_but("Stored");
    let late = cluster.hold_back(3, 3);

    turn_off_and_on(&mut cluster);
    cluster.slow_disk(3);
    cluster.0.hand(3, 3, late);
    cluster.settle(1);
    assert!(!reads_at_once(&mut cluster, 1));

    cluster.sync(3);
    cluster.settle(1);
    check_lease_lasts(&mut cluster, 150);
}

#[test]
fn the_grants_of_a_lost_disk_end_before_its_server_is_admitted() {
    let mut cluster = leased();
    cluster.reboot_with(2, without_leases);
    renew(&mut cluster);
    cluster.fire(1, Timer::Heartbeat);
    cluster.deliver_if(|envelope| envelope.from != n(3));
    let late = cluster.hold_back(3, 1);
    cluster.replace_disk(3);
    assert!(reads_at_once(&mut cluster, 1), "a blank server does not vote");
    cluster.hand(3, 1, 0, Body::Join { disk: 1 });
    cluster.0.hand(3, 1, late);
    assert!(!reads_at_once(&mut cluster, 1));
}

#[test]
fn in_joint_consensus_a_lease_needs_the_grants_of_both_majorities() {
    for short in [[2, 3], [4, 5]] {
        let mut cluster = leased();
        for id in short {
            cluster.reboot_with(id, shorter);
        }
        renew(&mut cluster);
        cluster.ask(1, members(&[1, 4, 5], &[]));
        cluster.deliver_until(|cluster| cluster.node(1).members().is_joint());
        for _ in 0..2 {
            cluster.fire(1, Timer::Heartbeat);
            cluster.deliver_if(|envelope| !envelope.message.kind().starts_with("AppendEntries"));
        }
        assert!(cluster.node(1).members().is_joint());
        check_lease_lasts(&mut cluster, 60);
    }
}

#[test]
fn the_grants_of_former_voters_do_not_count() {
    let mut cluster = leased();
    for id in 4..=5 {
        cluster.reboot_with(id, without_leases);
    }
    cluster.check(1, members(&[1, 4, 5], &[]), CHANGED);
    assert!(!reads_at_once(&mut cluster, 1));
}

#[test]
fn a_checkpoint_keeps_the_length_also_in_a_format_without_field_names() {
    for cluster in [leased(), with_leader(3, defaults)] {
        let bytes = postcard::to_vec(cluster.disk(3)).expect("bytes");
        assert_eq!(postcard::from_bytes::<Persistent<Command>>(&bytes).as_ref(), Ok(cluster.disk(3)));
    }
}
