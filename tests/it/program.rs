//! End-to-end tests of the program with broken algorithms, for the failure reports that Raft never triggers.
//!
//! Each is a variant of Raft. `doomed` has the false invariant that no server leads a third term, and
//! `forgetful` records a read of a value that was never written. The workload of `leaky` depends on a global
//! counter, and that of `restless` on the process id.
use std::{
    fs,
    path::{Path, PathBuf},
    process::Output,
};

use insta::assert_snapshot;
use serde_json::{Value, json};
use synod_lab::{RunDefaults, raft::Raft};
use synod_lab_checks::config;
use synod_simulator::Fault;
use synod_tests_child::{Program, lines_labelled, portable};

/// Returns an empty folder of this test's own.
fn folder(test: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("program-{test}"));
    let _ = fs::remove_dir_all(&path);
    fs::create_dir_all(&path).expect("a folder can be made");
    path
}

/// Runs the program with these arguments in this folder, expects this exit code, and returns stdout and
/// stderr.
fn synod(folder: &Path, line: &str, exit: i32) -> (String, String) {
    let mut command = Program::new(env!("CARGO_BIN_EXE_synod-wrong"));
    let Output { status, stdout, stderr } =
        command.args(line.split_whitespace()).current_dir(folder).output();
    let [stdout, stderr] =
        [stdout, stderr].map(|text| portable(&String::from_utf8(text).expect("it prints text")));
    assert_eq!(status.code(), Some(exit), "{line}\n{stdout}{stderr}");

    // A printed command has the program's path, which is quoted if it has a space.
    let path = portable(&synod_cli_shell::quote_program(env!("CARGO_BIN_EXE_synod-wrong")));
    (stdout.replace(&path, "synod-wrong"), stderr.replace(&path, "synod-wrong"))
}

fn json(folder: &Path, line: &str, exit: i32) -> Value {
    serde_json::from_str(&synod(folder, &format!("{line} --json"), exit).0).expect("one document")
}

#[test]
fn the_program_has_the_algorithms_that_it_was_given() {
    let dir = folder("given");
    let (welcome, _) = synod(&dir, "", 0);
    assert!(welcome.contains("synod-wrong run raft"), "{welcome}");
    let (_, refused) = synod(&dir, "run multipaxos", 2);
    assert_snapshot!(refused, @"
    error: invalid value 'multipaxos' for '<ALGORITHM>'
      [possible values: raft, doomed, forgetful, leaky, restless]

    For more information, try '--help'.
    ");
}

/// Other tests build their configurations with `config`, which must match what `synod run` uses.
#[test]
#[ignore = "slow"]
fn the_runs_of_these_tests_are_those_of_the_program() {
    let document = json(&folder("config"), "run raft --seed 7 --files none", 0);
    assert_eq!(document["config"], json!(config::<Raft>(7, &RunDefaults::default(), &Fault::DEFAULT)));
}

#[test]
#[ignore = "slow"]
fn a_violation_ends_the_run_and_says_how_to_see_it_again() {
    let dir = folder("violated");
    let (text, _) = synod(&dir, "run doomed --seed 7", 1);
    let failure_lines: Vec<&str> = text.lines().skip_while(|line| !line.contains('✗')).collect();
    assert!(failure_lines.len() <= 15, "{text}");
    let failure_lines = failure_lines.join("\n");
    for expected in [
        "✗ invariants       Two terms violated: n",
        "seed 7 violates a property",
        "synod-wrong shrink synod-out/doomed-seed-7/trace.jsonl",
        "synod-wrong run doomed --seed 7 --verbose",
    ] {
        assert!(failure_lines.contains(expected), "{expected:?} is not in\n{failure_lines}");
    }
    let document = json(&dir, "run doomed --seed 7 --files none", 1);
    assert_eq!((&document["verdict"], &document["files"]), (&json!("violated"), &json!([])));
    assert_eq!(document["verdicts"]["invariants"]["holds"], false);
}

/// The run ends without waiting for the final check.
#[test]
fn an_answer_that_no_order_explains_ends_the_run() {
    let dir = folder("forgetful");
    let document = json(&dir, "run forgetful --seed 7 --files none", 1);
    let why = document["verdicts"]["invariants"]["why"].as_str().expect("a reason");
    assert_snapshot!(why, @"Linearizability violated: client 3: get of 1 returned -1, but no valid order gives that result; possible states include null");
    assert_eq!(document["verdicts"]["linearizability"]["holds"], false);
    assert!(document["end_ns"].as_u64() < Some(20_000_000_000), "it goes on until {}", document["end_ns"]);
    let (text, _) = synod(&dir, "run forgetful --seed 7 --files none", 1);
    assert!(text.contains("✗ linearizability"), "{text}");
}

#[test]
fn what_a_check_finds_can_be_replayed() {
    let dir = folder("checked");
    let (text, _) = synod(&dir, "check doomed", 1);
    assert_snapshot!(lines_labelled(&text, "✗"), @"✗ Two terms violated: n1 leads a third one");
    let file = "synod-out/check-doomed/doomed-one-two-terms.replay.jsonl";
    assert!(text.contains(&format!("synod-wrong replay {file}")), "{text}");
    assert_eq!(json(&dir, &format!("replay {file}"), 1)["as_told"], true);
}

/// The first run of a process gets a request that no later one does, so it differs from a repetition with
/// either event queue.
#[test]
#[ignore = "slow"]
fn the_doctor_finds_a_leak() {
    let dir = folder("leaky");
    let document = json(&dir, "doctor --determinism --algorithm leaky --seeds 3..5", 1);
    let diagnosis = &document[0];
    assert_eq!(diagnosis["compared"], 6);
    let mismatches = diagnosis["mismatches"].as_array().expect("a list");
    let ways: Vec<_> = mismatches.iter().map(|it| (it["seed"].as_u64(), it["way"].as_str())).collect();
    let expected = ["a second time in this process", "over the other queue"].map(|way| (Some(3), Some(way)));
    assert_eq!(ways, expected);
    // The leak affects only the first run, so the repetitions that look for the divergence are equal.
    assert!(mismatches.iter().all(|it| it["event"].is_null()), "{mismatches:?}");
    let (text, _) = synod(&dir, "doctor --determinism --algorithm leaky --seeds 3..5", 1);
    assert_snapshot!(text, @"
    ✗ leaky, seed 3: the run differs when repeated a second time in this process
      a further repetition matched, so the difference is intermittent
    ✗ leaky, seed 3: the run differs when repeated over the other queue
      a further repetition matched, so the difference is intermittent
      look for code that depends on a real clock, a random number, an address or the order of a hash map
    ");
}

#[test]
#[ignore = "slow"]
fn the_doctor_finds_what_differs_from_process_to_process_and_the_event_that_shows_it() {
    let (text, _) = synod(&folder("restless"), "doctor --determinism --algorithm restless --seeds 3..4", 1);
    for expected in [
        "seed 3: the run differs when repeated in a fresh process",
        "the runs diverge at event ",
        "first: ",
        "then:  ",
    ] {
        assert!(text.contains(expected), "{expected:?} is not in\n{text}");
    }
    assert_eq!(text.matches("the run differs").count(), 1, "{text}");
}

#[test]
#[ignore = "slow"]
fn a_counterexample_that_was_harmed_is_refused() {
    let dir = folder("harmed");
    synod(&dir, "sweep doomed --seeds 0..40 --jobs 2 --out .", 1);
    let files = fs::read_dir(&dir).expect("a folder").map(|file| file.expect("it can be listed").path());
    let written = files.into_iter().find(|path| path.to_string_lossy().ends_with(".replay.jsonl"));
    let replay_text = fs::read_to_string(written.expect("it was written")).expect("text");
    let lines: Vec<&str> = replay_text.lines().collect();
    let without_end = lines[..lines.len() - 1].join("\n");
    let mut errors = Vec::new();
    for (name, text) in [
        ("version", replay_text.replace("synod.replay/2", "synod.replay/3")),
        ("algorithm", replay_text.replacen("\"doomed\"", "\"raff\"", 1)),
        ("empty", String::new()),
        ("prose", "once upon a time\n".to_owned()),
        ("report", "{\n  \"counterexample\": []\n}\n".to_owned()),
        ("seed", replay_text.replacen("\"seed\":", "\"seed\":1", 1)),
        ("half-header", replay_text[..lines[0].len() / 2].to_owned()),
        ("fewer-fields", replay_text.replacen("\"node_config\"", "\"node\"", 1)),
        ("no-end", without_end),
        ("half-line", replay_text[..replay_text.len() * 2 / 3].to_owned()),
        ("action", replay_text.replacen("{\"fire\"", "{\"explode\"", 1)),
        ("edited", replay_text.replacen("\"node\":1", "\"node\":2", 3)),
        ("fewer", [&lines[..2], &lines[3..]].concat().join("\n")),
        ("after", format!("{replay_text}{}\n", lines[1])),
    ] {
        fs::write(dir.join(name), text).expect("a file");
        let [replay, shrink] = ["replay", "shrink"].map(|verb| synod(&dir, &format!("{verb} {name}"), 2));
        assert_eq!(replay, shrink, "{name}");
        let (stdout, stderr) = replay;
        assert_eq!(stdout, "", "{name}");
        errors.push(stderr);
    }
    assert_snapshot!(errors.concat(), @"
    error: version: the file has the format synod.replay/3, but this program reads synod.replay/2 and synod.replay/1: sweep its seed again
    error: algorithm: it is a run of raff, which this program does not know
    error: empty: line 1 is not the header of a replay file (EOF while parsing a value at line 1 column 0); give a file that `synod sweep` or `synod shrink` wrote
    error: prose: line 1 is not the header of a replay file (expected value at line 1 column 1); give a file that `synod sweep` or `synod shrink` wrote
    error: report: line 1 is not the header of a replay file (it begins some other JSON, such as a report of --json); give a file that `synod sweep` or `synod shrink` wrote
    error: seed: line 1 does not match its checksum. To use it anyway, pass --edited
    error: half-header: the file ends after line 1 without an end marker: it was cut short. Copy it again, or sweep its seed again
    error: fewer-fields: line 1 names the format synod.replay/2 or its predecessor, but does not match it (missing field `node_config` at line 1 column 357): another version of synod wrote it, or it was edited. Sweep its seed again
    error: no-end: the file ends after line 12 without an end marker: it was cut short. Copy it again, or sweep its seed again
    error: half-line: the file ends after line 10 without an end marker: it was cut short. Copy it again, or sweep its seed again
    error: action: line 2 is neither an action of this algorithm nor a deviation of a run (unknown variant `explode`, expected one of `deliver`, `drop`, `fire`, `crash`, `boot`, `request`, `retry`, `wipe`, `choose`, `choose_at_start`); was it edited, or written by another version?
    error: edited: the lines do not match their checksum (11 found, 11 written), so the file was edited. To replay it anyway, pass --edited
    error: fewer: the lines do not match their checksum (10 found, 11 written), so the file was edited. To replay it anyway, pass --edited
    error: after: line 14 follows the end marker; remove it
    ");
    // An edited file is replayed with --edited, and is no pass if an action cannot happen.
    let (text, _) = synod(&dir, "replay edited --edited", 3);
    assert_snapshot!(text.lines().next().expect("it has the recorded verdict"), @"  when this was written: Two terms violated: n1 leads a third one");
    assert!(text.contains("? not reproduced: action "), "{text}");
    // A size that no cluster has is refused.
    let nodes =
        replay_text.split_once("\"nodes\":").and_then(|(_, rest)| rest.split_once(',')).expect("a header").0;
    let mut messages = Vec::new();
    for count in ["0", "4000000000", "9"] {
        let text = replay_text.replacen(&format!("\"nodes\":{nodes}"), &format!("\"nodes\":{count}"), 1);
        fs::write(dir.join("sized"), text).expect("a file");
        let (_, stderr) = synod(&dir, "replay sized --edited", 2);
        messages.push(stderr.to_owned());
    }
    assert_snapshot!(messages.concat(), @"
    error: sized: line 1 is invalid: a cluster must have 1 to 1000 nodes, not 0
    error: sized: line 1 is invalid: a cluster must have 1 to 1000 nodes, not 4000000000
    error: sized: line 1 is invalid: n3 is one of 9 nodes but is missing from this configuration
    ");
}
