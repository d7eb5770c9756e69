//! Long logs: when they are cut, who lacks what was cut, and how much of them one step executes.
//!
//! To cut a log is to replace its prefix by a snapshot. A weight is an approximate size in bytes.
use synod_kv::{Command, Value};
use synod_paxos::multi::{Config, MultiPaxosEvent, Record, RoleName, Slot, Timer};
use synod_protocol::weight;

use crate::servers::{Replicas, ask, elect, executed, n, put, settle, with_leader_of};

fn compacting(nodes: u32) -> Config {
    Config { snapshot_every: 4, kept_behind_snapshot: 0, ..Config::new((1..=nodes).map(n)) }
}

/// n1 has a put chosen for each of these keys.
fn write(replicas: &mut Replicas, keys: impl IntoIterator<Item = u64>) {
    for key in keys {
        ask(replicas, 1, 1, key, put(key, key as i64));
    }
}

fn has_keys(replicas: &Replicas, id: u32, last: u64) -> bool {
    (1..=last).all(|key| replicas.node(id).state_machine().get(key) == Some(&Value::Number(key as i64)))
}

fn snapshot_weights(replicas: &Replicas) -> Vec<usize> {
    let weight_of = |record| match record {
        Record::Snapshot { snapshot, .. } => Some(weight(&snapshot.image)),
        _ => None,
    };
    replicas.records(1).into_iter().filter_map(weight_of).collect()
}

#[test]
fn snapshots_cost_a_few_times_the_state_however_it_grows() {
    let mut replicas = with_leader_of(compacting(1));
    write(&mut replicas, 1..=1_000);
    let weights = snapshot_weights(&replicas);
    let state = weight(&replicas.node(1).replicated().image());
    assert!(weights.len() > 5 && weights.iter().sum::<usize>() < 6 * state, "{weights:?} for {state}");
}

#[test]
fn large_commands_bring_the_next_snapshot_sooner_and_a_restart_does_not() {
    let large = |bytes| Command::Put { key: 0, value: Value::Text("x".repeat(bytes)) }.into();
    let mut replicas = with_leader_of(compacting(1));
    replicas.call(1, 2, 1, large(10_000));
    write(&mut replicas, 1..=20);
    replicas.crash(1);
    replicas.restart(1);
    elect(&mut replicas, 1);
    assert_eq!(snapshot_weights(&replicas).len(), 1);
    replicas.call(1, 2, 2, large(10_000));
    assert_eq!(snapshot_weights(&replicas).len(), 2);
}

#[test]
fn a_server_executes_a_long_log_in_pieces_and_votes_meanwhile() {
    let mut replicas =
        with_leader_of(Config { window: 8, max_slots_per_message: 8, ..Config::new((1..=3).map(n)) });
    write(&mut replicas, 1..=30);

    replicas.crash(2);
    replicas.crash(3);
    replicas.restart(2);
    assert!(replicas.events().contains(&(2, MultiPaxosEvent::Deferred { executed: Slot(8) })));
    replicas.fire(2, Timer::Election);
    assert_eq!(replicas.node(2).role_name(), RoleName::Follower, "it does not know yet who decides");

    write(&mut replicas, [31]);
    settle(&mut replicas, 1);
    assert_eq!(executed(&replicas), [31, 8, 0]);
    for through in [16, 24, 31] {
        replicas.fire(2, Timer::Execute);
        assert_eq!(replicas.node(2).chosen(), Slot(through));
    }
    assert!(has_keys(&replicas, 2, 31) && !replicas.is_armed(2, Timer::Execute));
}

/// haraldng/omnipaxos PR 58: the new leader lacks what all others have compacted.
#[test]
fn a_candidate_that_lacks_what_was_cut_leads_with_all_of_it() {
    let mut replicas = with_leader_of(compacting(3));
    replicas.isolate(3);
    write(&mut replicas, 1..=21);
    settle(&mut replicas, 1);
    assert!(replicas.node(2).acceptor().cut > Slot::ZERO);
    replicas.crash(1);
    replicas.heal();
    elect(&mut replicas, 3);
    assert!(replicas.node(3).is_leader() && has_keys(&replicas, 3, 21));
}

/// ZOOKEEPER-4925: a server that was brought up to date leads, and hands on a history with a hole.
#[test]
fn a_server_that_was_helped_can_help_another() {
    for kept_behind_snapshot in [0, 3, 100] {
        let mut replicas =
            with_leader_of(Config { kept_behind_snapshot, max_slots_per_message: 3, ..compacting(5) });
        replicas.isolate(4);
        replicas.isolate(5);
        write(&mut replicas, 1..=14);

        replicas.heal();
        replicas.isolate(5);
        settle(&mut replicas, 1);
        assert_eq!(executed(&replicas), [14, 14, 14, 14, 0]);

        replicas.crash(1);
        replicas.heal();
        elect(&mut replicas, 4);
        settle(&mut replicas, 4);
        assert!(has_keys(&replicas, 5, 14), "{kept_behind_snapshot} slots are kept");
    }
}
