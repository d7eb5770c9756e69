//! Runs Figure 2's Raft under the simulator and the model checker.
//!
//! The files in `scopes/` pin the expected state counts. `raft/lab/tests/it` has the examples for both Rafts.
//!
//! Citations refer to the extended Raft paper (Ongaro & Ousterhout 2014).
use synod_lab_checks as checks;
use synod_lab_core::Simulated;
use synod_raft_basic_lab::basic_raft::BasicRaft;

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_basic_raft_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<BasicRaft>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_basic_raft_are_as_pinned() {
    checks::scopes_are_as_pinned::<BasicRaft>(include_str!("../../scopes/basic-raft.toml"));
}

#[test]
fn the_smallest_scope_of_basic_raft_holds() {
    checks::smallest_scope_holds::<BasicRaft>(include_str!("../../scopes/basic-raft.toml"));
}

#[test]
fn the_algorithm_has_four_messages_one_import_and_at_most_400_lines_of_code() {
    let source = include_str!("../../src/raft.rs");
    assert_eq!(BasicRaft::KINDS, ["AppendEntries", "AppendEntriesReply", "RequestVote", "RequestVoteReply"]);
    assert_eq!(
        Vec::from_iter(source.lines().filter(|line| line.starts_with("use "))),
        ["use synod::prelude::*;"]
    );

    let is_code = |line: &&str| !line.trim().is_empty() && !line.trim_start().starts_with("//");
    assert!(source.lines().filter(is_code).count() <= 400);
}

#[test]
#[ignore = "slow"]
fn the_elections_in_the_traces_are_those_of_the_run() {
    checks::traces_match_the_run::<BasicRaft>(20, 30, checks::votes_in_notes::<BasicRaft>);
}
