//! Tests of the deprecated `TimeTravel`, which steps forwards and backwards through a run.
//!
//! `TimeTravel` reaches an earlier step by replaying from a checkpoint. It takes one every 64 steps at first,
//! and drops every other one when it has more than 64. It wraps a `Simulation`, or a `Replay` of recorded
//! actions. The nodes run `Ledger`, a toy set that stores each value on a majority.
#![allow(deprecated, reason = "deprecated items must keep working")]
use synod_protocol::NodeId;
use synod_simulator::untimed::{ActionExtractor, UntimedCluster};
use synod_simulator::{Config, Fault, Replay, Simulation, Steppable, TimeTravel};

use crate::toys::{Ledger, LedgerConfig, run, short_config, simulation};

/// Returns the states after each step, going forward once and never back.
fn states<M: Steppable>(mut machine: M, describe: impl Fn(&M) -> String) -> Vec<String> {
    let mut states = vec![describe(&machine)];
    while machine.advance() {
        states.push(describe(&machine));
    }
    states
}

fn all_nodes<M: Steppable>(machine: &M) -> String {
    format!("{:?}", machine.nodes())
}

/// Jumps to each position in turn, and checks that the nodes are as in a plain forward run.
fn check_positions<M: Steppable>(machine: M, positions: &[u64]) {
    let states = states(machine.clone(), all_nodes);
    let last = states.len() as u64 - 1;
    let mut travel = TimeTravel::new(machine);

    for &position in positions {
        assert_eq!(travel.go_to(position), position);
        assert_eq!(all_nodes(travel.machine()), states[position as usize], "after {position} steps");
    }

    assert_eq!(travel.go_to(u64::MAX), last);
    travel.back(1);
    assert_eq!(
        (travel.position(), all_nodes(travel.machine())),
        (last - 1, states[last as usize - 1].clone())
    );
    assert!(travel.forward() && !travel.forward());
    travel.back(u64::MAX);
    assert_eq!(travel.position(), 0);
}

#[test]
fn going_back_through_a_run_shows_the_same_states() {
    let config = Config { operations: 200, ..short_config(4) }.with_faults(&Fault::DEFAULT);
    check_positions(simulation(config, ()), &[10, 9, 0, 64, 63, 65, 1_200, 1_199, 1, 2_000, 1_990, 2]);
}

#[test]
fn going_back_through_a_list_shows_the_same_states() {
    let mut extractor = ActionExtractor::default();
    let config = Config { operations: 1_000, ..short_config(4) }.with_faults(&Fault::DEFAULT);
    run(config.clone(), &mut extractor);
    let cluster = UntimedCluster::<Ledger, ()>::new(5, LedgerConfig::correct(&config), ());
    let actions: Vec<_> = extractor.into_actions().into_iter().cycle().take(6_000).collect();
    // These positions lie around the moments at which every other checkpoint is dropped.
    check_positions(
        Replay::new(cluster, actions),
        &[64, 4_200, 4_199, 1, 5_000, 4_990, 64 * 64, 64 * 64 + 1, 2],
    );
}

#[test]
fn a_first_moment_is_found() {
    let mut travel = TimeTravel::new(simulation(short_config(4), ()));
    let n2_has_values = |machine: &Simulation<Ledger, _, _>, count| {
        machine.nodes().get(NodeId(2)).is_some_and(|node| node.values.0.len() >= count)
    };
    assert!(travel.forward_until(|machine| n2_has_values(machine, 20)));
    let at = travel.position();
    assert_eq!(travel.node(NodeId(2)).map(|node| node.values.0.len()), Some(20));
    travel.back(1);
    assert_eq!(travel.node(NodeId(2)).map(|node| node.values.0.len()), Some(19));
    assert!(travel.forward_until(|machine| n2_has_values(machine, 20)) && travel.position() == at);
    assert!(!travel.forward_until(|machine| n2_has_values(machine, 1_000_000)), "the run ends before");
}

#[test]
fn the_first_moment_is_found_from_before_and_from_behind() {
    let config = Config { operations: 200, ..short_config(4) }.with_faults(&Fault::DEFAULT);
    let mut travel = TimeTravel::new(simulation(config, ()));
    for (milliseconds, from) in [(900, 0), (900, u64::MAX), (0, 700), (901, 64), (3_000, 2)] {
        travel.go_to(from);
        let is_later = |machine: &Simulation<Ledger, _, _>| machine.now().0 >= milliseconds * 1_000_000;
        assert!(travel.go_to_first(is_later) && is_later(travel.machine()));
        if travel.position() > 0 {
            travel.back(1);
            assert!(!is_later(travel.machine()), "{milliseconds} ms, from {from}");
        }
    }
    assert!(!travel.go_to_first(|machine| machine.now().0 == u64::MAX) && !travel.forward());
}
