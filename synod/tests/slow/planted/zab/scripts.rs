//! One scripted schedule for each planted bug, on three servers. Among equal ranks, the highest id wins an
//! election.
use synod::prelude::*;

use super::super::script::{self, Script};
use super::Zab;
use super::leader::LONGEST_DIFF;
use super::types::{Ask, Config, Timer};

const ALL: &[u32] = &[1, 2, 3];

#[test]
fn read_without_quorum() {
    let violation = prove("read-without-quorum", |s| {
        elect(s, ALL);
        elect(s, &[1, 2]);
        put(s, 2, 1, &[1, 2]);
        s.call(2, 3, Ask::Get);
        s.settle(&[3]);
    });
    assert_eq!(violation, Zab::promise().property());
}

#[test]
fn diff_without_trunc() {
    let violation = prove("diff-without-trunc", |s| {
        elect(s, ALL);
        strand(s, 3, 1, 1);
        elect(s, &[1, 2]);
        put(s, 2, 2, &[1, 2]);
        s.restart(3);
        s.settle(ALL);
    });
    assert_eq!(violation, "Agreement");
}

#[test]
fn joiner_misses_proposals() {
    let violation = prove("joiner-misses-proposals", |s| {
        elect(s, &[2, 3]);
        join_until_history_is_sent(s, 1, 3);
        put(s, 3, 1, ALL);
        put(s, 3, 2, ALL);
    });
    assert_eq!(violation, "Agreement");
}

#[test]
fn ack_before_history() {
    let violation = prove("ack-before-history", |s| {
        elect(s, ALL);
        strand(s, 3, 1, 1);
        // Server 3 commits its transaction on the word of server 2, which then loses it.
        elect(s, &[2, 3]);
        elect(s, &[1, 2]);
        put(s, 2, 2, &[1, 2]);
    });
    assert_eq!(violation, "Agreement");
}

#[test]
fn rank_without_epoch() {
    let violation = prove("rank-without-epoch", |s| {
        elect(s, ALL);
        strand(s, 3, 1, 1);
        elect(s, &[1, 2]);
        strand(s, 2, 1, 2);
        // The third epoch commits the transaction of the first, and that of the second still outranks it.
        elect(s, &[1, 3]);
        elect(s, &[1, 2]);
    });
    assert_eq!(violation, "Agreement");
}

#[test]
fn retained_database() {
    let violation = prove("retained-database", |s| {
        elect(s, ALL);
        strand(s, 3, 1, 1);
        elect(s, &[1, 2]);
        put(s, 2, 2, &[1, 2]);
        // Server 3 steps down and rejoins. Only a restart brings back what its disk still has.
        s.settle(ALL);
        s.fire(3, Timer::Timeout);
        s.settle(ALL);
        s.restart(3);
        s.settle(ALL);
    });
    assert_eq!(violation, "Agreement");
}

#[test]
fn snapshot_only_in_memory() {
    let violation = prove("snapshot-only-in-memory", |s| {
        elect(s, &[2, 3]);
        for value in 0..=LONGEST_DIFF {
            put(s, 3, value as i64, &[2, 3]);
        }
        join_until_history_is_sent(s, 1, 3);
        s.deliver(3, 1, "Snap");
        // The connection breaks before `NewLeader`, and the second attempt finds nothing missing.
        s.deliver(3, 1, "Reconnected");
        s.settle(ALL);
        put(s, 3, 100, ALL);
        s.restart(1);
        s.settle(ALL);
    });
    assert_eq!(violation, "Agreement");
}

#[test]
fn epoch_before_history() {
    let violation = prove("epoch-before-history", |s| {
        start_election(s, ALL);
        s.settle(ALL);
        put(s, 3, 1, &[2, 3]);

        start_election(s, &[1, 2]);
        s.deliver(1, 2, "FollowerInfo");
        s.deliver(2, 1, "NewEpoch");
        s.deliver(1, 2, "AckEpoch");
        s.deliver(2, 1, "NewLeader");
        s.restart_losing(1, 1);

        // With the bug, server 1 has the newest epoch and an empty log, and it wins.
        start_election(s, &[1, 3]);
        s.settle(&[1, 3]);
        s.call(2, 1, Ask::Get);
        s.call(3, 3, Ask::Get);
        s.settle(&[1, 3]);
    });
    assert_eq!(violation, Zab::promise().property());
}

fn config(bug: &str) -> Config {
    Config { nodes: 3, bug: bug.into() }
}

#[track_caller]
fn prove(bug: &str, play: impl Fn(&mut Script<Zab>)) -> String {
    script::prove::<Zab>(3, config(bug), config("none"), play)
}

/// Restarts these servers, and lets them establish a leader without the others.
fn elect(s: &mut Script<Zab>, group: &[u32]) {
    group.iter().for_each(|node| s.restart(*node));
    s.settle(group);
    group.iter().for_each(|node| s.fire(*node, Timer::Tick));
    s.settle(group);
}

/// Restarts these servers without a loss of records, and leaves the messages after their election in flight.
fn start_election(s: &mut Script<Zab>, group: &[u32]) {
    group.iter().for_each(|node| s.restart_losing(*node, 0));
    s.settle(group);
    group.iter().for_each(|node| s.fire(*node, Timer::Tick));
}

fn put(s: &mut Script<Zab>, leader: u32, value: i64, group: &[u32]) {
    s.call(1, leader, Ask::Put(value));
    s.settle(group);
}

/// Leaves a write on the leader's disk alone. The proposal is durable because it reaches a follower, but that
/// one has just left.
fn strand(s: &mut Script<Zab>, leader: u32, follower: u32, value: i64) {
    s.call(1, leader, Ask::Put(value));
    s.fire(follower, Timer::Timeout);
    s.deliver(leader, follower, "Propose");
}

fn join_until_history_is_sent(s: &mut Script<Zab>, follower: u32, leader: u32) {
    s.restart(follower);
    s.deliver(follower, leader, "Notification");
    s.deliver(leader, follower, "Leading");
    s.deliver(follower, leader, "FollowerInfo");
    s.deliver(leader, follower, "NewEpoch");
    s.deliver(follower, leader, "AckEpoch");
}
