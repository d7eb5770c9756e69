//! Tests of Petri nets. `cli/tests/it/formal.rs` replays recorded runs, and runs the examples of the README.
mod analysis;
mod random;
mod pnml;
mod extended;
mod replay;

use synod_concurrency_nets::{Analysis, Condition, Net, analyse};

/// Returns the analysis of a net with these conditions, without a limit.
fn analysed(net: &Net, conditions: &[&str]) -> Analysis {
    let conditions: Vec<_> = conditions.iter().map(|text| Condition::parse(net, text).unwrap()).collect();
    analyse(net, &conditions, &mut |_, _| true)
}

/// Returns the marking after a sequence of transitions, all of which must be enabled.
fn fired(net: &Net, firings: &[usize]) -> Vec<u64> {
    let mut marking = net.initial_marking();
    for transition in firings {
        assert!(net.transitions[*transition].fire(&mut marking), "{firings:?} cannot fire in {net:?}");
    }
    marking
}
