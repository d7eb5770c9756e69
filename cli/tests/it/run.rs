//! What a run prints and writes.
use std::{fs, mem::discriminant, path::Path};

use insta::assert_snapshot;
use serde_json::Value;
use synod_film::Film;
use synod_lab::{
    causality::{Causality, Unordered},
    raft::RaftNode,
};
use synod_linearizability::History;
use synod_protocol::StepKind;
use synod_protocol::{
    NodeId,
    fault::{Fault, FaultEvent, InjectedFault},
};
use synod_telemetry::trace_file::{Reader, TraceFileError};

use crate::{
    SHORT, again, exits, folder, has, has_all, json_of, names_in, prints, read_file, report, stderr,
    stderr_of, stdout, synod, without_numbers, write_file,
};

#[test]
fn plain_synod_says_what_to_try() {
    let text = prints(&folder("plain"), "", 0);
    has(&text, "synod run raft");
    assert!((8..=13).contains(&text.lines().count()), "{text}");
}

#[test]
fn help_has_examples_and_exit_codes() {
    let text = stdout(&synod(&folder("help"), "run --help"));
    has_all(&text, &["Examples:", "--otlp http://127.0.0.1:4317", "Exit codes:", "one-way"]);
}

#[test]
#[ignore = "slow"]
fn a_run_is_summarised_and_checked() {
    let dir = folder("told");
    let output = exits(&dir, SHORT, 0);
    assert!(output.stderr.is_empty(), "{}", stderr(&output));
    let text = stdout(&output);
    assert_snapshot!(text.lines().next().expect("it has a headline"), @"raft, seed 7: 5 nodes, 8 clients, all faults");
    has_all(
        &text,
        &["leads term", "the end", "elections ", "✓ invariants", "✓ liveness", "✓ linearizability"],
    );
    assert!(!text.contains('\u{1b}'), "no colours but on a terminal");
    // Files with their sizes, and what to type next.
    let is_file = |line: &&str| line.contains("synod-out/raft-seed-7/") && line.ends_with("B)");
    let named: Vec<&str> = text.lines().filter(is_file).collect();
    assert_eq!(named.len(), 4, "{text}");
    for line in named {
        let file = line.split_whitespace().find(|word| word.starts_with("synod-out")).expect("a name");
        assert!(fs::metadata(dir.join(file)).expect("it is there").len() > 0, "{file}");
    }
    assert_eq!(again(&text), SHORT);
    assert!(text.ends_with(&format!("more detail  synod {SHORT} --verbose\nverdict      holds\n")), "{text}");
    // Only --verbose prints all settings, counts and the hash.
    let details = ["network.loss = ", "client.think = ", "messages     ", "operations   ", "trace hash "];
    assert!(details.iter().all(|detail| !text.contains(detail)), "{text}");
    let verbose = stdout(&synod(&dir, &format!("{SHORT} --verbose")));
    assert!(details.iter().all(|detail| verbose.contains(detail)), "{verbose}");
}

/// The program spends no time on files that were not requested.
#[test]
#[ignore = "slow"]
fn the_files_that_were_asked_for_are_written() {
    let dir = folder("kinds");
    for (kinds, names) in [
        ("none", &[][..]),
        ("history", &["history.jsonl"]),
        ("otlp", &["trace.otlp.jsonl"]),
        ("trace,jaeger", &["trace.jaeger.json", "trace.jsonl"]),
        ("all", &["history.jsonl", "trace.jaeger.json", "trace.jsonl", "trace.otlp.jsonl"]),
    ] {
        exits(&dir, &format!("{SHORT} --files {kinds} --out {kinds}"), 0);
        assert_eq!(names_in(&dir.join(kinds)), names, "--files {kinds}");
    }
    assert_snapshot!(stderr_of(&dir, &format!("{SHORT} --files traces"), 2), @r#"
    error: invalid value 'traces' for '--files <LIST>': unknown file kind "traces": write trace,history,otlp,jaeger, or some of them, or none

    For more information, try '--help'.
    "#);
}

#[test]
#[ignore = "slow"]
fn a_random_seed_is_printed_and_makes_the_same_run() {
    let dir = folder("random");
    let document = report(&dir, "run raft --ops 30 --sim-time 1s --out a");
    let seed = document["seed"].as_u64().expect("a seed");
    let again = report(&dir, &format!("run raft --ops 30 --sim-time 1s --out b --seed {seed}"));
    assert_eq!(document["trace_hash"], again["trace_hash"]);
    let command = document["command"].as_str().expect("a command").to_owned();
    has_all(&command, &[&format!("--seed {seed}"), "--ops 30"]);
}

/// Every file, byte for byte, in two processes; and another seed is another run.
#[test]
#[ignore = "slow"]
fn the_same_seed_gives_the_same_bytes() {
    let dir = folder("bytes");
    for out in ["a", "b"] {
        synod(&dir, &format!("{SHORT} --out {out}"));
    }
    for file in ["trace.jsonl", "history.jsonl", "trace.otlp.jsonl", "trace.jaeger.json"] {
        let bytes = |out: &str| fs::read(dir.join(out).join(file)).expect("it was written");
        assert!(bytes("a") == bytes("b"), "{file} differs");
    }
    synod(&dir, &format!("{SHORT} --out c --seed 8").replacen("--seed 7 ", "", 1));
    assert!(read_file(&dir, "a/trace.jsonl") != read_file(&dir, "c/trace.jsonl"));
}

/// The counts in the written files match those of the JSON report.
#[test]
#[ignore = "slow"]
fn the_report_is_one_document_and_the_files_can_be_read_back() {
    let dir = folder("files");
    let document = json_of(&synod(&dir, &format!("{SHORT} --json --out o")));
    for key in [
        "seed",
        "trace_hash",
        "verdict",
        "messages",
        "operations",
        "elections",
        "verdicts",
        "config",
        "files",
    ] {
        assert!(!document[key].is_null(), "{key}");
    }
    assert_eq!(document["verdict"], "holds");
    let messages = |key: &str| document["messages"][key].as_u64().expect("a count");
    assert_eq!(
        messages("sent") + messages("duplicated"),
        messages("delivered") + messages("dropped") + messages("in_flight")
    );
    assert!(document["elections"]["won"].as_u64() >= Some(1));

    let read = |file: &str| fs::read(dir.join("o").join(file)).expect("it was written");
    let trace = read("trace.jsonl");
    let reader = Reader::new(&trace[..]).expect("a header");
    assert_eq!((reader.header().algorithm.as_str(), reader.header().seed), ("raft", 7));
    let steps: Vec<_> = reader.steps::<RaftNode>().collect::<Result<_, _>>().expect("steps");
    let count = |pick: &dyn Fn(&StepKind<'_, RaftNode>) -> bool| {
        steps.iter().filter(|step| pick(&step.what)).count() as u64
    };
    let sent = count(&|what| matches!(what, StepKind::Sent { .. } | StepKind::Called { .. }));
    assert_eq!(document["messages"]["sent"].as_u64(), Some(sent));
    assert_eq!(
        document["messages"]["dropped"].as_u64(),
        Some(count(&|what| matches!(what, StepKind::Dropped { .. })))
    );
    assert_eq!(document["counts"]["steps"].as_u64(), Some(steps.len() as u64));
    let history = History::read_jsonl(&read("history.jsonl")[..]).expect("a history");
    let answered = history.operations().filter(|operation| operation.returned.is_some()).count();
    assert_eq!(document["operations"]["ok"].as_u64(), Some(answered as u64));
    read_file(&dir, "o/trace.jaeger.json");
    for line in read_file(&dir, "o/trace.otlp.jsonl").lines() {
        serde_json::from_str::<Value>(line).expect("JSON");
    }
    assert!(fs::read_dir(dir.join("o")).expect("a folder").count() == 4, "nothing half-written is left");
}

/// The files of a long run keep only excerpts, say so, and work like any others.
#[test]
#[ignore = "slow"]
fn a_long_run_is_written_in_stretches() {
    let dir = folder("long");
    let long = "run raft --seed 7 --ops 1000 --sim-time 20s";
    let text = stdout(&synod(&dir, &format!("{long} --out o")));
    assert_snapshot!(without_numbers(text.lines().find(|line| line.contains("--whole")).expect("the flag is named")), @"             they have # of # steps, around the main events; --whole keeps all");
    let bytes = |file: &str| fs::metadata(dir.join(file)).expect("it was written").len();
    assert!(bytes("o/trace.jsonl") < 4_000_000, "{}", bytes("o/trace.jsonl"));
    let all = ["trace.jsonl", "history.jsonl", "trace.otlp.jsonl", "trace.jaeger.json"];
    let all: u64 = all.iter().map(|file| bytes(&format!("o/{file}"))).sum();
    assert!(all < 12_000_000, "{all}");

    let trace = fs::read(dir.join("o/trace.jsonl")).expect("it was written");
    let steps: Vec<_> = Reader::new(&trace[..]).expect("a header").steps::<RaftNode>().collect();
    let end = steps.last().expect("there are steps").as_ref().expect_err("some were left out");
    assert!(matches!(end, TraceFileError::LeftOut { .. }), "{end}");
    let lines: Vec<Value> =
        trace.split(|byte| *byte == b'\n').filter_map(|line| serde_json::from_slice(line).ok()).collect();
    let left_out: u64 = lines.iter().filter_map(|line| line["left_out"].as_u64()).sum();
    let kept = lines.iter().filter(|line| !line["what"].is_null()).count() as u64;
    let document = json_of(&synod(&dir, &format!("{long} --json --whole --files trace --out w")));
    let count = document["counts"]["steps"].as_u64().expect("a count");
    assert_eq!(kept + left_out, count, "every step is there or counted");
    let whole = read_file(&dir, "w/trace.jsonl");
    assert_eq!(whole.lines().count() as u64, count + 1);

    assert_roles_match_after_gaps(&String::from_utf8_lossy(&trace), &whole);

    // A timeline and a picture of it say what they lack, on the terminal, too.
    let mut notes = Vec::new();
    for (option, name) in [("--html", "film.html"), ("--svg", "picture.svg")] {
        let printed = stdout(&synod(&dir, &format!("trace o/trace.jsonl {option} {name}")));
        let (_, left_out) = printed.split_once(&format!("wrote {name}\n  ")).expect("it was written");
        notes.push(without_numbers(left_out));
        let drawn = read_file(&dir, name);
        assert!(option == "--html" || drawn.contains(left_out.trim_end()), "{printed}");
    }
    assert_snapshot!(notes.concat(), @"
    # of # steps are left out: `synod run --whole` records all
    # of # steps are left out: `synod trace TRACE --svg FILE --steps FIRST LAST` draws others, and `synod run --whole` records all
    ");
    // A user who chooses steps knows that there are others, so the program does not mention them.
    let printed = stdout(&synod(&dir, "trace o/trace.jsonl --svg chosen.svg --steps 10 30"));
    assert_eq!(printed, "wrote chosen.svg\n");

    assert_snapshot!(stdout(&synod(&dir, "shrink o/trace.jsonl")), @"nothing is violated: there is nothing to shrink");
    assert_causal_order_matches(&dir, &trace, whole.as_bytes());
}

/// The leader and the crashed nodes are known after omitted steps. At every fifth gap, both traces are
/// truncated and compared.
fn assert_roles_match_after_gaps(excerpts: &str, whole: &str) {
    let roles = |trace: &[&str]| Film::read(trace.concat().as_bytes()).expect("a trace").roles();
    let whole: Vec<&str> = whole.split_inclusive('\n').collect();
    let lines: Vec<&str> = excerpts.split_inclusive('\n').collect();
    let mut steps = 0;
    let mut gaps = 0;
    for (index, line) in lines.iter().enumerate().skip(1) {
        let line: Value = serde_json::from_str(line).expect("JSON");
        let Some(left_out) = line["left_out"].as_u64() else {
            steps += 1;
            continue;
        };
        steps += left_out as usize;
        gaps += 1;
        if gaps % 5 == 1 {
            assert_eq!(roles(&lines[..=index]), roles(&whole[..=steps]), "after {steps} steps");
        }
    }
    assert!(gaps > 5, "{gaps} gaps");
}

/// A trace that lacks steps gives the same order of two steps as the whole trace, or says that it cannot know
/// the order.
fn assert_causal_order_matches(dir: &Path, excerpts: &[u8], whole: &[u8]) {
    let read =
        |mut trace: &[u8]| Causality::read(Reader::new(&mut trace as _).expect("a header")).expect("steps");
    let part = read(excerpts);
    let all = read(whole);
    let numbers: Vec<usize> = part.events().iter().map(|event| event.number).collect();
    let gap =
        (0..).zip(&numbers).position(|(expected, number)| expected != *number).expect("some were left out");
    let mut known = 0;
    let mut unknown = 0;
    let spread = |parts: usize| numbers.iter().copied().step_by(numbers.len() / parts);
    let around_gaps = numbers.windows(2).filter(|pair| pair[1] - pair[0] > 1).map(|pair| (pair[0], pair[1]));
    for (a, b) in spread(8).flat_map(|a| spread(7).map(move |b| (a, b))).chain(around_gaps) {
        let truth = all.order(a, b).expect("nothing is missing");
        match part.order(a, b) {
            Ok(order) => {
                assert_eq!(discriminant(&order), discriminant(&truth), "{a} {b}: {order:?}, {truth:?}");
                known += 1;
            }
            Err(why) => {
                assert_eq!(why, Unordered::Gap);
                unknown += 1;
            }
        }
    }
    assert!(known > 10 && unknown > 0, "{known} known, {unknown} unknown");
    assert_eq!(part.order(12, gap - 1), all.order(12, gap - 1), "both are before the first gap");

    exits(dir, "trace o/trace.jsonl --before 12 45", 0);
    let error = stderr_of(dir, &format!("trace o/trace.jsonl --before 12 {gap}"), 2);
    has(&error, "`synod run raft --seed 7 --whole`");
    assert_snapshot!(without_numbers(&error), @"error: o/trace.jsonl: step # is not in it: # of # steps were left out of this trace of a long run. To have them all, record it again with --whole, and the other options that it had: `synod run raft --seed # --whole`");
    assert_snapshot!(without_numbers(&stderr_of(dir, "trace o/trace.jsonl --to shiviz", 2)), @"error: o/trace.jsonl: vector clocks need every step: # of # steps were left out of this trace of a long run. To have them all, record it again with --whole, and the other options that it had: `synod run raft --seed # --whole`");
    let listed = stdout(&synod(dir, "trace o/trace.jsonl"));
    assert_snapshot!(without_numbers(listed.lines().find(|line| line.contains("--whole")).expect("a gap is marked").trim()), @"… # steps left out; `synod run --whole` keeps them");
}

/// The example scenario injects the faults that it describes, and the printed command repeats the run.
#[test]
#[ignore = "slow"]
fn a_scenario_is_followed() {
    let dir = folder("scenario");
    let example = concat!(env!("CARGO_MANIFEST_DIR"), "/../scenarios/leader-hunt.toml");
    fs::copy(example, dir.join("hunt.toml")).expect("the example can be copied");
    let line = "run raft --seed 7 --ops 1000 --sim-time 20s --scenario hunt.toml --verbose --files none";
    let text = prints(&dir, line, 0);
    let crash_of_all = InjectedFault::new(Fault::Crash, &[1, 2, 3, 4, 5].map(NodeId));
    has_all(&text, &[&FaultEvent::AllEnded.to_string(), &crash_of_all.to_string()]);
    has_all(&text, &["scenario = \"leader hunt\", 3 rules", "network.loss = 0.02"]);
    let endless = synod(&dir, "run raft --seed 7 --sim-time 2s --scenario hunt.toml --verbose --files none");
    has(&stdout(&endless), "  operations = no limit");
    let command = again(&text);
    assert!(!command.contains("--faults"), "{command}");
    assert_snapshot!(command, @"run raft --seed 7 --scenario hunt.toml --ops 1000 --sim-time 20s");
    let once_more = stdout(&synod(&dir, &format!("{command} --verbose --files none")));
    let hash = |text: &str| text.lines().find(|line| line.starts_with("trace hash")).map(ToOwned::to_owned);
    assert!(hash(&text).is_some() && hash(&text) == hash(&once_more));
}

#[test]
#[ignore = "slow"]
fn the_scenario_in_the_docs_is_one() {
    let dir = folder("scenario-docs");
    let docs =
        fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/scenarios.md")).expect("docs");
    let text = docs.split("```toml\n").nth(1).and_then(|rest| rest.split("```").next()).expect("an example");
    write_file(&dir, "docs.toml", text);
    exits(&dir, "run raft --seed 1 --ops 100 --sim-time 15s --scenario docs.toml --files none", 0);
}

#[test]
#[ignore = "slow"]
fn a_swarm_prints_what_it_drew() {
    let line = |seed| format!("run raft --swarm --ops 100 --sim-time 3s --seed {seed} --out o{seed}");
    let runs: Vec<Value> = (1..=6).map(|seed| report(&folder("swarm"), &line(seed))).collect();
    assert!(runs.iter().any(|run| run["config"]["nodes"] != runs[0]["config"]["nodes"]));
    assert!(runs.iter().all(|run| run["command"].as_str().is_some_and(|line| line.contains("--swarm"))));
}

/// A seed of a sweep can be looked at: the run has its cluster, load, faults, and the settings of its nodes.
#[test]
#[ignore = "slow"]
fn a_swarm_is_the_run_that_a_sweep_makes_of_the_seed() {
    let dir = folder("swarm-of-a-sweep");
    for (algorithm, seed) in [("raft", 5), ("multipaxos", 6), ("2pc", 7), ("craq", 8), ("chain-raft", 9)] {
        let run = report(&dir, &format!("run {algorithm} --swarm --seed {seed} --files none"));
        let sweep = report(&dir, &format!("sweep {algorithm} --seeds {seed}..{}", seed + 1));
        assert!(run["trace_hash"].is_string());
        assert_eq!(run["trace_hash"], sweep["tally"]["hashes"], "{algorithm}, seed {seed}");
    }
}

#[test]
#[ignore = "slow"]
fn what_was_reached_is_listed_and_what_was_not_is_called_untested() {
    let dir = folder("sometimes");
    let calm = "run raft --faults none --nodes 3 --ops 100 --sim-time 5s --seed 1 --verbose --files none";
    let text = stdout(&synod(&dir, calm));
    has(&text, "untested       never   entry_was_overwritten");
    let all = stdout(&synod(&dir, "run raft --seed 7 --verbose --files none"));
    assert!(all.lines().any(|line| line.starts_with("sometimes ") && line.contains("× ")), "{all}");
}

#[test]
#[ignore = "slow"]
fn a_quiet_cluster_loses_nothing() {
    let line = "run raft --nodes 3 --faults none --ops 100 --sim-time 5s --seed 1";
    let document = report(&folder("quiet"), line);
    assert_eq!(document["messages"]["dropped_why"]["lost"], 0);
    assert_eq!(document["messages"]["duplicated"], 0);
    assert_eq!(document["counts"]["crashes"], 0);
    assert_eq!(document["operations"]["unknown"], 0);
    // The final liveness phase keeps only a quorum connected; if the leader is not in it, there is a second
    // election.
    assert!((1..=2).contains(&document["elections"]["won"].as_u64().expect("a count")));
}

/// People write the names of algorithms in several ways.
#[test]
fn an_algorithm_has_other_names() {
    for name in ["2PC", "two-phase-commit"] {
        let output = synod(&folder("other-name"), &format!("run {name} --seed 1 --ops 20 --files none"));
        assert!(stdout(&output).starts_with("2pc, seed 1"), "{}{}", stdout(&output), stderr(&output));
    }
}

/// Five nodes are the common default, and not Bracha's own.
#[test]
fn the_command_that_repeats_a_run_keeps_a_size_that_is_not_the_algorithms_own() {
    let dir = folder("again-own-size");
    let first = stdout(&synod(&dir, "run bracha --seed 1 --nodes 5 --ops 4 --sim-time 1s --files none"));
    has(&first, "run bracha --seed 1 --nodes 5 --ops 4 --sim-time 1s\n");
}
