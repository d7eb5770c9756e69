//! An algorithm may limit how many nodes are down at once.
//!
//! The nodes run `Ledger`, a toy set that stores each value on a majority.
use std::collections::BTreeSet;

use synod_protocol::{Place, Recording, StepKind};
use synod_simulator::Fault;

use crate::toys::{LedgerConfig, as_dyn_observer, short_config, simulation};

/// Returns the largest number of nodes that were down together in twenty runs.
fn peak_nodes_down(max_down: fn(&LedgerConfig) -> Option<u32>) -> usize {
    let mut peak = 0;
    for seed in 0..20 {
        let mut recording = Recording::default();
        let config = short_config(seed).swarm(&Fault::DEFAULT);
        simulation(config, as_dyn_observer(&mut recording)).max_down(max_down).run();

        let mut down = BTreeSet::new();
        for step in recording.steps() {
            match (&step.what, step.place) {
                (StepKind::Crashed { .. } | StepKind::Ended { .. }, Place::Node(id)) => down.insert(id),
                (StepKind::Booted { .. }, Place::Node(id)) => down.remove(&id),
                _ => continue,
            };
            peak = peak.max(down.len());
        }
    }
    peak
}

#[test]
fn faults_reach_the_limit_and_never_exceed_it() {
    assert!(peak_nodes_down(|_| None) > 2);
    assert_eq!(peak_nodes_down(|_| Some(2)), 2);
    assert_eq!(peak_nodes_down(|_| Some(1)), 1);
}
