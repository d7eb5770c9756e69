//! A server whose disk was replaced joins again, and makes up for what it forgot.
//!
//! Such a server is *blank*, and sends only `Join`. The leader then commits a new entry, the server's
//! *floor*, and sends `Admit`. From then on the server votes as if its log reached the floor.
use synod_protocol::Message;
use synod_raft::{Body, Index, Request, RoleName, Term, Timer};

use super::servers::*;
use crate::cluster::{Wire, n, put};

#[track_caller]
fn check_n3_rejoins(cluster: &mut Servers, leader: u32) {
    assert!(!cluster.node(3).has_joined());
    cluster.settle(leader);
    cluster.settle(leader);
    assert!(cluster.node(3).has_joined());
    cluster.check_caught_up(3, leader);
}

/// n3 has a new disk, entry 3 is its floor, and `Admit` is the only message in flight.
fn about_to_be_admitted() -> Servers {
    let mut cluster = with_leader(3, defaults);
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

/// RATIS-2523: the leader believed forever that the follower had everything.
#[test]
fn an_idle_leader_fills_a_new_disk_from_its_log_or_its_snapshot() {
    for snapshots in [0, 1] {
        let mut cluster = with_leader(3, small_snapshots);
        cluster.write(1, 1);
        for _ in 0..snapshots {
            cluster.compact(1);
        }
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
    let mut cluster = with_leader(3, defaults);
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
    let mut cluster = booted(3, defaults);
    assert!(cluster.votes_for(3, 1, 1, last(0, 0)));
    cluster.replace_disk(3);
    cluster.reboot(3);
    assert!(!cluster.votes_for(3, 2, 1, last(0, 0)));
}

#[test]
fn a_deposed_leader_admits_nobody() {
    let mut cluster = with_leader(3, defaults);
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
    let mut cluster = with_leader(3, defaults);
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
    let mut cluster = with_leader(3, defaults);
    cluster.crash(2);
    cluster.check(1, members(&[1, 4, 5], &[]), CHANGED);
    cluster.replace_disk(3);
    cluster.restart(2);
    cluster.elect(2);
    assert_eq!(cluster.node(2).role_name(), RoleName::PreCandidate);
    let change = cluster.ask(1, members(&[1, 3, 4], &[]));
    check_n3_rejoins(&mut cluster, 1);
    cluster.assert_responses(change, &[CHANGED]);
}

/// Delivers the messages among these servers, and loses all others.
fn deliver_among(cluster: &mut Servers, ids: &[u32]) {
    cluster.deliver_if(|envelope| ids.contains(&envelope.from.0) && ids.contains(&envelope.to.0));
    cluster.network.clear();
}

/// The server wins its pre-vote, and its requests for votes are in flight.
fn win_pre_vote(cluster: &mut Servers, id: u32) {
    cluster.campaign(id);
    cluster.deliver_if(|envelope| envelope.message.kind().starts_with("PreVote"));
}

/// n2 has stood in term 2, has lost its disk, and is back in term 1. Returns n3's vote for it, which is late.
/// n3 is cut off.
fn with_a_vote_for_a_lost_disk() -> (Servers, Wire) {
    let mut cluster = with_leader(5, defaults);
    win_pre_vote(&mut cluster, 2);
    cluster.deliver_link(2, 3);
    let late = cluster.hold_back(3, 2);
    assert_eq!((late.term, &late.body), (Term(2), &Body::RequestVoteReply { granted: true }));
    cluster.network.clear();
    cluster.isolate(3);
    cluster.replace_disk(2);
    for _ in 0..2 {
        cluster.settle(1);
    }
    assert!(cluster.node(2).has_joined());
    (cluster, late)
}

/// n3 has forgotten its vote, and gives another one to n5. With the late vote, n2 and n5 would both lead
/// term 2.
#[test]
fn a_vote_for_a_lost_disk_does_not_count_for_the_new_one() {
    let (mut cluster, late) = with_a_vote_for_a_lost_disk();
    cluster.replace_disk(3);
    cluster.heal();
    check_n3_rejoins(&mut cluster, 1);

    win_pre_vote(&mut cluster, 5);
    let requests_of_n5 = std::mem::take(&mut cluster.network);
    win_pre_vote(&mut cluster, 2);
    cluster.0.hand(3, 2, late);
    deliver_among(&mut cluster, &[2, 4]);
    cluster.network = requests_of_n5;
    deliver_among(&mut cluster, &[1, 3, 5]);

    let roles = [2, 5].map(|id| (cluster.node(id).role_name(), cluster.node(id).current_term()));
    assert_eq!(roles, [(RoleName::Candidate, Term(2)), (RoleName::Leader, Term(2))]);
}

/// One lost disk is enough to do harm. After a change of members, the late vote alone would elect n2, before
/// its term is durable. n2 would send an entry of term 2 early, crash, and help n1 to commit a write of term
/// 1 at the same index. n3 would then win with the later entry, and overwrite the write.
#[test]
fn a_vote_for_a_lost_disk_lets_no_entry_leave_before_its_term_is_durable() {
    let (mut cluster, late) = with_a_vote_for_a_lost_disk();
    cluster.check(1, members(&[1, 2, 3], &[]), CHANGED);
    cluster.heal();
    cluster.slow_disk(2);
    cluster.ask(1, Request::TransferLeadership(n(2)));
    cluster.deliver_link(1, 2);
    cluster.0.hand(3, 2, late);
    deliver_among(&mut cluster, &[2, 3]);

    cluster.reboot(2);
    cluster.isolate(3);
    cluster.fire(1, Timer::Transfer);
    let write = cluster.ask(1, put(0, 5));
    deliver_and_sync(&mut cluster, 2);
    cluster.assert_responses(write, &[DONE]);

    cluster.crash(1);
    cluster.heal();
    for candidate in [3, 2] {
        cluster.elect(candidate);
        deliver_and_sync(&mut cluster, 2);
    }
    let read = cluster.read(2);
    deliver_and_sync(&mut cluster, 2);
    cluster.assert_responses(read, &[value(5)]);
}

fn deliver_and_sync(cluster: &mut Servers, slow: u32) {
    cluster.sync(slow);
    while !cluster.network.is_empty() {
        cluster.deliver();
        cluster.sync(slow);
    }
}

/// The voters are bound by n1's lease, so they must still learn that a successor asks.
#[test]
fn each_request_of_a_new_disk_names_it() {
    let mut cluster = with_leader(3, |settings| settings.lease_drift_ppm = Some(0));
    cluster.replace_disk(3);
    check_n3_rejoins(&mut cluster, 1);
    cluster.ask(1, Request::TransferLeadership(n(3)));
    cluster.deliver();
    assert_eq!(cluster.leader(), Some(3));

    cluster.resign(3);
    cluster.pass_ms(150);
    win_pre_vote(&mut cluster, 3);
    cluster.network.clear();
    cluster.fire(3, Timer::AskAgain);
    cluster.deliver();
    assert_eq!(cluster.leader(), Some(3));
}
