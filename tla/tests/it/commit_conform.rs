//! The TLA+ specs of atomic commit reject corrupted traces.
use serde_json::{Value as Json, json};
use synod_atomic_commit::{paxos_commit::PaxosCommit, three_phase::ThreePhase, two_phase::TwoPhase};
use synod_lab::atomic_commit::Commit;
use synod_simulator::Fault;

use crate::conform::{
    Corruptions, Runs, assert_corruptions_rejected, find_event_from, has_action, move_event,
};

const RUNS_TO_CORRUPT: Runs = Runs {
    seeds: 3,
    cluster_sizes: &[3],
    operations: 40,
    faults: &[Fault::Loss, Fault::Crash],
    max_events: 500,
};

#[test]
#[ignore = "slow"]
fn corrupted_traces_of_two_phase_commit_are_rejected() {
    let corruptions = Corruptions {
        actions_to_drop: &["Begin", "Prepare", "HandleVote", "Decide"],
        message_sending_actions: &[
            ("Prepare", "Begin"),
            ("VoteYes", "Prepare"),
            ("VoteNo", "Refuse"),
            ("Commit", "Decide"),
            ("Abort", "Decide"),
            ("Ack", "Learn"),
        ],
        custom: &[("committed early", committed_early), ("the opposite", opposite_decision)],
    };
    assert_corruptions_rejected::<Commit<TwoPhase>>(&RUNS_TO_CORRUPT, &corruptions);
}

#[test]
#[ignore = "slow"]
fn corrupted_traces_of_three_phase_commit_are_rejected() {
    let runs = Runs { faults: &[Fault::Duplication, Fault::Crash], ..RUNS_TO_CORRUPT };
    let corruptions = Corruptions {
        actions_to_drop: &["Prepare", "HandleVote", "StartPreCommit", "PreCommit", "HandlePreAck"],
        message_sending_actions: &[],
        custom: &[("committed early", committed_early), ("the opposite", opposite_decision)],
    };
    assert_corruptions_rejected::<Commit<ThreePhase>>(&runs, &corruptions);
}

#[test]
#[ignore = "slow"]
fn corrupted_traces_of_paxos_commit_are_rejected() {
    let corruptions = Corruptions {
        actions_to_drop: &["Prepare", "StartBallot", "Propose", "Decide"],
        message_sending_actions: &[("1a", "StartBallot"), ("Commit", "Decide"), ("Abort", "Decide")],
        custom: &[("the opposite", opposite_decision), ("another vote", another_vote)],
    };
    assert_corruptions_rejected::<Commit<PaxosCommit>>(
        &Runs { max_events: 700, ..RUNS_TO_CORRUPT },
        &corruptions,
    );
}

/// A coordinator decides before the last vote has come.
fn committed_early(events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    let decided =
        find_event_from(&events, start, |event| has_action(event, &["Decide"]) && event["commits"] == true)?;
    let vote = (0..decided).rfind(|index| has_action(&events[*index], &["HandleVote", "HandlePreAck"]))?;
    Some(move_event(events, decided, vote))
}

/// A node commits an aborted transaction, or the reverse, and persists that too.
fn opposite_decision(mut events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    let index = find_event_from(&events, start, |event| event["commits"].is_boolean())?;
    let event = &mut events[index];
    let commits = event["commits"] == false;
    event["commits"] = json!(commits);
    let state = if commits { "committed" } else { "aborted" };
    // Make the recorded state agree with the wrong decision, so that only a rule of the spec can reject the
    // trace. `rm` is a participant's state, and `told` is the decision that the coordinator has recorded.
    for field in ["rm", "told"] {
        if event["post"][field].is_string() {
            event["post"][field] = json!(state);
        }
    }
    Some(events)
}

/// An acceptor accepts, or a leader proposes or counts, a different vote than was cast.
fn another_vote(mut events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    let index = find_event_from(&events, start, |event| {
        event["votes"].as_object().is_some_and(|votes| !votes.is_empty())
    })?;
    for (_, vote) in events[index]["votes"].as_object_mut()? {
        *vote = json!(if *vote == "prepared" { "aborted" } else { "prepared" });
    }
    Some(events)
}
