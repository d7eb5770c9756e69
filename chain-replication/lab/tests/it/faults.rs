//! Fault injection for chain replication and CRAQ.
//!
//! Each seed simulates another cluster. A violation is shrunk, and printed as a diagram.
use synod::{Sweep, workload::Fault};
use synod_chain_replication_lab::chain::{Chain, Craq};

#[test]
fn a_chain_survives_its_faults() {
    Sweep::new::<Chain>().check(0..10);
}

/// A few seeds with all faults rarely lose a disk, because that needs a cluster that can tolerate the loss.
#[test]
fn a_chain_survives_lost_disks() {
    Sweep::new::<Chain>().faults(&[Fault::Wipe]).nodes(7).check(0..2);
}

#[test]
fn craq_survives_its_faults() {
    Sweep::new::<Craq>().check(0..10);
}

#[test]
fn craq_survives_lost_disks() {
    Sweep::new::<Craq>().faults(&[Fault::Wipe]).nodes(7).check(0..2);
}
