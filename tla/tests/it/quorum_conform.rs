//! Trace validation of ABD registers and Dynamo: the TLA+ specs accept the traces of simulated runs under
//! faults, and reject corrupted traces.
//!
//! Each of a test's `required_actions` must occur at least five times, because any spec accepts a run in
//! which little happens.
use std::time::Duration;

use serde_json::{Value as Json, json};
use synod_lab::{Algorithm, ConfigOf, Simulated, abd::Abd, dynamo::Dynamo};
use synod_simulator::Fault;

use crate::conform::{
    Corruptions, RunSetup, Runs, assert_corruptions_rejected, assert_corruptions_rejected_with_setup,
    assert_runs_conform, assert_runs_conform_with_setup, find_event_from, validate_without_branching,
};

const RUNS: Runs =
    Runs { seeds: 4, cluster_sizes: &[3, 5], operations: 40, faults: &Fault::DEFAULT, max_events: 1_000 };
const SHORT_RUNS: Runs = Runs { seeds: 2, faults: &[Fault::Loss, Fault::Crash], max_events: 400, ..RUNS };

/// Clients delete often (`load.deletes` is a percentage), and servers garbage-collect the deleted keys soon.
fn frequent_deletes_setup() -> RunSetup<impl Fn(u32) -> ConfigOf<Dynamo>> {
    let soon = Duration::from_millis(20)..Duration::from_millis(100);
    let config = move |nodes| ConfigOf::<Dynamo> { collect_every: soon.clone(), ..Dynamo::config(nodes) };
    RunSetup { overrides: &[("load.deletes", "70")], ..RUNS.setup_with(config) }
}

#[test]
#[ignore = "slow"]
fn runs_of_registers_are_behaviours_of_the_spec() {
    // After its query phase, a write picks a new tag (`ChooseTag`), and a read stores the newest copy again
    // (`WriteBack`).
    let required_actions = ["ChooseTag", "WriteBack", "HandleStore", "Answer", "AskAgain", "Redirect"];
    assert_runs_conform::<Abd>(&RUNS, &required_actions);
}

#[test]
#[ignore = "slow"]
fn runs_of_dynamo_are_behaviours_of_the_spec() {
    let runs = Runs { seeds: 2, ..RUNS };
    // To collect tombstones, a server polls all others (`EndCensus` ends that poll), and then has the
    // replicas drop them (`HandleForget`).
    let required_actions = ["Write", "AnswerPut", "EndCensus", "HandleForget"];
    assert_runs_conform_with_setup::<Dynamo>(&runs, &frequent_deletes_setup(), &required_actions);
    // Lost messages leave work for read repair, and for hinted handoff, whose acknowledgement is `Taken`.
    let lossy = RunSetup {
        overrides: &[("network.loss", "0.25"), ("load.keys", "1"), ("load.deletes", "0")],
        ..RUNS.setup_with(Dynamo::config)
    };
    let required_actions = ["AnswerGet", "ReadRepair", "HandleRepair", "HandleTaken"];
    assert_runs_conform_with_setup::<Dynamo>(&RUNS, &lossy, &required_actions);
}

#[test]
#[ignore = "slow"]
fn runs_of_dynamo_with_lost_disks_are_behaviours_of_the_spec() {
    let runs = Runs { seeds: 5, cluster_sizes: &[5], operations: 20, faults: &[Fault::Wipe], ..RUNS };
    // A run that wipes disks must not collect tombstones, which relies on durable state.
    let setup = runs.setup_with(|nodes| Dynamo::losing_disks(Dynamo::config(nodes)));
    let required_actions = ["Wipe"];
    assert_runs_conform_with_setup::<Dynamo>(
        &runs,
        &RunSetup { time: Duration::from_secs(20), ..setup },
        &required_actions,
    );
}

/// Each event has exactly one successor state, so the validation time depends only on the length of the run.
#[test]
#[ignore = "slow"]
fn a_run_is_validated_without_branching() {
    let seed = 3;
    let abd_events = validate_without_branching::<Abd>(&SHORT_RUNS, seed);
    let dynamo_events = validate_without_branching::<Dynamo>(&SHORT_RUNS, seed);
    assert!(abd_events >= 100 && dynamo_events >= 100);
}

#[test]
#[ignore = "slow"]
fn corrupted_traces_of_registers_are_rejected() {
    let corruptions = Corruptions {
        // Later events depend on these steps of a call's coordinator, so a trace that lacks one is wrong.
        actions_to_drop: &["Begin", "ChooseTag", "WriteBack", "StoreOwn"],
        // The receipt of a `Query` message is moved before the action `Begin`, which sends it.
        message_sending_actions: &[("Query", "Begin")],
        custom: &[
            ("wrong answer", |events, start| {
                corrupt_item_field(events, start, "replies", "val", json!({ "$set": [-1] }))
            }),
            ("wrong record", |events, start| corrupt_item_field(events, start, "stored", "key", json!(99))),
            ("wrong message", |events, start| corrupt_item_field(events, start, "sent", "to", json!("n9"))),
        ],
    };
    assert_corruptions_rejected::<Abd>(&SHORT_RUNS, &corruptions);
}

#[test]
#[ignore = "slow"]
fn corrupted_traces_of_dynamo_are_rejected() {
    let corruptions = Corruptions {
        actions_to_drop: &["Write", "BeginGet"],
        message_sending_actions: &[],
        custom: &[
            ("wrong answer", |events, start| {
                corrupt_item_field(events, start, "replies", "siblings", json!({ "$set": [-1] }))
            }),
            // Dynamo's events list their stored entries as `kept`. `epoch` and `era` are counters whose
            // values the spec determines.
            ("wrong record", |events, start| corrupt_item_field(events, start, "kept", "epoch", json!(99))),
            ("wrong message", |events, start| corrupt_item_field(events, start, "sent", "era", json!(99))),
        ],
    };
    assert_corruptions_rejected_with_setup::<Dynamo>(&SHORT_RUNS, &frequent_deletes_setup(), &corruptions);
}

/// Sets `field` to `wrong` in the first item of an event's `list`. Takes the first event from the index
/// `start` on that has such a field, and returns `None` if there is none.
fn corrupt_item_field(
    mut events: Vec<Json>,
    start: usize,
    list: &str,
    field: &str,
    wrong: Json,
) -> Option<Vec<Json>> {
    let index = find_event_from(&events, start, |event| !event[list]["$set"][0][field].is_null())?;
    events[index][list]["$set"][0][field] = wrong;
    Some(events)
}
