//! The crate crdts under fault injection. `docs/bugs-found.md` describes the bug, and `alone` confirms it
//! without Synod.
//!
//! `sweep` expects all of its seeds to pass, and `finds` expects a failure whose report contains the text.
use std::time::Duration;

use synod::library::Cluster;

mod adapter;
mod alone;
#[path = "../expected/mod.rs"]
mod expected;

use adapter::{Editable, MapOfRegisters, MapOfSets, Set, Wire};

/// The number of seeds in each sweep that is expected to hold.
const SEEDS: u64 = 300;

fn crdts<T: Editable>() -> Cluster {
    Cluster::data_type("crdts", adapter::boot::<T>)
        .tick_every(Duration::from_millis(300))
        .label(label)
        .setting("causal", [0, 1])
}

/// Shows an operation as its actor and its number.
fn label(message: &[u8]) -> String {
    match postcard::from_bytes(message).unwrap() {
        Wire::Has(version) => format!("{version:?}"),
        Wire::Operations(all) => {
            Vec::from_iter(all.iter().map(|it| format!("{}.{}", it.actor, it.number))).join(" ")
        }
    }
}

#[test]
fn sets_converge() {
    crdts::<Set>().sweep(0..SEEDS);
}

#[test]
fn maps_of_sets_converge() {
    crdts::<MapOfSets>().sweep(0..SEEDS);
}

#[test]
fn maps_of_registers_diverge() {
    expected::finds(
        crdts::<MapOfRegisters>().setting("causal", [1]),
        0..300,
        "Convergence after the heal violated",
    );
}
