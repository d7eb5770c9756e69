//! A shared test that the simulator and an algorithm keep the contract of `Node`: handlers are deterministic (rule 7), and
//! an action of the spec writes at most one record, before its outputs (rule 8).
//!
//! The contract's `Checker` observes a simulated run, and executes each step again to compare the results.
use synod_lab_core::Simulated;
use synod_protocol::contract::Checker;
use synod_simulator::Fault;

use crate::{config, node as node_config, run, size};

/// Checks the contract on clusters of these sizes in turn. The first cluster has no faults.
pub fn keeps_the_contract<A: Simulated>(nodes: [u32; 4]) {
    let calls = 150;
    let seconds = 6;
    for seed in 0..8 {
        let faults = if seed == 0 { &[][..] } else { &Fault::DEFAULT };
        let config = config::<A>(seed, &size(nodes[seed as usize % 4], calls, seconds), faults);
        let mut checker = Checker::new(node_config::<A>(&config));
        let outcome = run::<A>(&config, &mut checker);
        assert_eq!(outcome.violation, None, "{} seed {seed}", A::NAME);
        assert!(outcome.counts.ok > 30, "{} seed {seed}: {} calls", A::NAME, outcome.counts.ok);
    }
}
