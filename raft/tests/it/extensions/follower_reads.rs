//! Reads at followers and learners (Ongaro's dissertation §6.4).
use synod_protocol::{Answer, Caller};
use synod_raft::Timer;

use super::servers::*;
use crate::cluster::{get, n, put};

fn reading() -> Servers {
    let mut cluster = with_leader(3, |settings| {
        (settings.follower_reads, settings.snapshot_after_bytes) = (true, Some(100))
    });
    cluster.write(1, 1);
    cluster
}

/// n3 has missed a write of 7 and this many snapshots. It has the leader's index for a read, and waits.
fn waiting(snapshots: usize) -> (Servers, Caller) {
    let mut cluster = reading();
    cluster.isolate(3);
    cluster.write(1, 7);
    for _ in 0..snapshots {
        cluster.compact(1);
    }
    cluster.heal();
    let read = cluster.read(3);
    cluster.deliver();
    cluster.assert_responses(read, &[]);
    (cluster, read)
}

#[test]
fn followers_and_learners_answer_with_the_latest_write() {
    let mut cluster = reading();
    cluster.check(1, members(&[1, 2, 3], &[4]), CHANGED);
    for id in [2, 4] {
        cluster.write(1, id.into());
        cluster.check(id, get(0), value(id.into()));
        assert_eq!(cluster.count(id, "answered_follower_read"), 1);
    }
}

#[test]
fn writes_go_to_the_leader_and_so_do_reads_without_the_setting() {
    reading().check(2, put(0, 1), Answer::Elsewhere(Some(n(1))));
    with_leader(3, defaults).check(2, get(0), Answer::Elsewhere(Some(n(1))));
}

#[test]
fn a_follower_that_lags_answers_when_entries_or_a_snapshot_have_come() {
    // A leader keeps entries for a follower that is one snapshot behind, so it takes two until n3 is sent a
    // snapshot.
    for snapshots in [0, 2] {
        let (mut cluster, read) = waiting(snapshots);
        cluster.settle(1);
        cluster.assert_responses(read, &[value(7)]);
    }
}

#[test]
fn a_follower_that_loses_its_leader_sends_its_readers_away() {
    let (mut cluster, read) = waiting(0);
    cluster.fire(3, Timer::LeaderContact);
    cluster.assert_responses(read, &[TRY_AGAIN]);
}

#[test]
fn a_leader_without_a_quorum_gives_no_index() {
    let mut cluster = with_leader(5, |settings| settings.follower_reads = true);
    for id in 3..=5 {
        cluster.isolate(id);
    }
    let read = cluster.read(2);
    cluster.settle(1);
    cluster.assert_responses(read, &[]);
}

/// etcd-io/raft 397.
#[test]
fn the_index_for_an_earlier_read_answers_no_later_one() {
    let mut cluster = reading();
    cluster.read(3);
    cluster.deliver_but("ReadIndexReply");
    let late = cluster.hold_back(1, 3);
    cluster.write(1, 2);
    let read = cluster.read(3);
    cluster.0.hand(1, 3, late);
    cluster.deliver();
    cluster.assert_responses(read, &[value(2)]);
}

#[test]
fn under_a_lease_a_read_takes_two_messages_and_waits_for_no_heartbeat() {
    let mut cluster =
        with_leader(3, |settings| (settings.follower_reads, settings.lease_drift_ppm) = (true, Some(0)));
    cluster.write(1, 1);
    let read = cluster.read(2);
    assert_eq!(cluster.deliver(), 2);
    cluster.assert_responses(read, &[value(1)]);
}

#[test]
fn a_leader_without_the_setting_answers_the_read_of_a_follower_that_has_it() {
    let mut cluster = with_leader(3, defaults);
    cluster.write(1, 7);
    cluster.reboot_with(2, |settings| settings.follower_reads = true);
    cluster.settle(1);
    cluster.check(2, get(0), value(7));
}
