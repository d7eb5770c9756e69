//! Fault injection for Paxos and Multi-Paxos.
//!
//! Each seed simulates another cluster. A violation is shrunk, and printed as a diagram.
use synod::Sweep;
use synod_paxos_lab::{multi_paxos::MultiPaxos, paxos::Paxos};

#[test]
fn paxos_survives_its_faults() {
    Sweep::new::<Paxos>().check(0..10);
}

#[test]
fn multi_paxos_survives_its_faults() {
    Sweep::new::<MultiPaxos>().check(0..10);
}
