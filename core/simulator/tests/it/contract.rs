//! Every run keeps the contract: the protocol crate's checker re-executes it from its steps.
//!
//! The contract is the set of rules for disks, timers, links and clients that `Node` documents. The nodes run
//! `Ledger`, a toy set that stores each value on a majority.
use synod_protocol::contract::Checker;
use synod_simulator::{Config, Counts, Fault, Liveness};

use crate::toys::{LedgerConfig, MajorityHoldsAcked, run, short_config};

fn check(config: Config) -> Counts {
    let seed = config.seed;
    let checker = Checker::new(LedgerConfig::correct(&config));
    // The invariant `MajorityHoldsAcked` fails if an acknowledged value is lost.
    let outcome = run(config, (checker, MajorityHoldsAcked::default()));
    assert_eq!(outcome.violation, None, "seed {seed}");
    assert!(matches!(outcome.liveness, Liveness::Live { .. }), "seed {seed}: {:?}", outcome.liveness);
    // Each packet has one fate. `down` counts those whose receiver was down or no longer waited for them.
    let Counts { sent, duplicated, delivered, lost, partitioned, down, in_flight, .. } = outcome.counts;
    assert_eq!(sent + duplicated, delivered + lost + partitioned + down + in_flight, "seed {seed}");
    // Each call returned (`ok`), never reached a node (`failed`), or may have taken effect (`unknown`).
    let Counts { ok, failed, unknown, .. } = outcome.counts;
    assert_eq!(ok + failed + unknown, outcome.calls.len() as u64, "seed {seed}");
    outcome.counts
}

#[test]
fn without_faults() {
    for seed in 0..10 {
        let counts = check(short_config(seed));
        assert_eq!((counts.lost, counts.duplicated, counts.crashes), (0, 0, 0));
    }
}

#[test]
#[ignore = "slow"]
fn with_all_faults() {
    // Clients give up only while faults are injected, so they need a deadline that a fault outlasts.
    let impatient = |seed| {
        let mut config = short_config(seed).with_faults(&Fault::DEFAULT);
        config.client.give_up_after = std::time::Duration::from_millis(500);
        config
    };
    let runs: Vec<_> = (0..150).map(|seed| check(impatient(seed))).collect();
    let sum = |count: fn(&Counts) -> u64| runs.iter().map(count).sum::<u64>();
    let injected =
        [sum(|c| c.crashes), sum(|c| c.partitions), sum(|c| c.one_way_cuts), sum(|c| c.slow_disks)];
    let packets = [sum(|c| c.lost), sum(|c| c.partitioned), sum(|c| c.duplicated)];
    let suffered = [sum(|c| c.records_lost), sum(|c| c.unknown), sum(|c| c.redirects)];
    let sums = [&injected[..], &packets, &suffered].concat();
    assert!(sums.iter().all(|count| *count > 20), "too tame: {sums:?}");
}

#[test]
#[ignore = "slow"]
fn with_drawn_faults_and_other_clusters() {
    for seed in 0..150 {
        let nodes = [1, 2, 3, 4, 5, 7][seed as usize % 6];
        check(Config { nodes, ..short_config(seed) }.swarm(&Fault::DEFAULT));
    }
}

#[test]
#[ignore = "slow"]
fn with_each_fault_alone() {
    for fault in Fault::DEFAULT {
        for seed in 0..6 {
            check(short_config(seed).with_faults(&[fault]));
        }
    }
}
