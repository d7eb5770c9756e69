//! Chain replication and CRAQ in the lab. This crate lets the harnesses simulate, model-check, validate and
//! draw them.
//!
//! Internal to Synod: what the manual does not show may change in any release.
// This lets the modules below refer to the lab's core as `crate::…`.
use synod_lab_core::*;

pub mod chain;
pub mod own_machine;
#[cfg(feature = "nodes")]
pub mod restore;

use chain::{Chain, Craq};

/// The algorithm that `synod run chain` runs.
pub const CHAIN: Entry = Entry {
    other_names: &["chain-replication"],
    #[cfg(feature = "nodes")]
    restorable: Some(restore::CHAIN),
    ..Entry::of::<Chain>("updates along a chain, reads at its tail (van Renesse & Schneider 2004)")
        .with_trace_validation::<Chain>()
        .compared::<Chain>()
        .with_model_checking::<Chain>()
};

/// The algorithm that `synod run craq` runs.
pub const CRAQ: Entry = Entry {
    other_names: &["CRAQ"],
    #[cfg(feature = "nodes")]
    restorable: Some(restore::CHAIN),
    ..Entry::of::<Craq>("a chain with reads at every server (Terrace & Freedman 2009)")
        .with_trace_validation::<Craq>()
        .compared::<Craq>()
        .with_model_checking::<Craq>()
};

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Chain>, hot::recorded::<Chain>, hot::explored::<Craq>];
