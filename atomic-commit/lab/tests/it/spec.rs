//! The TLA+ specs in `tla/atomic-commit` hold, and allow every step of simulated runs.
//!
//! The runs must take the listed actions, because any spec accepts a run in which little happens.
use synod::{check_spec_of, validate_covering};
use synod_atomic_commit::{paxos_commit::PaxosCommit, three_phase::ThreePhase, two_phase::TwoPhase};
use synod_atomic_commit_lab::atomic_commit::Commit;

#[test]
fn the_spec_of_two_phase_commit_holds() {
    check_spec_of::<Commit<TwoPhase>>();
}

/// A participant votes yes in `Prepare` and no in `Refuse`. It inquires about the decision in `Ask`, and `Tell` answers.
#[test]
fn runs_of_two_phase_commit_are_behaviours_of_the_spec() {
    let actions = [
        "Restart",
        "Begin",
        "Prepare",
        "Refuse",
        "Decide",
        "Learn",
        "HandleAck",
        "Forget",
        "HandleVote",
        "Ask",
        "Tell",
        "PresumeAbort",
        "SendAgain",
    ];
    validate_covering::<Commit<TwoPhase>>(0..16, &actions);
}

#[test]
fn the_spec_of_three_phase_commit_holds() {
    check_spec_of::<Commit<ThreePhase>>();
}

/// After a crash of the coordinator, a participant does `TakeOver`, and asks the others for their states.
#[test]
fn runs_of_three_phase_commit_are_behaviours_of_the_spec() {
    let actions = [
        "Restart",
        "Begin",
        "Prepare",
        "Refuse",
        "Decide",
        "Learn",
        "HandleAck",
        "Forget",
        "Crash",
        "HandleVote",
        "StartPreCommit",
        "PreCommit",
        "HandlePreAck",
        "TakeOver",
        "TellState",
        "HandleState",
    ];
    validate_covering::<Commit<ThreePhase>>(0..16, &actions);
}

#[test]
fn the_spec_of_paxos_commit_holds() {
    check_spec_of::<Commit<PaxosCommit>>();
}

#[test]
fn runs_of_paxos_commit_are_behaviours_of_the_spec() {
    let actions = [
        "Restart",
        "Begin",
        "Prepare",
        "Refuse",
        "Decide",
        "Learn",
        "HandleAck",
        "Forget",
        "Accept",
        "Promise",
        "StartBallot",
        "Propose",
        "Ask",
        "SendAgain",
    ];
    validate_covering::<Commit<PaxosCommit>>(0..8, &actions);
}
