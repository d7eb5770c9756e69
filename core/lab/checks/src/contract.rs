//! A test that the algorithms' lab crates share. It checks two promises that the trait `Node` asks of an
//! algorithm:
//!
//! * Handlers are deterministic. `Checker` executes each step of a simulated run again, and compares the
//!   results.
//! * Each action of the TLA+ spec writes at most one disk record, and does so before its messages and
//!   replies.
use synod_lab_core::Simulated;
use synod_protocol::contract::Checker;
use synod_simulator::Fault;

use crate::{config, node_config, run, run_size};

/// Checks the contract on clusters of these sizes in turn. The first cluster has no faults.
pub fn keeps_the_contract<A: Simulated>(cluster_sizes: [u32; 4]) {
    let calls = 150;
    let seconds = 6;
    for seed in 0..8 {
        let faults = if seed == 0 { &[][..] } else { &Fault::DEFAULT };
        let nodes = cluster_sizes[seed as usize % 4];
        let run_size = run_size(nodes, calls, seconds);
        let config = config::<A>(seed, &run_size, faults);
        let mut checker = Checker::new(node_config::<A>(&config));
        let outcome = run::<A>(&config, &mut checker);
        assert_eq!(outcome.violation, None, "{} seed {seed}", A::NAME);
        let successful_calls = outcome.counts.ok;
        assert!(successful_calls > 30, "{} seed {seed}: {successful_calls} calls", A::NAME);
    }
}
