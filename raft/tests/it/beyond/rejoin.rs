//! A server whose disk was replaced joins anew, and makes up for what it forgot.
use synod_raft::{Body, Index, RoleName, Timer};

use super::servers::*;
use crate::cluster::put;

#[track_caller]
fn check_n3_rejoins(cluster: &mut Servers, leader: u32) {
    assert!(!cluster.node(3).has_joined());
    cluster.settle(leader);
    cluster.settle(leader);
    assert!(cluster.node(3).has_joined());
    cluster.check_caught_up(3, leader);
}

/// n3 has a new disk, entry 3 is its floor, and `Admit` is the only message on its way.
fn about_to_be_admitted() -> Servers {
    let mut cluster = led(3, usual);
    cluster.write(1, 1);
    cluster.replace_disk(3);
    for _ in 0..2 {
        cluster.fire(1, Timer::Heartbeat);
        cluster.deliver_but("Admit");
    }
    cluster.network.dedup();
    assert_eq!(cluster.on_the_way(1, 3), [&Body::Admit { disk: 1, floor: Index(3) }]);
    cluster
}

/// RATIS-2523: the leader believed for ever that the follower had everything.
#[test]
fn an_idle_leader_fills_a_new_disk_from_its_log_or_its_snapshot() {
    for snapshots in [0, 1] {
        let mut cluster = led(3, small_snapshots);
        cluster.write(1, 1);
        (0..snapshots).for_each(|_| cluster.compact(1));
        cluster.replace_disk(3);
        check_n3_rejoins(&mut cluster, 1);
        assert_eq!(cluster.count(3, "installed_snapshot"), snapshots);
        cluster.crash(1);
        cluster.elect(3);
        cluster.write(3, 2);
    }
}

#[test]
fn a_blank_server_helps_nobody_to_lose_a_committed_entry() {
    let mut cluster = led(3, usual);
    cluster.isolate(2);
    cluster.write(1, 1);
    cluster.crash(1);
    cluster.replace_disk(3);
    cluster.heal();
    cluster.elect(2);
    cluster.elect(3);
    assert_eq!((cluster.leader(), cluster.node(3).role_name()), (None, RoleName::Follower));
    cluster.restart(1);
    cluster.elect(1);
    check_n3_rejoins(&mut cluster, 1);
}

#[test]
fn a_blank_server_does_not_vote_again_even_after_a_restart() {
    let mut cluster = booted(3, usual);
    assert!(cluster.votes_for(3, 1, 1, last(0, 0)));
    cluster.replace_disk(3);
    cluster.reboot(3);
    assert!(!cluster.votes_for(3, 2, 1, last(0, 0)));
}

#[test]
fn a_deposed_leader_admits_nobody() {
    let mut cluster = led(3, usual);
    cluster.isolate(1);
    cluster.elect(2);
    cluster.write(2, 1);
    cluster.replace_disk(3);
    cluster.heal();
    cluster.isolate(2);
    cluster.settle(1);
    assert_eq!((cluster.count(1, "began_admission"), cluster.count(1, "admitted")), (1, 0));
}

#[test]
fn an_admitted_server_votes_as_if_it_had_its_floor_and_does_not_stand() {
    let mut cluster = about_to_be_admitted();
    cluster.deliver();
    cluster.reboot(3);
    cluster.fire(3, Timer::Election);
    assert_eq!((cluster.terms(3).len(), cluster.node(3).role_name()), (0, RoleName::Follower));
    assert!(!cluster.votes_for(3, 2, 2, last(1, 2)));
    assert!(cluster.votes_for(3, 2, 2, last(1, 3)));
}

#[test]
fn the_admission_of_an_earlier_disk_is_void() {
    let mut cluster = about_to_be_admitted();
    cluster.replace_disk(3);
    cluster.deliver();
    assert_eq!(cluster.count(3, "was_admitted"), 0);
    check_n3_rejoins(&mut cluster, 1);
}

#[test]
fn a_late_acknowledgement_of_the_lost_disk_does_not_stop_the_new_one() {
    let mut cluster = led(3, usual);
    cluster.ask(1, put(0, 1));
    cluster.deliver_link(1, 3);
    let late = cluster.hold_back(3, 1);
    cluster.replace_disk(3);
    cluster.fire(1, Timer::Heartbeat);
    cluster.deliver();
    cluster.0.hand(3, 1, late);
    check_n3_rejoins(&mut cluster, 1);
}

/// n2 and the blank n3 are a majority of the first members, which are all that either of them knows.
#[test]
fn a_removed_server_with_a_new_disk_revives_no_old_members() {
    let mut cluster = led(3, usual);
    cluster.crash(2);
    cluster.check(1, members(&[1, 4, 5], &[]), CHANGED);
    cluster.replace_disk(3);
    cluster.restart(2);
    cluster.elect(2);
    assert_eq!(cluster.node(2).role_name(), RoleName::PreCandidate);
    let change = cluster.ask(1, members(&[1, 3, 4], &[]));
    check_n3_rejoins(&mut cluster, 1);
    cluster.check_told(change, &[CHANGED]);
}
