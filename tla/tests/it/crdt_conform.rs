//! Trace validation of the delta-state CRDT replicas: the TLA+ spec accepts the traces of simulated runs
//! under faults, and rejects corrupted traces.
//!
//! The nodes replicate a document, the board, of which the spec models only the set of tags.
use serde_json::{Value as Json, json};
use synod_crdt::replica::{Config, Replication};
use synod_lab::{Algorithm, crdt::Crdt};
use synod_simulator::Fault;

use crate::conform::{
    Corruptions, RunSetup, Runs, assert_corruptions_rejected_with_setup, assert_runs_conform_with_setup,
    find_event_from, has_action, move_event, validate_without_branching,
};

const RUNS: Runs =
    Runs { seeds: 3, cluster_sizes: &[3, 5], operations: 60, faults: &Fault::DEFAULT, max_events: 600 };

/// The runs must take these actions. `Change` is a local update, and `HandleJoined` receives the
/// acknowledgement of an interval.
const REQUIRED_ACTIONS: &[&str] =
    &["Restart", "Change", "SendInterval", "HandleInterval", "HandleJoined", "Read"];

/// Clients do nothing but read the board and change its tags. `config` maps a cluster size to node settings.
fn tags_only_setup<C>(runs: &Runs, config: C) -> RunSetup<C> {
    RunSetup { overrides: &[("load.type", "tags")], ..runs.setup_with(config) }
}

#[test]
#[ignore = "slow"]
fn runs_that_send_whole_states_are_behaviours_of_the_spec() {
    // So few deltas are kept that the whole state is often sent. A `Probe` is an empty interval for a silent
    // peer.
    let one_delta_kept = |nodes| Config { most_kept: 1, ..Crdt::config(nodes) };
    assert_runs_conform_with_setup::<Crdt>(
        &RUNS,
        &tags_only_setup(&RUNS, one_delta_kept),
        &[REQUIRED_ACTIONS, &["Probe"]].concat(),
    );
    let state_based = |nodes| Config { replication: Replication::State, ..Crdt::config(nodes) };
    assert_runs_conform_with_setup::<Crdt>(&RUNS, &tags_only_setup(&RUNS, state_based), REQUIRED_ACTIONS);
}

/// Each event has exactly one successor state, so the validation time depends only on the length of the run.
#[test]
#[ignore = "slow"]
fn a_run_is_validated_without_branching() {
    let seed = 3;
    let validated_actions = validate_without_branching::<Crdt>(&RUNS, seed);
    assert!(validated_actions >= 100);
}

#[test]
#[ignore = "slow"]
fn corrupted_traces_are_rejected() {
    let runs = Runs { faults: &[Fault::Loss, Fault::Crash], ..RUNS };
    assert_corruptions_rejected_with_setup::<Crdt>(
        &runs,
        &tags_only_setup(&runs, Crdt::config),
        &CORRUPTIONS,
    );
}

/// Each `custom` function corrupts an event from the index `start` on, and returns `None` if none fits.
/// `received_early` takes the place of the generic reordering by `message_sending_actions`.
const CORRUPTIONS: Corruptions = Corruptions {
    actions_to_drop: &["Change", "SendInterval"],
    message_sending_actions: &[],
    custom: &[("received early", received_early), ("phantom tag", phantom_tag)],
};

/// An interval is received before it is sent for the first time. The field `part` is the interval's payload.
fn received_early(events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    let received = find_event_from(&events, start, |event| has_action(event, &["HandleInterval"]))?;
    let m = events[received]["m"].clone();
    let sent = find_event_from(&events, 0, |event| {
        has_action(event, &["SendInterval"])
            && (&event["node"], &event["to"], &event["part"]) == (&m["from"], &m["to"], &m["part"])
    })?;
    Some(move_event(events, received, sent))
}

/// A client reads a tag that was never set.
fn phantom_tag(mut events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    let index = find_event_from(&events, start, |event| has_action(event, &["Read"]))?;
    events[index]["seen"]["$set"].as_array_mut()?.push(json!({ "topic": 99, "tag": 99 }));
    Some(events)
}
