//! `synod net` and `synod pi`: the examples of their pages, exit codes, limits and bad input.
//!
//! `net` analyses Petri nets and `pi` π-calculus processes. The exit code is 0 if the properties hold, 1 if
//! not, 2 for bad input, 3 if the search is inconclusive, and 10 for an unreadable file.
use std::path::{Path, PathBuf};

use insta::assert_snapshot;
use serde_json::{Value, json};
use synod_tests_child::lines_labelled;

use crate::{copy, folder, json_of, own, read_file, stderr_of, stdout, synod, usage_errors, write_file};

/// Returns a folder with the models of both crates.
fn with_models(test: &str) -> PathBuf {
    let dir = folder(test);
    copy(&own("../subjects/concurrency/nets/models"), &dir);
    copy(&own("../subjects/concurrency/pi/models"), &dir);
    dir
}

/// Returns the exit code and the JSON of a command.
fn report(dir: &Path, line: &str) -> (i32, Value) {
    let output = synod(dir, &format!("{line} --json"));
    (output.status.code().unwrap(), json_of(&output))
}

#[cfg(unix)]
#[test]
#[ignore = "slow"]
fn the_pages_show_what_their_commands_print() {
    use crate::pages::{examples, read, run};
    let dir = with_models("formal-pages");
    let mut count = 0;
    for page in ["subjects/concurrency/nets/README.md", "subjects/concurrency/pi/README.md"] {
        for (command, shown) in examples(&read(page)) {
            run(&dir, &command, &shown).unwrap_or_else(|why| panic!("{page}: {why}"));
            count += 1;
        }
    }
    assert!(count > 10 && read_file(&dir, "stuck.svg").contains("Decided_commit"));
}

#[test]
fn exit_codes_and_json_have_the_verdict() {
    let dir = with_models("formal-verdicts");
    let cases = [
        ("net mutex.pnml --check live,safe", 0, "/state_space/markings", json!(8)),
        ("net mutex.pnml --reach critical_1,critical_2", 1, "/conditions/0/reachable", json!(false)),
        (
            "net mutex.pnml --never critical_1",
            1,
            "/conditions/0/witness/firings",
            json!(["ask_1", "enter_1"]),
        ),
        ("net two-locks.pnml", 1, "/deadlock/firings", json!(["lock_a_1", "lock_b_2"])),
        ("net two-locks.pnml --check safe,quasi-live", 0, "/properties/live", json!(false)),
        ("net producer.pnml --max-states 99", 1, "/bounds/queue", json!("unbounded")),
        ("net producer.pnml --max-states 99 --check live", 3, "/properties/live", Value::Null),
        ("net producer.pnml --max-states 99 --never ready,made", 0, "/stopped", Value::Null),
        ("net producer.pnml --max-states 99 --reach queue>5000000000", 0, "/not_checked", Value::Null),
        ("net producer.pnml --invariants", 0, "/transition_invariants/0/factors/make", json!(2)),
        ("pi handover.pi Broken", 1, "/deadlock/moves/1/message", json!("'l1<switch,r2>")),
        ("pi buffer.pi --weak Queue", 0, "/bisimilar", json!(true)),
        ("pi buffer.pi --strong Queue", 1, "/difference/rounds/1/label", json!("t")),
        ("pi buffer.pi --step", 0, "/next/0/label", json!("in(_1)")),
    ];
    for (line, code, pointer, expected) in cases {
        let (exit, json) = report(&dir, line);
        assert_eq!((exit, json.pointer(pointer)), (code, Some(&expected)), "{line}: {json:#}");
    }
}

#[test]
fn an_undecided_condition_has_a_reason() {
    let dir = with_models("formal-undecided");
    let (exit, json) = report(&dir, "net producer.pnml --max-states 99 --never queue=70000");
    assert!(exit == 3 && json["not_checked"].as_str().unwrap().contains("unbounded"), "{json:#}");
}

#[test]
fn a_search_that_passes_a_limit_is_inconclusive() {
    let dir = with_models("formal-limits");
    for task in ["net two-phase-commit.pnml", "pi handover.pi", "pi handover.pi --weak Spec"] {
        for (flag, value) in [("--max-states", "20"), ("--timeout", "0s"), ("--memory", "2KB")] {
            let (exit, json) = report(&dir, &format!("{task} {flag} {value}"));
            assert!(
                exit == 3 && json["stopped"].as_str().unwrap().ends_with(flag),
                "{task} {flag}: {json:#}"
            );
        }
    }
    write_file(&dir, "fork.pi", "agent Fork = t.(Fork | Fork)");
    let (exit, json) = report(&dir, "pi fork.pi");
    assert!(exit == 3 && json["stopped"].as_str().unwrap().contains("components"), "{json:#}");
}

#[test]
fn mistakes_are_named_with_their_place() {
    let dir = with_models("formal-mistakes");
    let mutex = read_file(&dir, "mutex.pnml");
    write_file(&dir, "coloured.pnml", mutex.replace("ptnet", "symmetricnet"));
    write_file(&dir, "wrong.pi", "agent A = a\nagent B = b.(c");
    write_file(&dir, "typo.pi", "agent Sys = a.Sys\n");
    let cases = [
        ("net coloured.pnml", 2),
        ("net mutex.pnml --reach nowhere", 2),
        ("net mutex.pnml --svg ./mutex.pnml", 2),
        ("net --replay mutex.pnml", 2),
        ("net missing.pnml", 10),
        ("pi wrong.pi", 2),
        ("pi buffer.pi --weak Stack", 2),
        // A mistyped agent is not taken for a channel.
        ("pi typo.pi sys", 2),
        ("pi buffer.pi --step 1,2", 2),
        ("pi buffer.pi tau.0", 2),
    ];
    let mut messages = Vec::new();
    for (line, code) in cases {
        messages.push(stderr_of(&dir, line, code));
    }
    assert_snapshot!(messages.concat(), @"
    error: coloured.pnml, line 3: coloured nets are not supported, and this one has the net type `symmetricnet`; export a plain place/transition net (the PNML type `ptnet`)
    error: --reach 'nowhere': the net has no place `nowhere`; it has idle_1, waiting_1, critical_1, idle_2, waiting_2, critical_2, lock
    error: --svg ./mutex.pnml: this is the input; name another file
    error: mutex.pnml, line 1: this is not a trace; `synod run 2pc --whole` writes one as trace.jsonl
    error: missing.pnml cannot be read: there is no such file
    error: wrong.pi, line 2, column 15: expected `)`, but found the end
    error: the process `Stack`, column 1: there is no agent Stack
    error: typo.pi defines no agent sys; did you mean Sys?
    error: --step: there is no move 2, because `(^link)('link<_1>.Cell<in,link> | Cell<link,out>)` has 1 move
    error: buffer.pi: `tau` would be an ordinary channel; write `t` for a silent move, or rename it
    ");
}

#[test]
#[ignore = "slow"]
fn runs_with_crashes_fit_the_net_and_an_altered_run_does_not() {
    let dir = folder("formal-replay");
    let faults = "crash,crash-loop,disk,duplication,loss";
    let run = format!("run 2pc --seed 2 --nodes 3 --faults {faults} --ops 300 --whole --files trace --out .");
    synod(&dir, &run);
    let (exit, json) = report(&dir, "net --replay trace.jsonl");
    assert!(exit == 0 && json["transactions"].as_u64() > Some(100), "{json:#}");
    // The coordinator now counts a yes that no participant has sent.
    let trace = read_file(&dir, "trace.jsonl");
    write_file(&dir, "altered.jsonl", trace.replace("{\"Prepared\":", "{\"Refused\":"));
    let (exit, json) = report(&dir, "net --replay altered.jsonl");
    assert!(
        exit == 1 && json["misfit"]["transition"].as_str().unwrap().starts_with("GotVote_yes_"),
        "{json:#}"
    );
}

#[test]
fn a_name_that_is_another_places_id_is_refused() {
    let dir = folder("formal-ambiguous");
    let net = r#"<pnml><net id="n" type="ptnet">
        <place id="p1"><name><text>start</text></name><initialMarking><text>1</text></initialMarking></place>
        <place id="p2"><name><text>p3</text></name></place>
        <place id="p3"><name><text>wait</text></name></place>
        <place id="p4"><name><text>wait</text></name></place>
        <transition id="t"/><arc id="a" source="p1" target="t"/><arc id="b" source="t" target="p2"/>
        </net></pnml>"#;
    write_file(&dir, "n.pnml", net);
    assert_snapshot!(usage_errors(&dir, &["net n.pnml --never p3", "net n.pnml --reach p3"]), @"
    $ net n.pnml --never p3
    error: --never 'p3': `p3` is ambiguous: it fits 2 places; write `id:p2` for the place named `p3`, or `id:p3` for the place named `wait`
    $ net n.pnml --reach p3
    error: --reach 'p3': `p3` is ambiguous: it fits 2 places; write `id:p2` for the place named `p3`, or `id:p3` for the place named `wait`
    ");
    assert_eq!(report(&dir, "net n.pnml --never name:p3").0, 1);
    assert_eq!(report(&dir, "net n.pnml --never id:p3").0, 0);
}

#[test]
fn an_unbounded_net_with_an_inhibitor_arc_gets_no_verdict_from_coverability() {
    let dir = with_models("formal-inhibitor");
    let arc = r#"<arc id="i" source="busy" target="make" type="inhibitor"/></page>"#;
    let net = read_file(&dir, "producer.pnml").replace("</page>", arc);
    write_file(&dir, "n.pnml", net);
    let (exit, json) = report(&dir, "net n.pnml --never ready,made");
    assert!(exit == 3 && json["not_checked"].as_str().unwrap().contains("inhibitor arcs"), "{json:#}");
    assert_eq!(json["properties"]["bounded"], false);
}

#[test]
fn pi_says_when_open_channels_are_why_there_is_no_deadlock() {
    let dir = folder("formal-open");
    let agents = "agent Lock(g,p) = g.p.Lock<g,p>
        agent User(g1,p1,g2,p2) = 'g1.'g2.'p2.'p1.User<g1,p1,g2,p2>
        agent Ordered = Lock<ga,pa> | Lock<gb,pb> | User<ga,pa,gb,pb> | User<ga,pa,gb,pb>
        agent System = Lock<ga,pa> | Lock<gb,pb> | User<ga,pa,gb,pb> | User<gb,pb,ga,pa>
        agent Closed = (^g,p)(g.p | 'g.'p)";
    write_file(&dir, "l.pi", agents);
    assert_snapshot!(lines_labelled(&stdout(&synod(&dir, "pi l.pi System")), "✓"), @"✓ deadlock-free  yes, but only if the environment uses the open channels");
    let (exit, json) = report(&dir, "pi l.pi System");
    assert_eq!((exit, &json["restricted"]["open_channels"]), (0, &json!(["ga", "gb", "pa", "pb"])));
    assert_eq!(json["restricted"]["deadlock"]["moves"].as_array().map(Vec::len), Some(2));
    assert_eq!(report(&dir, "pi l.pi Ordered").1["restricted"]["deadlock"], Value::Null);
    assert_eq!(report(&dir, "pi l.pi Closed").1["restricted"]["open_channels"], json!([]));
}
