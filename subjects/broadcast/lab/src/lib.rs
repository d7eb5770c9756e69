//! Broadcast in the lab. This crate lets the harnesses simulate, model-check, validate and draw it.
//!
//! Internal to Synod: what the manual does not show may change in any release.
// This lets the modules below refer to the lab's core as `crate::…`.
use synod_lab_core::*;

pub mod broadcast;

use broadcast::Broadcast;

/// The algorithm that `synod run broadcast` runs.
pub const BROADCAST: Entry = Entry::of::<Broadcast>(
    "a message to all: by best effort, reliably, in FIFO or causal order (Hadzilacos & Toueg 1994)",
)
.with_trace_validation::<Broadcast>()
.with_model_checking::<Broadcast>();

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Broadcast>];
