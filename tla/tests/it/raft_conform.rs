//! Trace validation of basic Raft: `Raft.tla` accepts the traces of simulated runs under faults, and rejects
//! corrupted traces.
//!
//! The required actions must occur in the traces, because any spec accepts a run in which little happens.
use serde_json::Value as Json;
use synod_lab::raft::Raft;
use synod_simulator::Fault;

use crate::conform::{
    Corruptions, Runs, assert_corruptions_rejected, assert_runs_conform, increment_field,
    validate_without_branching,
};

#[test]
#[ignore = "slow"]
fn runs_under_all_faults_are_behaviours_of_the_spec() {
    let runs =
        Runs { seeds: 6, cluster_sizes: &[3, 5], operations: 60, faults: &Fault::DEFAULT, max_events: 2_500 };
    let required_actions =
        ["Restart", "UpdateTerm", "StartElection", "BecomeLeader", "ClientRequest", "AnswerReads"];
    assert_runs_conform::<Raft>(&runs, &required_actions);
}

#[test]
#[ignore = "slow"]
fn corrupted_traces_are_rejected() {
    let runs = Runs {
        seeds: 3,
        cluster_sizes: &[3],
        operations: 40,
        faults: &[Fault::Loss, Fault::Crash],
        max_events: 400,
    };
    assert_corruptions_rejected::<Raft>(&runs, &CORRUPTIONS);
}

const CORRUPTIONS: Corruptions = Corruptions {
    // Later events depend on these actions, so a trace that lacks one is invalid.
    actions_to_drop: &[
        "UpdateTerm",
        "ClientRequest",
        "AdvanceCommitIndex",
        "BecomeLeader",
        "StartElection",
        "StartRound",
    ],
    // Each pair is a message type and the action that sends it. The corruption moves the receipt before that
    // action.
    message_sending_actions: &[
        ("PreVote", "StartPreVote"),
        ("RequestVote", "StartElection"),
        ("PreVoteReply", "HandlePreVoteRequest"),
        ("RequestVoteReply", "HandleRequestVoteRequest"),
        ("AppendEntriesReply", "HandleAppendEntriesRequest"),
    ],
    custom: &[("committed early", committed_early)],
};

/// Makes the first commit from the index `start` on cover one entry too many. Returns `None` if no commit
/// follows.
fn committed_early(events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    let (action_argument, state_variable) = ("index", "commitIndex");
    increment_field(events, start, &["AdvanceCommitIndex"], [action_argument, state_variable])
}

/// Validation explores exactly one state per action, which bounds its time.
#[test]
#[ignore = "slow"]
fn five_thousand_actions_are_validated_without_branching() {
    let runs = Runs {
        seeds: 1,
        cluster_sizes: &[3],
        operations: 800,
        faults: &[Fault::Loss, Fault::Crash],
        max_events: 5_000,
    };
    let seed = 1;
    let validated_actions = validate_without_branching::<Raft>(&runs, seed);
    assert_eq!(validated_actions, 5_000);
}
