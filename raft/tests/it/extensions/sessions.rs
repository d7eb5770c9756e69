//! Sessions expire, at the same place of every log (Ongaro's dissertation §6.3).
//!
//! At each `Timer::Sessions`, the leader appends an entry that drops the sessions without a write since the
//! previous such entry.
use synod_protocol::ClientId;
use synod_raft::{Denial, Request, Timer};

use super::servers::*;
use crate::cluster::{get, n, put};

/// Client 5 has put 5.
fn with_a_session() -> Servers {
    let mut cluster = with_leader(3, small_snapshots);
    cluster.submit(1, 5, 1, put(0, 5).into());
    cluster.answers.clear();
    cluster
}

fn pass_timeouts(cluster: &mut Servers, timeouts: usize) {
    for _ in 0..timeouts {
        cluster.fire(1, Timer::Sessions);
        cluster.deliver();
    }
    cluster.settle(1);
}

fn clients(cluster: &Servers, id: u32) -> Vec<u32> {
    cluster.node(id).replicated().sessions().map(|(client, _)| client.0).collect()
}

fn expired() -> ClientAnswer {
    denied(Denial::SessionExpired { up_to: ClientId(5) })
}

#[test]
fn a_session_expires_on_all_servers_after_a_whole_timeout_without_a_write() {
    let mut cluster = with_a_session();
    for left in [&[1, 5][..], &[1], &[1]] {
        cluster.write(1, 1);
        pass_timeouts(&mut cluster, 1);
        for id in 1..=3 {
            assert_eq!(clients(&cluster, id), left);
        }
    }
}

/// A write takes two timeouts to commit. Two entries of expiry behind it would drop its session in the step
/// that applies it.
#[test]
fn a_session_lasts_a_whole_timeout_after_its_write_is_applied() {
    let mut cluster = with_a_session();
    cluster.call(1, 5, 2, put(0, 6).into());
    for _ in 0..2 {
        cluster.fire(1, Timer::Sessions);
    }
    cluster.deliver();
    assert_eq!(clients(&cluster, 1), [5]);
    pass_timeouts(&mut cluster, 1);
    assert_eq!(clients(&cluster, 1), [] as [u32; 0]);
}

#[test]
fn an_expired_client_may_read_and_writes_again_under_a_higher_number() {
    let mut cluster = with_a_session();
    pass_timeouts(&mut cluster, 2);
    for (client, number, command, expected) in
        [(5, 1, put(0, 5), expired()), (6, 1, put(0, 6), DONE), (5, 2, get(0), value(6))]
    {
        let call = cluster.submit(1, client, number, command.into());
        cluster.assert_responses(call, &[expected]);
    }
}

#[test]
fn a_write_that_stands_behind_the_expiry_in_the_log_is_denied() {
    let mut cluster = with_a_session();
    pass_timeouts(&mut cluster, 1);
    cluster.fire(1, Timer::Sessions);
    let write = cluster.submit(1, 5, 2, put(0, 6).into());
    cluster.assert_responses(write, &[expired()]);
    cluster.check(1, get(0), value(5));
}

#[test]
fn a_snapshot_knows_which_sessions_are_idle_and_which_have_expired() {
    for before in [1, 2] {
        let mut cluster = with_a_session();
        pass_timeouts(&mut cluster, before);
        cluster.fire(2, Timer::Snapshot);
        cluster.reboot(2);
        pass_timeouts(&mut cluster, 2 - before);
        let again = cluster.call(2, 5, 1, put(0, 5).into());
        cluster.assert_responses(again, &[expired()]);
    }
}

#[test]
fn the_session_of_a_node_never_expires() {
    let mut cluster = with_a_session();
    let ClientId(node) = ClientId::of_node(n(7));
    cluster.call(1, node, 1, put(0, 1).into());
    pass_timeouts(&mut cluster, 3);
    assert_eq!(clients(&cluster, 1), [node]);
}

#[test]
fn without_sessions_an_idle_log_does_not_grow() {
    let mut cluster = with_leader(3, defaults);
    pass_timeouts(&mut cluster, 3);
    assert_eq!(cluster.terms(1), [1]);
}

#[test]
fn sessions_expire_although_no_leader_lasts_for_a_whole_timeout() {
    let mut cluster = with_a_session();
    for leader in [2, 3] {
        assert!(cluster.is_armed(leader, Timer::Sessions), "its time runs before it leads");
        cluster.submit(leader - 1, 9, leader.into(), Request::TransferLeadership(n(leader)));
        cluster.fire(leader, Timer::Sessions);
        cluster.settle(leader);
    }
    for id in 1..=3 {
        assert_eq!(clients(&cluster, id), [] as [u32; 0]);
    }
}
