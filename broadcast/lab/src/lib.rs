//! Broadcast in the lab: what the harnesses need to simulate, model-check, validate and draw it.
// The modules below name the generic lab as `crate::…`.
use synod_lab_core::*;

pub mod broadcast;

use broadcast::Broadcast;

/// `synod run broadcast`
pub const BROADCAST: Listing = Listing::of(
    Entry::of::<Broadcast>(
        "a message to all: by best effort, reliably, in FIFO or causal order (Hadzilacos & Toueg 1994)",
    )
    .held_to_spec::<Broadcast>()
    .explored::<Broadcast>(),
);

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Broadcast>];
