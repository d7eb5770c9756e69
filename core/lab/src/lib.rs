//! The generic lab, and the list of this repository's algorithms. The crate `synod` re-exports all of it, and
//! has an example.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! Each family of algorithms is a feature, and `algorithms` turns all of them on.
pub use synod_lab_core::*;

/// Each line has a feature, its crate, the modules to re-export, and the crate's entries by their names on
/// the command line.
macro_rules! list {
    ($($feature:literal $lab:ident [$($module:ident),+] $($name:literal $entry:ident),+;)+) => {
        $(#[cfg(feature = $feature)] pub use $lab::{$($module),+};)+

        /// The algorithms of this repository, ready to be simulated. Each module also has a path in the root
        /// of the crate.
        pub mod algorithms {
            $(#[cfg(feature = $feature)] pub use $lab::{$($module),+};)+
        }

        /// The algorithms of this build. All but their hot loops is compiled here, without optimisation: see
        /// [`hot`].
        pub static ALGORITHMS: &[Entry] = &[$($(#[cfg(feature = $feature)] $lab::$entry,)+)+];

        /// The names of all algorithms of this repository, also of those that this build leaves out.
        pub const ALGORITHM_NAMES: &[&str] = &[$($($name,)+)+];
    };
}

// `cargo x run` reads these lines, too, to find the feature of an algorithm.
list! {
    "raft" synod_raft_lab [raft] "raft" RAFT;
    "paxos" synod_paxos_lab [paxos, multi_paxos] "paxos" PAXOS, "multipaxos" MULTI_PAXOS;
    "atomic-commit" synod_atomic_commit_lab [atomic_commit] "2pc" TWO_PHASE, "3pc" THREE_PHASE, "paxos-commit" PAXOS_COMMIT;
    "chain-replication" synod_chain_replication_lab [chain] "chain" CHAIN, "craq" CRAQ;
    "chain-raft" synod_chain_replication_raft_lab [chain_raft] "chain-raft" CHAIN_RAFT;
    "broadcast" synod_broadcast_lab [broadcast] "broadcast" BROADCAST;
    "crdt" synod_crdt_lab [crdt] "crdt" CRDT;
    "mapreduce" synod_mapreduce_lab [mapreduce] "mapreduce" MAPREDUCE;
    "quorum" synod_quorum_lab [abd, dynamo] "abd" ABD, "dynamo" DYNAMO;
    "snapshot" synod_snapshot_lab [snapshot, stream] "snapshot" SNAPSHOT, "stream" STREAM;
    "gossip" synod_gossip_lab [rumour, swim] "rumour" RUMOUR, "swim" SWIM;
    "dht" synod_dht_lab [chord] "chord" CHORD;
    "transactions" synod_transactions_lab [sharded, spanner, saga] "sharded" SHARDED, "spanner" SPANNER, "saga" SAGA;
    "byzantine" synod_byzantine_lab [bracha, pbft] "bracha" BRACHA, "pbft" PBFT;
    "concurrency" synod_concurrency_lab [supervisor] "supervisor" SUPERVISOR;
    "rpc" synod_rpc_lab [rpc] "rpc" RPC;
    "basic-raft" synod_raft_basic_lab [basic_raft] "basic-raft" BASIC_RAFT;
}
