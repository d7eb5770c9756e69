//! Connects chain replication with Raft masters to the harnesses, which simulate and draw it.
//!
//! Internal to Synod: what the manual does not show may change in any release.
use synod_chain_replication_lab::chain;
// This lets the modules below refer to the lab's core as `crate::…`.
use synod_lab_core::*;
use synod_raft_lab::raft;

pub mod chain_raft;
#[cfg(feature = "nodes")]
pub mod restore;

use chain_raft::ChainRaft;

/// The algorithm that `synod run chain-raft` runs.
pub const CHAIN_RAFT: Entry = Entry {
    #[cfg(feature = "nodes")]
    restorable: Some(restore::CHAIN_RAFT),
    ..Entry::of::<ChainRaft>(
        "a chain whose master is a group that runs Raft (van Renesse & Schneider 2004, §3)",
    )
    .unexplored()
};

/// This crate is optimised, so the hot loops are compiled here.
#[used]
static HOT: &[fn()] = &[hot::simulated::<ChainRaft>];
