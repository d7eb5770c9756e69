//! No message of a peer makes a server panic, and neither does the log that such messages leave on its disk.
//!
//! Random messages hardly ever make a leader, a snapshot or a change of members. So this test runs a real
//! cluster, and changes numbers in its traffic: ballots, slots, rounds, members and quorums.
use std::{collections::BTreeSet, time::Duration};

use rand::{RngExt, SeedableRng, rngs::Xoshiro256PlusPlus as Rng, seq::IndexedRandom};
use serde_json::Value as Json;
use synod_paxos::multi;
use synod_protocol::{Event, by_hand::Envelope};

use crate::servers::{MultiMessage, Replicas, elect, get, members, n, put};

const SERVERS: u32 = 4;

/// Changes about one number in eight, to a near one or to an extreme.
fn corrupt(json: &mut Json, rng: &mut Rng) {
    match json {
        Json::Array(items) => items.iter_mut().for_each(|item| corrupt(item, rng)),
        Json::Object(fields) => fields.values_mut().for_each(|field| corrupt(field, rng)),
        Json::Number(number) if rng.random_ratio(1, 8) => {
            let old = number.as_u64().unwrap_or(0);
            let near = [old.wrapping_add(1), old.wrapping_sub(1), old.wrapping_add(3), 0, 1, 2];
            let extremes = [u64::MAX, u64::MAX / 2, u64::MAX / 2 - 1];
            let choices = if rng.random_ratio(1, 8) { &extremes[..] } else { &near };
            *number = (*choices.choose(rng).unwrap()).into();
        }
        _ => {}
    }
}

/// Delivers one of the oldest messages. Its receiver may first get a corrupted copy, or one in another's
/// name.
fn deliver(replicas: &mut Replicas<()>, rng: &mut Rng) {
    replicas.drop_if(|envelope| envelope.to.0 > SERVERS);
    if replicas.network.is_empty() {
        return;
    }
    let position = rng.random_range(0..replicas.network.len().min(3));
    let Envelope { from, to, message } = replicas.network.remove(position);

    if rng.random_ratio(1, 5) {
        let mut json = serde_json::to_value(&message).unwrap();
        corrupt(&mut json, rng);
        let sender = if rng.random_ratio(1, 4) { rng.random_range(1..=SERVERS) } else { from.0 };
        // A message that cannot be decoded reaches no server.
        if let Ok(corrupted) = serde_json::from_value::<MultiMessage>(json) {
            replicas.hand(sender, to.0, corrupted);
        }
    }
    // Lost messages leave a follower behind, so that it needs a snapshot.
    if rng.random_ratio(5, 6) {
        replicas.hand(from.0, to.0, message);
    }
}

/// Runs one cluster, and returns the names of its events.
fn run(seed: u64) -> Vec<&'static str> {
    let rng = &mut Rng::seed_from_u64(seed);
    let lease = multi::LeaseConfig { length: Duration::from_millis(100), drift: Duration::from_millis(10) };
    let config = multi::Config {
        spares: vec![n(SERVERS)],
        window: rng.random_range(1..5),
        max_slots_per_message: rng.random_range(1..3),
        snapshot_every: 2,
        kept_behind_snapshot: rng.random_range(0..2),
        lease: rng.random_ratio(1, 3).then_some(lease),
        ..multi::Config::new((1..SERVERS).map(n))
    };
    // Servers that lie can break Agreement, so no observer watches.
    let mut replicas = Replicas::<()>::with(config, SERVERS, |_| Ok(()));
    elect(&mut replicas, 1);

    for number in 1..400 {
        replicas.now = replicas.now.after(Duration::from_millis(10));
        let id = rng.random_range(1..=SERVERS);
        let leader = replicas.ids().find(|id| replicas.node(*id).is_leader()).unwrap_or(id);
        match rng.random_range(0..50) {
            0 => {
                replicas.crash(id);
                replicas.restart(id);
            }
            1 => {
                _ = replicas.call(
                    leader,
                    1,
                    number,
                    members(&[leader, id % SERVERS + 1, id][rng.random_range(0..3)..]),
                )
            }
            2 => _ = replicas.call(leader, 2, number, get(1)),
            3..8 => _ = replicas.call(leader, 2 + id, number, put(1, number as i64)),
            8..14 => {
                let timers = Vec::from_iter(replicas.armed_timers(id));
                if let Some(timer) = timers.choose(rng) {
                    replicas.fire(id, *timer);
                }
            }
            _ => deliver(&mut replicas, rng),
        }
    }
    replicas.events().iter().map(|(_, event)| event.name()).collect()
}

fn check(seeds: std::ops::Range<u64>) {
    let mut events = BTreeSet::new();
    for seed in seeds {
        let outcome = std::panic::catch_unwind(|| run(seed));
        events.extend(outcome.unwrap_or_else(|_| panic!("a server has panicked with the seed {seed}")));
    }
    for event in ["ignored_nonsense", "answered_reads", "reconfigured", "took_snapshot", "installed"] {
        assert!(events.contains(event), "no run came as far as {event}");
    }
}

#[test]
fn no_corrupted_message_makes_a_server_panic() {
    check(0..40);
}

#[test]
#[ignore = "slow"]
fn no_corrupted_message_makes_a_server_panic_in_many_runs() {
    check(40..2_000);
}
