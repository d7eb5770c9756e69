//! Trace validation of single-decree Paxos and Multi-Paxos: the TLA+ specs accept the traces of simulated
//! runs under faults, and reject corrupted traces.
//!
//! The runs of a test must contain each of its required actions. `Choose.reconfigured` requires a `Choose` in
//! which that field is not empty.
use std::time::Duration;

use serde_json::{Value as Json, json};
use synod_lab::{Algorithm, multi_paxos::MultiPaxos, paxos::Paxos};
use synod_paxos::multi::Config;
use synod_simulator::Fault;

use crate::conform::{
    Corruptions, RunSetup, Runs, assert_corruptions_rejected, assert_corruptions_rejected_with_setup,
    assert_runs_conform_with_config, assert_runs_conform_with_setup, find_event_from, has_action,
    increment_field, move_event, validate_without_branching,
};

/// No client of a run asks for this value.
const UNREQUESTED_VALUE: &str = "c99#1";

/// Each of the six runs has faults for up to 60 client calls, and its trace is cut off after 1,500 events.
const MULTI_PAXOS_RUNS: Runs =
    Runs { seeds: 6, cluster_sizes: &[3, 5], operations: 60, faults: &Fault::DEFAULT, max_events: 1_500 };

/// Once a value is chosen, only a restarted node begins a ballot: it takes minutes until there are enough to
/// corrupt.
#[test]
#[ignore = "slow"]
fn corrupted_traces_of_single_decree_paxos_are_rejected() {
    let runs = Runs {
        seeds: 8,
        cluster_sizes: &[3, 5],
        operations: 1_000,
        faults: &Fault::DEFAULT,
        max_events: 300,
    };
    let corruptions = Corruptions {
        actions_to_drop: &["Phase1a", "Phase2a"],
        message_sending_actions: &[],
        custom: &[
            ("received before it was sent", received_before_sent),
            ("ignores reported votes", ignores_reported_votes),
            ("another value accepted", another_value_accepted),
        ],
    };
    let setup = RunSetup { time: Duration::from_secs(120), ..runs.setup_with(Paxos::config) };
    assert_corruptions_rejected_with_setup::<Paxos>(&runs, &setup, &corruptions);
}

/// The logs are compacted all the time, messages are small, and the phase 2 quorum is not a majority.
#[test]
#[ignore = "slow"]
fn runs_with_snapshots_and_flexible_quorums_are_behaviours_of_the_spec() {
    let config = |nodes: u32| {
        let mut config = MultiPaxos::config(nodes);
        // A server may take a snapshot after only three slots, and keeps none of the slots that it covers.
        config.snapshot_every = 3;
        config.kept_behind_snapshot = 0;
        config.max_slots_per_message = 2;
        config.quorums.phase_2 -= 1;
        config.quorums.phase_1 += 1;
        config
    };
    let required_actions = ["Restart", "Propose", "TakeSnapshot", "SendInstall", "InstallSnapshot"];
    assert_runs_conform_with_config::<MultiPaxos>(&MULTI_PAXOS_RUNS, config, &required_actions);
}

/// On slow disks, a crash loses writes that pings and pongs did not wait for. A restarted server executes
/// only a part of its log at once, which the trace shows as `Reexecute.deferred`.
#[test]
#[ignore = "slow"]
fn runs_on_slow_disks_with_logs_executed_in_pieces_are_behaviours_of_the_spec() {
    // The window limits how far the leader proposes beyond the chosen slots.
    let config = |nodes| Config { window: 2, max_slots_per_message: 2, ..MultiPaxos::config(nodes) };
    let runs =
        Runs { seeds: 4, cluster_sizes: &[3], operations: 60, faults: &[Fault::Crash], max_events: 1_800 };
    let setup = RunSetup {
        time: Duration::from_secs(15),
        overrides: &[("disk.sync", "100ms..200ms")],
        ..runs.setup_with(config)
    };
    let required_actions = ["Choose", "Reexecute.deferred"];
    assert_runs_conform_with_setup::<MultiPaxos>(&runs, &setup, &required_actions);
}

/// Clients request reconfigurations. With five servers the window is long, so several are pending at once.
/// With four, each takes effect soon, and a restart executes the whole log in one step. Snapshots are at
/// least `snapshot_every` slots apart.
fn reconfiguring_setup(runs: &Runs, snapshot_every: usize) -> RunSetup<impl Fn(u32) -> Config> {
    let config = move |nodes: u32| {
        let mut config = MultiPaxos::config(nodes);
        // A reconfiguration takes effect `window` slots after its own slot.
        (config.window, config.max_slots_per_message) = if nodes == 5 { (40, 2) } else { (8, 256) };
        config.snapshot_every = snapshot_every;
        config.kept_behind_snapshot = 0;
        config
    };
    // Clients draw the new acceptors from the first four servers.
    RunSetup { time: Duration::from_secs(20), overrides: &[("load.churn", "4")], ..runs.setup_with(config) }
}

#[test]
#[ignore = "slow"]
fn runs_in_which_acceptors_change_are_behaviours_of_the_spec() {
    let runs = Runs {
        seeds: 8,
        cluster_sizes: &[5, 4],
        operations: 150,
        faults: &Fault::DEFAULT,
        max_events: 2_500,
    };
    let required_actions = [
        "Choose.reconfigured",
        "Learn.reconfigured",
        "Reexecute",
        "TakeSnapshot",
        "InstallSnapshot",
        "BecomeLeader",
        "AnswerReads",
    ];
    assert_runs_conform_with_setup::<MultiPaxos>(&runs, &reconfiguring_setup(&runs, 60), &required_actions);
}

/// A server takes a snapshot when new acceptors take over, so a restart executes a change again only before
/// that. Here the window fills slowly, and crashes are frequent.
#[test]
#[ignore = "slow"]
fn runs_in_which_a_restart_executes_a_change_again_are_behaviours_of_the_spec() {
    let config = |nodes| Config { window: 40, max_slots_per_message: 1, ..MultiPaxos::config(nodes) };
    let runs =
        Runs { seeds: 3, cluster_sizes: &[4], operations: 60, faults: &[Fault::Crash], max_events: 2_000 };
    let setup = RunSetup {
        time: Duration::from_secs(10),
        overrides: &[
            ("load.churn", "4"),
            ("nemesis.crash", "every 100ms..300ms for 10ms..50ms"),
            ("disk.sync", "20ms..40ms"),
        ],
        ..runs.setup_with(config)
    };
    assert_runs_conform_with_setup::<MultiPaxos>(&runs, &setup, &["Reexecute.reconfigured"]);
}

#[test]
#[ignore = "slow"]
fn multi_paxos_is_validated_without_branching() {
    let runs = Runs {
        seeds: 1,
        cluster_sizes: &[3],
        operations: 800,
        faults: &[Fault::Loss, Fault::Crash],
        max_events: 1_000,
    };
    let seed = 1;
    // The helper asserts that exactly one state of the spec fits each event.
    let validated_events = validate_without_branching::<MultiPaxos>(&runs, seed);
    assert_eq!(validated_events, 1_000);
}

/// Each pair in `message_sending_actions` has a message type and the action that sends it. The corruption
/// moves a receipt before that action.
const MULTI_PAXOS_CORRUPTIONS: Corruptions = Corruptions {
    actions_to_drop: &["Prepare", "Promise", "HandlePromise", "BecomeLeader", "Propose", "Choose"],
    message_sending_actions: &[("Prepare", "Prepare"), ("Promise", "Promise"), ("Accepted", "Accept")],
    custom: &[("chosen early", chosen_early), ("another value", another_value_proposed)],
};

#[test]
#[ignore = "slow"]
fn corrupted_traces_of_multi_paxos_are_rejected() {
    let runs = Runs {
        seeds: 3,
        cluster_sizes: &[3],
        operations: 40,
        faults: &[Fault::Loss, Fault::Crash],
        max_events: 400,
    };
    assert_corruptions_rejected::<MultiPaxos>(&runs, &MULTI_PAXOS_CORRUPTIONS);
}

/// These corruptions also change the sets of acceptors.
#[test]
#[ignore = "slow"]
fn corrupted_traces_of_reconfigurations_are_rejected() {
    let runs = Runs {
        seeds: 2,
        cluster_sizes: &[4],
        operations: 100,
        faults: &[Fault::Loss, Fault::Crash],
        max_events: 500,
    };
    let corruptions = Corruptions {
        custom: &[
            ("another epoch", another_epoch),
            ("another first slot", another_first_slot),
            ("unreported epoch", unreported_epoch),
            ("other members", other_members),
            ("other members in a snapshot", other_members_in_snapshot),
        ],
        ..MULTI_PAXOS_CORRUPTIONS
    };
    let setup = RunSetup { time: Duration::from_secs(3), ..reconfiguring_setup(&runs, 5) };
    assert_corruptions_rejected_with_setup::<MultiPaxos>(&runs, &setup, &corruptions);
}

/// An acceptor takes part in a ballot before its proposer has announced it.
fn received_before_sent(events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    let received_at = find_event_from(&events, start, |event| event["m"].is_object())?;
    let sending_action = if events[received_at]["m"]["type"] == "1a" { "Phase1a" } else { "Phase2a" };
    let sent_at = (0..received_at).find(|at| {
        has_action(&events[*at], &[sending_action]) && events[*at]["bal"] == events[received_at]["bal"]
    })?;
    Some(move_event(events, received_at, sent_at))
}

/// A proposer ignores the reported votes and proposes its own value, and all nodes receive that.
fn ignores_reported_votes(mut events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    let proposes = |event: &Json| has_action(event, &["Phase2a"]);
    let repeats_earlier_proposal = |at: usize| {
        proposes(&events[at])
            && events[..at].iter().any(|before| proposes(before) && before["val"] == events[at]["val"])
    };
    let repeated_at = (start..events.len()).find(|at| repeats_earlier_proposal(*at))?;
    let ballot = events[repeated_at]["bal"].clone();
    let own_value = json!(UNREQUESTED_VALUE);
    for event in events.iter_mut().filter(|event| event["bal"] == ballot) {
        if has_action(event, &["Phase2a"]) {
            event["val"] = own_value.clone();
        }
        if event["m"]["type"] == "2a" {
            event["m"]["val"] = own_value.clone();
        }
    }
    Some(events)
}

/// An acceptor votes for something else than what was proposed.
fn another_value_accepted(mut events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    let index = find_event_from(&events, start, |event| event["m"]["type"] == "2a")?;
    events[index]["m"]["val"] = json!(UNREQUESTED_VALUE);
    Some(events)
}

/// A server treats one slot too many as chosen.
fn chosen_early(events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    // The last chosen slot is raised both in the event and in the server's recorded state, so that the two
    // still agree.
    let (event_field, state_field) = ("through", "chosen");
    increment_field(events, start, &["Choose", "Learn"], [event_field, state_field])
}

/// The leader proposes something else than what it sends.
fn another_value_proposed(mut events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    let index = find_event_from(&events, start, |event| has_action(event, &["Propose"]))?;
    // A trace identifies a command by its client and call number.
    let unrequested_command = json!([99, 1]);
    events[index]["values"][0] = unrequested_command;
    Some(events)
}

/// A server that executes a reconfiguration gives it too high an epoch.
fn another_epoch(events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    increment_in_reconfiguration(events, start, "epoch")
}

/// A reconfiguration takes effect one slot too late.
fn another_first_slot(events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    increment_in_reconfiguration(events, start, "from")
}

fn increment_in_reconfiguration(mut events: Vec<Json>, start: usize, field: &str) -> Option<Vec<Json>> {
    let index = find_event_from(&events, start, starts_an_epoch)?;
    let value = &mut events[index]["reconfigured"][0][field];
    *value = json!(value.as_u64()? + 1);
    Some(events)
}

/// A server that executes a reconfiguration does not report that it took effect.
fn unreported_epoch(mut events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    let index = find_event_from(&events, start, starts_an_epoch)?;
    events[index]["reconfigured"].as_array_mut()?.remove(0);
    Some(events)
}

fn starts_an_epoch(event: &Json) -> bool {
    event["reconfigured"].as_array().is_some_and(|epochs| !epochs.is_empty())
}

/// A successful reconfiguration names other acceptors than those that then decided: one is replaced wherever
/// it appears.
fn other_members(mut events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    // A value has a third element, with the new members, only if it is a reconfiguration.
    let is_reconfiguration = |value: &Json| value.get(2).is_some();
    let proposed = find_event_from(&events, start, |event| {
        has_action(event, &["Propose"]) && values(event).iter().any(is_reconfiguration)
    })?;
    let requested = values(&events[proposed]).iter().find(|value| is_reconfiguration(value))?.clone();
    let records_members = |event: &Json| {
        snapshot_epochs(event)
            .iter()
            .any(|epoch| epoch["members"]["$set"] == sorted(&requested[2]["members"]))
    };
    // A later snapshot must record these members, or the rest of the run might not reveal the change.
    find_event_from(&events, proposed, records_members)?;
    let mut other = requested.clone();
    let members = other[2]["members"].as_array_mut()?;
    let non_member = (1..=4).map(|node| json!(format!("n{node}"))).find(|node| !members.contains(node))?;
    members[0] = non_member;
    events.iter_mut().for_each(|event| replace(event, &requested, &other));
    Some(events)
}

/// A snapshot stores other acceptors than the log named.
fn other_members_in_snapshot(mut events: Vec<Json>, start: usize) -> Option<Vec<Json>> {
    let index = find_event_from(&events, start, |event| !snapshot_epochs(event).is_empty())?;
    events[index]["schedule"][0]["members"]["$set"].as_array_mut()?.remove(0);
    Some(events)
}

fn values(event: &Json) -> &[Json] {
    event["values"].as_array().map_or(&[], Vec::as_slice)
}

fn snapshot_epochs(event: &Json) -> &[Json] {
    event["schedule"].as_array().map_or(&[], Vec::as_slice)
}

fn sorted(members: &Json) -> Json {
    let mut members = members.as_array().cloned().unwrap_or_default();
    members.sort_by_key(Json::to_string);
    json!(members)
}

/// Replaces every occurrence of a value.
fn replace(json: &mut Json, old: &Json, new: &Json) {
    if json == old {
        json.clone_from(new);
        return;
    }
    match json {
        Json::Array(items) => items.iter_mut().for_each(|item| replace(item, old, new)),
        Json::Object(fields) => fields.values_mut().for_each(|field| replace(field, old, new)),
        _ => {}
    }
}
