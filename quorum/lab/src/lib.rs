//! ABD registers and Dynamo in the lab: what the harnesses need to simulate, model-check, validate and draw them.
// The modules below name the generic lab as `crate::…`.
use synod_lab_core::*;

pub mod abd;
pub mod dynamo;

use abd::Abd;
use dynamo::Dynamo;

/// `synod run abd`
pub const ABD: Listing = Listing {
    other_names: &["ABD"],
    ..Listing::of(
        Entry::of::<Abd>("atomic registers from quorums, without a leader (Attiya, Bar-Noy & Dolev 1995)")
            .held_to_spec::<Abd>()
            .explored::<Abd>(),
    )
};

/// `synod run dynamo`
pub const DYNAMO: Listing = Listing {
    other_names: &["Dynamo"],
    ..Listing::of(
        Entry::of::<Dynamo>("a store that stays writable, with sloppy quorums (DeCandia et al. 2007)")
            .held_to_spec::<Dynamo>()
            .explored::<Dynamo>(),
    )
};

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Abd>, hot::explored::<Dynamo>];
