//! Two-phase commit, three-phase commit and Paxos Commit in the lab. This crate lets the harnesses simulate,
//! model-check, validate and draw them.
//!
//! Internal to Synod: what the manual does not show may change in any release.
use synod_atomic_commit::{paxos_commit::PaxosCommit, three_phase::ThreePhase, two_phase::TwoPhase};
// This lets the modules below refer to the lab's core as `crate::…`.
use synod_lab_core::*;

pub mod atomic_commit;
pub mod own_resource;

use atomic_commit::Commit;

/// The algorithm that `synod run 2pc` runs.
pub const TWO_PHASE: Entry = Entry {
    other_names: &["2PC", "two-phase-commit"],
    ..Entry::of::<Commit<TwoPhase>>("two-phase commit with presumed abort (Mohan, Lindsay & Obermarck 1986)")
        .with_trace_validation::<Commit<TwoPhase>>()
        .with_model_checking::<Commit<TwoPhase>>()
};

/// The algorithm that `synod run 3pc` runs.
pub const THREE_PHASE: Entry = Entry {
    other_names: &["3PC", "three-phase-commit"],
    ..Entry::of::<Commit<ThreePhase>>("three-phase commit, for synchronous networks (Skeen 1981)")
        .with_trace_validation::<Commit<ThreePhase>>()
        .with_model_checking::<Commit<ThreePhase>>()
};

/// The algorithm that `synod run paxos-commit` runs.
pub const PAXOS_COMMIT: Entry =
    Entry::of::<Commit<PaxosCommit>>("Paxos Commit, which no single crash blocks (Gray & Lamport 2006)")
        .with_trace_validation::<Commit<PaxosCommit>>()
        .with_model_checking::<Commit<PaxosCommit>>();

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[
    hot::explored::<Commit<TwoPhase>>,
    hot::recorded::<Commit<TwoPhase>>,
    hot::explored::<Commit<ThreePhase>>,
    hot::explored::<Commit<PaxosCommit>>,
];
