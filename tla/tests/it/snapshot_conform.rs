//! Trace validation of distributed snapshots and stream checkpoints: the TLA+ specs accept the traces of
//! simulated runs under faults, and reject corrupted traces.
//!
//! Snapshots are taken with Chandy–Lamport markers, or with coloured messages, which need no ordered
//! channels. The stream is a pipeline that takes checkpoints with aligned or unaligned barriers.
use serde_json::{Value as Json, json};
use synod_lab::{
    Algorithm,
    snapshot::{Kind, Snapshot},
    stream::Stream,
};
use synod_simulator::Fault;
use synod_snapshot::{
    Channels, Config, Marks,
    stream::{self, Barriers},
};

use crate::conform::{
    Corruptions, RunSetup, Runs, assert_corruptions_rejected_with_setup, assert_runs_conform_with_setup,
    find_event_from,
};

const SNAPSHOT_RUNS: Runs =
    Runs { seeds: 2, cluster_sizes: &[3, 4], operations: 60, faults: &Fault::DEFAULT, max_events: 300 };
const STREAM_RUNS: Runs = Runs { cluster_sizes: &[5, 6], operations: 30, max_events: 500, ..SNAPSHOT_RUNS };

/// Makes nodes crash often, because the default rate is too low for such short runs. `config` maps a cluster
/// size to node settings.
fn frequent_crashes_setup<C>(config: C) -> RunSetup<C> {
    RunSetup {
        overrides: &[("nemesis.crash", "every 400ms..900ms for 20ms..100ms")],
        ..SNAPSHOT_RUNS.setup_with(config)
    }
}

fn unaligned_config(nodes: u32) -> stream::Config {
    stream::Config { barriers: Barriers::Unaligned, ..Stream::config(nodes) }
}

#[test]
#[ignore = "slow"]
fn runs_with_markers_and_with_colours_are_behaviours_of_the_spec() {
    // A node saves its state in `Begin` if a client asks, and otherwise in `Record`. `Report` and `Collect`
    // gather the nodes' parts.
    let required_actions = ["Send", "Receive", "Begin", "Record", "TakeMarker", "Report", "Collect"];
    assert_runs_conform_with_setup::<Snapshot>(
        &SNAPSHOT_RUNS,
        &frequent_crashes_setup(Snapshot::config),
        &required_actions,
    );
    let colours = |nodes| Config { marks: Marks::Colours, ordered: false, ..Snapshot::config(nodes) };
    assert_runs_conform_with_setup::<Snapshot>(
        &SNAPSHOT_RUNS,
        &frequent_crashes_setup(colours),
        &required_actions,
    );
    // Here the nodes pass a token round a ring.
    let token = |nodes| Config { application: Kind::Token, channels: Channels::Ring, ..colours(nodes) };
    assert_runs_conform_with_setup::<Snapshot>(
        &SNAPSHOT_RUNS,
        &frequent_crashes_setup(token),
        &required_actions,
    );
}

#[test]
#[ignore = "slow"]
fn runs_of_a_stream_are_behaviours_of_the_spec() {
    // `Complete` ends a checkpoint. After a crash, the source starts a new attempt in `Begin`, and operators
    // roll back in `Restore`.
    let required_actions = ["Process", "QueueBarrier", "Align", "Complete", "Begin", "Restore"];
    assert_runs_conform_with_setup::<Stream>(
        &STREAM_RUNS,
        &frequent_crashes_setup(Stream::config),
        &required_actions,
    );
    // An unaligned barrier passes an operator's queued items in `Overtake`, and the operator saves its
    // checkpoint in `Store`.
    let required_actions = ["Process", "Overtake", "Store", "Complete", "Begin", "Restore"];
    assert_runs_conform_with_setup::<Stream>(
        &STREAM_RUNS,
        &frequent_crashes_setup(unaligned_config),
        &required_actions,
    );
}

#[test]
#[ignore = "slow"]
fn corrupted_traces_of_snapshots_are_rejected() {
    let runs = Runs { cluster_sizes: &[3], faults: &[Fault::Loss, Fault::Crash], ..SNAPSHOT_RUNS };
    let corruptions = Corruptions {
        actions_to_drop: &["Send", "Receive", "Record", "TakeMarker", "Report"],
        message_sending_actions: &[],
        custom: &[
            ("another answer", |events, start| increment_a_number(events, start, "replies")),
            ("another record", |events, start| increment_a_number(events, start, "written")),
            ("another packet", |events, start| increment_a_number(events, start, "packets")),
        ],
    };
    assert_corruptions_rejected_with_setup::<Snapshot>(
        &runs,
        &frequent_crashes_setup(Snapshot::config),
        &corruptions,
    );
}

#[test]
#[ignore = "slow"]
fn corrupted_traces_of_a_stream_are_rejected() {
    let runs =
        Runs { cluster_sizes: &[5], faults: &[Fault::Loss, Fault::Crash], max_events: 300, ..STREAM_RUNS };
    let corruptions = Corruptions {
        actions_to_drop: &["AppendEntry", "Emit", "Arrive", "Process", "Overtake"],
        message_sending_actions: &[],
        custom: &[
            ("another answer", |events, start| increment_a_number(events, start, "replies")),
            ("another record", |events, start| increment_a_number(events, start, "records")),
            ("another packet", |events, start| increment_a_number(events, start, "packets")),
        ],
    };
    assert_corruptions_rejected_with_setup::<Stream>(
        &runs,
        &frequent_crashes_setup(unaligned_config),
        &corruptions,
    );
}

/// Finds an event, searching from the index `start`, whose `field` contains numbers, and increments one of
/// them. Returns `None` if there is no such event.
fn increment_a_number(mut events: Vec<Json>, start: usize, field: &str) -> Option<Vec<Json>> {
    let at = find_event_from(&events, start, |event| !numbers(&mut event[field].clone()).is_empty())?;
    let mut numbers = numbers(&mut events[at][field]);
    let number = numbers.swap_remove(start % numbers.len());
    *number = json!(number.as_i64()? + 1);
    Some(events)
}

fn numbers(json: &mut Json) -> Vec<&mut Json> {
    match json {
        Json::Number(_) => vec![json],
        Json::Array(elements) => elements.iter_mut().flat_map(numbers).collect(),
        Json::Object(fields) => fields.values_mut().flat_map(numbers).collect(),
        _ => Vec::new(),
    }
}
