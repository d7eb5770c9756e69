//! The TLA+ specs in `tla/raft` hold, and allow every step of simulated runs.
//!
//! The runs must take the listed actions, because any spec accepts a run in which little happens.
use synod::{check_spec_of, validate_covering};
use synod_raft_basic_lab::basic_raft::BasicRaft;
use synod_raft_lab::raft::FullRaft;

#[test]
fn the_spec_of_raft_holds() {
    check_spec_of::<FullRaft>();
}

/// `Sync` is an fsync, and `Stored` is the message by which a leader learns that its own entries are durable.
#[test]
fn runs_of_raft_are_behaviours_of_the_spec() {
    let actions = [
        "Restart",
        "BecomeLeader",
        "ClientRequest",
        "Sync",
        "HandleStored",
        "HandleHeartbeat",
        "AnswerReads",
    ];
    validate_covering::<FullRaft>(0..6, &actions);
}

#[test]
fn the_spec_of_basic_raft_holds() {
    check_spec_of::<BasicRaft>();
}

#[test]
fn runs_of_basic_raft_are_behaviours_of_the_spec() {
    let actions =
        ["Restart", "UpdateTerm", "StartElection", "BecomeLeader", "ClientRequest", "AdvanceCommitIndex"];
    validate_covering::<BasicRaft>(0..6, &actions);
}
