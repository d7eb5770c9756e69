//! Crashes, lossy networks and snapshots: the scenarios of MIT 6.5840's labs 3C and 3D.
use synod_raft::Settings;

use super::world::{
    Network::{self, Lossy, Reliable, Reordering},
    World, play,
};
use crate::{
    cluster::{get, holds, put},
    extensions::servers::defaults,
};

/// The two ways in which a script takes servers away.
type Fault = fn(&mut World, &[u32]);

/// MIT Persist1.
#[test]
fn agreement_goes_on_after_restarts_of_all_the_leader_and_a_follower() {
    play(3, defaults, &|world| {
        world.call(put(1, 7));
        world.restart(&[1, 2, 3]);
        world.agree();
        let leader = world.leader();
        world.restart(&[leader]);
        world.agree();

        // Crash the leader first, and then a follower.
        for position in [0, 1] {
            let away = world.roles::<2>()[position];
            world.crash(&[away]);
            world.agree();
            world.heal();
            world.agree();
        }
        assert_eq!(world.call(get(1)), holds(7));
    });
}

/// MIT Persist2: 5 rounds.
#[test]
fn one_restarted_server_carries_an_entry_to_the_next_majority() {
    play(5, defaults, &|world| {
        for round in 0..5 {
            world.agree();
            let [leader, a, b, carrier, other] = world.roles();
            world.crash(&[a, b]);
            world.call(put(1, round));
            world.crash(&[leader, carrier, other]);
            world.restart(&[a, b]);
            world.run(1000);
            world.restart(&[carrier]);
            assert_eq!(world.call(get(1)), holds(round));
            world.heal();
        }
    });
}

/// MIT Persist3.
#[test]
fn a_restarted_leader_and_a_follower_that_lags_lose_nothing() {
    play(3, defaults, &|world| {
        let [leader, follower, lagging] = world.roles();
        world.cut(&[lagging]);
        world.call(put(1, 7));
        world.crash(&[leader, follower]);
        world.revive(&[leader, lagging]);
        assert_eq!(world.call(get(1)), holds(7));
        world.heal();
        world.agree();
    });
}

/// Each leader gets an entry, and with this chance is taken away, mostly before the entry has spread.
fn hunt_leaders(world: &mut World, rounds: u32, chance: u64, fault: Fault) {
    for _ in 0..rounds {
        let leaders = world.leaders();
        for id in &leaders {
            world.propose(*id, 0, 1);
        }
        let longest = if world.rng.percent(10) { 500 } else { 13 };
        let pause = world.rng.below(longest);
        world.run(pause);

        if world.rng.percent(chance) {
            fault(world, &leaders);
        }
        if world.connected().len() < 3 {
            let servers = world.shuffled();
            world.revive(&servers[..1]);
        }
    }
}

/// MIT Figure8: 1,000 rounds.
#[test]
fn leaders_that_crash_with_new_entries_leave_one_log() {
    play(5, defaults, &|world| {
        hunt_leaders(world, 1000, 100, World::crash);
        world.heal();
        world.agree();
        // The test proves little unless the leader changed often.
        assert!(world.event_counts["became_leader"] > 30);
    });
}

/// MIT Figure8Unreliable: 1,000 rounds; after 200, two replies in three take 0.2 to 2.2 s.
#[test]
fn leaders_that_are_cut_off_while_replies_are_late_leave_one_log() {
    play(5, defaults, &|world| {
        for (network, rounds) in [(Lossy, 200), (Reordering, 800)] {
            world.network = network;
            hunt_leaders(world, rounds, 50, World::cut);
        }
        world.heal();
        world.agree();
        assert!(world.event_counts["became_leader"] > 3);
    });
}

/// MIT UnreliableAgree: 49 × 5 commands.
#[test]
fn concurrent_commands_commit_on_a_lossy_network() {
    play(5, defaults, &|world| {
        world.network = Lossy;
        for _ in 0..49 {
            world.add_appenders(4, 1);
            world.agree();
        }
        world.check_appends(49 * 4);
    });
}

/// MIT ReliableChurn, UnreliableChurn: 3 clients, 20 rounds of 700 ms.
#[test]
#[ignore = "slow"]
fn no_answered_command_is_lost_in_churn() {
    for network in [Reliable, Lossy] {
        play(5, defaults, &|world| {
            world.network = network;
            world.add_appenders(3, 1000);
            for client in &mut world.clients {
                client.pause_ms = 20;
            }
            for _ in 0..20 {
                for (chance, change) in [(20, World::cut as Fault), (50, World::revive), (20, World::crash)] {
                    let servers = world.shuffled();
                    if world.rng.percent(chance) {
                        change(world, &servers[..1]);
                    }
                }
                world.run(700);
            }

            world.heal();
            for client in &mut world.clients {
                client.script.clear();
            }
            world.check_appends(world.clients.iter().map(|client| client.calls.len()).sum());
            world.agree();
        });
    }
}

/// A put weighs 56 bytes.
fn snapshot_every_ten_puts(settings: &mut Settings) {
    settings.snapshot_after_bytes = Some(560);
}

/// In each round one server misses two bursts of 5 to 14 puts. It is the leader in each third round.
fn check_snapshots(network: Network, fault: Option<Fault>) {
    play(3, snapshot_every_ten_puts, &|world| {
        world.network = network;
        for round in 0..30 {
            let away = world.roles::<2>()[usize::from(round % 3 != 1)];
            if let Some(fault) = fault {
                fault(world, &[away]);
            }

            // A leader keeps entries for one snapshot more, so a single burst would hardly ever make it send
            // one.
            for _ in 0..2 {
                let leader = world.leader();
                let puts = 5 + world.rng.below(10);
                world.propose(leader, 0, puts);
                world.agree();
                // The snapshot that is due now takes a sync.
                world.run(5);
                world.check_logs_within(2000);
            }

            world.heal();
            world.agree();
        }
        assert_eq!(world.event_counts.contains_key("installed_snapshot"), fault.is_some());
    });
}

/// MIT SnapshotBasic: 30 rounds; log of 2,000 bytes.
#[test]
fn snapshots_keep_the_log_small() {
    check_snapshots(Reliable, None);
}

/// MIT SnapshotInstall, InstallUnreliable: 30 rounds; log of 2,000 bytes.
#[test]
fn a_server_that_was_cut_off_gets_a_snapshot() {
    check_snapshots(Reliable, Some(World::cut));
    check_snapshots(Lossy, Some(World::cut));
}

/// MIT InstallCrash, InstallUnCrash: 30 rounds; log of 2,000 bytes.
#[test]
fn a_server_that_was_down_gets_a_snapshot() {
    check_snapshots(Reliable, Some(World::crash));
    check_snapshots(Lossy, Some(World::crash));
}

/// MIT SnapshotAllCrash: 5 rounds.
#[test]
fn indexes_go_on_after_all_restart_from_snapshots() {
    play(3, snapshot_every_ten_puts, &|world| {
        for _ in 0..5 {
            for _ in 0..10 + world.rng.below(5) {
                world.agree();
            }
            let before = world.servers.node(1).commit_index();
            world.restart(&[1, 2, 3]);
            world.agree();
            assert!(world.servers.node(1).commit_index() > before);
        }
        world.check_snapshots_within(500);
    });
}

/// MIT SnapshotInit.
#[test]
fn a_write_after_a_restart_keeps_the_snapshot() {
    play(3, snapshot_every_ten_puts, &|world| {
        world.call(put(1, 7));
        for _ in 0..11 {
            world.agree();
        }
        for _ in 0..2 {
            world.restart(&[1, 2, 3]);
            world.agree();
        }
        assert_eq!((world.call(get(1)), world.event_counts["took_snapshot"]), (holds(7), 3));
    });
}
