//! Programs that use earlier names of public items still compile.
//!
//! The deprecated names and their replacements are `Machine` and `Steppable`, `Eyes` and `DynObserver`, `Turned` and `Override`, `turn`
//! and `set_knob`, `does` and `uses_fault`, `Verdict` and `TrialResult`, and `Tale` and `Counterexample`. `Ledger` is just a toy node.
#![allow(deprecated, reason = "deprecated items must keep working")]
use std::{cell::RefCell, collections::BTreeSet};

use synod_protocol::{NodeId, Violation};
use synod_simulator::untimed::{Counterexample, Tale};
use synod_simulator::{
    Config, DynObserver, Eyes, Fault, Machine, Override, Simulation, Steppable, Tolerance, Turned, keyed,
};

use crate::toys::{Ledger, Rules, new_values, short};

fn steps<M: Machine>(mut machine: M) -> usize {
    fn advance(machine: &mut impl Steppable) -> bool {
        machine.advance()
    }
    (0..).take_while(|_| advance(&mut machine)).count()
}

fn watched<'a>(observer: DynObserver<'a, Ledger>) -> Eyes<'a, Ledger> {
    observer
}

#[test]
fn earlier_names_mean_the_same() {
    let (name, value): Turned = Override::from(("operations".to_owned(), "5".to_owned()));
    let mut config: Config = short(1);
    config.turn(&name, &value).expect("a knob");
    assert!(config.operations == 5 && !config.does(Fault::Crash));

    let rules = Rules::sound(&config);
    let observer = RefCell::new(());
    let simulation = Simulation::<Ledger, _, _>::new(config, rules, new_values, watched(&observer));
    assert!(steps(simulation.expect("valid config")) > 5);

    let keyed::Verdict { fails, steps } = keyed::TrialResult { fails: true, steps: 1 };
    assert_eq!((fails, steps), (true, 1));
    let counterexample: Tale<Ledger> =
        Counterexample { nodes: 1, actions: Vec::new(), violation: Violation::new("a", "b") };
    assert_eq!(counterexample.nodes, 1);
}

/// Another field would break programs that name all of them.
#[test]
fn a_tolerance_has_the_fields_that_it_always_had() {
    let keep_disks = BTreeSet::from([NodeId(1)]);
    let tolerance = Tolerance { needed: None, spared: BTreeSet::new(), keep_disks };
    let Tolerance { needed, spared, keep_disks } = tolerance;
    assert!(needed.is_none() && spared.is_empty() && keep_disks.len() == 1);
}
