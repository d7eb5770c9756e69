//! The counterexamples of Raft's mutants (`docs/bug-stories.md`) violate nothing in the correct Raft.
//!
//! `synod sweep` wrote these tests. `cargo x mutants NAME --stories tests/it/stories` writes the test of a
//! mutant again.
mod raft_acknowledged_before_sync;
mod raft_log_not_compared;
mod raft_minority_quorum;
mod raft_old_term_committed;
mod raft_vote_not_persisted;
mod three_phase_partition;
