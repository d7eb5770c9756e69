//! A large state reaches a joining server in pieces, despite lost messages and restarts.
//!
//! The whole state of these tests takes eight pieces.
use synod_chain_replication::{Body, Config, Epoch, Index, Record, Timer};
use synod_kv::{Command, Value};
use synod_protocol::{Durable, weight};

use crate::cluster::{Cluster, config, done, found, get, put};

/// All servers have 10 MB.
fn filled(servers: u32, least: usize) -> Cluster {
    let mut cluster = Cluster::with(Config { least, ..config(servers) });
    for key in 0..20 {
        let value = Value::Text(key.to_string().repeat(if key < 10 { 500_000 } else { 250_000 }));
        assert_eq!(cluster.ask(1, key as u32 + 1, 1, Command::Put { key, value }), [done()]);
    }
    cluster
}

/// n2 is to join n1, which has had one more write if it could serve alone.
fn joining(least: usize) -> Cluster {
    let mut cluster = filled(2, least);
    cluster.reconfigure(&[1]);
    cluster.ask(1, 30, 1, put(0, 7));
    cluster.detect(&[1, 2]);
    cluster
}

/// Returns how many pieces n2 has written.
fn pieces(cluster: &Cluster) -> usize {
    cluster.records(2).iter().filter(|record| matches!(record, Record::Piece(_))).count()
}

/// Runs until n2 has written `count` pieces in total.
fn deliver_pieces(cluster: &mut Cluster, count: usize) {
    while pieces(cluster) < count {
        if cluster.network.is_empty() {
            cluster.fire(1, Timer::Resend);
        } else {
            cluster.deliver_one(|_| true);
        }
    }
}

#[track_caller]
fn check_joins(cluster: &mut Cluster) {
    for _ in 0..4 {
        cluster.deliver();
        cluster.fire(1, Timer::Resend);
    }
    assert_eq!(cluster.chain(), [1, 2]);
    assert!(cluster.node(1).replicated() == cluster.node(2).replicated(), "the states differ");
}

#[test]
fn no_record_has_much_more_than_a_piece() {
    let mut cluster = joining(1);
    deliver_pieces(&mut cluster, 3);
    cluster.call(1, 31, 1, put(19, 8));
    check_joins(&mut cluster);
    assert_eq!(pieces(&cluster), 8);
    assert!(cluster.records(2).iter().all(|record| weight(record) < 2 << 20));
}

#[test]
#[ignore = "slow"]
fn a_transfer_survives_losses_copies_and_restarts() {
    for restarts in [None, Some(1), Some(2)] {
        let mut cluster = joining(1);
        deliver_pieces(&mut cluster, 2);
        cluster.deliver_link(2, 1);
        let late = std::mem::take(&mut cluster.network);
        assert!(late.iter().any(|envelope| matches!(envelope.message.body, Body::Piece(_))));

        cluster.call(1, 31, 1, Command::Delete { key: 1 });
        if let Some(id) = restarts {
            cluster.crash(id);
            cluster.restart(id);
        }

        deliver_pieces(&mut cluster, 4);
        cluster.network.extend(late);
        cluster.network.extend_from_within(..);
        check_joins(&mut cluster);
    }
}

/// The write changes a key of the pieces that n2 has, so the rest of the later state does not complete them.
#[test]
fn pieces_of_two_states_are_not_mixed() {
    let mut cluster = joining(1);
    deliver_pieces(&mut cluster, 3);
    cluster.drop_if(|_| true);
    assert_eq!(cluster.ask(1, 31, 1, put(0, 8)), [done()]);

    cluster.crash(1);
    cluster.restart(1);
    check_joins(&mut cluster);
    assert_eq!(pieces(&cluster), 3 + 8);
}

/// If n2 kept its copy, it could acknowledge updates while it has only a part of the state.
#[test]
fn the_first_piece_ends_an_earlier_copy() {
    let mut cluster = joining(1);
    deliver_pieces(&mut cluster, 8);
    let mut disk = cluster.node(2).persistent().clone();
    assert_ne!(disk.copied_in, Epoch(0));

    let first = cluster.records(2).into_iter().find(|record| matches!(record, Record::Piece(_)));
    disk.apply(&first.expect("a piece has arrived"));
    assert_eq!((disk.copied_in, disk.last()), (Epoch(0), Index::ZERO));
}

/// n2 then has one piece, while n1 waits for the receipt of the fourth.
#[test]
fn a_late_first_piece_after_a_restart_does_not_stall_the_transfer() {
    let mut cluster = joining(1);
    deliver_pieces(&mut cluster, 1);
    let first = cluster.records(2).iter().find_map(|record| match record {
        Record::Piece(piece) => Some(piece.clone()),
        _ => None,
    });

    deliver_pieces(&mut cluster, 3);
    cluster.deliver_link(2, 1);
    cluster.network.retain(|envelope| matches!(envelope.message.body, Body::Piece(_)));
    assert!(!cluster.network.is_empty());
    for envelope in &mut cluster.network {
        envelope.message.body = Body::Piece(first.clone().expect("a piece has arrived"));
    }

    cluster.crash(2);
    cluster.restart(2);
    check_joins(&mut cluster);
    assert_eq!(pieces(&cluster), 3 + 8);
}

/// The master may yet go back to n2, which was in the last chain that answered.
#[test]
fn a_server_keeps_its_state_while_the_chain_is_too_short_to_answer() {
    let mut cluster = joining(2);
    check_joins(&mut cluster);
    assert_eq!(pieces(&cluster), 1, "only the last piece is written");
    assert!(cluster.records(2).iter().all(|record| weight(record) < 2 << 20));
}

/// One of the two has applied a write that the other holds as uncommitted.
#[test]
fn a_server_keeps_a_state_that_is_a_little_ahead_or_behind() {
    for (stays, joins) in [(1, 2), (2, 1)] {
        let mut cluster = filled(2, 2);
        cluster.call(1, 30, 1, put(0, 7));
        cluster.deliver_link(1, 2);
        cluster.drop_if(|_| true);
        cluster.reconfigure(&[stays]);

        assert_eq!(pieces_to_join(&mut cluster, stays, joins), 1);
        assert_eq!(cluster.ask(joins, 31, 1, get(0)), [found(7)]);
    }
}

/// The history of the former head is as long as the tail's, and ends in a write that no other server got.
#[test]
fn a_diverged_state_is_overwritten_although_the_chain_is_too_short_to_answer() {
    let mut cluster = filled(3, 2);
    cluster.call(1, 30, 1, put(19, 7));
    cluster.drop_if(|_| true);
    cluster.reconfigure(&[2, 3]);
    assert_eq!(cluster.ask(2, 30, 1, put(19, 8)), [done()]);
    cluster.reconfigure(&[3]);

    assert!(pieces_to_join(&mut cluster, 3, 1) > 1);
    assert_eq!(cluster.ask(1, 31, 1, get(19)), [found(8)]);
}

/// Lets a server join a chain of one, and returns how many pieces it has written.
#[track_caller]
fn pieces_to_join(cluster: &mut Cluster, tail: u32, joining: u32) -> usize {
    cluster.detect(&[tail, joining]);
    for _ in 0..4 {
        cluster.deliver();
        cluster.fire(tail, Timer::Resend);
    }
    assert_eq!(cluster.chain(), [tail, joining]);
    assert!(cluster.node(tail).replicated() == cluster.node(joining).replicated(), "the states differ");
    cluster.records(joining).iter().filter(|record| matches!(record, Record::Piece(_))).count()
}

/// n2 has all pieces, but n1 restarts before it hears that, and has lost the update that n2 lacks. The ack
/// arrives late or never.
#[test]
#[ignore = "slow"]
fn a_tail_that_restarts_after_the_last_piece_sends_pieces_again() {
    for is_lost in [false, true] {
        let mut cluster = joining(1);
        deliver_pieces(&mut cluster, 8);
        cluster.call(1, 31, 1, put(0, 8));
        cluster.crash(1);
        cluster.restart(1);
        cluster.drop_if(|_| is_lost);
        check_joins(&mut cluster);
        assert_eq!(pieces(&cluster), 2 * 8);
    }
}

/// The first piece drops the history of n2, to which its last commit as the tail refers.
#[test]
fn the_watch_accepts_pieces_behind_an_unsynced_commit() {
    let mut cluster = joining(1);
    check_joins(&mut cluster);
    cluster.slow_disk(2);
    cluster.ask(1, 31, 1, put(0, 8));
    cluster.reconfigure(&[1]);
    // The heartbeats of n2 wait for its disk.
    cluster.hand(2, 3, 1, Body::Heartbeat { unanswered: 0 });
    cluster.reconfigure(&[1]);
    assert_eq!(pieces(&cluster), 8 + 1);
    cluster.sync(2);
}

#[test]
fn a_checkpoint_has_a_large_state_in_pieces() {
    let cluster = filled(2, 1);
    let (mut rebuilt, records) = cluster.disk(1).split().expect("it is large");
    assert!(rebuilt.replicated.state_machine().is_empty() && records.len() > 1);
    for record in &records {
        rebuilt.apply(record);
    }
    assert!(rebuilt == *cluster.disk(1));
}
