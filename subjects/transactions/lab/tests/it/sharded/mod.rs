//! The sharded store with Raft: sweeps, scopes, bad input, and messages that no correct node sends.
//!
//! n1 to n3 are group 0, whose leader is the controller; n4 to n6 are g1, and n7 to n9 are g2. The key x is
//! in shard 0.
use std::sync::Arc;

use insta::assert_snapshot;
use synod_kv::{Command, Output, Refusal, Value};
use synod_lab_checks as checks;
use synod_lab_core::{Simulated, testing::measure};
use synod_protocol::{
    Algorithm, Answer, ClientId, Node, NodeId, Observer, Replicated, StateMachine, by_hand::Cluster,
};
use synod_simulator::{Draws, Site};
use synod_transactions::sharded::*;
use synod_transactions_lab::sharded::{Config, Data, Message, Sharded, ShardedNode, Timer, Watch};

const ELECTION: Timer = Timer::Raft(synod_raft::Timer::Election);

#[test]
fn a_sweep_of_sharded_holds() {
    checks::sweep_holds::<Sharded>();
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_sharded_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Sharded>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_sharded_are_as_pinned() {
    checks::scopes_are_as_pinned::<Sharded>(include_str!("../../../scopes/sharded.toml"));
}

#[test]
fn the_smallest_scope_of_sharded_holds() {
    checks::smallest_scope_holds::<Sharded>(include_str!("../../../scopes/sharded.toml"));
}

/// The liveness phase cuts off leaders, and then waits for the clients whose calls they hold. That wait must
/// not count against the store.
#[test]
fn the_liveness_phase_does_not_lower_the_measured_throughput() {
    let busy = ["nodes=9", "operations=50", "client.think=0ms..1ms", "load.changes=0"];
    let rates = measure::<Sharded>("liveness.operations=0,10", 0..2, &busy).column("calls_per_s");
    assert_eq!(rates[0], rates[1]);
}

/// Three groups of three servers, led by n1, n4 and n7. Shard 0 is in g1. A snapshot is always due, if a test
/// fires its timer.
fn nine<W: Observer<ShardedNode> + Default>() -> Cluster<ShardedNode, W> {
    let config = Config { shards: 2, snapshot_after_bytes: Some(1), ..Config::new(9) };
    let mut cluster = Cluster::with(config, 9, |_| Ok(()));
    [1, 4, 7].into_iter().for_each(|node| cluster.fire(node, ELECTION));
    cluster.deliver();
    cluster
}

/// Sends call `number` of client 1 to node `via`, and returns the last answer. The same number again is a
/// retry.
fn ask<W: Observer<ShardedNode> + Default>(
    cluster: &mut Cluster<ShardedNode, W>,
    via: u32,
    number: u64,
    text: &str,
) -> Option<Answer<Response<Output>>> {
    let caller = cluster.call(via, 1, number, Sharded::parse_request(ClientId(1), text).expect("a request"));
    cluster.deliver();
    cluster.answers_to(caller).last().copied().cloned()
}

fn text(text: &str) -> Option<Answer<Response<Output>>> {
    Some(Answer::Done(Response::Output(Output::Value(Some(Value::Text(text.into()))))))
}

#[test]
fn a_retry_is_redirected_after_its_shard_and_recognised_there() {
    let mut cluster = nine::<Watch>();
    let done = Some(Answer::Done(Response::Output(Output::Done)));
    assert_eq!(ask(&mut cluster, 7, 1, "x+=a"), Some(Answer::Elsewhere(Some(NodeId(4)))));
    assert_eq!(ask(&mut cluster, 4, 1, "x+=a"), done);
    cluster.call(1, 2, 1, Request::Change(Change::Leave(GroupId(1))));
    cluster.deliver();
    assert_eq!(ask(&mut cluster, 4, 1, "x+=a"), Some(Answer::Elsewhere(None)));
    cluster.fire(1, Timer::Announce);
    cluster.deliver();
    assert_eq!(ask(&mut cluster, 4, 1, "x+=a"), Some(Answer::Elsewhere(Some(NodeId(7)))));
    assert_eq!(ask(&mut cluster, 7, 1, "x+=a"), done);
    assert_eq!(ask(&mut cluster, 7, 2, "get x"), text("a"));
}

#[test]
fn a_leader_that_is_cut_off_from_its_group_hands_out_no_shard() {
    let mut cluster = nine::<Watch>();
    cluster.call(1, 2, 1, Request::Change(Change::Move { shard: 0, to: GroupId(2) }));
    cluster.deliver_if(|it| it.from != NodeId(4));
    let kinds = cluster.kinds_on_the_way();
    assert!(!kinds.is_empty() && kinds.iter().all(|(.., kind)| *kind == "AppendEntries"), "{kinds:?}");
}

/// Raft gives up a snapshot that does not read back, and keeps its log. No invariant would notice that.
#[test]
fn each_group_restarts_from_a_snapshot_that_it_took_during_a_move() {
    let mut cluster = nine::<Watch>();
    ask(&mut cluster, 4, 1, "x+=a");
    cluster.call(1, 2, 1, Request::Change(Change::Move { shard: 0, to: GroupId(2) }));
    cluster.deliver_if(|it| !matches!(it.message, Message::Order(Stamped { body: Order::Delete, .. })));
    assert_eq!((cluster.node(4).view().frozen, cluster.node(7).view().serving), (0b01, 0b11));
    for leader in [1, 4, 7] {
        let before = cluster.node(leader).machine().clone();
        cluster.fire(leader, Timer::Raft(synod_raft::Timer::Snapshot));
        cluster.crash(leader);
        cluster.restart(leader);
        assert_eq!(cluster.node(leader).machine(), &before, "n{leader}");
    }
}

#[test]
fn a_listing_is_denied_and_a_full_shard_takes_only_deletes() {
    let mut cluster = nine::<Watch>();
    let caller = cluster.call(5, 1, 1, Command::List { prefix: "".into(), after: None, limit: 0 }.into());
    assert_eq!(cluster.answers_to(caller), [&Answer::Done(Response::Denied(Denial::SpansShards))]);

    let put = |key, bytes| Command::Put { key, value: Value::Text("x".repeat(bytes)) };
    let mut data = Data::default();
    assert_eq!(data.apply(&put(0, Data::MAX_BYTES as usize)), Output::Done);
    assert_eq!(data.apply(&put(1, 1)), Output::Refused(Refusal::StoreFull { limit: Data::MAX_BYTES }));
    assert_eq!(
        [data.apply(&Command::Delete { key: 0 }), data.apply(&put(1, 1))],
        [Output::Done, Output::Done]
    );
}

#[test]
fn settings_that_leave_a_key_or_a_node_without_a_group_are_refused() {
    (3..30).for_each(|nodes| assert_eq!(Sharded::validate(&Config::new(nodes), nodes), Ok(())));
    let defaults = Config::new(9);
    let mut errors = Vec::new();
    for config in [
        Config { joined: Some(0), ..defaults.clone() },
        Config { joined: Some(3), ..defaults.clone() },
        Config { shards: 0, ..defaults.clone() },
        Config { shards: 65, ..defaults.clone() },
        Config { group_sizes: vec![9], ..defaults.clone() },
        Config { group_sizes: vec![3, 0, 6], ..defaults.clone() },
        Config { group_sizes: vec![u32::MAX, 10], ..defaults.clone() },
    ] {
        errors.push(Sharded::validate(&config, 9).expect_err("it cannot work"));
    }
    assert_snapshot!(errors.join("\n"), @"
    joined is 0; every key needs a group, so write a number from 1 to 2
    joined is 3; every key needs a group, so write a number from 1 to 2
    shards is 0; write a number from 1 to 64
    shards is 65; write a number from 1 to 64
    group_sizes is [9]; list two or more groups, none of them empty, with 9 servers in all
    group_sizes is [3, 0, 6]; list two or more groups, none of them empty, with 9 servers in all
    group_sizes is [4294967295, 10]; list two or more groups, none of them empty, with 9 servers in all
    ");
}

/// Forged orders may break the invariants, so these are not checked. The cluster still checks that actions
/// write before they send.
#[test]
fn no_order_report_or_route_makes_a_node_panic() {
    for seed in 0..20 {
        let mut cluster = nine::<()>();
        let draws = &mut Draws::new(seed, Site::Workload, 0, 0);
        for call in 1..60 {
            let mut small = || [0, 0, 1, 1, 2, 64, u32::MAX][draws.below(7) as usize];
            let shard = small();
            let group = GroupId(small());
            let owners = vec![GroupId(small()); small() as usize % 3];
            let number = [0, 1, 2, u64::MAX][draws.below(4) as usize];
            let image = Arc::new(Replicated::default().image());
            let order = |body| Message::Order(Stamped { shard, number, body });
            let report = |body| Message::Report(Stamped { shard, number, body });
            let messages = [
                order(Order::Freeze),
                order(Order::Install(image.clone())),
                order(Order::Delete),
                report(Report::Frozen(image)),
                report(Report::Installed),
                report(Report::Deleted),
                Message::Routes(Configuration { number, groups: [group].into(), owners }),
            ];
            let mut node = || [1, 1, 4, 7, 2, 9][draws.below(6) as usize];
            let from = node();
            let to = node();
            let via = node();
            cluster.hand(
                if draws.chance(0.1) { 77 } else { from },
                to,
                messages[draws.below(7) as usize].clone(),
            );
            let change = Request::Change(Change::Move { shard, to: group });
            cluster.call(
                via,
                1,
                call,
                if draws.chance(0.5) { change } else { Command::Get { key: number }.into() },
            );
            if draws.chance(0.3) {
                cluster.deliver();
            }
        }
    }
}
