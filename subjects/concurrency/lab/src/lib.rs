//! Supervision trees in the lab. This crate lets the harnesses simulate, model-check, validate and draw them.
//!
//! Internal to Synod: what the manual does not show may change in any release.
// This lets the modules below refer to the lab's core as `crate::…`.
use synod_lab_core::*;

pub mod supervisor;

use supervisor::Supervisor;

/// The algorithm that `synod run supervisor` runs.
pub const SUPERVISOR: Entry =
    Entry::of::<Supervisor>("actors with links, in a tree of supervisors that restart them (Erlang/OTP)")
        .with_trace_validation::<Supervisor>()
        .with_model_checking::<Supervisor>();

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Supervisor>];
