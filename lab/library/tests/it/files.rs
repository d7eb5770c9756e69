//! A failure of a hosted library is shrunk, kept, drawn and replayed, and a run has spans.
//!
//! The library is a toy Paxos, and with `DecidesAlone` each node applies proposals without consensus. `sweep_seeds(cluster, n)` runs `n`
//! seeds, and saves a failure in `failure_folder()` as a replay file (`.jsonl`) and an HTML timeline, the film. Spans are
//! OpenTelemetry's.
use std::fs;

use insta::assert_snapshot;
use synod_lab_core::{record::RecordOptions, simulator::Config};
use synod_telemetry::trace_file::Header;
use synod_tests_child::labelled;

use crate::{
    failure_folder,
    logs::{self, Bug},
    sweep_seeds,
};

#[test]
fn a_failure_is_shrunk_kept_filmed_and_replayed() {
    let buggy = logs::cluster(Bug::DecidesAlone);
    let report = sweep_seeds(buggy.clone(), 10).unwrap_err();
    assert_snapshot!(labelled(&report, "2").lines().next().expect("it has two actions"), @"2 actions, shrunk from 11, in a cluster of 3; messages that are not shown never arrive");
    assert!(report.contains("settings: batch_inputs="), "{report}");

    let file = |ending| {
        let mut paths = fs::read_dir(failure_folder()).unwrap().map(|file| file.unwrap().path());
        fs::read_to_string(paths.find(|path| path.extension().unwrap() == ending).unwrap()).unwrap()
    };
    assert!(file("html").contains("<html"));
    assert_snapshot!(buggy.replay(&file("jsonl")).unwrap_err(), @"Agreement violated: up to entry 1, n2 has executed different calls than n1 did");
    assert_eq!(logs::cluster(Bug::None).replay(&file("jsonl")), Ok(()));
    let lacking = buggy.clone().setting("newer", [1]).replay(&file("jsonl")).unwrap_err();
    assert_snapshot!(lacking, @r#"line 1 is invalid: paxos has a setting "newer", which is missing here"#);

    let again = buggy.keeping_failures_in(failure_folder()).try_sweep(500..501).unwrap_err();
    // The kept failure comes first, and is not shrunk again.
    assert_snapshot!(labelled(&again, "2").lines().next().expect("it has two actions"), @"2 actions, in a cluster of 3; messages that are not shown never arrive");
    assert!(again.contains("this is a replay") && !report.contains("this is a replay"), "{again}");
}

#[test]
fn a_run_has_spans_with_the_names_of_the_library() {
    let entry = logs::cluster(Bug::None).entry();
    let config = Config { nodes: 3, operations: 5, ..Config::new(1) };
    let node = (entry.subject.node)(&config);
    // The seed is 1, and there are 3 nodes.
    let header = Header::new("library", 1, 3, serde_json::Value::Null);
    let wanted = RecordOptions { trace: None, spans: true, limit: None, is_violated: false };
    let spans = format!("{:?}", (entry.record)(&config, &node, &header, wanted).unwrap().spans.unwrap());
    assert!(spans.contains("paxos-n2") && spans.contains("Prepare"), "{spans}");
}
