//! Tests Multi-Paxos with settings that no sweep draws: quorums larger than a majority, and acceptors that
//! come and go.
//!
//! The parameter `load.churn` makes clients request reconfigurations.
use synod_lab_checks::{config, failure_of, run_size, without_reports};
use synod_lab_core::{
    draw::{Overrides, draw},
    simulate,
};
use synod_paxos::{QuorumSizes, multi};
use synod_paxos_lab::multi_paxos::MultiPaxos;
use synod_protocol::NodeId;
use synod_simulator::{ClientCall, Config, Fault, Tolerance};

/// Runs five servers with these settings, and fails on a violation. Returns how often the acceptors changed.
fn changes(config: &Config, node: multi::Config) -> usize {
    let outcome = simulate::<MultiPaxos>(config, node, &mut ()).expect("the knobs make sense");
    assert_eq!(failure_of::<MultiPaxos>(&outcome), None, "seed {}", config.seed);
    let is_change =
        |call: &&ClientCall<_>| matches!(call.returned, Some((_, multi::Response::Reconfigured { .. })));
    outcome.calls.iter().filter(is_change).count()
}

/// Returns settings that truncate the logs often.
fn cut_often() -> multi::Config {
    multi::Config { snapshot_every: 20, kept_behind_snapshot: 3, ..multi::Config::new((1..=5).map(NodeId)) }
}

/// Every run has reconfigurations, with a window small enough that they take effect during the run.
#[test]
#[ignore = "slow"]
fn acceptors_change_under_all_faults() {
    let set = [("load.churn", "5"), ("nodes", "5"), ("operations", "500"), ("safety", "15s")];
    let set = set.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec();
    let subject = const { without_reports::<MultiPaxos>() };
    let overrides = Overrides { scenario: None, set };
    let changed: usize = (0..30)
        .map(|seed| {
            let config = draw(&subject, seed, &Fault::DEFAULT, &overrides);
            let window = [1, 2, 8, 64][seed as usize % 4];
            changes(&config, multi::Config { window, ..cut_often() })
        })
        .sum();
    assert!(changed > 100, "{changed} changes of acceptors");
}

/// Four of five servers must promise and two must vote, or the reverse. The cluster serves while four are
/// healthy.
#[test]
#[ignore = "slow"]
fn flexible_quorums_under_all_faults() {
    for (phase_1, phase_2) in [(4, 2), (2, 4)] {
        for seed in 0..20 {
            let mut config = config::<MultiPaxos>(seed, &run_size(5, 500, 15), &Fault::DEFAULT);
            config.tolerance = Tolerance { needed: Some(4), ..Tolerance::default() };
            changes(&config, multi::Config { quorums: QuorumSizes { phase_1, phase_2 }, ..cut_often() });
        }
    }
}
