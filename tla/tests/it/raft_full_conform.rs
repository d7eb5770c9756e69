//! Trace validation of the full Raft, with snapshots, membership changes, leases and lost disks:
//! `FullRaft.tla` accepts simulated runs, and rejects traces that were edited to break a rule of these
//! features.
//!
//! A server that has lost its disk restarts blank, with a new disk number, and asks to join. The leader
//! appends an admission entry for that disk. Once admitted, the server may not campaign until its log has
//! reached a given position, its floor.
use std::{collections::BTreeSet, fs, time::Duration};

use serde_json::{Value as Json, json};
use synod_lab::{conform::Conforms, raft::FullRaft};
use synod_protocol::Algorithm;
use synod_raft::Settings;
use synod_simulator::Fault;
use synod_tla::{Original, SpecDir};

use crate::conform::{
    RunSetup, Runs, assert_runs_conform_with_setup, find_event_from, has_action, record_trace,
};

/// These settings slow the disks down, and make membership changes, leadership transfers, crashes and disk
/// losses frequent.
const BUSY_OVERRIDES: &[(&str, &str)] = &[
    ("disk.sync", "5ms..40ms"),
    ("load.churn", "4"),
    ("load.transfers", "4"),
    ("nemesis.crash", "every 300ms..900ms for 50ms..300ms"),
    ("nemesis.wipe", "every 300ms..900ms for 50ms..100ms"),
];

const BUSY_RUNS: Runs = Runs {
    seeds: 4,
    cluster_sizes: &[4],
    operations: 80,
    faults: &[Fault::Loss, Fault::Crash, Fault::Wipe],
    max_events: 2_000,
};

fn with_all_features(nodes: u32) -> Settings {
    let mut settings = FullRaft::config(nodes);
    settings.snapshot_after_bytes = Some(1);
    settings.max_bytes_per_message = Some(100);
    settings.max_entries_per_apply = Some(3);
    // A bound on clock drift turns lease reads on.
    settings.lease_drift_ppm = Some(0);
    settings.follower_reads = true;
    settings.session_timeout = Some(Duration::from_millis(700));
    settings
}

/// Validates busy runs without leases, after one more change of the settings.
fn assert_busy_runs_conform(change: fn(&mut Settings), required_actions: &[&str]) {
    let config = |nodes| {
        let mut settings = with_all_features(nodes);
        settings.lease_drift_ppm = None;
        change(&mut settings);
        settings
    };
    let runs = Runs { seeds: 2, ..BUSY_RUNS };
    assert_runs_conform_with_setup::<FullRaft>(
        &runs,
        &RunSetup { overrides: BUSY_OVERRIDES, ..runs.setup_with(config) },
        required_actions,
    );
}

/// With `send_early` off, a leader sends entries only after its own disk has them.
#[test]
#[ignore = "slow"]
fn runs_without_early_sends_are_behaviours_of_the_spec() {
    assert_busy_runs_conform(|it| it.send_early = false, &["SendHeartbeat", "TakeSnapshot", "AnswerReads"]);
}

#[test]
#[ignore = "slow"]
fn runs_with_snapshots_in_pieces_are_behaviours_of_the_spec() {
    assert_busy_runs_conform(|it| it.snapshot_piece_bytes = Some(1), &["TakeSnapshot"]);
}

/// Each corrupted trace ends with the action that must not be possible, so that nothing after it can be the
/// reason for its rejection.
#[test]
#[ignore = "slow"]
fn busy_runs_take_every_action_and_their_corrupted_traces_are_rejected() {
    let specs = SpecDir::unpack().expect("a temporary folder");
    let setup = RunSetup { overrides: BUSY_OVERRIDES, ..BUSY_RUNS.setup_with(with_all_features) };
    let mut missing: BTreeSet<_> = spec_actions(&specs)
        .into_iter()
        .chain(CORRUPTIONS.iter().map(|&(name, ..)| name.to_owned()))
        .collect();
    for seed in 0..5 * BUSY_RUNS.seeds {
        // A change of the code changes the runs, and then a rare action may need further seeds.
        if seed >= BUSY_RUNS.seeds && missing.is_empty() {
            break;
        }
        let (constants, events) = record_trace::<FullRaft>(&BUSY_RUNS, &setup, seed);
        let original = Original::follow(&specs, FullRaft::SPEC, &constants, &events).expect("a verdict");
        let original = original.unwrap_or_else(|| panic!("seed {seed} is rejected as it is"));
        missing.retain(|action| !events.iter().any(|event| has_action(event, &[action])));
        for (name, action, edit) in CORRUPTIONS {
            let Some(index) = find_event_from(&events, 0, |event| {
                has_action(event, &[action]) && !acknowledges_nothing(event)
            }) else {
                continue;
            };
            let mut copy = events[..=index].to_vec();
            copy[index].as_object_mut().expect("an action is an object").remove("post");
            edit(&mut copy, index);
            assert!(!original.accepts_copy(&copy).expect("a verdict"), "seed {seed}: {name} is accepted");
            missing.remove(*name);
        }
    }
    assert!(missing.is_empty(), "no run had {missing:?}");
}

/// Vote messages carry the number of a replaced disk. Traces of earlier versions lack it throughout, and are
/// still accepted.
#[test]
#[ignore = "slow"]
fn a_server_with_a_new_disk_names_it_in_its_campaigns_or_never_does() {
    let specs = SpecDir::unpack().expect("a temporary folder");
    let setup = RunSetup { overrides: BUSY_OVERRIDES, ..BUSY_RUNS.setup_with(with_all_features) };
    let is_vote_naming_a_disk =
        |event: &Json| has_action(event, &["HandleVoteReply"]) && event["m"]["disk"].is_number();
    let found = (0..5 * BUSY_RUNS.seeds).find_map(|seed| {
        let (constants, mut events) = record_trace::<FullRaft>(&BUSY_RUNS, &setup, seed);
        events.truncate(find_event_from(&events, 0, is_vote_naming_a_disk)? + 1);
        Some((constants, events))
    });
    let (constants, mut events) = found.expect("a server stands with a new disk");
    let is_accepted = |events: &[Json]| {
        Original::follow(&specs, FullRaft::SPEC, &constants, events).expect("a verdict").is_some()
    };
    assert!(is_accepted(&events));
    for event in &mut events {
        event.as_object_mut().expect("an action is an object").remove("disk");
        if event["m"]["type"] == "RequestVote" || event["m"]["type"] == "RequestVoteReply" {
            event["m"].as_object_mut().expect("a message is an object").remove("disk");
        }
    }
    // The last pass of the conversion to events adapts the traces of earlier versions.
    let arranged = FullRaft::postprocess((0..).zip(events).collect());
    assert!(is_accepted(&arranged.into_iter().map(|(_, event)| event).collect::<Vec<_>>()));
}

/// An admission entry must have the number of the disk that asked to join. Earlier versions appended a no-op,
/// which is accepted too.
#[test]
#[ignore = "slow"]
fn an_admission_names_the_disk_that_asked_or_is_a_no_op() {
    let specs = SpecDir::unpack().expect("a temporary folder");
    let setup = RunSetup { overrides: BUSY_OVERRIDES, ..BUSY_RUNS.setup_with(with_all_features) };
    let has_admission = |event: &Json| event["m"]["entries"][0]["call"] == "admission";
    let found = (0..5 * BUSY_RUNS.seeds).find_map(|seed| {
        let (constants, mut events) = record_trace::<FullRaft>(&BUSY_RUNS, &setup, seed);
        events.truncate(find_event_from(&events, 0, has_admission)? + 1);
        Some((constants, events))
    });
    let (constants, events) = found.expect("a server is sent an admission");
    let original = Original::follow(&specs, FullRaft::SPEC, &constants, &events).expect("a verdict");
    let original = original.expect("the run is accepted");
    let is_accepted = |copy: &[Json]| original.accepts_copy(copy).expect("a verdict");

    let mut copy = events.clone();
    copy[events.len() - 1]["m"]["entries"][0]["disk"] = json!(1_000);
    assert!(!is_accepted(&copy), "the entry names another disk");
    let entries = copy.iter_mut().filter_map(|event| event.pointer_mut("/m/entries")?.as_array_mut());
    for entry in entries.flatten().filter(|entry| entry["call"] == "admission") {
        *entry = json!({ "term": entry["term"], "call": "no-op" });
    }
    assert!(!is_accepted(&copy), "the leader sends another entry than it has appended");
    for event in copy.iter_mut().filter(|event| has_action(event, &["HandleJoin"])) {
        event["noOp"] = json!(true);
    }
    assert!(is_accepted(&copy));
}

/// Returns whether the event handles a reply that acknowledges no entry. Such a reply need not wait for a
/// sync, so removing syncs would not make it wrong.
fn acknowledges_nothing(event: &Json) -> bool {
    event["m"]["index"] == 0 || event["m"]["outcome"] == "conflict"
}

/// Changes a trace that ends with the event at this index.
type Corruption = fn(&mut Vec<Json>, usize);

/// Each row has a description of the bug, the action whose first occurrence is edited, and the edit.
const CORRUPTIONS: &[(&str, &str, Corruption)] = &[
    ("Stored arrives before the sync", "HandleStored", |trace, at| {
        remove_senders_syncs(trace, at, "BecomeLeader")
    }),
    ("an acknowledgement arrives before the sync", "HandleAppendEntriesReply", |trace, at| {
        remove_senders_syncs(trace, at, "HandleAppendEntriesRequest");
    }),
    ("a heartbeat commits too much", "SendBareHeartbeat", |trace, at| trace[at]["index"] = json!(1_000)),
    ("a snapshot has more than is committed", "TakeSnapshot", |trace, at| trace[at]["index"] = json!(1_000)),
    ("a dropped entry is sent", "SendSnapshot", |trace, at| {
        trace[at] = json!({ "action": "SendAppendEntries", "node": trace[at]["node"], "prev": 0, "upTo": 1 });
    }),
    ("a snapshot is installed without its data", "HandleChunk", |trace, at| {
        append_action(trace, at, "InstallSnapshot")
    }),
    ("an old snapshot is installed", "InstallSnapshot", |trace, at| {
        append_action(trace, at, "InstallSnapshot")
    }),
    // Joint consensus must keep the old voters in `outgoing` until the entry with both sets of voters is
    // committed.
    ("voters change in one step", "AppendMembers", |trace, at| {
        trace[at]["members"] =
            json!({ "voters": { "$set": ["n1"] }, "outgoing": { "$set": [] }, "learners": { "$set": [] } });
    }),
    ("members change before the last change is committed", "AppendMembers", |trace, at| {
        append_action(trace, at, "AppendMembers");
        trace[at + 1]["members"]["outgoing"] = json!({ "$set": [] });
    }),
    ("a blank server campaigns", "AskToJoin", |trace, at| append_action(trace, at, "StartPreVote")),
    ("a server is admitted at once", "HandleJoin", |trace, at| append_action(trace, at, "SendAdmit")),
    ("a server campaigns below its floor", "HandleAdmit", |trace, at| {
        append_action(trace, at, "StartPreVote")
    }),
    // `StartRound` begins the round of heartbeats in which a quorum confirms the leader.
    ("a lease begins before its round is confirmed", "StartRound", read_by_lease),
    ("a lease outlasts TimeoutNow", "SendTimeoutNow", read_by_lease),
    ("a follower reads by an index of its own", "AnswerFollowerRead", |trace, at| {
        trace[at]["index"] = json!(0)
    }),
    ("a follower lets sessions expire", "HandleHeartbeat", |trace, at| {
        append_action(trace, at, "AppendExpiry")
    }),
];

/// Appends a copy of the last event under another action name, so that the same node takes that action with
/// the same arguments.
fn append_action(trace: &mut Vec<Json>, at: usize, action: &str) {
    trace.push(trace[at].clone());
    trace[at + 1]["action"] = json!(action);
}

fn read_by_lease(trace: &mut Vec<Json>, at: usize) {
    append_action(trace, at, "ReadByLease");
    trace[at + 1]["id"] = json!({ "call": "a read", "via": trace[at]["node"] });
}

/// Removes the `Sync` events of the last message's sender, from its first action named `since` on.
fn remove_senders_syncs(trace: &mut Vec<Json>, at: usize, since: &str) {
    let sender = trace[at]["m"]["from"].clone();
    let mut has_begun = false;
    trace.retain(|event| {
        has_begun |= event["node"] == sender && has_action(event, &[since]);
        !(has_begun && event["node"] == sender && has_action(event, &["Sync"]))
    });
}

/// Timelines name each action with its module.
#[test]
fn each_action_is_defined_in_the_module_that_the_lab_names() {
    let specs = SpecDir::unpack().expect("a temporary folder");
    for action in spec_actions(&specs) {
        let module = FullRaft::module_of(&action);
        assert!(module_text(&specs, module).contains(&format!("\n{action}(")), "{module} lacks {action}");
    }
}

/// Returns the actions that the trace spec follows, without `Look` and `Receive`, which only check the state.
fn spec_actions(specs: &SpecDir) -> Vec<String> {
    let text = module_text(specs, "FullRaftTrace");
    // The trace spec matches each event by `Is("ActionName")`.
    let names = text.split("Is(\"").skip(1).filter_map(|rest| rest.split('"').next());
    let names: Vec<_> = names.filter(|name| !["Look", "Receive"].contains(name)).map(str::to_owned).collect();
    assert!(names.len() > 40, "only {names:?}");
    names
}

fn module_text(specs: &SpecDir, module: &str) -> String {
    fs::read_to_string(specs.folder().join(format!("raft/{module}.tla"))).expect("a module of the spec")
}
