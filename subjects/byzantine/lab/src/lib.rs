//! Bracha's broadcast and PBFT in the lab. This crate lets the harnesses simulate, model-check, validate and
//! draw them.
//!
//! Internal to Synod: what the manual does not show may change in any release.
// This lets the modules below refer to the lab's core as `crate::…`.
use synod_lab_core::*;

pub mod bracha;
pub mod pbft;

use bracha::Bracha;
use pbft::Pbft;

/// The algorithm that `synod run bracha` runs.
pub const BRACHA: Entry = Entry::of::<Bracha>("reliable broadcast among nodes that lie (Bracha 1987)")
    .with_trace_validation::<Bracha>()
    .with_model_checking::<Bracha>();

/// The algorithm that `synod run pbft` runs.
pub const PBFT: Entry =
    Entry::of::<Pbft>("a replicated key-value store whose servers may lie (Castro & Liskov 1999)")
        .with_trace_validation::<Pbft>()
        .with_model_checking::<Pbft>()
        .compared::<Pbft>();

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Bracha>, hot::explored::<Pbft>];
