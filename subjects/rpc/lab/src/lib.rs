//! Remote calls in the lab. This crate lets the harnesses simulate, model-check, validate and draw them.
//!
//! Internal to Synod: what the manual does not show may change in any release.
// This lets the modules below refer to the lab's core as `crate::…`.
use synod_lab_core::*;

pub mod rpc;

use rpc::RemoteCalls;

/// The algorithm that `synod run rpc` runs.
pub const RPC: Entry = Entry::of::<RemoteCalls>(
    "remote calls under overload: retries and metastable failures (Bronson et al. 2021)",
)
.with_trace_validation::<RemoteCalls>()
.with_model_checking::<RemoteCalls>();

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<RemoteCalls>];
