//! The algorithms' part in `synod admin backup` and `restore`: each reads the store out of a node's log, and writes it into new logs.
//!
//! A new log holds one put for each key, as if one client had made them. It has no snapshot, no members and no other session, so
//! nothing of the old cluster but its data reaches the new one.
use synod_runtime_driver::Salvage;

#[cfg(feature = "raft")]
mod puts;
#[cfg(feature = "raft")]
mod raft;
#[cfg(feature = "algorithms")]
mod multi_paxos;
#[cfg(feature = "algorithms")]
mod chain;

/// An algorithm that has the key–value store.
#[derive(Clone, Copy, Debug)]
pub struct Restorable {
    pub name: &'static str,
    /// Makes a read of the store, in JSON. A node that has answered one has all acknowledged writes in its log.
    pub read: fn() -> String,
    pub salvage: fn() -> Box<dyn Salvage>,
}

/// The algorithms of this build whose clusters can be backed up and restored.
pub static RESTORABLE: &[Restorable] = &[
    #[cfg(feature = "raft")]
    raft::RAFT,
    #[cfg(feature = "algorithms")]
    multi_paxos::MULTI_PAXOS,
    #[cfg(feature = "algorithms")]
    chain::CHAIN,
    #[cfg(feature = "algorithms")]
    chain::CRAQ,
    #[cfg(feature = "algorithms")]
    chain::CHAIN_RAFT,
];
