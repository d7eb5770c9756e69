//! A violation is found and described, and the run ends there.
//!
//! The nodes run `Ledger`, a toy set that stores each value on a majority. The observer `MajorityHoldsAcked`
//! checks the property "Survival": a majority of the nodes holds each acknowledged value.
use synod_protocol::{Nodes, Observer, Step, Violation};
use synod_simulator::{Config, Fault, Liveness, Simulation};

use crate::toys::{
    Bug, Ledger, LedgerConfig, MajorityHoldsAcked, consecutive_values, run, run_with, short_config,
};

#[test]
fn a_sweep_finds_an_algorithm_that_acknowledges_before_it_writes() {
    let found = (0..500).find_map(|seed| {
        let config = Config { nodes: 3, ..short_config(seed) }.with_faults(&Fault::DEFAULT);
        let node_config = LedgerConfig::with_bug(&config, Bug::AcknowledgesFirst);
        let violation = run_with(config, node_config, MajorityHoldsAcked::default()).violation?;
        Some((seed, violation))
    });
    let (seed, violation) = found.expect("a violation");
    assert_eq!(violation.property, "Survival", "seed {seed}: {violation}");
}

#[test]
fn an_assertion_of_a_node_ends_the_run_and_tells_where() {
    let config = Config { clients: 1, ..short_config(1) };
    let node_config = LedgerConfig::with_bug(&config, Bug::PanicsOn13);
    let outcome = Simulation::<Ledger, _, _>::new(config, node_config, consecutive_values(), ())
        .expect("valid config")
        .run();
    let violation = outcome.violation.expect("a violation");
    assert_eq!(violation.property, "An assertion of the node");
    for part in ["handling ", "No 13: there is no value 13", "toys.rs:"] {
        assert!(violation.message().contains(part), "{violation}");
    }
    assert_eq!(outcome.counts.ok, 12);
    assert_eq!(outcome.liveness, Liveness::NotJudged);
}

#[test]
fn a_node_that_keeps_time_from_passing_is_found() {
    let config = short_config(1);
    let node_config = LedgerConfig::with_bug(&config, Bug::ZeroTimerLoop);
    let violation = run_with(config, node_config, ()).violation.expect("a violation");
    assert_eq!(violation.property, "Time goes on");
}

/// Reports a violation at one step, and must not see another step.
struct FailsAtStep {
    at: u64,
    seen: u64,
}

impl Observer<Ledger> for FailsAtStep {
    fn observe(&mut self, step: &Step<'_, Ledger>, _: Nodes<'_, Ledger>) -> Result<(), Violation> {
        self.seen += 1;
        if step.number >= self.at { Err(Violation::new("Shortness", "too long")) } else { Ok(()) }
    }
}

#[test]
fn nothing_happens_after_a_violation() {
    for at in [0, 1, 100, 1_001] {
        let mut observer = FailsAtStep { at, seen: 0 };
        let outcome = run(short_config(1).with_faults(&Fault::DEFAULT), &mut observer);
        assert_eq!(outcome.violation, Some(Violation::new("Shortness", "too long")));
        assert_eq!((observer.seen, outcome.counts.steps), (at + 1, at + 1));
    }
}
