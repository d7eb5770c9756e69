//! Elections and agreement among servers that never crash: the scenarios of MIT 6.5840's labs 3A and 3B.
use synod_raft::Index;

use super::world::{World, play};
use crate::extensions::servers::{defaults, put_text};

/// The key of the puts that no majority gets.
const DOOMED: u64 = 9;

/// MIT InitialElection: a leader in 1 s; the same term for 2 s.
#[test]
fn the_first_leader_stays() {
    play(3, defaults, &|world| {
        let leader = world.leader();
        assert!(world.now < 1000);
        let term = world.servers.node(leader).current_term();
        world.run(2000);
        assert_eq!([1, 2, 3].map(|id| world.servers.node(id).current_term()), [term; 3]);
        assert_eq!(world.leaders(), [leader]);
    });
}

/// MIT ReElection: a leader in 5 s; none for 2 s without a majority.
#[test]
fn there_is_a_leader_whenever_there_is_a_majority() {
    play(3, defaults, &|world| {
        let first = world.leader();
        world.cut(&[first]);
        let second = world.leader();
        world.heal();
        let [leader, follower] = world.roles();
        assert_eq!(leader, second);
        world.cut(&[leader, follower]);
        assert!(!world.run_until(2000, &|world| !world.leaders().is_empty()));
        for id in [follower, leader] {
            world.connect(&[id]);
            world.leader();
        }
    });
}

/// MIT ManyElections: 10 rounds; a leader in 5 s.
#[test]
fn any_four_of_seven_have_one_leader() {
    play(7, defaults, &|world| {
        for _ in 0..10 {
            let servers = world.shuffled();
            world.cut(&servers[..3]);
            world.leader();
            world.heal();
        }
        world.leader();
    });
}

/// MIT BasicAgree: indexes 2 to 4 (1 to 3, without a no-op).
#[test]
fn commands_take_the_indexes_after_the_leaders_first_entry() {
    play(3, defaults, &|world| {
        world.run(1000);
        world.check_nobody_holds(0);
        for index in 2..=4 {
            world.agree();
            assert_eq!(world.servers.commit_indexes(), [Index(index); 3]);
        }
    });
}

/// MIT RPCBytes: 125,000 bytes for 10 × 5,000 (200,000).
#[test]
fn a_command_travels_to_each_follower_once() {
    play(3, defaults, &|world| {
        world.agree();
        world.traffic.bytes = Some(0);
        for key in 1..=10 {
            world.call(put_text(key, "x".repeat(5000)));
            world.run(50);
        }
        // Ten commands of 5,000 bytes go to two followers. The rest allows for headers and heartbeats.
        assert!(matches!(world.traffic.bytes, Some(100_000..=125_000)), "{:?}", world.traffic.bytes);
    });
}

/// Cuts off the server at this place of `roles`, twice.
fn lose_two_of_three(world: &mut World, position: usize) {
    for _ in 0..2 {
        world.agree();
        world.agree();
        let lost = world.roles::<2>()[position];
        world.cut(&[lost]);
    }
    for id in 1..=3 {
        world.propose(id, DOOMED, 1);
    }
    world.run(2000);
    world.check_nobody_holds(DOOMED);
}

/// MIT FollowerFailure: nothing commits in 2 s.
#[test]
fn three_servers_can_lose_one_follower_but_not_two() {
    play(3, defaults, &|world| lose_two_of_three(world, 1));
}

/// MIT LeaderFailure: nothing commits in 2 s.
#[test]
fn three_servers_can_lose_one_leader_but_not_two() {
    play(3, defaults, &|world| lose_two_of_three(world, 0));
}

/// MIT FailAgree.
#[test]
fn a_follower_that_was_cut_off_catches_up() {
    play(3, defaults, &|world| {
        let [leader, follower] = world.roles();
        world.cut(&[follower]);
        for _ in 0..4 {
            world.agree();
        }
        world.run(1000);
        world.heal();
        world.agree();
        world.servers.check_caught_up(follower, leader);
    });
}

/// MIT FailNoAgree: nothing commits in 2 s; then index 4 or 5 (2 or 3, without no-ops).
#[test]
fn two_of_five_commit_nothing() {
    play(5, defaults, &|world| {
        world.agree();
        let [leader, _, others @ ..] = world.roles::<5>();
        world.cut(&others);
        world.propose(leader, DOOMED, 1);
        world.run(2000);
        world.check_nobody_holds(DOOMED);
        world.heal();
        world.agree();
        // Two leaders have a first entry each, and the put without a majority may have survived.
        assert!(matches!(world.servers.node(leader).commit_index(), Index(4 | 5)));
    });
}

/// MIT ConcurrentStarts: 5 commands in 100 ms.
#[test]
fn commands_that_come_at_once_all_commit() {
    play(3, defaults, &|world| {
        let leader = world.leader();
        for key in 1..=5 {
            world.propose(leader, key, 1);
        }
        assert!(world.is_applied_within(100));
        assert_eq!([1, 2, 3].map(|id| world.servers.node(id).state_machine().len()), [5; 3]);
    });
}

/// MIT Rejoin.
#[test]
fn the_entries_of_a_leader_that_was_cut_off_are_overwritten() {
    play(3, defaults, &|world| {
        world.agree();
        let first = world.leader();
        world.cut(&[first]);
        world.propose(first, DOOMED, 3);
        world.agree();
        let second = world.leader();
        world.cut(&[second]);
        for id in [first, second] {
            world.connect(&[id]);
            world.agree();
        }
        world.check_nobody_holds(DOOMED);
    });
}

/// MIT Backup: 20 AppendEntries repair two logs with 50 wrong entries.
#[test]
fn a_leader_backs_up_quickly_over_long_conflicts() {
    play(5, defaults, &|world| {
        world.agree();
        let [first, its_follower] = world.roles();
        world.move_to(1, &[first, its_follower]);
        world.propose(first, DOOMED, 50);
        for _ in 0..50 {
            world.agree();
        }

        let [second, other] = world.roles();
        world.move_to(2, &[second, other]);
        world.propose(second, DOOMED, 50);
        world.run(500);

        for returning in [[first, its_follower], [second, other]] {
            let before = world.event_counts["handled_append_entries"];
            world.connect(&returning);
            world.agree();
            assert!(world.event_counts["handled_append_entries"] - before <= 20);
            for _ in 0..50 {
                world.agree();
            }
        }
        world.check_nobody_holds(DOOMED);
    });
}

/// MIT Count: 30 requests to elect, 42 for 10 entries, 60 in an idle second.
#[test]
fn elections_entries_and_idle_seconds_take_few_requests() {
    play(3, defaults, &|world| {
        let check = |world: &mut World, limit| {
            let requests = std::mem::take(&mut world.traffic.requests);
            assert!((1..=limit).contains(&requests), "{requests} requests, of at most {limit}");
        };

        let leader = world.leader();
        check(world, 30);
        world.propose(leader, 0, 10);
        assert!(world.is_applied_within(1000));
        check(world, 42);
        world.run(1000);
        check(world, 60);
    });
}

/// The courses have no such scenario.
#[test]
fn disks_as_slow_as_the_election_timeout_keep_one_leader() {
    play(3, defaults, &|world| {
        world.sync_ms = 150..300;
        world.agree();
        let elections = world.event_counts["became_candidate"];
        world.add_appenders(3, 20);
        world.check_appends(60);
        assert_eq!(world.event_counts["became_candidate"], elections);
    });
}
