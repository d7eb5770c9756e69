//! The runs of DSLabs' lab 3 that MIT's labs lack. That lab asks of Multi-Paxos what these tests ask of Raft.
use super::{
    clients::append,
    world::{
        Network::{self, Reliable, VeryLossy},
        World, play,
    },
};
use crate::{
    cluster::{get, holds, put},
    extensions::servers::{DONE, defaults, put_text, with_leader},
};

/// DSLabs 2 basic, 3 no partition, 12, 13 unreliable: 5 s a call.
#[test]
fn clients_that_take_turns_see_each_others_writes() {
    for network in [Reliable, VeryLossy] {
        play(3, defaults, &|world| {
            world.network = network;
            for number in 0..50 {
                world.call(put(1, number));
                assert_eq!(world.call(get(1)), holds(number));
            }
        });
    }
}

/// DSLabs 7 one server switches: 5 s a call.
#[test]
fn a_server_that_changes_sides_brings_the_latest_write_along() {
    play(5, defaults, &|world| {
        world.move_to(1, &[4, 5]);
        world.call(put(1, 7));
        world.move_to(1, &[1, 2]);
        world.connect(&[4, 5]);
        assert_eq!(world.call(get(1)), holds(7));
    });
}

/// DSLabs 8, 14 synchronous clients: 15 clients, 20 rounds.
#[test]
#[ignore = "slow"]
fn clients_that_write_at_once_then_all_read_the_same() {
    for network in [Reliable, VeryLossy] {
        play(3, defaults, &|world| {
            world.network = network;
            for round in 0..20 {
                for nth in 0..15 {
                    world.add_client(None, vec![put(1, 15 * round + nth)]);
                }
                world.finish(5000);
                let readers = [(); 15].map(|()| world.add_client(None, vec![get(1)]));
                world.finish(5000);
                assert_eq!(readers.map(|reader| world.output(reader)), [world.output(readers[0]); 15]);
            }
        });
    }
}

/// DSLabs 9, 15 concurrent appends: 25 × 5 appends.
#[test]
fn concurrent_appends_take_effect_once_each() {
    for network in [Reliable, VeryLossy] {
        play(3, defaults, &|world| {
            world.network = network;
            world.add_appenders(25, 5);
            world.check_appends(125);
        });
    }
}

/// DSLabs 10 message count: 10 messages between 5 servers for each of 500 commands (75).
#[test]
fn an_agreement_takes_few_messages() {
    play(5, defaults, &|world| {
        world.add_appenders(1, 500);
        world.check_appends(500);
        assert!(world.traffic.messages <= 500 * 10, "{}", world.traffic.messages);
    });
}

/// DSLabs 11 memory: of 20 × 1 MB, a server keeps a snapshot of 1 MB and 4 MB of log, 3 MB after healing. The
/// course allows 2 MB, but here only writes trigger a snapshot.
#[test]
#[ignore = "slow"]
fn large_values_are_dropped_even_while_a_server_is_cut_off() {
    const MB: usize = 1_000_000;
    play(3, defaults, &|world| {
        world.agree();
        world.cut(&[3]);
        for _ in 0..20 {
            world.call(put_text(1, "x".repeat(MB)));
            world.check_logs_within(4 * MB + 1000);
        }
        world.heal();
        world.run(4000);
        world.servers.check_caught_up(3, 1);
        world.check_logs_within(3 * MB + 1000);
        world.check_snapshots_within(MB + 1000);
    });
}

#[track_caller]
fn check_no_call_took(world: &World, ms: u64) {
    let longest = world.waits().max().expect("calls were made");
    assert!(longest < ms, "a call took {longest} ms");
}

/// DSLabs 16 one partition: 2 s a call.
#[test]
fn one_partition_delays_no_call_for_long() {
    play(5, defaults, &|world| {
        world.add_busy_clients(5, 5, 10);
        world.run(1000);
        let minority = world.roles::<2>();
        world.move_to(1, &minority);
        world.run(1000);
        world.heal();
        world.run(1000);
        world.finish(2000);
        check_no_call_took(world, 2000);
    });
}

/// Every 2.5 s two random servers are split off, and each third time none. Five clients stay with the
/// majority.
fn repartition(world: &mut World, network: Network, pause_ms: u64, seconds: u64) {
    world.network = network;
    world.add_busy_clients(5, 5, pause_ms);
    for client in &mut world.clients {
        client.side = Some(0);
    }
    for round in 0..seconds * 1000 / 2500 {
        let servers = world.shuffled();
        world.move_to(1, &servers[..if round % 3 == 2 { 0 } else { 2 }]);
        world.run(2500);
        world.heal();
    }
    world.finish(5000);
}

/// DSLabs 17, 18 constant repartition: 2 s a call, for 30 s.
#[test]
#[ignore = "slow"]
fn constant_repartitioning_delays_no_call_for_long() {
    for network in [Reliable, VeryLossy] {
        play(5, defaults, &|world| {
            repartition(world, network, 10, 30);
            check_no_call_took(world, 2000);
        });
    }
}

/// DSLabs 19 full throughput: 50 s; then all calls return in 5 s.
#[test]
#[ignore = "slow"]
fn clients_without_a_pause_leave_no_deadlock() {
    play(5, defaults, &|world| {
        repartition(world, VeryLossy, 0, 50);
        world.agree();
    });
}

/// One step takes the call, and one learns of the sync.
///
/// DSLabs 27 singleton: 6 steps of the server.
#[test]
fn a_single_server_answers_three_calls_in_six_steps() {
    let mut cluster = with_leader(1, |settings| settings.spares.clear());
    cluster.told.clear();
    for number in 0..3 {
        cluster.check(1, append(1, 1, number), DONE);
    }
    assert_eq!(cluster.told.len(), 6);
}
