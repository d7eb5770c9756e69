//! Supervision trees in the lab: what the harnesses need to simulate, model-check, validate and draw them.
// The modules below name the generic lab as `crate::…`.
use synod_lab_core::*;

pub mod supervisor;

use supervisor::Supervisor;

/// `synod run supervisor`
pub const SUPERVISOR: Listing = Listing::of(
    Entry::of::<Supervisor>("actors with links, in a tree of supervisors that restart them (Erlang/OTP)")
        .held_to_spec::<Supervisor>()
        .explored::<Supervisor>(),
);

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Supervisor>];
