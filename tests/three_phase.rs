//! The README's example of a test that fails: three-phase commit assumes that the network never partitions.
use synod::{Fault, Sweep, algorithms::atomic_commit::Commit};
use synod_atomic_commit::three_phase::ThreePhase;

#[test]
fn survives_partitions() {
    Sweep::new::<Commit<ThreePhase>>().faults(&[Fault::Partition]).check(0..100);
}
