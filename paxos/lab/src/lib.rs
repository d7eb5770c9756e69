//! Paxos and Multi-Paxos in the lab: what the harnesses need to simulate, model-check, validate and draw them.
// The modules below name the generic lab as `crate::…`.
use synod_lab_core::*;

pub mod paxos;
pub mod multi_paxos;
#[cfg(feature = "nodes")]
mod restore;

use multi_paxos::MultiPaxos;
use paxos::Paxos;

/// `synod run paxos`
pub const PAXOS: Listing = Listing {
    other_names: &["Paxos"],
    ..Listing::of(
        Entry::of::<Paxos>("one value, chosen once (Lamport 2001)")
            .held_to_spec::<Paxos>()
            .explored::<Paxos>(),
    )
};

/// `synod run multipaxos`
pub const MULTI_PAXOS: Listing = Listing {
    other_names: &["multi-paxos", "Multi-Paxos"],
    #[cfg(feature = "nodes")]
    restorable: Some(restore::MULTI_PAXOS),
    ..Listing::of(
        Entry::of::<MultiPaxos>("a replicated log, one instance of Paxos per slot (Lamport 2001, §3)")
            .held_to_spec::<MultiPaxos>()
            .compared::<MultiPaxos>()
            .explored::<MultiPaxos>(),
    )
};

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::explored::<Paxos>, hot::explored::<MultiPaxos>];
