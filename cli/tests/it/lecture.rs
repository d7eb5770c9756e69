//! `synod run --lecture`, and continuing from its timeline in the debugger.
use std::fs;

use insta::assert_snapshot;
use synod_lab::ALGORITHMS;
use synod_telemetry::trace_file::Reader;
use synod_tests_child::lines_labelled;

use crate::{again, folder, has, report, stderr, stderr_of, stdout, synod, write_file};

#[test]
#[ignore = "slow"]
fn every_algorithm_has_a_small_lecture_in_which_something_fails() {
    let dir = folder("lectures");
    for name in ALGORITHMS.iter().map(|entry| entry.name()) {
        let output = synod(&dir, &format!("run {name} --lecture --files trace"));
        let text = stdout(&output);
        assert_eq!((output.status.code(), &*stderr(&output)), (Some(0), ""), "{text}");
        let trace = crate::read_file(&dir, format!("synod-out/{name}-seed-1/trace.jsonl"));
        let events = crate::faults::fault_events(&trace);
        // The supervisor's lecture needs no injected fault, because a client's request crashes a process.
        assert!(name == "supervisor" || events.iter().any(|event| event.fault().is_some()), "{text}");
        assert_eq!(again(&text), format!("run {name} --seed 1 --lecture"));
        let film = fs::metadata(dir.join(format!("synod-out/{name}-seed-1/lecture.html")));
        assert!(film.is_ok_and(|film| film.len() < 450_000), "{name} has no small film");
    }
}

#[test]
#[ignore = "slow"]
fn the_summaries_of_the_quorums_show_their_ideas() {
    let dir = folder("lectures-of-quorums");
    let stale =
        "dynamo --seed 1 --ops 400 --faults partition --set node.read_quorum=1 --set node.write_quorum=1 -v";
    for (line, expected) in [
        (
            "abd --lecture",
            &["only n1 has stored it", "finds the unfinished write of c1", "although n1 is down"][..],
        ),
        ("dynamo --lecture", &["the homes of x are", "stay as siblings", "and so replaces them", " 0 stale"]),
        (stale, &["answers a STALE get"]),
    ] {
        let text = stdout(&synod(&dir, &format!("run {line} --files none")));
        assert!(expected.iter().all(|words| text.contains(words)), "{expected:?} is not in\n{text}");
    }
}

#[test]
#[ignore = "slow"]
fn a_lecture_takes_other_sizes_and_gives_the_same_bytes_again() {
    let dir = folder("lecture-again");
    let first = stdout(&synod(&dir, "run chain --lecture --nodes 5 --clients 1 --files none --html a.html"));
    has(&first, "5 nodes, 1 client");
    synod(&dir, &format!("{} --files none --html b.html", again(&first)));
    let [a, b] = ["a.html", "b.html"].map(|name| fs::read(dir.join(name)).expect("it was written"));
    assert!(a == b, "the films differ");
}

#[test]
fn what_cannot_be_continued_says_what_can() {
    let dir = folder("continued");
    synod(&dir, "run raft --lecture --files none --html film.html");
    write_file(&dir, "other.html", "<html></html>");
    let mut messages = Vec::new();
    for line in [
        "play film.html",
        "play film.html --step 5000",
        "play other.html --step 1",
        "play raft --step 1",
        "run raft --lecture --swarm",
    ] {
        messages.push(lines_labelled(&stderr_of(&dir, line, 2), "error:"));
    }
    assert_snapshot!(messages.join("\n"), @r#"
    error: film.html: say from which step of this run to continue, as in --step 120; the timeline's button "continue from here" shows the command
    error: --step 5000: the last step of this run is 686; choose an earlier step
    error: other.html: this page lacks the data to repeat its run; write it again with `synod run --html` or `synod replay --html`
    error: --step: nothing has happened yet; name an HTML timeline or a replay file
    error: the argument '--lecture' cannot be used with '--swarm'
    "#);
}

/// Returns the captions of a lecture's nodes, with their crashes and restarts.
fn captions(name: &str) -> Vec<String> {
    let dir = folder(&format!("lecture-{name}"));
    synod(&dir, &format!("run {name} --lecture"));
    let trace = fs::read(dir.join(format!("synod-out/{name}-seed-1/trace.jsonl"))).expect("it was written");
    let header = Reader::new(trace.as_slice()).expect("it is a trace").header().clone();
    let entry = ALGORITHMS.iter().find(|entry| entry.name() == name).expect("it is known");
    let mut interpreter = (entry.subject.interpreter)(&header).expect("every algorithm has one");
    let captions = trace.split_inclusive(|byte| *byte == b'\n').skip(1).filter_map(|line| {
        let step: serde_json::Value = serde_json::from_slice(line).expect("a step is JSON");
        interpreter.step(line);
        let own = ["crashed", "booted"].into_iter().find(|what| step["what"].get(what).is_some());
        let caption = own.map(str::to_owned).or_else(|| interpreter.caption())?;
        Some(format!("n{} {caption}", step["place"]["node"]))
    });
    captions.collect()
}

/// Checks that captions which begin with these words come in this order.
fn check(name: &str, expected: &[&str]) {
    let captions = captions(name);
    let mut rest = captions.iter();
    for words in expected {
        assert!(rest.any(|caption| caption.starts_with(words)), "{name}: {words} is missing: {captions:#?}");
    }
}

#[test]
#[ignore = "slow"]
fn the_captions_of_a_lecture_tell_its_idea() {
    // The participants wait for the coordinator.
    check(
        "2pc",
        &["n2 crashed", "n1 is in doubt", "n3 is in doubt", "n2 booted", "n2 finds no decision on c1.1"],
    );
    // The participants commit without the coordinator.
    check(
        "3pc",
        &[
            "n3 pre-commits c1.1",
            "n1 pre-commits c1.1",
            "n2 crashed",
            "n1 TAKES OVER c1.1: the coordinator is silent",
            "n3 sends n1 its state: c1.1 pre-committed",
            "n1 COMMITS c1.1 without the coordinator",
            "n3 learns that c1.1 is committed",
            "n2 booted",
            "n2 learns from",
        ],
    );
    // Another ballot commits without the leader.
    check("paxos-commit", &["n1 crashed", "n2 DECIDES that c1.1 is committed", "n1 booted"]);
    // A payment crosses the cut.
    let complete = "n1 snapshot 1 is COMPLETE: $79 + $105 + $105 + $11 in flight = $300";
    check(
        "snapshot",
        &["n1 BEGINS snapshot 1", "n1 gets $11 from n2, records it as IN FLIGHT", complete, "n3 crashed"],
    );
    // The join blocks an input, and all go back.
    check(
        "stream",
        &["n4 BLOCKS the input from n3", "n4 holds entry 18 back", "n4 crashed", "n1 ROLLS BACK"],
    );
    // A read finishes the write before its server crashes.
    check(
        "abd",
        &["n1 writes under tag 1.c1", "n2 WRITES BACK 1.c1", "n3 stores 1.c1", "n1 crashed", "n2 answers"],
    );
    // Stand-ins take a put and hand it off.
    check("dynamo", &["n4 crashed", "n2 STANDS IN for n4", "n4 booted", "n2 has HANDED x OFF to n4"]);
}

#[test]
#[ignore = "slow"]
fn the_printed_summary_of_each_lecture_shows_its_algorithm() {
    let dir = folder("lecture-stories");
    let summary = |name: &str| -> Vec<String> {
        // An excerpt has every fault too, and the whole timeline of `rpc` would take minutes.
        let json = report(&dir, &format!("run {name} --lecture --files trace --out {name}"));
        serde_json::from_value(json["story"].clone()).expect("it is a list of lines")
    };
    for (name, expected) in [
        ("spanner", ["commits c1.1", "commit wait of c1.1: its clock may be wrong by", "wait: "]),
        ("saga", ["commits take", "refuses take", "compensates take"]),
    ] {
        let summary = summary(name).join("\n");
        assert!(expected.iter().all(|words| summary.contains(words)), "{expected:?} is not in\n{summary}");
    }
    for name in ALGORITHMS.iter().map(|entry| entry.name()) {
        let summary = summary(name);
        // The algorithm's lines are what remains without the crashes, the restarts, and one line for each
        // other fault.
        let trace = crate::read_file(&dir, format!("{name}/trace.jsonl"));
        let faults = crate::faults::fault_events(&trace).iter().filter(|event| !event.is_crash()).count();
        let own = summary
            .iter()
            .filter(|line| !line.contains(" crashes") && !line.contains(" restarts with"))
            .skip(faults);
        assert!(own.count() >= 2 && summary.len() <= 50, "{name}: {summary:#?}");
    }
}
