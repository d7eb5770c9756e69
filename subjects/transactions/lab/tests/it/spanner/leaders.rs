//! A scripted change of leader in one Raft group of three.
//!
//! Timestamps are in microseconds. The clock uncertainty is 7 ms, so TrueTime's `latest` starts at 107,000.
use std::time::Duration;

use synod_protocol::{Answer, Caller, Time, by_hand};
use synod_raft as raft;
use synod_transactions::spanner::{self, Clock, Config, Request, Response, Timestamp};
use synod_transactions_lab::spanner::{SpannerNode, Timer};

type Cluster = by_hand::Cluster<SpannerNode, ()>;

/// n1 leads, and the clocks show 100 ms.
fn cluster(clock: Clock) -> Cluster {
    let mut cluster = Cluster::with(Config { replicas: 3, clock, ..Config::new(3) }, 3, |_| Ok(()));
    cluster.now = Time(100_000_000);
    cluster.fire(1, Timer::Raft(raft::Timer::Election));
    cluster.deliver();
    cluster
}

/// Cuts n1 off, which goes on believing that it leads, and elects n2.
fn depose(cluster: &mut Cluster) {
    cluster.isolate(1);
    // The followers first let their contact with n1 expire, because they refuse to vote while they have a
    // live leader.
    for (id, timer) in
        [(2, raft::Timer::LeaderContact), (3, raft::Timer::LeaderContact), (2, raft::Timer::Election)]
    {
        cluster.fire(id, Timer::Raft(timer));
    }
    cluster.deliver();
    assert!(cluster.node(1).as_ref().leads() && cluster.node(2).as_ref().leads());
}

fn ask(cluster: &mut Cluster, via: u32, client: u32, request: Request) -> Caller {
    let caller = cluster.call(via, client, 1, request);
    cluster.deliver();
    caller
}

fn append(cluster: &mut Cluster, via: u32, client: u32) -> Caller {
    ask(cluster, via, client, Request::Transaction { reads: vec![], appends: vec![(0, client.into())] })
}

fn read(cluster: &mut Cluster, via: u32, client: u32) -> Caller {
    ask(cluster, via, client, Request::Transaction { reads: vec![0], appends: vec![] })
}

/// Advances the clocks past the commit wait of the first prepared transaction at this server, and fires its
/// timer.
fn end_wait(cluster: &mut Cluster, id: u32) {
    let txn = *cluster.node(id).as_ref().group().prepared.keys().next().expect("a transaction waits");
    cluster.now = cluster.now.after(Duration::from_millis(20));
    cluster.fire(id, Timer::Spanner(spanner::Timer::CommitWait(txn)));
    cluster.deliver();
}

fn answer(cluster: &Cluster, caller: Caller) -> Option<Response> {
    cluster
        .answers_to(caller)
        .into_iter()
        .find_map(|answer| if let Answer::Done(it) = answer { Some(it.clone()) } else { None })
}

fn done(micros: u64, lists: &[&[i64]]) -> Option<Response> {
    Some(Response::Done { at: Timestamp(micros), lists: lists.iter().map(|list| list.to_vec()).collect() })
}

#[test]
fn a_new_leader_finishes_the_commit_wait() {
    let mut cluster = cluster(Clock::TrueTime);
    let write = append(&mut cluster, 3, 1);
    depose(&mut cluster);
    assert_eq!(answer(&cluster, write), None);
    end_wait(&mut cluster, 2);
    assert_eq!(answer(&cluster, write), done(107_000, &[]));
}

#[test]
fn a_new_leader_does_not_undercut_a_read_that_a_follower_has_served() {
    let mut cluster = cluster(Clock::TrueTime);
    let read = read(&mut cluster, 3, 1);
    // n2 made the majority, so n3 hears of the commit with the next heartbeat.
    cluster.fire(1, Timer::Raft(raft::Timer::Heartbeat));
    cluster.deliver();
    assert_eq!(answer(&cluster, read), done(107_000, &[&[]]));
    depose(&mut cluster);
    let write = append(&mut cluster, 2, 2);
    end_wait(&mut cluster, 2);
    assert_eq!(answer(&cluster, write), done(107_001, &[]));
}

#[test]
fn a_deposed_leader_serves_the_past_and_nothing_else() {
    let mut cluster = cluster(Clock::TrueTime);
    read(&mut cluster, 1, 1);
    depose(&mut cluster);
    let past = ask(&mut cluster, 1, 2, Request::Snapshot { reads: vec![0], at: Timestamp(107_000) });
    assert_eq!(answer(&cluster, past), done(107_000, &[&[]]));

    let lost = append(&mut cluster, 1, 3);
    end_wait(&mut cluster, 1);
    let stale = read(&mut cluster, 1, 4);
    // The new leader commits other entries at the indices that the outputs of n1 wait for.
    append(&mut cluster, 2, 5);
    end_wait(&mut cluster, 2);
    read(&mut cluster, 2, 6);
    cluster.heal();
    for _ in 0..3 {
        cluster.fire(2, Timer::Raft(raft::Timer::Heartbeat));
        cluster.deliver();
    }
    assert_eq!((answer(&cluster, lost), answer(&cluster, stale)), (None, None));
    assert_eq!(cluster.node(1).as_ref().group().versions, cluster.node(2).as_ref().group().versions);
}

/// The floor of n1 covers the read, but a version within the read's limit has been committed since
/// (CockroachDB 23749).
#[test]
fn with_hybrid_clocks_a_deposed_leader_serves_no_fresh_read() {
    let mut cluster = cluster(Clock::Hybrid);
    read(&mut cluster, 1, 1);
    depose(&mut cluster);
    let write = append(&mut cluster, 2, 2);
    assert_eq!(answer(&cluster, write), done(100_001, &[]));
    let stale = read(&mut cluster, 1, 3);
    assert_eq!(answer(&cluster, stale), None);
}
