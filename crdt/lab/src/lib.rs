//! Delta-state CRDTs in the lab. This crate lets the harnesses simulate, model-check, validate and draw them.
//!
//! Internal to Synod: what the manual does not show may change in any release.
// This lets the modules below refer to the lab's core as `crate::…`.
use synod_lab_core::*;

pub mod crdt;

use crdt::Crdt;

/// The algorithm that `synod run crdt` runs.
pub const CRDT: Entry = Entry {
    other_names: &["CRDT"],
    ..Entry::of::<Crdt>(
        "replicated data types that merge concurrent updates (Almeida, Shoker & Baquero 2018)",
    )
    .with_trace_validation::<Crdt>()
    .with_model_checking::<Crdt>()
};

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Crdt>, hot::recorded::<Crdt>];
