//! Tests of the TLA+ specs, of the built-in engine that checks them, and of each algorithm against its spec.
//!
//! The modules `*_conform` convert simulated runs to JSON events, one for each action of the spec, and
//! validate them. The modules `*_dialogues` do so for the text scripts of the algorithms' own tests.
//! `conform.rs` has their helpers.
mod models;
mod modules;
mod reports;
mod threads;
mod typos;
mod mistakes;
mod language;
mod library;
mod reductions;
mod simulation;
mod instances;
mod pluscal;
mod edits;
mod evaluation;
mod follow;
mod logs;
mod loggers;
mod interleavings;

// Runs of the real code are behaviours of their specs, and corrupted traces are not.
mod conform;
mod raft_conform;
mod raft_full_conform;
mod paxos_conform;
mod commit_conform;
mod coordinator_conform;
mod chain_conform;
mod broadcast_conform;
mod mapreduce_conform;
mod crdt_conform;
mod quorum_conform;
mod snapshot_conform;
mod edited_runs;

// So are the golden dialogues of the algorithms.
mod raft_dialogues;
mod commit_dialogues;
mod chain_dialogues;

// Specs drive code that is no `Node`.
mod spec_test;
mod two_phase;

/// Returns the folder `tla/` of this checkout, which has the specs.
fn tla_folder() -> &'static std::path::Path {
    std::path::Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("this is tla/tests")
}
