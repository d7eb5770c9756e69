//! The files that earlier releases wrote stay readable, with the same results.
//!
//! Those of 0.1.0 are in `tests/stored`, and those of 0.1.3 in its subfolder. No file there may change.
use std::path::{Path, PathBuf};

use insta::assert_snapshot;
use serde_json::{Value, json};
use synod_tests_child::lines_labelled;

use crate::{
    copy, exits, film_data, folder, gunzipped, has, json_of, names_in, own, prints, read_file, stderr,
    write_file,
};

/// Returns a folder of this test's own, with the files of 0.1.0.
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
fn a_replay_that_does_not_reproduce_its_file_is_no_pass() {
    let dir = files("stored-not-reproduced");
    let text = read_file(&dir, "3pc-seed-2.replay.jsonl");
    let lines = Vec::from_iter(text.split_inclusive('\n'));
    for (edited, why) in [
        (text.replace("Prepare", "Prepar"), "action 2 cannot happen"),
        ([lines[0], lines[7]].concat(), "the file has no action"),
    ] {
        write_file(&dir, "edited", edited);
        has(&prints(&dir, "replay edited --edited", 3), &format!("? not reproduced: {why}"));
        assert_eq!(json_of(&exits(&dir, "replay edited --edited --json", 3))["verdict"], "inconclusive");
        exits(&dir, "shrink edited --edited", 3);
    }

    // Each action of this edit happens.
    write_file(&dir, "edited", [&lines[..6], &lines[7..]].concat().concat());
    exits(&dir, "replay edited --edited", 0);
    let stopped = exits(&dir, "replay 3pc-seed-2.replay.jsonl --until 1 --json", 0);
    assert_eq!(json_of(&stopped)["verdict"], "stopped");

    // A timed run without its deviations is another run.
    let timed = read_file(&own("tests/stored/0.1.3"), "timed.replay.jsonl");
    let lines = Vec::from_iter(timed.split_inclusive('\n'));
    write_file(&dir, "timed", [lines[0], lines[lines.len() - 1]].concat());
    has(&prints(&dir, "replay timed --edited", 3), "? not reproduced: the recorded run violated");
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
    assert_snapshot!(lines[1], @"2pc.history.jsonl: 23 transactions on 12 keys: ✓ strict-serializable; 23 calls: 21 succeeded (`true`), 2 failed (`false`), 0 unknown");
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

/// Returns a folder of this test's own, with the unpacked files of 0.1.3.
fn files_of_0_1_3(test: &str) -> PathBuf {
    let dir = folder(test);
    copy(&own("tests/stored/0.1.3"), &dir);
    for name in names_in(&dir) {
        if let Some(unpacked) = name.strip_suffix(".gz") {
            write_file(&dir, unpacked, gunzipped(&dir.join(&name)));
        }
    }
    dir
}

/// Replays a file, and returns the report. The file has a digest of each step, and all must match.
#[track_caller]
fn replayed(dir: &Path, file: &str, code: i32) -> Value {
    let output = exits(dir, &format!("replay {file} --json"), code);
    let report = json_of(&output);
    let log = stderr(&output);
    assert!(report["differs_at_step"].is_null() && !log.contains("warning"), "{file}: {log}");
    report
}

/// Makes the timeline of a trace. It gets a replay file only if the configuration in the header gives the
/// recorded steps again.
#[track_caller]
fn assert_is_repeated(dir: &Path, name: &str) {
    exits(dir, &format!("trace {name}.trace.jsonl --html {name}.html"), 0);
    assert!(
        synod_film::origin_in(&read_file(dir, format!("{name}.html"))).is_some(),
        "{name} is another run"
    );
}

fn header(text: &str) -> Value {
    text.lines().next().expect("it has a line").parse().expect("it is JSON")
}

#[test]
fn timed_counterexamples_end_as_they_did() {
    let dir = files_of_0_1_3("stored-timed");
    for (file, steps) in [("timed.replay.jsonl", 134), ("liveness.replay.jsonl", 1)] {
        let report = replayed(&dir, file, 1);
        assert_eq!(report["violation"], header(&read_file(&dir, file))["violation"]);
        assert_eq!((&report["as_told"], &report["steps"]), (&json!(true), &json!(steps)));
    }
    // This note needs the healed nodes, which the file has only in the message of its violation.
    has(&prints(&dir, "replay liveness.replay.jsonl", 1), "the liveness phase cuts off n2");
}

/// The message names a line of the source, which may have moved.
#[test]
fn a_counterexample_of_a_panic_keeps_its_cause() {
    // A Byzantine node's message made Raft panic in this run. Today's Raft reports that message.
    let dir = files_of_0_1_3("stored-panic");
    let report = json_of(&exits(&dir, "replay panic.replay.jsonl --json", 1));
    assert_eq!(report["violation"]["property"], "Leader Completeness");
    let replayed = prints(&dir, "replay panic.replay.jsonl", 1);
    has(&replayed, "✗ seed 2: n3 panicked: Leader Completeness");
    has(&replayed, "✗ Leader Completeness: n2 leads term 2, and would replace an entry that n3 has");
}

#[test]
fn the_failures_of_a_sweep_keep_their_causes_and_groups() {
    let dir = files_of_0_1_3("stored-failures");
    let merged = prints(&dir, "sweep --merge failures.sweep.json", 1);
    assert_snapshot!(lines_labelled(&merged, "✗"), @"
    ✗ seed 2: n3 panicked: Leader Completeness: committed entries are never cut; n3 at 2.152s, handling Append t10: 6 = no-op of t4 from n4 (raft/src/replication.rs:227)
    ✗ seed 5: Election Safety violated: n2 and n5 were both elected in term 1
    ✗ seed 6: Leader Completeness violated: n2 was elected in term 11 without entry 18, committed in term 10
    ✗ seed 7: Leader Completeness violated: n2 was elected in term 13 without entry 13, committed in term 12
    ✗ seed 11: n5 panicked: Leader Completeness: committed entries are never cut; n5 at 2.008s, handling Append t5: 4 = no-op of t5 from n1 (raft/src/replication.rs:227)
    ");
    assert_snapshot!(lines_labelled(&merged, "failures"), @"
    failures             2 × An assertion of the node at raft/src/replication.rs:227, first in seed 2
    failures             1 × Election Safety, first in seed 5
    failures             2 × Leader Completeness, first in seed 6
    ");
}

/// A header has these settings as texts under `load`. Most of them change the steps of the run. The others,
/// such as `max_steps`, show only when the header is written again.
#[test]
fn the_settings_under_load_give_the_same_run_and_are_written_again() {
    let dir = files_of_0_1_3("stored-settings");
    let mut runs = vec![("settings.replay.jsonl", 695, 0), ("liveness.replay.jsonl", 1, 1)];
    if cfg!(feature = "algorithms") {
        runs.push(("calls.replay.jsonl", 2187, 0));
    }

    for (file, steps, code) in runs {
        assert_eq!(replayed(&dir, &format!("{file} --html again.html"), code)["steps"], steps, "{file}");
        let again = synod_film::origin_in(&read_file(&dir, "again.html")).expect("it has its replay file");
        assert_eq!(header(&again)["timed"], header(&read_file(&dir, file))["timed"], "{file}");
    }
}

/// These traces are cut to their headers, from which `shrink` repeats the runs. Each run fails only because
/// of a setting under `load`.
#[test]
fn the_requirements_in_the_header_of_a_trace_take_effect() {
    let dir = files_of_0_1_3("stored-requirements");
    let headlines = ["max-outage", "stable-leader"]
        .map(|name| lines_labelled(&prints(&dir, &format!("shrink {name}.trace.jsonl"), 1), "✗"));
    assert_snapshot!(headlines.join("\n"), @"
    ✗ seed 3: Availability violated: no call succeeded for 0.109 s from 0.894s, and require.max_outage is 100ms
    ✗ seed 3: Stable Leader violated: n2 stopped leading at 0.868s
    ");
}

/// The earliest traces have only the text of a fault, and later ones also its event.
#[test]
fn the_faults_of_a_trace_are_read_with_or_without_their_events() {
    let dir = files_of_0_1_3("stored-faults");
    let trace = read_file(&dir, "faults.trace.jsonl");
    let listing = prints(&dir, "trace faults.trace.jsonl", 0);
    let mut without_events = String::new();
    let mut faults = 0;
    for line in trace.lines() {
        let Some((start, _)) = line.split_once(r#","fault_event":"#) else {
            without_events += &format!("{line}\n");
            continue;
        };
        without_events += &format!("{start}}}\n");

        let step = header(line);
        let row = listing.lines().find(|row| row.trim_start().starts_with(&format!("{} ", step["number"])));
        has(row.expect("the step is listed"), step["what"]["fault"]["what"].as_str().expect("it is a text"));
        faults += 1;
    }
    assert_eq!(faults, 57);

    write_file(&dir, "texts.trace.jsonl", without_events);
    assert_eq!(prints(&dir, "trace texts.trace.jsonl", 0), listing);
    assert_is_repeated(&dir, "faults");
    exits(&dir, "trace texts.trace.jsonl --html texts.html", 0);
    let [with, without] = ["faults.html", "texts.html"].map(|page| {
        let mut data: Value = film_data(&read_file(&dir, page)).parse().expect("it is JSON");
        // Only a run that is repeated has verdicts, and names the faults outside its fault model.
        data[0]["held"].take();
        data[0]["beyond"].take();
        data
    });
    assert!(with == without, "the timelines differ");
}

/// The sample lacks the viewer's script and styles, which hold no data.
#[test]
fn a_timeline_repeats_its_run() {
    let dir = files_of_0_1_3("stored-timeline");
    let origin = synod_film::origin_in(&read_file(&dir, "timeline.html")).expect("it has its replay file");
    write_file(&dir, "origin.jsonl", origin);
    assert_eq!(replayed(&dir, "origin.jsonl", 0)["steps"], 311);
}

#[test]
#[cfg(feature = "algorithms")]
fn a_lesson_has_the_outcomes_that_it_expects() {
    let checked = prints(&files_of_0_1_3("stored-lesson"), "learn --check lesson.toml", 0);
    assert_eq!(checked.lines().filter(|line| line.starts_with("  ✓ ")).count(), 17, "{checked}");
}

/// The messages of Raft have the bits of its leases in their rounds.
#[test]
#[cfg(feature = "spec")]
#[ignore = "slow"]
fn whole_traces_of_0_1_3_are_read_and_conform() {
    let dir = files_of_0_1_3("stored-whole");
    let mut verdicts = String::new();
    for (name, steps, leased_reads) in [("multipaxos-settings", 2767, 0), ("raft-leases", 3092, 17)] {
        let listing = prints(&dir, &format!("trace {name}.trace.jsonl"), 0);
        assert_eq!(
            (listing.lines().count(), listing.matches("read by lease").count()),
            (steps, leased_reads)
        );
        has(&listing, "liveness phase: n1 n3 n5 healed, n2 n4 cut off");
        assert_is_repeated(&dir, name);
        verdicts += &prints(&dir, &format!("conform {name}.trace.jsonl"), 0);
    }
    assert_snapshot!(verdicts, @"
    accepted: 1311 actions of 5 nodes are a behaviour of paxos/MultiPaxos.tla
    accepted: 1602 actions of 5 nodes are a behaviour of raft/FullRaft.tla
    ");
}
