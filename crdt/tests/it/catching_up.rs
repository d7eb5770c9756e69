//! In operation mode, a member works off a backlog faster than the exchanges alone would allow.
use synod_crdt::{
    NodeId,
    board::{Board, Change},
    replica::{Config, CrdtMessage, Replica, Replication, Request, Timer},
};
use synod_protocol::by_hand::Cluster;

type Servers = Cluster<Replica<Board>, ()>;

/// Returns two servers, of which n2 has missed this many updates.
fn with_backlog(updates: u64) -> Servers {
    let config = Config { replication: Replication::Op, most_kept: 8, ..Config::new([NodeId(1), NodeId(2)]) };
    let mut servers = Cluster::with(config, 2, |_| Ok(()));
    vote(&mut servers, updates);
    servers.drop_if(|_| true);
    servers
}

fn vote(servers: &mut Servers, times: u64) {
    for _ in 0..times {
        let made: u64 = servers.node(1).known().updates.iter().map(|(_, last)| last).sum();
        servers.call(1, 1, made + 1, Request::Change(Change::Vote(1)));
    }
}

/// Returns the size of each batch on the network.
fn batches(servers: &Servers) -> Vec<usize> {
    let size =
        |message: &_| if let CrdtMessage::Updates(updates) = message { Some(updates.len()) } else { None };
    servers.network.iter().filter_map(|envelope| size(&envelope.message)).collect()
}

fn round_trip(servers: &mut Servers) {
    for (from, to) in [(1, 2), (2, 1)] {
        servers.deliver_link(from, to);
    }
}

#[test]
fn a_member_catches_up_although_a_round_trip_takes_a_whole_exchange() {
    let mut servers = with_backlog(500);
    for _ in 0..6 {
        vote(&mut servers, 100);
        servers.fire(1, Timer::Exchange);
        round_trip(&mut servers);
    }
    assert_eq!(servers.node(2).known(), servers.node(1).known());
}

#[test]
fn each_acknowledged_batch_releases_one_larger_batch() {
    let mut servers = with_backlog(3_100);
    servers.fire(1, Timer::Exchange);
    for size in [64, 128, 256, 512, 1024, 1024, 92] {
        assert_eq!(batches(&servers), [size]);
        servers.deliver_link(1, 2);
        servers.network.push(servers.network[0].clone());
        servers.deliver_link(2, 1);
    }
    assert!(servers.network.is_empty());
}

#[test]
fn a_lost_batch_delays_the_backlog_by_a_few_exchanges() {
    let mut servers = with_backlog(2_000);
    servers.fire(1, Timer::Exchange);
    for _ in 0..3 {
        round_trip(&mut servers);
    }
    servers.drop_if(|_| true);

    for _ in 0..4 {
        servers.fire(1, Timer::Exchange);
        servers.deliver();
    }
    assert_eq!(servers.node(2).known(), servers.node(1).known());
}

#[test]
fn the_lag_counts_the_updates_that_are_known_to_be_missing() {
    let mut servers = with_backlog(200);
    assert_eq!(servers.node(2).lag(), 0, "n2 has heard nothing");

    // The buffer has room for only 8 of these.
    vote(&mut servers, 20);
    servers.deliver();
    assert_eq!([1, 2].map(|id| servers.node(id).lag()), [0, 220]);

    servers.fire(1, Timer::Exchange);
    round_trip(&mut servers);
    assert_eq!(servers.node(2).lag(), 220 - 64);
    servers.deliver();
    assert_eq!(servers.node(2).lag(), 0);
}

#[test]
fn an_acknowledgement_shows_the_lag_too() {
    let mut servers = with_backlog(200);
    servers.call(2, 2, 1, Request::Change(Change::Vote(1)));
    servers.deliver();
    assert_eq!(servers.node(2).lag(), 200);
}
