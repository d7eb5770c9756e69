//! DSLabs' random searches: walks without a clock, in which any message may come next and any armed timer may
//! fire.
//!
//! DSLabs is the University of Washington's framework for distributed systems labs. In the history, a
//! response in step s has the time 2s, and its client's next call 2s + 1, so that the two do not overlap.
use synod_kv::operation;
use synod_protocol::{Answer, ClientId, Time};
use synod_raft::{Response, Timer};

use super::{
    clients::{append, check_linearizable},
    world::SeededRng,
};
use crate::{
    cluster::get,
    extensions::servers::{TIMERS, small_snapshots, with_leader},
};

/// Two clients append and read in turn for 1,000 steps, at the first `reachable` servers. Returns how many
/// calls were answered.
fn walk(servers: u32, reachable: u32, seed: u64) -> usize {
    println!("seed {seed}");
    let mut cluster = with_leader(servers, small_snapshots);
    let mut rng = SeededRng::new(seed);
    for id in reachable + 1..=servers {
        cluster.isolate(id);
    }

    let command = |client: usize, number: u64| {
        if number % 2 == client as u64 { get(1) } else { append(1, client, number as usize) }
    };
    // The number of each client's open call, and when it began.
    let mut open = [(1, Time(0)); 2];
    let mut history = Vec::new();

    for step in 1..=1000 {
        let id = 1 + rng.below(reachable.into()) as u32;
        if !cluster.network.is_empty() && rng.percent(85) {
            let position = rng.below(cluster.network.len() as u64) as usize;
            cluster.network.swap(0, position);
            if rng.percent(10) {
                cluster.network.extend_from_within(..1);
            }
            cluster.deliver_one(|_| true);
        } else if rng.percent(50) {
            let client = rng.below(2) as usize;
            let (number, _) = open[client];
            cluster.call(id, client as u32, number, command(client, number).into());
        } else {
            // These clients would not go on after their sessions had expired.
            let armed = Vec::from_iter(
                TIMERS.iter().filter(|timer| cluster.is_armed(id, **timer) && **timer != Timer::Sessions),
            );
            cluster.fire(id, *armed[rng.below(armed.len() as u64) as usize]);
        }

        for (caller, answer) in cluster.answers.drain(..) {
            let client = caller.client.0 as usize;
            let (number, called) = open[client];
            if let Answer::Done(Response::Output(output)) = answer
                && caller.number == number
            {
                history.push(operation(
                    caller.client,
                    &command(client, number),
                    called,
                    Some((Time(2 * step), &output)),
                ));
                open[client] = (number + 1, Time(2 * step + 1));
            }
        }
    }

    let answered = history.len();
    for (client, (number, called)) in open.into_iter().enumerate() {
        history.push(operation(ClientId(client as u32), &command(client, number), called, None));
    }
    check_linearizable(history);
    answered
}

/// DSLabs 21 minority search: 20 random walks of 1,000 steps (a full search).
#[test]
#[ignore = "slow"]
fn no_walk_lets_a_minority_answer() {
    assert_eq!((0..20).map(|seed| walk(5, 2, seed)).sum::<usize>(), 0);
}

/// DSLabs 25, 26 random search: 50 walks of 1,000 steps, with 3 and with 5 servers.
#[test]
#[ignore = "slow"]
fn each_walk_is_linearizable() {
    for servers in [3, 5] {
        let answered: usize = (0..50).map(|seed| walk(servers, servers, seed)).sum();
        assert!(answered > 250, "only {answered} calls were answered");
    }
}
