//! All servers restart with clocks that were set back, so that acknowledged writes lie in the future.
//!
//! There are two groups. The first holds x and has n1. The second holds y, and its last server takes the
//! calls.
use std::time::Duration;

use synod_lab_core::Simulated;
use synod_protocol::{Answer, Caller, ClientId, NodeId, Time, by_hand, deployment::Need};
use synod_raft as raft;
use synod_transactions::spanner::{Clock, Config, Response, SpannerMessage};
use synod_transactions_lab::spanner::{Message, Spanner, SpannerNode, Timer};

type Cluster = by_hand::Cluster<SpannerNode, ()>;

const RIGHT: Time = Time(1_000_000_000);
const AHEAD: Time = Time(3_600_000_000_000);
const LATER: Time = Time(3_700_000_000_000);

fn cluster(replicas: u32, clock: Clock) -> Cluster {
    // No call is paused or forgotten while it waits.
    let lock_timeout = Duration::from_secs(10_000);
    let config = Config { replicas, clock, lock_timeout, ..Config::new(2 * replicas) };
    let mut cluster = Cluster::with(config, 2 * replicas, |_| Ok(()));
    restart_at(&mut cluster, AHEAD);
    settle(&mut cluster);
    cluster
}

/// Restarts all servers, and begins an election in each Raft group.
fn restart_at(cluster: &mut Cluster, now: Time) {
    cluster.ids().for_each(|id| cluster.crash(id));
    cluster.network.clear();
    cluster.heal();
    cluster.now = now;
    cluster.ids().for_each(|id| cluster.restart(id));
    if cluster.node(1).is_replicated() {
        fire_all(cluster, |timer| *timer == Timer::Raft(raft::Timer::LeaderContact));
        for id in [1, 4] {
            cluster.fire(id, Timer::Raft(raft::Timer::Election));
        }
    }
}

fn fire_all(cluster: &mut Cluster, is_due: fn(&Timer) -> bool) {
    for id in cluster.ids() {
        for timer in cluster.armed_timers(id).filter(is_due).collect::<Vec<_>>() {
            if cluster.is_armed(id, timer) {
                cluster.fire(id, timer);
            }
        }
    }
}

fn tick(cluster: &mut Cluster) {
    cluster.now = cluster.now.after(Duration::from_millis(20));
    fire_all(cluster, |timer| matches!(timer, Timer::Spanner(_) | Timer::Raft(raft::Timer::Heartbeat)));
}

fn settle(cluster: &mut Cluster) {
    cluster.deliver();
    for _ in 0..3 {
        tick(cluster);
        cluster.deliver();
    }
}

fn call(cluster: &mut Cluster, client: u32, text: &str) -> Caller {
    let request = Spanner::parse_request(ClientId(client), text).expect("it is a request");
    cluster.call(cluster.ids().count() as u32, client, 1, request)
}

/// Lets the cluster run for a moment, and returns the lists that the call has read if it is answered.
fn outcome(cluster: &mut Cluster, caller: Caller) -> Option<Vec<Vec<i64>>> {
    settle(cluster);
    cluster.answers_to(caller).into_iter().find_map(|answer| match answer {
        Answer::Done(Response::Done { lists, .. }) => Some(lists.clone()),
        _ => None,
    })
}

fn run(cluster: &mut Cluster, client: u32, text: &str) -> Option<Vec<Vec<i64>>> {
    let caller = call(cluster, client, text);
    outcome(cluster, caller)
}

fn unready(cluster: &Cluster) -> Vec<u32> {
    let report = Spanner::deployment().report.expect("Spanner reports");
    let waits = |node: &SpannerNode| matches!(report(node, node.as_ref().config()).needs[0], Need::Unmet(_));
    cluster.ids().filter(|id| waits(cluster.node(*id))).collect()
}

#[test]
fn a_read_waits_for_a_write_in_the_future_and_its_group_is_not_ready_until_then() {
    for (replicas, clock) in
        [(1, Clock::TrueTime), (3, Clock::TrueTime), (1, Clock::Hybrid), (3, Clock::Hybrid)]
    {
        let cluster = &mut cluster(replicas, clock);
        run(cluster, 1, "x+=1").expect("it is acknowledged");
        restart_at(cluster, RIGHT);
        let read = call(cluster, 2, "x");
        assert_eq!(outcome(cluster, read), None, "{replicas} {clock:?}");
        assert_eq!(unready(cluster), Vec::from_iter(1..=replicas));
        assert_eq!(run(cluster, 3, "x @500"), Some(vec![vec![]]), "the past is served");
        cluster.now = LATER;
        tick(cluster);
        assert_eq!(unready(cluster), [0; 0], "a timer ends the wait");
        assert_eq!(outcome(cluster, read), Some(vec![vec![1]]));
    }
}

#[test]
fn a_write_waits_and_carries_no_future_timestamp_to_another_group() {
    for clock in [Clock::TrueTime, Clock::Hybrid] {
        let cluster = &mut cluster(1, clock);
        run(cluster, 1, "x+=1").expect("it is acknowledged");
        restart_at(cluster, RIGHT);
        let write = call(cluster, 2, "y+=2 x+=2");
        assert_eq!(outcome(cluster, write), None);
        assert!(run(cluster, 3, "k3+=3").is_some(), "the second group still takes writes");
        cluster.now = LATER;
        assert!(outcome(cluster, write).is_some());
    }
}

#[test]
fn a_server_that_boots_after_its_timestamps_have_passed_hides_nothing_from_an_older_read() {
    let cluster = &mut cluster(1, Clock::TrueTime);
    run(cluster, 1, "x+=1").expect("it is acknowledged");
    restart_at(cluster, RIGHT);
    cluster.crash(1);
    let read = call(cluster, 2, "x");
    cluster.now = LATER;
    cluster.restart(1);
    assert_eq!(outcome(cluster, read), Some(vec![vec![1]]));
}

/// n1 prepares 7 ms before `AHEAD`, and the commit timestamp is 7 ms after it. The second read falls between
/// the two.
#[test]
fn a_write_that_is_only_prepared_at_a_participant_is_not_hidden() {
    for now in [RIGHT, Time(AHEAD.0 - 7_000_000)] {
        let cluster = &mut cluster(1, Clock::TrueTime);
        cluster.now = AHEAD;
        let write = call(cluster, 1, "y+=1 x+=1");
        cluster.deliver();
        cluster.isolate(1);
        tick(cluster);
        cluster.deliver_link(2, 2);
        assert_eq!(cluster.answers_to(write).len(), 1);
        restart_at(cluster, now);
        let read = call(cluster, 2, "x");
        cluster.deliver();
        cluster.now = LATER;
        assert_eq!(outcome(cluster, read), Some(vec![vec![1]]));
    }
}

#[test]
fn a_follower_serves_no_read_from_a_prefix_of_the_log() {
    let cluster = &mut cluster(3, Clock::TrueTime);
    cluster.isolate(3);
    // Each read raises the floor, so that n3 needs more than one append of 256 entries to catch up.
    for client in 10..270 {
        cluster.now = cluster.now.after(Duration::from_millis(1));
        cluster.call(1, client, 1, Spanner::parse_request(ClientId(client), "x").expect("it is a request"));
        cluster.deliver();
    }
    run(cluster, 1, "x+=1").expect("it is acknowledged");
    restart_at(cluster, RIGHT);
    cluster.deliver_if(|it| it.to != NodeId(3));
    let read = call(cluster, 2, "x");
    cluster.deliver_one(|it| matches!(it.message, Message::Spanner(SpannerMessage::ReadAt { .. })));
    assert_eq!(outcome(cluster, read), None);
    assert_eq!(unready(cluster), [1, 2, 3]);
}
