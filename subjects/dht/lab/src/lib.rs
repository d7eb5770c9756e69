//! Chord in the lab. This crate lets the harnesses simulate, model-check, validate and draw it.
//!
//! Internal to Synod: what the manual does not show may change in any release.
// This lets the modules below refer to the lab's core as `crate::…`.
use synod_lab_core::*;

pub mod chord;

use chord::Chord;

/// The algorithm that `synod run chord` runs.
pub const CHORD: Entry =
    Entry::of::<Chord>("a ring that finds keys in log n hops, with a store (Stoica et al. 2001, Zave 2017)")
        .with_trace_validation::<Chord>()
        .with_model_checking::<Chord>();

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Chord>];
