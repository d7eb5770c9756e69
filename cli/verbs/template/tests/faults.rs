//! The register under faults, and in every order in which its messages can arrive.
use register::{Ask, Register};
use synod::prelude::*;

/// Simulates a thousand small clusters. Each seed decides which messages are lost, which nodes crash, and
/// which links are cut. `RUST_LOG=debug SYNOD_SEED=7 cargo test survives_faults` prints each step of one
/// seed.
#[test]
fn survives_faults() {
    Sweep::new::<Register>().check(0..1000);
}

/// Model-checks three nodes and three clients while one node crashes and one timer fires. `look_further` also
/// samples deeper runs, and accepts a search that cannot visit every state.
#[test]
fn holds_in_every_order() {
    let budget = Budget { crashes: 1, timers: 1, requests: 3, ..Budget::default() };
    let check = ModelCheck::<Register>::new(budget).look_further();
    check.client([Ask::Put(7)]).client([Ask::Get]).client([Ask::Get]).check();

    // Only a lost message shows a missing retransmission.
    let lossy = Budget { drops: 1, requests: 1, ..budget };
    ModelCheck::<Register>::new(lossy).client([Ask::Put(7)]).can_recover().look_further().check();
}

/// `cargo test --features stateright` lets stateright search breadth first, for at most a million steps.
#[test]
#[cfg(feature = "stateright")]
fn holds_in_stateright() {
    let budget = Budget { crashes: 1, requests: 2, ..Budget::default() };
    let check = ModelCheck::<Register>::new(budget).client([Ask::Put(7)]).client([Ask::Get]);
    check.with_stateright().max_states(1_000_000).check();
}
