//! Trace validation of chain replication and CRAQ: the TLA+ specs accept the traces of simulated runs under
//! faults, and reject corrupted traces.
use std::time::Duration;

use serde_json::Value as Json;
use synod_chain_replication::{Config, Reads};
use synod_lab::{
    Algorithm, Simulated,
    chain::{Chain, Craq},
};
use synod_simulator::Fault;

use crate::conform::{
    Corruptions, Runs, assert_corruptions_rejected, assert_runs_conform, assert_runs_conform_for_duration,
    assert_runs_conform_with_config, find_event_from, has_action, increment_field, move_event,
    validate_without_branching,
};

/// Eight runs take the cluster sizes in turn. Each has faults for up to 60 client calls, and its trace is cut
/// off after `max_events`.
const RUNS: Runs =
    Runs { seeds: 8, cluster_sizes: &[4, 6], operations: 60, faults: &Fault::DEFAULT, max_events: 1_500 };

/// The master lets a server join (`Admit`). The tail sends it the state, and then answers only what both have
/// (`HandOver`). Finally the master appends the server to the chain (`Promote`).
const REQUIRED_JOIN_ACTIONS: &[&str] =
    &["Exclude", "Admit", "SendState", "HandleState", "HandOver", "SendJoined", "Promote"];

/// The master often takes a live server for dead, so servers are excluded and join again. Updates carry at
/// most two entries.
#[test]
#[ignore = "slow"]
fn runs_with_many_joins_are_behaviours_of_the_spec() {
    let runs = Runs { seeds: 6, operations: 40, ..RUNS };
    assert_runs_conform_with_config::<Chain>(
        &runs,
        |nodes| with_eager_failure_detection(Chain::config(nodes)),
        REQUIRED_JOIN_ACTIONS,
    );
    assert_runs_conform_with_config::<Craq>(
        &runs,
        |nodes| with_eager_failure_detection(Craq::config(nodes)),
        REQUIRED_JOIN_ACTIONS,
    );
}

/// Servers lose their disks, and receive the state again. `losing_disks` turns on the setting that lets them
/// rejoin.
#[test]
#[ignore = "slow"]
fn runs_in_which_disks_are_lost_are_behaviours_of_the_spec() {
    // The master learns of a server's first disk in `NameFirst`, and of a replacement in `Name`.
    const REQUIRED_DISK_LOSS_ACTIONS: &[&str] =
        &["NameFirst", "Wipe", "Name", "Admit", "HandleState", "Promote"];
    let faults = &[Fault::Loss, Fault::Duplication, Fault::Crash, Fault::Wipe];
    let runs = Runs { operations: 40, faults, ..RUNS };
    let run_length = Duration::from_secs(20);
    assert_runs_conform_for_duration::<Chain>(
        &runs,
        run_length,
        |nodes| Chain::losing_disks(Chain::config(nodes)),
        REQUIRED_DISK_LOSS_ACTIONS,
    );
    assert_runs_conform_for_duration::<Craq>(
        &runs,
        run_length,
        |nodes| Craq::losing_disks(Craq::config(nodes)),
        REQUIRED_DISK_LOSS_ACTIONS,
    );
}

/// The spec models CRAQ's eventual mode, but gives no guarantee for it.
#[test]
#[ignore = "slow"]
fn runs_of_the_eventual_mode_are_behaviours_of_the_spec() {
    let eventual = |nodes| Config { reads: Reads::Eventual, ..Craq::config(nodes) };
    // In `AnswerAnyhow`, a server answers a read with its newest version, committed or not.
    let required_actions = ["AnswerAnyhow", "Commit"];
    assert_runs_conform_with_config::<Craq>(&Runs { seeds: 4, ..RUNS }, eventual, &required_actions);
}

/// A long chain and many operations make clients read objects that are dirty.
#[test]
#[ignore = "slow"]
fn dirty_reads_are_behaviours_of_the_spec() {
    let runs = Runs {
        seeds: 6,
        cluster_sizes: &[6],
        operations: 150,
        faults: &[Fault::Loss, Fault::Crash],
        max_events: 1_500,
    };
    // A server with an uncommitted version asks the tail, which tells it how far the updates are committed.
    let required_actions = ["AskTail", "TellVersion", "AnswerReads"];
    assert_runs_conform::<Craq>(&runs, &required_actions);
}

#[test]
#[ignore = "slow"]
fn a_chain_is_validated_without_branching() {
    let runs = Runs {
        seeds: 1,
        cluster_sizes: &[4],
        operations: 300,
        faults: &[Fault::Loss, Fault::Crash],
        max_events: 1_000,
    };
    let seed = 1;
    // The helper asserts that exactly one state of the spec fits each event.
    let validated_events = validate_without_branching::<Chain>(&runs, seed);
    assert_eq!(validated_events, 1_000);
}

#[test]
#[ignore = "slow"]
fn corrupted_traces_of_a_chain_are_rejected() {
    assert_corruptions_rejected::<Chain>(&RUNS_TO_CORRUPT, &CORRUPTIONS);
}

#[test]
#[ignore = "slow"]
fn corrupted_traces_of_craq_are_rejected() {
    assert_corruptions_rejected::<Craq>(&RUNS_TO_CORRUPT, &CORRUPTIONS);
}

const RUNS_TO_CORRUPT: Runs = Runs {
    seeds: 3,
    cluster_sizes: &[4],
    operations: 40,
    faults: &[Fault::Loss, Fault::Crash],
    max_events: 300,
};

/// A trace must be rejected if it lacks an event of `actions_to_drop`. `message_sending_actions` would pair
/// message types with the actions that send them, to move a receipt before its send. The list is empty,
/// because `received_before_sent` does that here.
const CORRUPTIONS: Corruptions = Corruptions {
    actions_to_drop: &["ClientRequest", "HandleUpdate", "Commit", "HandleAck", "Configure", "AskMaster"],
    message_sending_actions: &[],
    custom: &[
        ("received before it was sent", received_before_sent),
        ("acknowledged early", acknowledged_early),
        ("answered early", answered_early),
    ],
};

fn with_eager_failure_detection(config: Config) -> Config {
    let ms = Duration::from_millis;
    Config { heartbeat_interval: ms(50), detection_interval: ms(60), max_entries_per_update: 2, ..config }
}

/// A server takes an update before its predecessor sent it.
fn received_before_sent(events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    let received_at = find_event_from(&events, start, |event| has_action(event, &["HandleUpdate"]))?;
    // The send and the receipt name the same position in the history of updates, as `upTo` and as `index`.
    let index = events[received_at]["index"].clone();
    let sent_at = (0..received_at)
        .find(|at| has_action(&events[*at], &["SendUpdate"]) && events[*at]["upTo"] == index)?;
    Some(move_event(events, received_at, sent_at))
}

/// The field of an event that has the acknowledged index, and the field of the next state that must match it.
const ACKNOWLEDGED_INDEX_FIELDS: [&str; 2] = ["index", "acked"];

/// A server treats one more update as answered than its successor acknowledged.
fn acknowledged_early(events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    increment_field(events, start, &["HandleAck"], ACKNOWLEDGED_INDEX_FIELDS)
}

/// A tail answers one update more than it has.
fn answered_early(events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    increment_field(events, start, &["Commit"], ACKNOWLEDGED_INDEX_FIELDS)
}
