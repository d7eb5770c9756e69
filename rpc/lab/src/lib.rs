//! Remote calls in the lab: what the harnesses need to simulate, model-check, validate and draw them.
// The modules below name the generic lab as `crate::…`.
use synod_lab_core::*;

pub mod rpc;

use rpc::RemoteCalls;

/// `synod run rpc`
pub const RPC: Listing = Listing::of(
    Entry::of::<RemoteCalls>(
        "remote calls under overload: retries and metastable failures (Bronson et al. 2021)",
    )
    .held_to_spec::<RemoteCalls>()
    .explored::<RemoteCalls>(),
);

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<RemoteCalls>];
