//! Raft in the lab. This crate lets the harnesses simulate, model-check, validate and draw it.
//!
//! Internal to Synod: what the manual does not show may change in any release.
// This lets the modules below refer to the lab's core as `crate::…`.
use synod_lab_core::*;

pub mod raft;
pub mod own_machine;
#[cfg(feature = "nodes")]
pub mod restore;

use raft::FullRaft;

/// `synod run raft`
pub const RAFT: Entry = Entry {
    other_names: &["Raft"],
    #[cfg(feature = "nodes")]
    restorable: Some(restore::RAFT),
    ..Entry::of::<FullRaft>("a replicated log with a strong leader (Ongaro & Ousterhout 2014)")
        .with_trace_validation::<FullRaft>()
        .compared::<FullRaft>()
        .with_model_checking::<FullRaft>()
};

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<FullRaft>, hot::recorded::<FullRaft>];

/// The tests of several crates run the plain [`raft::Raft`], and share this copy of its loops. Release builds
/// leave it out.
#[cfg(debug_assertions)]
#[used]
static HOT_IN_TESTS: fn() = hot::explored::<raft::Raft>;
