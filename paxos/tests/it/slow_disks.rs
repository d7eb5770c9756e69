//! Elections that back off, and what pings do and do not stand for.
//!
//! Heartbeats and their replies wait for the disks, so a leader also sends a `Ping` to a follower that is
//! late. Pings and pongs wait for no disk, and keep a leader in office for at most eight quorum checks.
use synod_kv::{Command, Value};
use synod_paxos::multi::{MultiPaxosEvent, Timer};
use synod_protocol::{Answer, Effect};

use crate::servers::{
    DONE, Replicas, Request, ask, b, campaign, elect, executed, get, n, put, replicas, settle, with_leader,
};

/// n1 begins a ballot that no other server hears of. Returns how many milliseconds it waits at least.
fn fail_election(replicas: &mut Replicas) -> Option<u128> {
    campaign(replicas, 1);
    replicas.drop_if(|_| true);
    replicas.told.last()?.effects.iter().find_map(|effect| match effect {
        Effect::SetTimer(Timer::Election, after) => Some(after.start.as_millis()),
        _ => None,
    })
}

#[test]
fn the_election_timeout_doubles_up_to_a_limit_until_a_leader_is_heard() {
    let mut replicas = replicas(3);
    assert_eq!([(); 5].map(|()| fail_election(&mut replicas)), [150, 300, 600, 1_200, 1_200].map(Some));
    elect(&mut replicas, 2);
    settle(&mut replicas, 2);
    assert_eq!(fail_election(&mut replicas), Some(150));
}

#[test]
fn only_a_follower_that_is_late_is_pinged() {
    let mut replicas = with_leader(3);
    replicas.slow_disk(3);
    settle(&mut replicas, 1);
    replicas.fire(1, Timer::Heartbeat);
    assert_eq!(replicas.kinds_on_the_way(), [(1, 2, "Accept"), (1, 3, "Accept"), (1, 3, "Ping")]);
}

/// The leader's disk hangs, and it does not reach n3. Its pings keep n2 from helping n3, but not forever.
#[test]
fn a_leader_with_a_hung_disk_and_a_cut_link_is_replaced() {
    check_is_replaced(put(1, 1));
}

#[test]
fn a_large_value_that_waits_for_a_hung_disk_keeps_no_leader_in_office() {
    check_is_replaced(Command::Put { key: 1, value: Value::Text("x".repeat(1_000_000)) }.into());
}

fn check_is_replaced(request: Request) {
    let mut replicas = with_leader(3);
    replicas.slow_disk(1);
    replicas.call(1, 1, 1, request);
    let mut checks = 0;
    while replicas.node(1).is_leader() && checks < 100 {
        replicas.fire(1, Timer::Heartbeat);
        replicas.fire(1, Timer::Heartbeat);
        replicas.drop_if(|envelope| envelope.to == n(3));
        replicas.deliver();
        replicas.fire(1, Timer::CheckQuorum);
        checks += 1;
    }
    assert_eq!(checks, 9);
    replicas.isolate(1);
    elect(&mut replicas, 3);
    assert_eq!(ask(&mut replicas, 3, 2, 1, put(1, 2)), [Answer::Done(DONE)]);
}

#[test]
fn pongs_keep_a_leader_in_office_for_a_while_and_confirm_nothing() {
    let mut replicas = with_leader(3);
    replicas.slow_disk(2);
    replicas.slow_disk(3);
    replicas.call(1, 1, 1, put(1, 1));
    replicas.call(1, 2, 1, get(1));
    for _ in 0..8 {
        replicas.fire(1, Timer::CheckQuorum);
        settle(&mut replicas, 1);
    }
    assert!(replicas.node(1).is_leader() && replicas.answers.is_empty());
    assert_eq!(executed(&replicas), [0, 0, 0]);
    replicas.fire(1, Timer::CheckQuorum);
    assert!(replicas.events().contains(&(1, MultiPaxosEvent::Stalled { ballot: b(1, 1) })));
    assert!(!replicas.node(1).is_leader());
}
