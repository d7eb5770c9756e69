//! Global snapshots and stream checkpoints in the lab: what the harnesses need to simulate, model-check, validate and draw them.
// The modules below name the generic lab as `crate::…`.
use synod_lab_core::*;

pub mod snapshot;
pub mod stream;

use snapshot::Snapshot;
use stream::Stream;

/// `synod run snapshot`
pub const SNAPSHOT: Listing = Listing {
    other_names: &["chandy-lamport", "Chandy-Lamport"],
    ..Listing::of(
        Entry::of::<Snapshot>("a consistent snapshot of a running system (Chandy & Lamport 1985)")
            .held_to_spec::<Snapshot>()
            .explored::<Snapshot>(),
    )
};

/// `synod run stream`
pub const STREAM: Listing = Listing::of(
    Entry::of::<Stream>("checkpoints of a stream, by aligned or unaligned barriers (Carbone et al. 2015)")
        .held_to_spec::<Stream>()
        .explored::<Stream>(),
);

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Snapshot>, hot::explored::<Stream>];
