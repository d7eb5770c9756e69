//! Messages, requests and settings that make no sense are refused, or ignored with an event.
use std::{sync::Arc, time::Duration};

use synod_kv::Command;
use synod_protocol::{Caller, ClientId, Shared};
use synod_raft::{
    Body, Chunk, Denial, Entry, Index, Members, Payload, RaftEvent, SettingsError, SnapshotHead,
    SnapshotRefusal, Term, Timer,
};

use super::{
    install::{with_n3_behind, with_two_chunks_sent},
    servers::*,
};
use crate::cluster::{append_entries, get, n, put};

/// Checks that the message leaves its receiver as it was, and returns the event that the receiver emits.
#[track_caller]
fn event_on(cluster: &mut Servers, from: u32, to: u32, term: u64, body: Body<Command>) -> RaftEvent {
    let before = cluster.node(to).clone();
    cluster.told.clear();
    cluster.hand(from, to, term, body);
    assert_eq!(*cluster.node(to), before);
    cluster.last_event()
}

#[track_caller]
fn check_ignored(cluster: &mut Servers, from: u32, to: u32, term: u64, body: Body<Command>) {
    cluster.network.clear();
    assert_eq!(event_on(cluster, from, to, term, body), RaftEvent::IgnoredNonsense { from: n(from) });
    assert_eq!(cluster.kinds_on_the_way(), []);
}

fn altered_snapshot(cluster: &Servers, alter: fn(&mut SnapshotHead)) -> Body<Command> {
    let mut chunk = cluster.snapshot_of(1);
    alter(Arc::make_mut(&mut chunk.head));
    Body::InstallSnapshot(chunk)
}

#[test]
fn not_even_the_term_of_a_stranger_counts() {
    let mut cluster = with_n3_behind();
    let bodies = [
        Body::Heartbeat { committed: last(1, 1), round: 0 },
        Body::InstallSnapshot(cluster.snapshot_of(1)),
        Body::TimeoutNow,
        Body::RequestVoteAsSuccessor(last(9, 9)),
        Body::Join { disk: 1 },
        Body::Admit { disk: 0, floor: Index(1) },
    ];
    for body in bodies {
        check_ignored(&mut cluster, 99, 1, u64::MAX, body.clone());
        check_ignored(&mut cluster, 99, 3, u64::MAX, body);
    }
}

#[test]
fn only_a_server_itself_reports_its_syncs_and_it_tells_itself_nothing_else() {
    let mut cluster = with_leader(3, defaults);
    cluster.ask(1, put(0, 1));
    check_ignored(&mut cluster, 2, 1, 1, Body::Stored { index: Index(2) });
    check_ignored(&mut cluster, 2, 2, 1, Body::TimeoutNow);
}

#[test]
fn a_successor_can_lead_the_last_term_and_has_no_successor() {
    let mut cluster = with_leader(3, defaults);
    cluster.hand(1, 2, u64::MAX - 1, Body::TimeoutNow);
    cluster.deliver();
    cluster.hand(2, 3, u64::MAX, Body::TimeoutNow);
    assert_eq!(cluster.last_event(), RaftEvent::OutOfTerms);
    cluster.write(2, 1);
}

#[test]
fn a_snapshot_of_another_cluster_is_ignored_with_its_term() {
    let mut cluster = with_n3_behind();
    let foreign = altered_snapshot(&cluster, |head| head.cluster = 7);
    let event = event_on(&mut cluster, 1, 3, 9, foreign);
    assert!(matches!(event, RaftEvent::IgnoredSnapshot { why: SnapshotRefusal::OtherCluster, .. }));
}

/// Rule 6 of Figure 13; camunda 6092 cut the log. At first n2 does not know that the snapshot's last entry is
/// committed.
#[test]
fn a_snapshot_older_than_the_log_is_ignored() {
    let mut cluster = with_leader(3, small_snapshots);
    cluster.compact(1);
    let old = Body::InstallSnapshot(cluster.snapshot_of(1));
    for number in 0..3 {
        let event = event_on(&mut cluster, 1, 2, 1, old.clone());
        assert!(matches!(event, RaftEvent::IgnoredSnapshot { why: SnapshotRefusal::OlderThanTheLog, .. }));
        cluster.write(1, number);
        if number == 1 {
            cluster.fire(2, Timer::Snapshot);
        }
    }
}

#[test]
fn a_snapshot_that_no_leader_can_have_taken_is_ignored() {
    let mut cluster = with_n3_behind();
    let flaws: [fn(&mut SnapshotHead); 5] = [
        |head| head.last = last(0, 9),
        |head| head.last = last(2, 9),
        |head| head.last = last(1, u64::MAX),
        |head| head.bytes = 1,
        |head| head.members = Arc::new(Members::new(&[], &[])),
    ];
    for flaw in flaws {
        let body = altered_snapshot(&cluster, flaw);
        check_ignored(&mut cluster, 1, 3, 1, body);
    }
}

#[test]
fn a_chunk_behind_a_hole_is_not_kept() {
    let mut cluster = with_n3_behind();
    let head = cluster.snapshot_of(1).head;
    for offset in [1, head.bytes - 1] {
        let chunk = Chunk { head: head.clone(), offset, data: Shared::new("}".into()) };
        event_on(&mut cluster, 1, 3, 1, Body::InstallSnapshot(chunk));
        assert!(matches!(cluster.hold_back(3, 1).body, Body::InstallSnapshotReply { received: 0, .. }));
    }
}

#[test]
fn a_follower_cannot_have_half_a_character_or_more_than_the_snapshot() {
    let mut cluster = with_two_chunks_sent();
    let Body::InstallSnapshotReply { index, end, .. } = cluster.hold_back(3, 1).body else {
        panic!("n3 has answered a chunk")
    };
    let state = cluster.snapshot_of(1).data;
    for received in [state.rfind('🦀').expect("it was put") + 1, state.len(), usize::MAX] {
        check_ignored(&mut cluster, 3, 1, 1, Body::InstallSnapshotReply { index, end, received });
    }
}

#[test]
fn entries_with_impossible_members_are_ignored() {
    let mut cluster = with_leader(3, defaults);
    for voters in [&[][..], &[2, 2, 3]] {
        let payload = Payload::Members(Arc::new(Members::new(&nodes(voters), &[])));
        let entries = [Entry { term: Term(1), payload }].into();
        check_ignored(&mut cluster, 1, 2, 1, append_entries(1, 1, entries, 1));
    }
}

#[test]
fn a_follower_read_is_neither_a_write_nor_the_call_of_another_server() {
    let mut cluster = with_leader(3, |settings| settings.follower_reads = true);
    for (via, command) in [(2, put(0, 1)), (3, get(0))] {
        let caller = Caller { client: ClientId(1), number: 1, via: n(via) };
        let command = Shared::new(command);
        check_ignored(&mut cluster, 2, 1, 1, Body::ReadIndex { caller, command: command.clone() });
        check_ignored(&mut cluster, 1, 2, 1, Body::ReadIndexReply { caller, command, committed: last(1, 1) });
    }
}

#[test]
fn a_heartbeat_reply_cannot_confirm_a_round_to_come() {
    check_ignored(&mut with_leader(3, defaults), 2, 1, 1, Body::HeartbeatReply { round: 1 });
}

/// redpanda 17675.
#[test]
fn a_second_change_is_denied_at_each_step_of_the_first() {
    let mut cluster = with_leader(3, defaults);
    let first = cluster.call(1, 9, 1, members(&[1, 2, 4], &[]));
    while cluster.answers_to(first).is_empty() {
        let second = cluster.ask(1, members(&[1, 2, 5], &[]));
        cluster.assert_responses(second, &[denied(Denial::ChangeUnderWay)]);
        cluster.deliver_one(|_| true);
    }
    assert_eq!(cluster.node(1).commit_index(), Index(3));
    cluster.check(1, members(&[1, 2, 5], &[]), CHANGED);
}

#[test]
fn impossible_members_are_denied() {
    let mut cluster = with_leader(3, defaults);
    cluster.check(1, members(&[], &[]), denied(Denial::NoVoters));
    cluster.check(1, members(&[], &[1, 2]), denied(Denial::NoVoters));
    cluster.check(1, members(&[1], &[99]), denied(Denial::Stranger(n(99))));
    cluster.check(1, members(&[2, 1, 2], &[]), denied(Denial::ListedTwice(n(2))));
    cluster.check(1, members(&[1, 2], &[2]), denied(Denial::ListedTwice(n(2))));
    assert_eq!((cluster.count(1, "denied"), cluster.terms(1)), (5, vec![1]));
}

#[test]
fn impossible_settings_are_refused() {
    let check =
        |change, name| assert_eq!(settings(3, change).validate(), Err(SettingsError::LimitOfZero(name)));
    check(|settings| settings.max_entries_per_apply = Some(0), "max_entries_per_apply");
    check(|settings| settings.max_bytes_per_message = Some(0), "max_bytes_per_message");
    check(|settings| settings.max_bytes_in_flight = Some(0), "max_bytes_in_flight");
    check(|settings| settings.max_uncommitted_entries = Some(0), "max_uncommitted_entries");
    check(|settings| settings.max_uncommitted_bytes = Some(0), "max_uncommitted_bytes");
    check(|settings| settings.session_timeout = Some(Duration::ZERO), "session_timeout");

    let without_pause = settings(3, |settings| settings.heartbeat_interval *= 0);
    assert_eq!(without_pause.validate(), Err(SettingsError::HeartbeatWithoutPause));
    assert_eq!(
        settings(3, |settings| settings.spares.push(n(2))).validate(),
        Err(SettingsError::SpareTwice(n(2)))
    );
}
