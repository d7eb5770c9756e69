//! The follow-up commands that a sweep and a run print all work.
use insta::assert_snapshot;
use synod_lab::{ALGORITHMS, Counterexample, counterexample::Schedule, node_knobs};
use synod_protocol::Violation;
use synod_simulator::Config;
use synod_tests_child::{Program, lines_labelled};

use crate::{exits, folder, has, prints, read_file, stderr, stdout};

/// Three-phase commit is not made for partitions: the sweep says which seed fails before it shrinks, and
/// every command that it prints works.
#[test]
#[ignore = "slow"]
#[cfg(unix)]
fn what_is_printed_can_be_typed() {
    let dir = folder("typed");
    let output = exits(&dir, "sweep 3pc --seeds 6..7 --faults all --out o", 1);
    has(&stderr(&output), " violated\nseed 6: shrinking its counterexample");
    assert!(dir.join("o/sweep.json").exists() && dir.join("o/3pc-seed-6.rs").exists());
    let bin =
        std::path::Path::new(env!("CARGO_BIN_EXE_synod")).parent().expect("a folder").display().to_string();
    let path = format!("{bin}:{}", std::env::var("PATH").unwrap_or_default());
    let type_in = |command: &str| Program::shell(command).current_dir(&dir).env("PATH", &path).output();
    let text = stdout(&output);
    let printed: Vec<&str> =
        text.lines().filter_map(|line| line.find("synod ").map(|index| &line[index..])).collect();
    assert_eq!(printed.len(), 3, "{text}");
    for command in &printed {
        let output = type_in(command);
        // Up to a step before the end, nothing is violated.
        let expected_codes = if command.contains("--until") { [Some(0), Some(1)] } else { [Some(1); 2] };
        assert!(
            expected_codes.contains(&output.status.code()),
            "{command}: {}{}",
            stdout(&output),
            stderr(&output)
        );
    }
    let test = read_file(&dir, "o/3pc-seed-6.rs");
    assert!(test.contains(&format!("Found by `{}`", printed[0])), "{}", &test[..400]);
}

/// No cluster answers within a millisecond. This failure depends on timing, so it shrinks to a timed run and
/// not to a list of actions.
#[test]
fn a_run_that_needs_its_times_is_shrunk_from_its_trace() {
    let dir = folder("from-a-trace");
    let failing = "run raft --seed 4 --ops 20 --sim-time 1s --faults none --set liveness.within=1ms --set liveness.promise=under-load --out o";
    assert_snapshot!(lines_labelled(&prints(&dir, failing, 1), "shorter"), @"shorter      synod shrink o/trace.jsonl");
    has(&prints(&dir, "shrink o/trace.jsonl", 1), "fails in a timed run");
}

/// The name `2pc` begins with a digit, so the generated regression test needs a prefix to be a Rust
/// identifier.
#[test]
fn a_test_has_a_name_that_rust_takes() {
    let two_phase = ALGORITHMS.iter().find(|entry| entry.name() == "2pc").expect("it is registered");
    let found = Counterexample {
        seed: Some(6),
        nodes: 3,
        node: serde_json::Value::Null,
        violation: Violation::new("AC1: Agreement", "two decisions"),
        course: Schedule::Actions(Vec::new()),
    };
    let text = found.rust_test(&two_phase.subject, None);
    has(&text, "\nfn in_2pc_ac1__agreement_seed_6() {");
}

/// A sweep lists the random node settings of a failing seed (`listed`). Applying those lines as `--set` does
/// (`defaults_with_overrides`) gives the same settings.
#[test]
fn the_settings_of_nodes_are_listed_as_they_can_be_typed() {
    let mut all = String::new();
    for subject in ALGORITHMS.iter().map(|entry| &entry.subject) {
        for config in (0..20).map(|seed| Config { nodes: 5, ..Config::new(seed) }) {
            let drawn = (subject.random_node_settings)(&config);
            let list = node_knobs::listed(&drawn);
            let lines = list.lines().filter_map(|line| line.split_once(" = "));
            let set: Vec<_> = lines.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
            assert_eq!(
                node_knobs::defaults_with_overrides(subject, &config, &set),
                Ok(drawn),
                "{}:\n{list}",
                subject.name
            );
            all += &list;
        }
    }
    // Times as people write them, also in a setting that is null unless it is drawn.
    has(&all, "node.election_timeout = 150ms..300ms\n");
    has(&all, "node.lease = {\"drift\":\"");
}
