//! The counterexamples, sweep reports, traces and histories of version 0.1.0 stay readable, with the same
//! results.
//!
//! The files are in `tests/stored`.
use std::path::PathBuf;

use insta::assert_snapshot;
use synod_tests_child::lines_labelled;

use crate::{copy, exits, folder, json_of, own, prints};

/// Returns a folder of this test's own, with all of these files.
fn files(test: &str) -> PathBuf {
    let dir = folder(test);
    copy(&own("tests/stored"), &dir);
    dir
}

#[test]
fn counterexamples_of_version_0_1_end_as_they_did() {
    let dir = files("stored-replay");
    let mut headlines = Vec::new();
    for (file, actions) in
        [("3pc-seed-2.replay.jsonl", 6), ("3pc-asynchronous-ac1-agreement.replay.jsonl", 8)]
    {
        let replayed = prints(&dir, &format!("replay {file}"), 1);
        headlines.extend(replayed.lines().take(2).map(str::to_owned));
        let document = json_of(&exits(&dir, &format!("replay {file} --json"), 1));
        assert_eq!((&document["as_told"], &document["stopped"]), (&true.into(), &false.into()));
        let shrunk = json_of(&exits(&dir, &format!("shrink {file} --json"), 1));
        assert_eq!(shrunk["property"], "AC1 Agreement");
        assert_eq!(shrunk["actions_before"], actions);
        assert!(shrunk["actions"].as_u64() <= Some(actions), "{shrunk}");
    }
    assert_snapshot!(headlines.join("\n"), @"
    ✗ seed 2: AC1 Agreement violated: of c2.1, n2 decides abort, and n3 decided commit
      6 actions, in a cluster of 3; messages that are not shown never arrive
    ✗ AC1 Agreement violated: of c1.1, n2 decides commit, and n1 decided abort
      8 actions, in a cluster of 2; messages that are not shown never arrive
    ");
}

#[test]
fn tallies_of_version_0_1_add_up() {
    let dir = files("stored-merge");
    let merged = prints(&dir, "sweep --merge sweep-0-of-2.json sweep-1-of-2.json", 0);
    assert_snapshot!(lines_labelled(&merged, "seeds"), @"seeds        200 of 200, 0 violated, 0 undecided");
    assert!(
        merged.lines().map(|line| line.split(' ').next()).take(2).eq(["seeds", "simulated"].map(Some)),
        "{merged}"
    );
    let document = json_of(&exits(&dir, "sweep --json --merge sweep-0-of-2.json sweep-1-of-2.json", 0));
    assert_eq!(document["hashes"], "8de32047b366dbc6");
    let violated = prints(&dir, "sweep --merge 3pc.sweep.json", 1);
    assert_snapshot!(lines_labelled(&violated, "✗"), @"✗ seed 2: AC1 Agreement violated: of c2.18, n2 decides abort, and n3 decided commit");
    assert_snapshot!(lines_labelled(&violated, "seeds"), @"seeds        3 of 300, 1 violated, 0 undecided");
}

#[test]
fn histories_of_version_0_1_are_judged_as_they_were() {
    let dir = files("stored-lin");
    let result = prints(&dir, "lin raft.history.jsonl 2pc.history.jsonl", 0);
    let lines: Vec<&str> = result.lines().collect();
    assert_snapshot!(lines[0], @"raft.history.jsonl: 22 operations on kv: ✓ linearizable; 22 calls: 22 succeeded (with a response), 0 failed, 0 unknown");
    assert_snapshot!(lines[1], @"2pc.history.jsonl: 23 transactions on 12 keys: ✓ serializable; and strict-serializable; 23 calls: 21 succeeded (`true`), 2 failed (`false`), 0 unknown");
}

/// The beginning of a trace of each algorithm: its configuration, and its steps.
#[test]
#[ignore = "slow"]
fn traces_of_version_0_1_are_read() {
    let dir = files("stored-trace");
    for name in ["raft", "paxos", "multipaxos", "2pc", "3pc", "paxos-commit", "chain", "craq", "chain-raft"] {
        let file = format!("{name}.trace.jsonl");
        let shrunk = prints(&dir, &format!("shrink {file}"), 0);
        assert_eq!(shrunk, "nothing is violated: there is nothing to shrink\n", "{file}");
    }
}
