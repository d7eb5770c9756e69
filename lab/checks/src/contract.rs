//! Re-executes runs from their steps, to check that both the simulator and the algorithms keep the node contract (rules 7 and 8).
use synod_lab_core::Simulated;
use synod_protocol::contract::Checker;
use synod_simulator::Fault;

use crate::{config, node, run, size};

/// Checks the contract on clusters of these sizes in turn. The first cluster has no faults.
pub fn keeps_the_contract<A: Simulated>(nodes: [u32; 4]) {
    for seed in 0..8 {
        let faults = if seed == 0 { &[][..] } else { &Fault::DEFAULT };
        let config = config::<A>(seed, &size(nodes[seed as usize % 4], 150, 6), faults);
        let mut checker = Checker::new(node::<A>(&config));
        let outcome = run::<A>(&config, &mut checker);
        assert_eq!(outcome.violation, None, "{} seed {seed}", A::NAME);
        assert!(outcome.counts.ok > 30, "{} seed {seed}: {} calls", A::NAME, outcome.counts.ok);
    }
}
