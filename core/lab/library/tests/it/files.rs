//! Tests the files that a sweep of a third-party library writes: the replay file and timeline of a failure,
//! and the spans of a run.
//!
//! The library is a toy Paxos. With the bug `DecidesAlone`, each node applies proposals without consensus.
use std::{fs, sync::LazyLock};

use insta::assert_snapshot;
use synod_lab_core::{Counterexample, Entry, record::RecordOptions, simulator::Config};
use synod_telemetry::trace_file::Header;
use synod_tests_child::lines_labelled;

use crate::{
    failure_folder,
    logs::{self, Bug},
    sweep_seeds,
};

/// A process may register only one library.
static ENTRY: LazyLock<Entry> = LazyLock::new(|| crate::cluster().entry());

/// Returns the line of a report that introduces a counterexample of two actions, and so begins with the word
/// `2`.
fn two_actions_line(report: &str) -> String {
    lines_labelled(report, "2").lines().next().expect("it has two actions").to_owned()
}

#[test]
fn a_failure_is_shrunk_kept_filmed_and_replayed() {
    let buggy = logs::cluster(Bug::DecidesAlone);
    let report = sweep_seeds(buggy.clone(), 10).unwrap_err();
    assert_snapshot!(two_actions_line(&report), @"2 actions, shrunk from 11, in a cluster of 3; messages that are not shown never arrive");
    assert!(report.contains("settings: batch_inputs="), "{report}");

    let saved_file = |extension| {
        let mut paths = fs::read_dir(failure_folder()).unwrap().map(|file| file.unwrap().path());
        fs::read_to_string(paths.find(|path| path.extension().unwrap() == extension).unwrap()).unwrap()
    };
    assert!(saved_file("html").contains("<html"));
    assert_snapshot!(buggy.replay(&saved_file("jsonl")).unwrap_err(), @"Agreement violated: up to entry 1, n2 has executed different calls than n1 did");
    assert_eq!(logs::cluster(Bug::None).replay(&saved_file("jsonl")), Ok(()));
    // The test has gained a setting, with 1 as its only value, since the file was saved.
    let error = buggy.clone().setting("newer", [1]).replay(&saved_file("jsonl")).unwrap_err();
    assert_snapshot!(error, @r#"line 1 is invalid: paxos has a setting "newer", which is missing here"#);

    let second_report = buggy.keeping_failures_in(failure_folder()).try_sweep(500..501).unwrap_err();
    // The kept failure comes first, and is not shrunk again.
    assert_snapshot!(two_actions_line(&second_report), @"2 actions, in a cluster of 3; messages that are not shown never arrive");
    assert!(
        second_report.contains("this is a replay") && !report.contains("this is a replay"),
        "{second_report}"
    );
}

#[test]
fn the_generated_regression_test_is_the_one_that_compiles_here() {
    let compiled = include_str!("generated.rs");
    let replay_file = compiled.split("r#\"").nth(1).and_then(|rest| rest.split("\"#").next()).unwrap();
    assert!(logs::cluster(Bug::DecidesAlone).replay(replay_file).is_err(), "the test must find the bug");

    let accepts_edits = false;
    let counterexample = Counterexample::read(&ENTRY.subject, &mut replay_file.as_bytes(), accepts_edits);
    assert_eq!(counterexample.unwrap().rust_test(&ENTRY.subject, None), compiled);
}

#[test]
fn a_run_has_spans_with_the_names_of_the_library() {
    let entry = *ENTRY;
    let seed = 1;
    let config = Config { nodes: 3, operations: 5, ..Config::new(seed) };
    let default_node_settings = entry.subject.default_node_settings;
    let node_settings = default_node_settings(&config);
    let header = Header::new("library", seed, config.nodes, serde_json::Value::Null);
    // The recording has no trace file or size limit, and expects no violation.
    let spans_only = RecordOptions { trace: None, spans: true, limit: None, is_violated: false };
    let spans =
        format!("{:?}", (entry.record)(&config, &node_settings, &header, spans_only).unwrap().spans.unwrap());
    assert!(spans.contains("paxos-n2") && spans.contains("Prepare"), "{spans}");
}
