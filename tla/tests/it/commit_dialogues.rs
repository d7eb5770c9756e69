//! Validates the golden dialogues of atomic commit against its specs.
//!
//! `follow` checks that the spec allows them.
use std::{fs, path::PathBuf};

use serde_json::json;
use synod_atomic_commit::{paxos_commit::PaxosCommit, three_phase::ThreePhase, two_phase::TwoPhase};
use synod_lab::{
    atomic_commit::{Commit, CommitProtocol},
    conform::Conforms,
};
use synod_protocol::by_hand::dialogue::play;
use synod_tla::{Followed, SpecDir, follow};

use crate::conform::actions_of;

// The scripted cluster of that crate's own tests. Only part of it is used here.
#[allow(dead_code, reason = "its own tests use the rest")]
#[path = "../../../atomic-commit/tests/it/cluster.rs"]
mod cluster;
#[allow(dead_code, reason = "its own tests use the rest")]
#[path = "../../../atomic-commit/tests/it/script.rs"]
mod script;

const OF_TWO_PHASE_COMMIT: [&str; 7] = [
    "d01_a_commit",
    "d02_a_lock_is_taken",
    "d03_presumed_abort",
    "d04_blocking",
    "d05_participants_help_each_other",
    "d06_a_decision_is_kept",
    "d07_a_call_comes_again",
];
const OF_THREE_PHASE_COMMIT: [&str; 2] = ["d08_three_phases", "d10_all_were_down"];
const OUTSIDE_THE_MODEL: &str = "d09_a_partition";
const OF_PAXOS_COMMIT: [&str; 3] = ["d11_paxos_commit", "d12_a_leader_dies", "d13_a_participant_dies"];

fn folder() -> PathBuf {
    crate::tla_folder().join("../atomic-commit/tests/dialogues")
}

/// Asserts that the spec accepts each dialogue, with one successor state per event.
fn assert_accepted<P: CommitProtocol>(names: &[&str])
where
    Commit<P>: Conforms<Node = P>,
{
    let specs = SpecDir::unpack().expect("a temporary folder");
    for name in names {
        let (events, followed) = followed::<P>(&specs, name);
        assert!(events.len() >= 8, "{name}: only {} actions", events.len());
        match followed {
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
fn followed<P: CommitProtocol>(specs: &SpecDir, name: &str) -> (Vec<serde_json::Value>, Followed)
where
    Commit<P>: Conforms<Node = P>,
{
    let dialogue = fs::read_to_string(folder().join(format!("{name}.txt"))).expect("the dialogue is there");
    let (cluster, _) = play::<cluster::Cluster<P>>(&dialogue);
    let config = &cluster.config;
    let events = actions_of::<Commit<P>>(&cluster.steps);
    let constants = Commit::<P>::constants(config, config.members.len() as u32);
    let followed = follow(specs, Commit::<P>::SPEC, &constants, &events).expect("a verdict");
    (events, followed)
}

#[test]
fn those_of_two_phase_commit() {
    assert_accepted::<TwoPhase>(&OF_TWO_PHASE_COMMIT);
}

#[test]
fn those_of_three_phase_commit() {
    assert_accepted::<ThreePhase>(&OF_THREE_PHASE_COMMIT);
}

/// The spec assumes a synchronous network. It accepts the dialogue until a node times out on a live peer: the coordinator commits without
/// n3, which cannot have acknowledged.
#[test]
fn a_partition_is_beyond_the_spec() {
    let specs = SpecDir::unpack().expect("a temporary folder");
    let (events, followed) = followed::<ThreePhase>(&specs, OUTSIDE_THE_MODEL);
    let Followed::Rejected(rejected) = followed else { panic!("the network is not synchronous") };
    let event = &events[rejected.matched];
    assert_eq!(
        (&event["action"], &event["node"], &event["commits"]),
        (&json!("Decide"), &json!("n1"), &json!(true))
    );
}

#[test]
fn those_of_paxos_commit() {
    assert_accepted::<PaxosCommit>(&OF_PAXOS_COMMIT);
}

#[test]
fn none_is_forgotten() {
    let mut files: Vec<String> = fs::read_dir(folder())
        .expect("the dialogues are there")
        .map(|file| file.expect("it can be listed").file_name().to_string_lossy().into_owned())
        .collect();
    files.sort();
    let followed =
        [&OF_TWO_PHASE_COMMIT[..], &OF_THREE_PHASE_COMMIT, &OF_PAXOS_COMMIT, &[OUTSIDE_THE_MODEL]].concat();
    let mut followed: Vec<String> = followed.iter().map(|name| format!("{name}.txt")).collect();
    followed.sort();
    assert_eq!(files, followed);
}
