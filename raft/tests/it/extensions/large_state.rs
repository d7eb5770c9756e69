//! Snapshots in pieces: what a step may cost, crashes between pieces, and what a disk may leave out.
use std::{sync::Arc, time::Duration};

use synod_kv::{Command, Op, Store, Value};
use synod_protocol::{Durable, Input, Node, Shared};
use synod_raft::{
    Body, Chunk, Index, Persistent, PieceContent, RaftEvent, RaftMessage, Record, Server, Settings,
    SnapshotPiece, SnapshotRefusal, Timer,
};

use super::servers::*;
use crate::cluster::put;

const KEYS: u32 = 12;

/// Each key and each session is a piece, and a step cuts two.
fn tiny_pieces(settings: &mut Settings) {
    settings.snapshot_after_bytes = Some(100);
    settings.snapshot_piece_bytes = Some(1);
    settings.max_appends_in_flight = 2;
    settings.session_timeout = Some(Duration::from_secs(1));
}

/// Each key is written by a client of its own, and half of the keys have names.
fn fill(cluster: &mut Servers, leader: u32, text: &str) {
    for key in 0..KEYS {
        let name = if key % 2 == 0 { key.to_string() } else { format!("key {key}") };
        let number = cluster.steps.len() as u64;
        let op = Op::Put(Value::Text(text.repeat(100)));
        cluster.submit(leader, 10 + key, number, Command::named(&name, op).into());
    }
}

/// Fires the timer until the snapshot is complete, and returns how many steps that took.
fn finish(cluster: &mut Servers, id: u32) -> usize {
    let before = cluster.count(id, "took_snapshot");
    for steps in 1..100 {
        cluster.fire(id, Timer::Snapshot);
        if cluster.count(id, "took_snapshot") > before {
            return steps;
        }
    }
    panic!("the snapshot does not end");
}

fn pieces(cluster: &Servers, id: u32) -> Arc<[SnapshotPiece<Command>]> {
    cluster.node(id).log().pieces().expect("its snapshot is in pieces").clone()
}

/// The offsets of the pieces with content that have arrived.
fn arrived(cluster: &Servers) -> Vec<usize> {
    let offsets = cluster.told.iter().filter_map(|step| match &step.input {
        Some(Input::Message(_, RaftMessage { body: Body::InstallPiece(piece), .. }))
            if !piece.is_question() =>
        {
            Some(piece.offset)
        }
        _ => None,
    });
    offsets.collect()
}

/// n3 has three pieces of n1's snapshot. It has applied the first writes by itself, so its own snapshot is
/// due.
fn in_mid_transfer() -> Servers {
    let mut cluster = with_leader(3, tiny_pieces);
    fill(&mut cluster, 1, "a");
    cluster.settle(1);
    cluster.isolate(3);
    // A leader keeps entries for a follower that is only one snapshot behind.
    for text in ["b", "c", "d"] {
        fill(&mut cluster, 1, text);
        finish(&mut cluster, 1);
    }
    cluster.settle(1);
    cluster.heal();
    cluster.fire(1, Timer::Heartbeat);
    cluster.deliver_until(|cluster| arrived(cluster).len() == 3);
    cluster
}

#[track_caller]
fn check_each_piece_arrives_once(cluster: &mut Servers, leader: u32) {
    cluster.check_catches_up(3, leader);
    assert_eq!(arrived(cluster), Vec::from_iter(pieces(cluster, leader).iter().map(|piece| piece.offset)));
    assert_eq!(pieces(cluster, 3), pieces(cluster, leader));
}

#[test]
fn a_snapshot_takes_many_steps_and_has_the_state_of_the_first() {
    let mut cluster = with_leader(3, tiny_pieces);
    fill(&mut cluster, 1, "a");
    let index = cluster.node(1).last_applied();
    let frozen = cluster.node(1).replicated().clone();
    cluster.fire(1, Timer::Snapshot);
    cluster.fire(1, Timer::Snapshot);
    fill(&mut cluster, 1, "b");
    // Cutting a piece for each key and each session takes `KEYS` steps. The first timer froze the state, and
    // the second was one of them.
    assert_eq!(finish(&mut cluster, 1), KEYS as usize - 1);
    cluster.reboot(1);
    assert_eq!((cluster.node(1).last_applied(), cluster.node(1).replicated()), (index, &frozen));
}

#[test]
fn a_crash_between_two_steps_leaves_the_log_whole() {
    let mut cluster = with_leader(3, tiny_pieces);
    fill(&mut cluster, 1, "a");
    for _ in 0..4 {
        cluster.fire(1, Timer::Snapshot);
    }
    cluster.reboot(1);
    assert_eq!(cluster.node(1).log().base(), Index::ZERO);
    cluster.elect(2);
    cluster.check_catches_up(1, 2);
}

#[test]
fn the_pieces_share_their_values_with_the_state() {
    let mut cluster = in_mid_transfer();
    cluster.settle(1);
    for id in [1, 3] {
        let pieces = pieces(&cluster, id);
        let PieceContent::Commands(commands) = &pieces[0].content else { panic!("commands come first") };
        let Command::Load { key, value, .. } = &commands[0] else { panic!("the store lists its entries") };
        assert!(std::ptr::eq(&**value, cluster.node(id).state_machine().get(*key).expect("it is there")));
    }
}

#[test]
fn pieces_survive_a_crash_of_the_follower() {
    let mut cluster = in_mid_transfer();
    cluster.network.clear();
    cluster.reboot(3);
    check_each_piece_arrives_once(&mut cluster, 1);
}

#[test]
fn the_next_leader_continues_the_transfer() {
    let mut cluster = in_mid_transfer();
    finish(&mut cluster, 2);
    cluster.reboot(1);
    cluster.elect(2);
    check_each_piece_arrives_once(&mut cluster, 2);
}

#[test]
fn a_transfer_outlasts_the_next_snapshots_of_both_sides() {
    let mut cluster = in_mid_transfer();
    let held = std::mem::take(&mut cluster.network);
    let first = pieces(&cluster, 1);
    cluster.isolate(3);
    fill(&mut cluster, 1, "e");
    finish(&mut cluster, 1);
    finish(&mut cluster, 3);
    cluster.heal();
    cluster.network = held;
    cluster.check_catches_up(3, 1);
    assert_eq!((arrived(&cluster).len(), pieces(&cluster, 3)), (first.len(), first));
}

#[test]
fn a_snapshot_that_is_being_taken_gives_way_to_one_that_is_installed() {
    let mut cluster = in_mid_transfer();
    cluster.fire(3, Timer::Snapshot);
    cluster.settle(1);
    for _ in 0..100 {
        if cluster.is_armed(3, Timer::Snapshot) {
            cluster.fire(3, Timer::Snapshot);
        }
    }
    assert_eq!((cluster.count(3, "took_snapshot"), pieces(&cluster, 3)), (0, pieces(&cluster, 1)));
}

#[test]
fn a_damaged_piece_is_noted_and_not_stored() {
    let mut cluster = in_mid_transfer();
    let content = PieceContent::Sessions(Shared::new("{".to_owned()));
    let damaged = SnapshotPiece { content, ..pieces(&cluster, 1)[3].clone() };
    cluster.hand(1, 3, 1, Body::InstallPiece(damaged));
    assert!(matches!(cluster.last_event(), RaftEvent::IgnoredSnapshot { why: SnapshotRefusal::Damaged, .. }));
    cluster.reboot(3);
    cluster.check_catches_up(3, 1);
}

/// The second state is private, so the test looks for it in the server's debug output.
#[test]
fn a_chunk_frees_the_state_that_pieces_had_begun() {
    let mut cluster = in_mid_transfer();
    let has_second_state = |cluster: &Servers| format!("{:?}", cluster.node(3)).contains("arriving: Some");
    assert!(has_second_state(&cluster));
    let head = pieces(&cluster, 1)[0].head.clone();
    let data = Shared::new("{".to_owned());
    cluster.hand(1, 3, 1, Body::InstallSnapshot(Chunk { head, offset: 0, data }));
    assert!(!has_second_state(&cluster));
    cluster.check_catches_up(3, 1);
}

#[test]
fn a_transfer_goes_on_after_a_late_snapshot_of_one_piece() {
    let mut cluster = with_leader(3, tiny_pieces);
    cluster.isolate(3);
    for _ in 0..20 {
        cluster.check(1, Command::Delete { key: 0 }, DONE);
    }
    finish(&mut cluster, 1);
    let early = pieces(&cluster, 1);
    assert_eq!(early.len(), 1, "the state is one session");

    fill(&mut cluster, 1, "a");
    finish(&mut cluster, 1);
    let later = pieces(&cluster, 1);
    for piece in later[..2].iter().chain(early.iter()).chain(&later[2..]) {
        cluster.hand(1, 3, 1, Body::InstallPiece(piece.clone()));
    }
    assert_eq!(cluster.count(3, "installed_snapshot"), 2);
    assert_eq!(cluster.node(3).replicated(), cluster.node(1).replicated());
}

/// Sessions expire between the snapshots here, so the pieces must also say which are to expire next, and
/// which have.
#[test]
fn a_disk_may_shorten_records_and_split_its_checkpoints() {
    let mut cluster = in_mid_transfer();
    finish(&mut cluster, 3);
    cluster.settle(1);
    for text in ["e", "f", "g"] {
        cluster.fire(1, Timer::Sessions);
        cluster.call(1, 5, 1, put(1, 1).into());
        fill(&mut cluster, 1, text);
        finish(&mut cluster, 1);
    }

    let mut shortened = 0;
    let mut split = 0;
    for id in [1, 3] {
        let mut disk = Persistent::default();
        for record in cluster.records(id) {
            if let Some(short) = Server::<Store>::shortened(&record) {
                assert!(matches!(short, Record::OwnPieces { .. }));
                assert_eq!(Server::<Store>::expanded(&disk, short), record);
                shortened += 1;
            }
            disk.apply(&record);
            if let Some((mut first, records)) = disk.split() {
                for record in &records {
                    first.apply(record);
                }
                assert_eq!(first, disk);
                split += usize::from(records.len() > KEYS as usize);
            }
        }
    }
    // n1 has taken six snapshots of its own, and n3 one.
    assert!(shortened == 7 && split > 50, "{shortened}, {split}");

    cluster.reboot(1);
    cluster.elect(2);
    cluster.fire(2, Timer::Sessions);
    cluster.check_catches_up(1, 2);
    let late = cluster.call(2, 5, 1, put(1, 2).into());
    cluster.check_catches_up(1, 2);
    assert_ne!(cluster.answers_to(late).last(), Some(&&DONE));
}
