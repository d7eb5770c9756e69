//! Slow disks: early sends, a disk that hangs, and elections that back off (Ongaro's dissertation §10.2.1).
//!
//! An early send is a message that leaves without waiting for its sender's fsync. A leader learns of its own
//! fsync from `Stored`, a message to itself. If its disk hangs, it steps down after 3 quorum checks if the
//! others commit without it, and after 32 if they only store more.
use synod_protocol::Effect;
use synod_raft::{Body, Index, Timer};

use super::servers::*;
use crate::cluster::put;

/// Lets this many election timeouts pass for n1, with heartbeats that are answered.
fn check_quorum(cluster: &mut Servers, times: usize) {
    for _ in 0..times {
        cluster.settle(1);
        cluster.fire(1, Timer::CheckQuorum);
    }
}

#[test]
fn followers_write_while_the_leader_does() {
    for (mut cluster, stored) in
        [(with_leader(3, defaults), 2), (with_leader(3, |settings| settings.send_early = false), 1)]
    {
        cluster.slow_disk(1);
        cluster.ask(1, put(0, 1));
        cluster.deliver();
        assert_eq!([1, 2, 3].map(|id| cluster.disk(id).log.last_index().0), [1, stored, stored]);
    }
}

/// d-engine 329 counted the leader's copy too soon, and yugabyte 32875 a follower's, by the reply to a
/// heartbeat.
#[test]
fn a_copy_counts_only_when_it_is_durable() {
    for slow in [1, 2] {
        let mut cluster = with_leader(3, defaults);
        cluster.crash(3);
        cluster.slow_disk(slow);
        let write = cluster.ask(1, put(0, 1));
        cluster.settle(1);
        assert_eq!(cluster.node(1).commit_index(), Index(1));
        cluster.sync(slow);
        cluster.deliver();
        cluster.sync(1);
        cluster.assert_responses(write, &[DONE]);
    }
}

#[test]
fn what_the_followers_commit_survives_the_leaders_loss_of_it() {
    let mut cluster = with_leader(3, defaults);
    cluster.slow_disk(1);
    cluster.ask(1, put(0, 5));
    cluster.deliver();
    assert_eq!(cluster.node(1).commit_index(), Index(2));
    cluster.reboot(1);
    assert_eq!(cluster.terms(1), [1]);
    cluster.elect(2);
    let read = cluster.read(2);
    cluster.deliver();
    cluster.assert_responses(read, &[value(5)]);
}

/// The same index may hold another entry by now: the race of etcd's asynchronous appends.
#[test]
fn a_sync_of_an_earlier_leadership_counts_for_nothing() {
    let mut cluster = with_leader(3, defaults);
    cluster.resign(1);
    cluster.elect(1);
    cluster.crash(3);
    cluster.ask(1, put(0, 1));
    cluster.deliver_but("Stored");
    for (term, committed) in [(1, 2), (2, 3)] {
        cluster.hand(1, 1, term, Body::Stored { index: Index(3) });
        assert_eq!(cluster.node(1).commit_index(), Index(committed));
    }
}

/// openraft 1960.
#[test]
fn syncs_that_are_reported_out_of_order_take_nothing_back() {
    let mut cluster = with_leader(2, defaults);
    cluster.ask(1, put(0, 1));
    let first = cluster.hold_back(1, 1);
    let write = cluster.ask(1, put(0, 2));
    cluster.deliver_link(1, 1);
    cluster.0.hand(1, 1, first);
    cluster.deliver_but("Stored");
    cluster.assert_responses(write, &[DONE]);
}

#[test]
fn a_lost_report_of_a_sync_is_asked_for_again() {
    let mut cluster = with_leader(1, defaults);
    let write = cluster.ask(1, put(0, 1));
    cluster.hold_back(1, 1);
    cluster.settle(1);
    cluster.assert_responses(write, &[DONE]);
}

#[test]
fn the_only_voter_commits_only_what_is_durable() {
    for mut cluster in [with_leader(1, defaults), with_leader(1, |settings| settings.send_early = false)] {
        cluster.check(1, members(&[1], &[2]), CHANGED);
        cluster.slow_disk(1);
        cluster.ask(1, put(0, 1));
        cluster.settle(1);
        assert_eq!(cluster.node(1).commit_index(), Index(2));
        cluster.sync(1);
        cluster.deliver();
        assert_eq!(cluster.node(1).commit_index(), Index(3));
    }
}

/// After a crash it could lead the same term again, with other entries.
#[test]
fn the_only_voter_sends_nothing_before_its_term_is_durable() {
    let mut cluster = with_leader(1, defaults);
    cluster.check(1, members(&[1], &[2]), CHANGED);
    cluster.reboot(1);
    cluster.slow_disk(1);
    cluster.fire(1, Timer::Election);
    cluster.fire(1, Timer::Heartbeat);
    assert_eq!(cluster.kinds_on_the_way(), []);
    cluster.sync(1);
    cluster.check_catches_up(2, 1);
}

/// logcabin 200: heartbeats and their replies wait for no disk.
#[test]
fn a_leader_stays_while_all_disks_are_slow() {
    let mut cluster = with_leader(3, defaults);
    for id in 1..=3 {
        cluster.slow_disk(id);
    }
    cluster.ask(1, put(0, 1));
    check_quorum(&mut cluster, 10);
    assert_eq!((cluster.leader(), cluster.node(1).commit_index()), (Some(1), Index(1)));
}

/// hashicorp/raft 503.
#[test]
fn a_leader_whose_disk_hangs_hands_over() {
    let mut cluster = with_leader(3, defaults);
    cluster.slow_disk(1);
    cluster.ask(1, put(0, 1));
    check_quorum(&mut cluster, 3);
    assert_eq!(cluster.count(1, "disk_hangs"), 1);
    cluster.deliver();
    cluster.write(3, 2);
}

/// n1 commits nothing, and its early heartbeats keep n2 from voting for n3.
#[test]
fn a_leader_whose_disk_hangs_hands_over_to_a_quorum_that_it_cannot_reach() {
    let mut cluster = with_leader(3, defaults);
    cluster.slow_disk(1);
    cluster.ask(1, put(0, 1));
    let deliver = |cluster: &mut Servers| {
        cluster.deliver_if(|envelope| !matches!((envelope.from.0, envelope.to.0), (1, 3) | (3, 1)));
        cluster.network.clear();
    };

    for _ in 0..32 {
        cluster.fire(1, Timer::Heartbeat);
        deliver(&mut cluster);
        cluster.fire(1, Timer::CheckQuorum);
    }

    deliver(&mut cluster);
    assert_eq!((cluster.count(1, "disk_hangs"), cluster.leader()), (1, Some(2)));
    cluster.write(2, 2);
}

/// Another leader would need the same disk, and its election would too.
#[test]
fn a_leader_stays_if_every_quorum_needs_its_disk() {
    let mut cluster = with_leader(2, defaults);
    cluster.slow_disk(1);
    cluster.ask(1, put(0, 1));
    check_quorum(&mut cluster, 40);
    assert_eq!(cluster.leader(), Some(1));
}

/// Each sync takes twice the longest election timeout, which is that of eight checks.
#[test]
fn a_slow_leader_stays_if_the_third_server_is_down() {
    let mut cluster = with_leader(3, defaults);
    cluster.crash(3);
    cluster.slow_disk(1);
    for number in 0..3 {
        cluster.ask(1, put(0, number));
        check_quorum(&mut cluster, 16);
        cluster.sync(1);
    }
    assert_eq!(cluster.leader(), Some(1));
}

#[test]
fn a_leader_stays_if_all_disks_are_slow_and_one_syncs_first() {
    let mut cluster = with_leader(3, defaults);
    for id in 1..=3 {
        cluster.slow_disk(id);
    }
    cluster.ask(1, put(0, 1));
    check_quorum(&mut cluster, 10);
    cluster.sync(2);
    check_quorum(&mut cluster, 10);
    assert_eq!(cluster.leader(), Some(1));
}

/// Reads do not show that a disk hangs: `Settings::send_early` states this limit.
#[test]
fn a_leader_whose_disk_hangs_on_a_snapshot_hands_over_after_the_next_write() {
    let mut cluster = with_leader(3, small_snapshots);
    while !cluster.is_armed(1, Timer::Snapshot) {
        cluster.write(1, 7);
    }
    cluster.slow_disk(1);
    cluster.fire(1, Timer::Snapshot);
    cluster.ask(1, put(0, 1));
    check_quorum(&mut cluster, 3);
    assert_eq!(cluster.count(1, "disk_hangs"), 1);
}

#[test]
fn a_leader_whose_disk_is_late_but_moves_stays() {
    let mut cluster = with_leader(3, defaults);
    cluster.slow_disk(1);
    for number in 0..5 {
        cluster.ask(1, put(0, number));
        check_quorum(&mut cluster, 2);
        cluster.sync(1);
    }
    assert_eq!(cluster.leader(), Some(1));
}

/// Lets n1 stand in an election whose votes are lost. Returns the least milliseconds that n1 and its voter n2
/// then wait.
fn fail_to_elect(cluster: &mut Servers) -> [u128; 2] {
    cluster.fire(1, Timer::Election);
    cluster.deliver_but("RequestVoteReply");
    cluster.fire(1, Timer::AskAgain);
    cluster.deliver_but("RequestVoteReply");
    cluster.network.clear();

    [1, 2].map(|id| {
        let effects = cluster.told.iter().filter(|step| step.node.0 == id).flat_map(|step| &step.effects);
        let timeout = effects.rev().find_map(|effect| match effect {
            Effect::SetTimer(Timer::Election, after) => Some(after.start.as_millis()),
            _ => None,
        });
        timeout.expect("the timer is armed")
    })
}

#[test]
fn election_timeouts_double_up_to_a_limit_until_there_is_a_leader() {
    let mut cluster = booted(3, defaults);
    for timeout in [150, 300, 600, 1200, 1200] {
        assert_eq!(fail_to_elect(&mut cluster), [timeout; 2]);
    }
    cluster.elect(1);
    cluster.resign(1);
    assert_eq!(fail_to_elect(&mut cluster), [150; 2]);
}

#[test]
fn a_campaign_repeats_the_questions_that_were_lost() {
    let mut cluster = booted(4, defaults);
    cluster.fire(1, Timer::Election);
    for kind in ["PreVote", "RequestVote"] {
        cluster.drop_if(|envelope| envelope.to.0 > 2);
        cluster.deliver();
        cluster.fire(1, Timer::AskAgain);
        assert_eq!(cluster.kinds_on_the_way(), [(1, 3, kind), (1, 4, kind)]);
        cluster.deliver_link(1, 3);
        cluster.deliver_link(3, 1);
    }
    assert_eq!((cluster.leader(), cluster.node(1).current_term().0), (Some(1), 1));
    cluster.fire(1, Timer::AskAgain);
    assert!(!cluster.is_armed(1, Timer::AskAgain));
}
