//! Synod's simulator beside turmoil. `bench/madsim` gives madsim the same work, in a process of its own.
//!
//! In the `echo` workload, nodes send each message, or ball, straight back. The `idle` workload has only the
//! heartbeats of a leader.
mod echo;
mod peer;

use std::time::Duration;

use criterion::{Criterion, Throughput::Elements};
use synod_raft_lab::raft::FullRaft;
use synod_simulator::{Config, LivenessGoal, Tail};

use crate::{cluster, cpu_time::CpuTime, group::Group};

const NODES: u32 = 5;
/// Each node throws one ball to each other node, and each ball is delivered this many times.
const FLIGHTS: u64 = 2_500;
const MESSAGES: u64 = (NODES * (NODES - 1)) as u64 * FLIGHTS;

pub fn benches(criterion: &mut Criterion<CpuTime>) {
    let mut group = Group::new(criterion, "simulator");

    let all_arrived = |delivered: u64| assert_eq!(delivered, MESSAGES);
    group.bench("echo/synod", Elements(MESSAGES), || echo::run(echo::calm(), ()), all_arrived);
    let with_faults = || echo::run(echo::rough(), Tail::default());
    group.bench("echo/synod-with-faults", Elements(MESSAGES), with_faults, all_arrived);
    group.bench("echo/turmoil", Elements(MESSAGES), || peer::echo().expect("no host fails"), all_arrived);

    // The throughput is in simulated seconds. Each simulator gets enough of them to make its start-up
    // negligible.
    let mut idle = |name: &str, seconds: u64, run: &dyn Fn(Duration) -> u64| {
        let run = || run(Duration::from_secs(seconds));
        // Four heartbeats and four acknowledgements every 50 ms are 160 messages a second.
        let kept_beating =
            |delivered: u64| assert!(delivered.abs_diff(160 * seconds) < 16 * seconds, "{delivered}");
        group.bench(&format!("idle/{name}"), Elements(seconds), run, kept_beating);
    };
    let turmoil = |tick, lasts| peer::heartbeats(Duration::from_millis(tick), lasts).expect("no host fails");
    idle("synod", 600, &idle_raft);
    idle("turmoil", 5, &|lasts| turmoil(1, lasts));
    idle("turmoil-10ms-ticks", 30, &|lasts| turmoil(10, lasts));
}

/// Runs Raft without clients, and returns the number of delivered messages.
fn idle_raft(lasts: Duration) -> u64 {
    cluster::run::<FullRaft>(&without_clients(lasts), ()).counts.delivered
}

fn without_clients(lasts: Duration) -> Config {
    let liveness = LivenessGoal::new(0, Duration::ZERO);
    Config { nodes: NODES, clients: 0, safety: lasts, liveness, ..Config::new(1) }
}
