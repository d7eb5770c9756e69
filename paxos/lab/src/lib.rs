//! Paxos and Multi-Paxos in the lab. This crate lets the harnesses simulate, model-check, validate and draw
//! them.
//!
//! Internal to Synod: what the manual does not show may change in any release.
// This lets the modules below refer to the lab's core as `crate::…`.
use synod_lab_core::*;

pub mod paxos;
pub mod multi_paxos;
pub mod own_machine;
#[cfg(feature = "nodes")]
mod restore;

use multi_paxos::MultiPaxos;
use paxos::Paxos;

/// The algorithm that `synod run paxos` runs.
pub const PAXOS: Entry = Entry {
    other_names: &["Paxos"],
    ..Entry::of::<Paxos>("one value, chosen once (Lamport 2001)")
        .with_trace_validation::<Paxos>()
        .with_model_checking::<Paxos>()
};

/// The algorithm that `synod run multipaxos` runs.
pub const MULTI_PAXOS: Entry = Entry {
    other_names: &["multi-paxos", "Multi-Paxos"],
    #[cfg(feature = "nodes")]
    restorable: Some(restore::MULTI_PAXOS),
    ..Entry::of::<MultiPaxos>("a replicated log, one instance of Paxos per slot (Lamport 2001, §3)")
        .with_trace_validation::<MultiPaxos>()
        .compared::<MultiPaxos>()
        .with_model_checking::<MultiPaxos>()
};

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Paxos>, hot::explored::<MultiPaxos>, hot::recorded::<MultiPaxos>];
