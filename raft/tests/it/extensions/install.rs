//! InstallSnapshot (§7, Figure 13): chunks, crashes, and what the snapshot replaces.
use synod_protocol::{Input, Shared};
use synod_raft::{Body, Chunk, RaftEvent, RaftMessage, SnapshotRefusal, Timer};

use super::servers::*;
use crate::cluster::put;

/// n3 lacks entries that n1 has dropped, and a heartbeat is in flight. The state has characters of two, three
/// and four bytes.
pub(super) fn with_n3_behind() -> Servers {
    let mut cluster = with_leader(3, small_snapshots);
    cluster.isolate(3);
    cluster.call(1, 5, 1, put_text(1, "é€🦀".repeat(30)).into());
    cluster.compact(1);
    cluster.compact(1);
    cluster.settle(1);
    cluster.heal();
    cluster.fire(1, Timer::Heartbeat);
    cluster
}

/// n3 has two chunks, and its reply to the second is in flight.
pub(super) fn with_two_chunks_sent() -> Servers {
    let mut cluster = with_n3_behind();
    cluster.deliver_until(|cluster| chunk_lengths(cluster).len() == 2);
    cluster
}

/// The lengths of the chunks with data that have arrived.
fn chunk_lengths(cluster: &Servers) -> Vec<usize> {
    let lengths = cluster.told.iter().map(|step| match &step.input {
        Some(Input::Message(_, RaftMessage { body: Body::InstallSnapshot(chunk), .. })) => chunk.data.len(),
        _ => 0,
    });
    lengths.filter(|length| *length > 0).collect()
}

#[track_caller]
fn check_each_byte_arrives_once(cluster: &mut Servers, leader: u32) {
    cluster.check_catches_up(3, leader);
    assert_eq!(chunk_lengths(cluster).iter().sum::<usize>(), cluster.snapshot_of(leader).data.len());
}

/// In openraft 1828, a leader without entries sent neither a probe nor its snapshot.
#[test]
fn a_snapshot_travels_in_chunks_that_end_with_a_character() {
    let mut cluster = with_n3_behind();
    assert!(cluster.terms(1).is_empty());
    check_each_byte_arrives_once(&mut cluster, 1);
    let longest = chunk_lengths(&cluster).into_iter().max();
    // A chunk has 64 bytes here, and up to three more to complete a character.
    assert!(matches!(longest, Some(64..=67)), "{longest:?}");
}

#[test]
fn the_sessions_travel_with_the_state() {
    let mut cluster = with_n3_behind();
    cluster.deliver();
    let again = cluster.call(3, 5, 1, put(1, 1).into());
    cluster.assert_responses(again, &[DONE]);
}

#[test]
fn chunks_survive_a_crash_of_the_follower() {
    let mut cluster = with_two_chunks_sent();
    cluster.network.clear();
    cluster.reboot(3);
    check_each_byte_arrives_once(&mut cluster, 1);
}

#[test]
fn chunks_survive_a_crash_of_the_leader_whoever_leads_next() {
    for next in [1, 2] {
        let mut cluster = with_two_chunks_sent();
        cluster.fire(2, Timer::Snapshot);
        cluster.reboot(1);
        cluster.elect(next);
        check_each_byte_arrives_once(&mut cluster, next);
    }
}

#[test]
fn a_lost_chunk_is_sent_again() {
    let mut cluster = with_two_chunks_sent();
    cluster.deliver_link(3, 1);
    cluster.hold_back(1, 3);
    check_each_byte_arrives_once(&mut cluster, 1);
}

#[test]
fn repeated_replies_do_not_multiply_chunks() {
    let mut cluster = with_two_chunks_sent();
    cluster.network.extend_from_within(..);
    for _ in 0..5 {
        cluster.fire(1, Timer::Heartbeat);
    }
    check_each_byte_arrives_once(&mut cluster, 1);
}

#[test]
fn a_silent_follower_is_sent_no_data() {
    let mut cluster = with_n3_behind();
    for _ in 0..20 {
        cluster.fire(1, Timer::Heartbeat);
    }
    cluster.deliver_link(1, 3);
    assert_eq!((cluster.count(3, "handled_chunk"), chunk_lengths(&cluster).len()), (21, 0));
}

/// The log continues the snapshot under way after one newer snapshot, and no longer after twelve.
#[test]
fn chunks_of_two_snapshots_are_never_mixed() {
    for newer in [1, 12] {
        let mut cluster = with_two_chunks_sent();
        let first = cluster.snapshot_of(1);
        cluster.isolate(3);
        for _ in 0..newer {
            cluster.compact(1);
        }
        cluster.heal();
        cluster.check_catches_up(3, 1);
        assert_eq!(cluster.snapshot_of(3), if newer == 1 { first } else { cluster.snapshot_of(1) });
        assert_eq!(cluster.count(3, "ignored_snapshot"), 0);
    }
}

#[test]
fn a_damaged_snapshot_is_noted_and_sent_again() {
    let mut cluster = with_n3_behind();
    let whole = cluster.snapshot_of(1);
    // The state is still valid JSON of the same length, so that only the checksum can tell.
    let data = Shared::new(whole.data[..whole.data.len() - 1].replace('é', "è"));
    cluster.hand(1, 3, 1, Body::InstallSnapshot(Chunk { data, ..whole }));
    cluster.deliver();
    assert!(matches!(cluster.last_event(), RaftEvent::IgnoredSnapshot { why: SnapshotRefusal::Damaged, .. }));
    cluster.check_catches_up(3, 1);
}

/// hashicorp/raft 697 kept a conflicting entry, and openraft 1808 the members of the dropped log.
#[test]
fn a_snapshot_replaces_a_longer_log_that_conflicts_and_its_members() {
    let mut cluster = with_leader(3, small_snapshots);
    cluster.isolate(1);
    for number in 0..20 {
        cluster.ask(1, put(0, number));
    }
    cluster.ask(1, members(&[1, 2], &[]));
    cluster.elect(2);
    cluster.compact(2);
    cluster.compact(2);
    assert!(cluster.node(1).members().is_joint());
    cluster.heal();
    cluster.check_catches_up(1, 2);
    assert_eq!((cluster.count(1, "installed_snapshot"), cluster.terms(1).len()), (1, 0));
}

#[test]
fn late_entries_that_a_snapshot_has_replaced_change_nothing() {
    let mut cluster = with_leader(3, small_snapshots);
    cluster.ask(1, put(0, 1));
    let late = cluster.hold_back(1, 2);
    cluster.write(1, 2);
    cluster.settle(1);
    cluster.fire(2, Timer::Snapshot);
    cluster.write(1, 3);
    let before = cluster.node(2).clone();
    cluster.0.hand(1, 2, late);
    assert_eq!(*cluster.node(2), before);
    assert!(matches!(cluster.last_event(), RaftEvent::HandledAppendEntries { matched: true, .. }));
}

/// A snapshot has about one chunk for each key, and a message has one entry. n3 is down for some snapshots.
fn with_n3_back_under_load(keys: u64) -> Servers {
    let mut cluster = with_leader(3, |settings| {
        (settings.snapshot_after_bytes, settings.max_bytes_per_message) = (Some(200), Some(200))
    });
    cluster.crash(3);
    for _ in 0..20 {
        round_trip(&mut cluster, keys);
    }
    cluster.restart(3);
    cluster
}

/// Clients write three times. Then each message in flight arrives, and so does its reply.
fn round_trip(cluster: &mut Servers, keys: u64) {
    for _ in 0..3 {
        let key = cluster.node(1).log().last_index().0 % keys;
        cluster.ask(1, put_text(key, "x".repeat(160)));
    }
    cluster.fire(1, Timer::Heartbeat);
    for _ in 0..2 {
        for _ in 0..cluster.network.len() {
            cluster.deliver_one(|_| true);
            // The timer has length zero.
            if cluster.is_armed(1, Timer::Snapshot) {
                cluster.fire(1, Timer::Snapshot);
            }
        }
    }
}

/// Four messages of entries may be in flight, so n3 keeps up with three writes in each round trip.
#[test]
#[ignore = "slow"]
fn a_follower_that_can_keep_up_with_the_log_comes_back_under_load() {
    for keys in [1, 2, 3, 4, 5, 6, 8, 12, 20] {
        let mut cluster = with_n3_back_under_load(keys);
        for _ in 0..30 + 5 * keys {
            round_trip(&mut cluster, keys);
        }
        assert_eq!(cluster.node(3).log().last(), cluster.node(1).log().last(), "{keys} keys");
        assert_eq!(cluster.count(3, "installed_snapshot"), 1, "{keys} keys");
    }
}

/// A snapshot is due about every ten entries. n3 either never answers, or answers in two of ten round trips.
#[test]
fn a_follower_that_is_down_or_too_slow_does_not_make_the_log_grow() {
    for (answers, max) in [(0, 30), (2, 220)] {
        let mut cluster = with_n3_back_under_load(8);
        for round in 0..120 {
            cluster.isolate(3);
            if round % 10 < answers {
                cluster.heal();
            }
            round_trip(&mut cluster, 8);
            assert!(cluster.terms(1).len() < max, "round {round}");
        }
        assert_eq!(chunk_lengths(&cluster).iter().any(|bytes| *bytes > 0), answers > 0);
    }
}
