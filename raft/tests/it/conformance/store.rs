//! The store on Raft: the scenarios of MIT 6.5840's labs 2 and 4.
use synod_kv::{Command, Output, Value};
use synod_raft::Settings;

use super::{
    clients::append,
    world::{
        Network::{Lossy, Reliable},
        play,
    },
};
use crate::{
    cluster::{get, holds, put},
    extensions::servers::{defaults, put_text},
};

fn snapshots(settings: &mut Settings) {
    settings.snapshot_after_bytes = Some(1000);
}

/// MIT Basic4A: 10 calls, each applied by all in 100 ms.
#[test]
fn every_server_applies_each_call() {
    play(3, defaults, &|world| {
        for calls in 1..=10 {
            world.call(Command::Append { key: 1, text: "x".into() });
            world.run(100);
            let expected = Value::Text("x".repeat(calls));
            assert_eq!(
                [1, 2, 3].map(|id| world.servers.node(id).state_machine().get(1)),
                [Some(&expected); 3]
            );
        }
    });
}

/// MIT Concurrent4A.
#[test]
fn fifty_calls_at_once_take_effect_once_each() {
    play(3, defaults, &|world| {
        world.add_appenders(50, 1);
        world.check_appends(50);
    });
}

/// MIT LeaderFailure4A.
#[test]
fn calls_go_on_when_the_leader_is_lost() {
    play(3, defaults, &|world| {
        let leader = world.leader();
        world.add_appenders(3, 20);
        world.run(40);
        world.cut(&[leader]);
        world.check_appends(60);
        world.heal();
        world.agree();
    });
}

/// MIT LeaderPartition4A, OnePartition: none of 101 calls returns in 1 s; all within 1 s of healing (1 s,
/// 3 s). It is also DSLabs 4 majority, 5 minority and 6 heal.
#[test]
fn calls_to_a_minority_wait_until_the_partition_heals() {
    for (servers, minority) in [(3, 1), (5, 2)] {
        play(servers, defaults, &|world| {
            world.call(put(2, 1));
            let roles = world.roles::<2>();
            world.move_to(1, &roles[..minority]);

            let mut waiting: Vec<_> =
                (0..100).map(|nth| world.add_client(Some(1), vec![append(1, nth, 0)])).collect();
            world.call(put(2, 2));
            waiting.push(world.add_client(Some(1), vec![get(2)]));
            world.run(1000);
            assert!(!waiting.iter().any(|client| world.clients[*client].is_done()));
            world.check_nobody_holds(1);

            world.heal();
            for client in &mut world.clients {
                client.side = None;
            }
            world.finish(1000);
            assert_eq!(*world.output(waiting[100]), holds(2));
            world.check_appends(100);
        });
    }
}

/// MIT RestartReplay4A, RestartSubmit4A: 100 calls each.
#[test]
fn answered_and_open_calls_survive_a_restart_of_all() {
    play(3, defaults, &|world| {
        world.add_appenders(1, 100);
        world.finish(5000);
        world.restart(&[1, 2, 3]);
        world.check_appends(100);
        world.add_appenders(10, 10);
        world.run(30);
        world.restart(&[1, 2, 3]);
        world.check_appends(200);
    });
}

/// MIT Speed, 4B and 4C: 1,000 puts at 10 ms each (33 ms).
#[test]
#[ignore = "slow"]
fn a_call_does_not_wait_for_a_heartbeat() {
    for settings in [defaults, snapshots] {
        play(3, settings, &|world| {
            world.leader();
            world.add_client(None, (0..1000).map(|number| put(1, number)).collect());
            world.finish(1000 * 10);
        });
    }
}

/// MIT UnreliableOneKey: 5 × 10 appends.
#[test]
fn appends_to_one_key_keep_their_order_on_a_lossy_network() {
    play(3, defaults, &|world| {
        world.network = Lossy;
        world.add_appenders(5, 10);
        world.check_appends(50);
    });
}

/// MIT Snapshot4C, SnapshotSize: after 800 calls, log of 2,000 bytes and snapshot of 500.
#[test]
fn a_small_state_has_a_small_snapshot_and_log() {
    play(3, snapshots, &|world| {
        world.add_client(None, (0..400).flat_map(|number| [put(1, number), get(1)]).collect());
        world.finish(10_000);
        world.check_logs_within(2000);
        world.check_snapshots_within(500);
        world.restart(&[1, 2, 3]);
        assert_eq!(world.call(get(1)), holds(399));
    });
}

/// MIT SnapshotRPC: log of 8,000 bytes.
#[test]
fn a_majority_can_rest_on_a_server_that_needs_a_snapshot() {
    play(3, snapshots, &|world| {
        world.agree();
        world.cut(&[3]);
        world.add_client(Some(0), (1..=50).map(|key| put(key, key as i64)).collect());
        world.finish(5000);
        world.cut(&[2]);
        world.connect(&[3]);
        world.agree();
        assert_eq!((world.call(get(1)), world.event_counts["installed_snapshot"]), (holds(1), 1));
        world.check_logs_within(8000);
    });
}

#[derive(Debug, PartialEq)]
enum With {
    Loss,
    Partitions,
    Restarts,
    Snapshots,
}
use With::{Loss, Partitions, Restarts, Snapshots};

/// Clients work for three rounds of three seconds. Sides are drawn again each second, and all servers restart
/// after each round.
fn check_under_load(servers: u32, clients: usize, with: &[With]) {
    println!("{servers} servers, {clients} clients, {with:?}");
    play(servers, if with.contains(&Snapshots) { snapshots } else { defaults }, &|world| {
        world.network = if with.contains(&Loss) { Lossy } else { Reliable };
        world.add_busy_clients(clients, clients as u64, 5 * clients as u64);

        for _ in 0..3 {
            for _ in 0..3 {
                world.run(1000);
                if with.contains(&Partitions) {
                    for side in world.sides.values_mut() {
                        *side = world.rng.below(2) as u32;
                    }
                }
                if with.contains(&Snapshots) {
                    world.check_logs_within(8000);
                }
            }
            world.heal();
            if with.contains(&Restarts) {
                world.restart(&world.all());
            }
        }

        world.finish(5000);
        assert!(world.clients.iter().all(|client| client.calls.len() >= 10));
        assert_eq!(world.event_counts.contains_key("took_snapshot"), with.contains(&Snapshots));
        world.add_client(None, (1..=clients as u64).map(get).collect());
        world.finish(10_000);
    });
}

/// MIT Basic, Concurrent, Unreliable: 9 s; 1 or 5 clients, each with 10 answers or more.
#[test]
#[ignore = "slow"]
fn the_store_is_linearizable() {
    check_under_load(5, 1, &[]);
    check_under_load(5, 5, &[]);
    check_under_load(5, 5, &[Loss]);
}

/// MIT ManyPartitionsOneClient, …ManyClients: 9 s; 1 or 5 clients, each with 10 answers or more.
#[test]
#[ignore = "slow"]
fn the_store_is_linearizable_across_partitions() {
    check_under_load(5, 1, &[Partitions]);
    check_under_load(5, 5, &[Partitions]);
}

/// MIT PersistOneClient, PersistConcurrent, …Unreliable: 9 s; 1 or 5 clients, each with 10 answers or more.
#[test]
#[ignore = "slow"]
fn the_store_is_linearizable_across_restarts() {
    check_under_load(5, 1, &[Restarts]);
    check_under_load(5, 5, &[Restarts]);
    check_under_load(5, 5, &[Restarts, Loss]);
}

/// MIT PersistPartition, …Unreliable, …Linearizable: up to 15 clients and 7 servers.
#[test]
#[ignore = "slow"]
fn the_store_is_linearizable_across_restarts_and_partitions() {
    check_under_load(5, 5, &[Restarts, Partitions]);
    check_under_load(5, 5, &[Restarts, Partitions, Loss]);
    check_under_load(7, 15, &[Restarts, Partitions, Loss]);
}

/// MIT SnapshotRecover, …ManyClients, SnapshotUnreliable, …Recover: log of 8,000 bytes; up to 20 clients.
#[test]
#[ignore = "slow"]
fn the_store_is_linearizable_with_snapshots() {
    check_under_load(5, 1, &[Snapshots, Restarts]);
    check_under_load(5, 20, &[Snapshots, Restarts]);
    check_under_load(5, 5, &[Snapshots, Loss]);
    check_under_load(5, 5, &[Snapshots, Restarts, Loss]);
}

/// MIT …RecoverConcurrentPartition, …Linearizable: log of 8,000 bytes; up to 15 clients and 7 servers.
#[test]
#[ignore = "slow"]
fn the_store_is_linearizable_with_snapshots_and_all_faults() {
    check_under_load(5, 5, &[Snapshots, Restarts, Partitions, Loss]);
    check_under_load(7, 15, &[Snapshots, Restarts, Partitions, Loss]);
}

/// Compare-and-set stands for a versioned put. Key 1 is a lock, and holds 0 when it is free.
///
/// MIT ReliablePut, PutConcurrentReliable, the four locks: 1 or 10 clients; compare-and-set replaces
/// versions. MIT UnreliableNet: there is no answer "maybe": a session gives a repeated call its first result.
#[test]
fn exactly_one_client_gets_a_lock_and_knows_it() {
    let cas = |from, to| Command::Cas { key: 1, from: Value::Number(from), to: Value::Number(to) };
    for (network, clients) in [(Reliable, 1), (Reliable, 10), (Lossy, 1), (Lossy, 10)] {
        play(3, defaults, &|world| {
            world.network = network;
            assert_eq!(world.call(cas(0, 1)), Output::Set(false));
            world.call(put(1, 0));
            for _ in 0..10 {
                let mut rivals: Vec<_> =
                    (1..=clients).map(|name| (name, world.add_client(None, vec![cas(0, name)]))).collect();
                world.finish(5000);
                rivals.retain(|(_, client)| *world.output(*client) == Output::Set(true));
                assert_eq!(rivals.len(), 1);
                assert_eq!(world.call(cas(rivals[0].0, 0)), Output::Set(true));
            }
        });
    }
}

/// MIT MemPutManyClients, MemPutMany, MemGetMany: 50 bytes of snapshot for each of 4,000 writers, none for
/// readers (200 of heap, 100,000 clients).
#[test]
#[ignore = "slow"]
fn a_session_takes_few_bytes_and_keeps_no_value() {
    const CLIENTS: usize = 2000;
    play(1, snapshots, &|world| {
        world.leader();
        for _ in 0..CLIENTS {
            world.call(put_text(1, "x".repeat(500)));
            world.call(Command::Append { key: 1, text: "y".into() });
            world.call(get(1));
        }
        assert_eq!(
            world.servers.node(1).replicated().sessions().len(),
            2 * CLIENTS,
            "readers have no session"
        );
        world.check_snapshots_within(2 * CLIENTS * 50);
    });
}
