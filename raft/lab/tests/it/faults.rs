//! Fault injection for the full Raft and the Raft of Figure 2.
//!
//! Each seed simulates another cluster. A violation is shrunk, and printed as a diagram.
use synod::{Sweep, workload::Fault};
use synod_raft_basic_lab::basic_raft::BasicRaft;
use synod_raft_lab::raft::FullRaft;

#[test]
fn raft_survives_its_faults() {
    Sweep::new::<FullRaft>().check(0..10);
}

/// A few seeds with all faults rarely lose a disk, because that needs a cluster that can tolerate the loss.
#[test]
fn raft_survives_lost_disks() {
    Sweep::new::<FullRaft>().faults(&[Fault::Wipe]).nodes(7).check(0..2);
}

#[test]
fn basic_raft_survives_its_faults() {
    Sweep::new::<BasicRaft>().check(0..10);
}
