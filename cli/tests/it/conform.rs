//! `synod conform`: what it says and returns for runs that conform, that do not, and that had more faults than their algorithm tolerates.
//!
//! `exits` and `prints` run a `synod` command line and assert the exit code that follows it: 0 for success, 1 for a violation, 3 for no
//! verdict.
use insta::assert_snapshot;

use crate::{copy, exits, folder, own, prints, read_file, synod, write_file};

#[test]
#[ignore = "slow"]
fn an_answer_with_another_value_is_rejected_at_its_step() {
    let dir = folder("conform-answer");
    let run = "run raft --nodes 3 --seed 3 --ops 20 --sim-time 2s --faults none --out . --whole";
    exits(&dir, run, 0);
    exits(&dir, "conform trace.jsonl --export tlc", 0);
    for file in ["Run.tla", "Run.cfg", "FullRaftTrace.tla", "Raft.tla"] {
        assert!(dir.join("tlc").join(file).is_file(), "{file} is missing");
    }

    let trace = read_file(&dir, "trace.jsonl");
    let edited = trace.replace(r#"{"Done":{"value":null}}"#, r#"{"Done":{"value":7}}"#);
    write_file(&dir, "edited.jsonl", edited);
    let printed = prints(&dir, "conform edited.jsonl", 1);
    assert_snapshot!(printed, @r#"REJECTED at step 494, after 318 actions: n2 answers c8#2 with {"value":7}, but {"value":null} is expected"#);
}

#[test]
#[ignore = "slow"]
fn three_phase_commit_with_late_messages_is_beyond_its_spec() {
    let dir = folder("conform-late");
    synod(&dir, "run 3pc --seed 1 --ops 100 --sim-time 5s --faults delay --out . --whole");
    let printed = prints(&dir, "conform trace.jsonl", 3);
    assert_snapshot!(printed, @"
    beyond what 3pc promises: the PreAck that n2 sent n3 in step 112 took more than 50ms
      the run follows atomic-commit/ThreePhase.tla until step 159, where Decide is not enabled
    ");
}

#[test]
#[ignore = "slow"]
fn the_traces_of_a_release_conform() {
    let dir = folder("conform-compat");
    copy(&own("tests/compat"), &dir);
    for algorithm in ["raft", "paxos", "multipaxos", "2pc", "3pc", "paxos-commit", "chain", "craq"] {
        exits(&dir, &format!("conform {algorithm}.trace.jsonl"), 0);
    }
}
