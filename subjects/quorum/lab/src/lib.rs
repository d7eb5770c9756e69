//! ABD registers and Dynamo in the lab. This crate lets the harnesses simulate, model-check, validate and
//! draw them.
//!
//! Internal to Synod: what the manual does not show may change in any release.
// This lets the modules below refer to the lab's core as `crate::…`.
use synod_lab_core::*;

pub mod abd;
pub mod dynamo;

use abd::Abd;
use dynamo::Dynamo;

/// The algorithm that `synod run abd` runs.
pub const ABD: Entry = Entry {
    other_names: &["ABD"],
    ..Entry::of::<Abd>("atomic registers from quorums, without a leader (Attiya, Bar-Noy & Dolev 1995)")
        .with_trace_validation::<Abd>()
        .with_model_checking::<Abd>()
};

/// The algorithm that `synod run dynamo` runs.
pub const DYNAMO: Entry = Entry {
    other_names: &["Dynamo"],
    ..Entry::of::<Dynamo>("a store that stays writable, with sloppy quorums (DeCandia et al. 2007)")
        .with_trace_validation::<Dynamo>()
        .with_model_checking::<Dynamo>()
};

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Abd>, hot::explored::<Dynamo>];
