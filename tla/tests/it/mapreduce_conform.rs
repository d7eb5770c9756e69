//! The TLA+ spec of MapReduce rejects corrupted traces, and follows a true one without branching.
use serde_json::Value as Json;
use synod_lab::mapreduce::MapReduce;
use synod_simulator::Fault;

use crate::conform::{
    Corruptions, Runs, assert_corruptions_rejected, duplicate_next_action, find_event_from, has_action,
    move_event, validate_without_branching,
};

/// Each of the six runs has faults for up to 60 client calls, and its trace is cut off after 600 events.
const RUNS: Runs =
    Runs { seeds: 6, cluster_sizes: &[3, 5], operations: 60, faults: &Fault::DEFAULT, max_events: 600 };

/// Each event has exactly one successor state, so the validation time depends only on the length of the run.
#[test]
#[ignore = "slow"]
fn a_run_is_validated_without_branching() {
    let seed = 1;
    let validated = validate_without_branching::<MapReduce>(&Runs { max_events: 2_000, ..RUNS }, seed);
    assert!(validated > 1_000, "only {validated} actions");
}

#[test]
#[ignore = "slow"]
fn corrupted_traces_are_rejected() {
    assert_corruptions_rejected::<MapReduce>(&RUNS, &CORRUPTIONS);
}

const CORRUPTIONS: Corruptions = Corruptions {
    actions_to_drop: &["Accept", "Assign", "Commit", "Begin", "CarryOut"],
    // Each pair is a message type and the action that sends it. The corruption moves a receipt before that
    // action.
    message_sending_actions: &[("Completed", "CarryOut"), ("Failed", "Fail")],
    // Each function corrupts the first suitable event from the index `start` on, or returns `None` if the
    // trace has none.
    custom: &[
        ("committed twice", |events, start| duplicate_next_action(events, start, "Commit")),
        ("begun before it is assigned", begun_before_it_is_assigned),
        ("reduced before the maps are committed", reduced_too_early),
    ],
};

/// Moves a worker's `Begin` before the `Assign` that caused it.
fn begun_before_it_is_assigned(events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    let begun = find_event_from(&events, start, |event| has_action(event, &["Begin"]))?;
    let assigned = find_event_from(&events, 0, |event| {
        has_action(event, &["Assign"]) && event["n"] == events[begun]["m"]["n"]
    })?;
    Some(move_event(events, begun, assigned))
}

/// The first reduce task of a job is given out before the last of its map tasks is committed.
fn reduced_too_early(events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    let reduce = find_event_from(&events, start, |event| event["task"]["phase"] == "reduce")?;
    let committed = (0..reduce).rfind(|index| has_action(&events[*index], &["Commit"]))?;
    Some(move_event(events, reduce, committed))
}
