//! Fault injection for servers that replicate CRDTs.
//!
//! Each seed simulates another cluster. A violation is shrunk, and printed as a diagram.
use synod::Sweep;
use synod_crdt_lab::crdt::Crdt;

/// The seeds also vary what the replicas send: whole states, deltas or operations.
#[test]
fn replicas_converge_under_faults() {
    Sweep::new::<Crdt>().check(0..6);
}
