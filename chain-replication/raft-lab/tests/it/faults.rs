//! Fault injection for a chain whose master runs Raft.
//!
//! Each seed simulates another cluster. A violation is shrunk, and printed as a diagram.
use synod::{Sweep, workload::Fault};
use synod_chain_replication_raft_lab::chain_raft::ChainRaft;

#[test]
fn a_chain_with_masters_survives_its_faults() {
    Sweep::new::<ChainRaft>().check(0..10);
}

#[test]
fn a_chain_with_masters_survives_lost_disks() {
    Sweep::new::<ChainRaft>().faults(&[Fault::Wipe]).nodes(7).check(0..2);
}
