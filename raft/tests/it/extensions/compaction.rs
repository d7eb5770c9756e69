//! An operator has a server compact its log before a snapshot is due.
use synod_raft::{Answer, Index, Request, Response, Settings, Timer};

use super::servers::*;

/// Asks a server to compact its log, and checks that it drops all that it had applied.
#[track_caller]
fn check(cluster: &mut Servers, id: u32) {
    let applied = cluster.node(id).last_applied();
    let call = cluster.ask(id, Request::CompactLog(Index(u64::MAX)));
    cluster.deliver();
    for _ in 0..100 {
        if cluster.is_armed(id, Timer::Snapshot) {
            cluster.fire(id, Timer::Snapshot);
        }
    }
    cluster.assert_responses(call, &[Answer::Done(Response::LogCompacted)]);
    assert!(cluster.node(id).log().base() >= applied);
}

#[test]
fn each_server_compacts_on_request_and_a_follower_that_was_down_gets_the_snapshot() {
    let in_pieces: fn(&mut Settings) = |settings| settings.snapshot_piece_bytes = Some(1);
    for settings in [defaults, in_pieces, |settings: &mut Settings| settings.snapshot_after_bytes = None] {
        let mut cluster = with_leader(3, settings);
        cluster.crash(3);
        cluster.write(1, 7);
        for id in [1, 2, 1] {
            check(&mut cluster, id);
        }
        cluster.restart(3);
        cluster.settle(1);
        assert_eq!(cluster.node(3).state_machine(), cluster.node(1).state_machine());
    }
}

#[test]
fn a_leader_also_drops_the_entries_that_it_kept_before_its_snapshot() {
    let mut cluster = with_leader(3, small_snapshots);
    cluster.crash(3);
    cluster.compact(1);
    let log = cluster.node(1).log();
    assert!(log.base() < log.snapshot_index() && log.snapshot_index() == log.last_index());
    check(&mut cluster, 1);
}
