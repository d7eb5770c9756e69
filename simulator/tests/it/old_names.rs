//! Tests that the deprecated names of the simulator's public items still compile, and mean the same as the
//! current ones.
//!
//! | deprecated | current |
//! |---|---|
//! | `Machine`, `Eyes`, `Turned` | `Steppable`, `DynObserver`, `Override` |
//! | `Config::turn`, `Config::does` | `Config::set_knob`, `Config::uses_fault` |
//! | `keyed::Verdict`, `Tale` | `keyed::TrialResult`, `Counterexample` |
//! | `World`, `Chance` | `UntimedCluster`, `RandomChoices` |
//! | `Moves`, `in_moves` | `WalkOptions`, `random_walk` |
//! | `Expected`, `in_fair_weather` | `LivenessCheck`, `run_fault_free` |
//!
//! The five nodes run `Ledger`, a correct toy algorithm whose details do not matter here.
#![allow(deprecated, reason = "deprecated items must keep working")]
use std::{cell::RefCell, collections::BTreeSet, time::Duration};

use synod_protocol::{NodeId, Violation};
use synod_simulator::untimed::{
    Chance, Counterexample, Expected, Moves, Tale, World, in_fair_weather, in_moves,
};
use synod_simulator::{
    Config, DynObserver, Eyes, Fault, Machine, Override, Simulation, Steppable, Tolerance, Turned, keyed,
};

use crate::toys::{Ledger, LedgerConfig, short_config, unique_values};

/// Counts the steps of a whole run. This compiles only if every `Machine` is `Steppable`.
fn count_steps<M: Machine>(mut machine: M) -> usize {
    fn advance(machine: &mut impl Steppable) -> bool {
        machine.advance()
    }
    (0..).take_while(|_| advance(&mut machine)).count()
}

fn as_deprecated_observer<'a>(observer: DynObserver<'a, Ledger>) -> Eyes<'a, Ledger> {
    observer
}

#[test]
fn earlier_names_mean_the_same() {
    let (name, value): Turned = Override::from(("operations".to_owned(), "5".to_owned()));
    let mut config: Config = short_config(1);
    config.turn(&name, &value).expect("a knob");
    assert!(config.operations == 5 && !config.does(Fault::Crash));

    let node_config = LedgerConfig::correct(&config);
    let observer = RefCell::new(());
    let simulation = Simulation::<Ledger, _, _>::new(
        config,
        node_config,
        unique_values,
        as_deprecated_observer(&observer),
    );
    assert!(count_steps(simulation.expect("valid config")) > 5);

    let keyed::Verdict { fails, steps } = keyed::TrialResult { fails: true, steps: 1 };
    assert_eq!((fails, steps), (true, 1));
    let counterexample: Tale<Ledger> =
        Counterexample { nodes: 1, actions: Vec::new(), violation: Violation::new("a", "b") };
    assert_eq!(counterexample.nodes, 1);
}

#[test]
fn an_untimed_run_works_under_its_earlier_names() {
    let observer = RefCell::new(());
    let mut world = World::with_chance(
        5,
        LedgerConfig::correct(&short_config(1)),
        as_deprecated_observer(&observer),
        Chance::seeded(1),
    );
    let request = &unique_values;
    let moves = Moves { clients: 1, spared: &BTreeSet::new(), request, is_favourite: &|_| false };
    assert!(!in_moves(&mut world, 1, &moves).is_empty());
    let within = Duration::from_secs(20);
    let expected = Expected { clients: 1, request, unsettled: |_| None, disagreement: None, within };
    let (liveness, _) = in_fair_weather(&mut world, &expected);
    assert!(!liveness.is_stuck());
}

/// Another field would break programs that name all of them.
#[test]
fn a_tolerance_has_the_fields_that_it_always_had() {
    let keep_disks = BTreeSet::from([NodeId(1)]);
    let tolerance = Tolerance { needed: None, spared: BTreeSet::new(), keep_disks };
    let Tolerance { needed, spared, keep_disks } = tolerance;
    assert!(needed.is_none() && spared.is_empty() && keep_disks.len() == 1);
}
