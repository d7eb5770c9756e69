//! Validates the golden dialogues of `synod-atomic-commit` against its TLA+ specs.
use std::{fs, path::PathBuf};

use serde_json::json;
use synod_atomic_commit::{paxos_commit::PaxosCommit, three_phase::ThreePhase, two_phase::TwoPhase};
use synod_lab::{
    atomic_commit::{Commit, CommitProtocol},
    conform::Conforms,
};
use synod_protocol::by_hand::dialogue::play;
use synod_tla::{Followed, SpecDir, follow};

use crate::conform::to_spec_events;

// The scripted cluster of that crate's own tests. Only part of it is used here.
#[allow(dead_code, reason = "its own tests use the rest")]
#[path = "../../../atomic-commit/tests/it/cluster.rs"]
mod cluster;
#[allow(dead_code, reason = "its own tests use the rest")]
#[path = "../../../atomic-commit/tests/it/script.rs"]
mod script;

const TWO_PHASE_COMMIT_DIALOGUES: [&str; 7] = [
    "d01_a_commit",
    "d02_a_lock_is_taken",
    "d03_presumed_abort",
    "d04_blocking",
    "d05_participants_help_each_other",
    "d06_a_decision_is_kept",
    "d07_a_call_comes_again",
];
const THREE_PHASE_COMMIT_DIALOGUES: [&str; 2] = ["d08_three_phases", "d10_all_were_down"];
const PARTITION_DIALOGUE: &str = "d09_a_partition";
const PAXOS_COMMIT_DIALOGUES: [&str; 3] = ["d11_paxos_commit", "d12_a_leader_dies", "d13_a_participant_dies"];

fn dialogue_folder() -> PathBuf {
    crate::tla_folder().join("../atomic-commit/tests/dialogues")
}

/// Asserts that the spec accepts each dialogue, with one successor state per event.
fn assert_accepted<P: CommitProtocol>(names: &[&str])
where
    Commit<P>: Conforms<Node = P>,
{
    let specs = SpecDir::unpack().expect("a temporary folder");
    for name in names {
        let (events, verdict) = validate_dialogue::<P>(&specs, name);
        assert!(events.len() >= 8, "{name}: only {} actions", events.len());
        match verdict {
            // A crash is the exception: it leaves open which messages the node had sent.
            Followed::Accepted { states } if events.iter().any(|event| event["action"] == "Crash") => {
                assert!(states > events.len() as u64, "{name}");
            }
            Followed::Accepted { states } => assert_eq!(states, events.len() as u64 + 1, "{name}"),
            Followed::Rejected(rejected) => {
                let matched = rejected.matched;
                let why = &rejected.why;
                let conjunct = &rejected.conjunct;
                panic!("{name}, action {matched}: {why}; {conjunct:?}\n{}", events[matched])
            }
        }
    }
}

/// Returns a dialogue's actions, and the spec's verdict on them.
fn validate_dialogue<P: CommitProtocol>(specs: &SpecDir, name: &str) -> (Vec<serde_json::Value>, Followed)
where
    Commit<P>: Conforms<Node = P>,
{
    let dialogue =
        fs::read_to_string(dialogue_folder().join(format!("{name}.txt"))).expect("the dialogue is there");
    let (cluster, _) = play::<cluster::Cluster<P>>(&dialogue);
    let config = &cluster.config;
    let events = to_spec_events::<Commit<P>>(&cluster.steps);
    let constants = Commit::<P>::constants(config, config.members.len() as u32);
    let verdict = follow(specs, Commit::<P>::SPEC, &constants, &events, &mut |_| ()).expect("a verdict");
    (events, verdict)
}

#[test]
fn dialogues_of_two_phase_commit_are_accepted() {
    assert_accepted::<TwoPhase>(&TWO_PHASE_COMMIT_DIALOGUES);
}

#[test]
fn dialogues_of_three_phase_commit_are_accepted() {
    assert_accepted::<ThreePhase>(&THREE_PHASE_COMMIT_DIALOGUES);
}

/// The spec assumes a synchronous network. It accepts the dialogue until a node times out on a live peer: the
/// coordinator commits without n3, which cannot have acknowledged.
#[test]
fn a_partition_is_beyond_the_spec() {
    let specs = SpecDir::unpack().expect("a temporary folder");
    let (events, verdict) = validate_dialogue::<ThreePhase>(&specs, PARTITION_DIALOGUE);
    let Followed::Rejected(rejected) = verdict else { panic!("the network is not synchronous") };
    let event = &events[rejected.matched];
    assert_eq!(
        (&event["action"], &event["node"], &event["commits"]),
        (&json!("Decide"), &json!("n1"), &json!(true))
    );
}

#[test]
fn dialogues_of_paxos_commit_are_accepted() {
    assert_accepted::<PaxosCommit>(&PAXOS_COMMIT_DIALOGUES);
}

#[test]
fn every_dialogue_file_is_listed() {
    let mut files: Vec<String> = fs::read_dir(dialogue_folder())
        .expect("the dialogues are there")
        .map(|file| file.expect("it can be listed").file_name().to_string_lossy().into_owned())
        .filter(|name| name.ends_with(".txt"))
        .collect();
    files.sort();
    let listed = [
        &TWO_PHASE_COMMIT_DIALOGUES[..],
        &THREE_PHASE_COMMIT_DIALOGUES,
        &PAXOS_COMMIT_DIALOGUES,
        &[PARTITION_DIALOGUE],
    ]
    .concat();
    let mut listed: Vec<String> = listed.iter().map(|name| format!("{name}.txt")).collect();
    listed.sort();
    assert_eq!(files, listed);
}
