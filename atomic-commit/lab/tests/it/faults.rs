//! Fault injection for two-phase commit, three-phase commit and Paxos Commit.
//!
//! Each seed simulates another cluster. A violation is shrunk, and printed as a diagram.
use synod::Sweep;
use synod_atomic_commit::{paxos_commit::PaxosCommit, three_phase::ThreePhase, two_phase::TwoPhase};
use synod_atomic_commit_lab::atomic_commit::Commit;

#[test]
fn two_phase_commit_survives_its_faults() {
    Sweep::new::<Commit<TwoPhase>>().check(0..10);
}

/// These faults include no partition, which breaks this protocol.
#[test]
fn three_phase_commit_survives_its_faults() {
    Sweep::new::<Commit<ThreePhase>>().check(0..10);
}

#[test]
fn paxos_commit_survives_its_faults() {
    Sweep::new::<Commit<PaxosCommit>>().check(0..10);
}
