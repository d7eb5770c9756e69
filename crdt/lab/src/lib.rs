//! Delta-state CRDTs in the lab: what the harnesses need to simulate, model-check, validate and draw it.
// The modules below name the generic lab as `crate::…`.
use synod_lab_core::*;

pub mod crdt;

use crdt::Crdt;

/// `synod run crdt`
pub const CRDT: Listing = Listing {
    other_names: &["CRDT"],
    ..Listing::of(
        Entry::of::<Crdt>(
            "replicated data types that merge concurrent updates (Almeida, Shoker & Baquero 2018)",
        )
        .held_to_spec::<Crdt>()
        .explored::<Crdt>(),
    )
};

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Crdt>];
