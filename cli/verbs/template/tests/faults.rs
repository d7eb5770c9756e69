//! The register under faults, and in every order in which its messages can arrive.
use register::{Ask, Register};

/// A thousand small clusters. Each seed decides which messages are lost, who crashes, and whose link is cut.
/// `RUST_LOG=debug SYNOD_SEED=7 cargo test survives_faults` prints each step of one seed.
#[test]
fn survives_faults() {
    synod::sweep::<Register>(0..1000);
}

/// Everything that can happen to three nodes and three clients while one node crashes and one timer fires.
#[test]
fn holds_in_every_order() {
    let clients = vec![vec![Ask::Put(7)], vec![Ask::Get], vec![Ask::Get]];
    synod::explore::<Register>("crashes=1,timers=1,requests=3", clients);
}
