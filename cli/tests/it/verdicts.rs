//! Each property has a verdict of its own in `run`, `sweep`, `check` and timelines.
//!
//! A property is not checked if the run broke one of its assumptions, or never exercised it. Several
//! invariants of Chord, for example, assume that no message is lost.
use insta::assert_snapshot;
use serde_json::{Value, json};
use synod_tests_child::lines_labelled;

use crate::{film_data, folder, has, has_all, prints, program, read_file, report, stdout, synod, write_file};

/// Returns the entry for one property in a list of them.
fn entry<'a>(list: &'a Value, property: &str) -> &'a Value {
    let found = list.as_array().into_iter().flatten().find(|entry| entry["property"] == property);
    found.unwrap_or_else(|| panic!("{property} is not in {list:#}"))
}

/// Returns the names of the properties that have this verdict.
fn with<'a>(report: &'a Value, verdict: &str) -> Vec<&'a str> {
    let all = report["properties"].as_array().expect("every report lists its properties");
    all.iter().filter(|it| it["verdict"] == verdict).filter_map(|it| it["property"].as_str()).collect()
}

#[test]
fn what_was_asked_for_and_not_checked_is_inconclusive() {
    let dir = folder("verdicts-inconclusive");
    write_file(&dir, "idle.toml", "[[rule]]\nat = \"1s\"\npick = [{ do = \"bit-rot\", lasts = \"10ms\" }]\n");
    write_file(&dir, "n9.toml", "[config]\nload.script = \"crash n9\"\n");
    let mut reasons = Vec::new();
    for line in [
        "run raft --seed 1 --files none --nodes 5 --faults wipe --ops 10 --sim-time 200ms",
        "run raft --seed 1 --files none --faults torn --ops 10 --sim-time 200ms",
        "run raft --seed 1 --files none --sim-time 10ms --set liveness.operations=0",
        "run 2pc --seed 1 --files none --ops 10 --sim-time 2s --scenario idle.toml",
        "run supervisor --seed 1 --files none --clients 1 --ops 1 --scenario n9.toml",
        "sweep supervisor --seeds 0..2 --set operations=1 --scenario n9.toml",
        "sweep raft --seeds 0..2 --set max_steps=100",
        "sweep swim --seeds 2..4",
        "sweep 2pc --seeds 0..2 --faults bit-rot",
        "sweep 2pc --seeds 0..2 --faults old-disk",
        "sweep 2pc --seeds 0..2 --scenario idle.toml",
        "check 2pc --budget requests=0",
    ] {
        let json = report(&dir, line);
        let reason = json["reason"].as_str().unwrap_or_default().to_owned();
        assert_eq!(json["verdict"], "inconclusive", "{line}");
        let text = prints(&dir, line, 3);
        assert!(text.ends_with(&format!(": {reason}\n")), "{text}");
        reasons.push(reason);
    }
    assert_snapshot!(reasons.join("\n"), @"
    the fault wipe was never injected; make the run longer, or try another seed
    the fault torn was never injected; make the run longer, or try another seed
    Linearizability was not checked, because no call was answered; make the run longer
    rule 1 of the scenario injected no fault: its trigger never occurred, or no node matched it
    load.script names n9, which the cluster lacks; correct it, or add nodes
    load.script names n9, which the cluster lacks; correct it, or add nodes
    none of the 2 seeds could be checked: in seed 0, the run reached its limit of steps at 0.170s; look for retries or timers that multiply, or raise the setting max_steps
    no seed checked Bounded Detection: in seed 2, no member stayed down until a probe of it failed; run more seeds, or remove that cause
    no seed injected the fault bit-rot; run more seeds, or leave it out if the cluster cannot tolerate it
    no seed injected the fault old-disk; run more seeds, or leave it out if the cluster cannot tolerate it
    rule 1 of the scenario injected a fault in no seed; check its trigger and its nodes
    Serializability was not checked, because no call is ever answered; allow more requests or timers
    ");
}

#[test]
fn a_fault_that_a_setting_schedules_must_occur() {
    let dir = folder("verdicts-nemesis");
    for command in ["run raft --seed 1 --files none", "sweep raft --seeds 0..2"] {
        for (schedule, code) in [("every 90s..99s for 1s..2s", 3), ("none", 0)] {
            let mut synod = program(&dir, &format!("{command} --set operations=10 --set safety=1s --set"));
            let output = synod.arg(format!("nemesis.pause={schedule}")).output();
            assert_eq!(output.status.code(), Some(code), "{output:?}");
        }
    }
}

const LOSES_A_MESSAGE: &str = r#"
[config]
nodes = 5
safety = "4s"
load.churn = 0
[[rule]]
at = "1s"
pick = [{ do = "filter", who = "n5", kind = "Notify", lasts = "600ms" }]
"#;

#[test]
#[ignore = "slow"]
fn invariants_that_a_lost_message_switches_off_are_not_reported_to_hold() {
    let dir = folder("verdicts-chord");
    write_file(&dir, "loss.toml", LOSES_A_MESSAGE);
    let line = "run chord --seed 1 --scenario loss.toml --files none";
    let text = prints(&dir, &format!("{line} --html film.html"), 0);
    let skipped = "Silence Means Death, Sufficient Principals, Ordered Successor Lists";
    has(&text, &format!("- invariants       not checked: {skipped}: the network lost a message at 1."));
    has_all(&text, &["hold: Single Holder\n", "✓ convergence "]);
    let document = report(&dir, line);
    assert_eq!(with(&document, "not-checked").join(", "), skipped);
    assert_eq!(
        with(&document, "holds"),
        ["Single Holder", "Linearizability", "Liveness", "Convergence after the heal"]
    );
    assert_eq!(document["verdicts"]["invariants"]["holds"], Value::Null);
    let film = film_data(&read_file(&dir, "film.html"));
    has_all(&film, &[&format!("\"not_checked\":[[\"{skipped}\""), "\"held\":[\"Single Holder\""]);

    let calm = "run chord --seed 1 --faults none --ops 50 --sim-time 3s --set load.churn=0 --files none";
    let calm = report(&dir, calm);
    assert_eq!(calm["verdicts"]["invariants"], json!({ "holds": true, "why": "hold at every step" }));
}

#[test]
#[ignore = "slow"]
fn a_run_names_what_its_faults_and_settings_keep_from_being_checked() {
    let dir = folder("verdicts-runs");
    let jump = "[[rule]]\nat = \"1s\"\npick = [{ do = \"clock-jump\", who = \"n1\", lasts = \"1s\" }]\n";
    write_file(&dir, "jump.toml", jump);
    let mut messages = Vec::new();
    for (line, property) in [
        ("spanner --scenario jump.toml --ops 100 --sim-time 3s", "External Consistency"),
        ("broadcast --ops 20 --sim-time 1s --set node.guarantee=best_effort", "Convergence after the heal"),
        ("rumour --ops 20 --sim-time 1s --set node.anti_entropy_every=0", "Convergence after the heal"),
        ("crdt --ops 20 --sim-time 1s --set liveness.operations=0", "Convergence after the heal"),
        ("snapshot --sim-time 1ms --set liveness.operations=0", "Conservation"),
        ("spanner --sim-time 1ms --set liveness.operations=0", "Commit Wait"),
        ("raft --ops 20 --sim-time 1s --set load.reads=0", "Confirmed Reads"),
        ("raft --sim-time 10ms --set liveness.operations=0", "Linearizability"),
    ] {
        let json = report(&dir, &format!("run {line} --seed 1 --files none"));
        let verdict = entry(&json["properties"], property);
        assert_eq!(verdict["verdict"], "not-checked", "{line}");
        messages.push(verdict["reason"].as_str().unwrap().to_owned());
    }
    assert_snapshot!(messages.join("\n"), @"
    the clock of n1 left its bound at 1.083s
    best-effort broadcast does not promise it
    without anti-entropy, a rumour may miss a site
    liveness.operations is 0
    no snapshot was completed
    no transaction was answered
    no read that needs a confirmation was answered
    no call was answered
    ");
}

#[test]
fn a_sweep_counts_the_seeds_that_check_each_property_and_its_parts_add_up() {
    let dir = folder("verdicts-sweep");
    let line =
        "sweep chord --seeds 0..4 --faults none --set network.loss=5% --set operations=20 --set safety=2s";
    let text = prints(&dir, &format!("{line} --out whole"), 0);
    assert_snapshot!(lines_labelled(&text, "checked"), @"
    checked      in every seed: Convergence after the heal, Linearizability, Liveness, Single Holder
    checked      in 0 of 4 seeds: Ordered Successor Lists (in seed 0, the network lost a message at 0.003s, and the ring assumes that this never happens)
    checked      in 0 of 4 seeds: Silence Means Death (in seed 0, the network lost a message at 0.003s, and the ring assumes that this never happens)
    checked      in 0 of 4 seeds: Sufficient Principals (in seed 0, the network lost a message at 0.003s, and the ring assumes that this never happens)
    ");

    let read = |path: &str| serde_json::from_str::<Value>(&read_file(&dir, path)).expect("it is JSON");
    let whole = read("whole/sweep.json");
    assert_eq!(entry(&whole["properties"], "Single Holder")["holds"], 4);
    (0..2).for_each(|part| drop(synod(&dir, &format!("{line} --shard {part}/2 --out {part}"))));
    let merge = "sweep --merge 1/sweep-1-of-2.json 0/sweep-0-of-2.json";
    assert_eq!(report(&dir, merge), whole);

    // A part that an earlier version wrote has no counts, and those of the others would mislead.
    let mut old = read("0/sweep-0-of-2.json");
    old.as_object_mut().map(|old| old.remove("properties"));
    write_file(&dir, "0/sweep-0-of-2.json", old.to_string());
    assert_eq!(report(&dir, merge).get("properties"), None);
}

#[test]
#[ignore = "slow"]
fn a_model_check_names_what_it_leaves_out() {
    let dir = folder("verdicts-check");
    let small = report(&dir, "check raft --scope small --budget crashes=0");
    assert!(with(&small, "holds").contains(&"Election Safety"), "{small:#}");
    assert_eq!(with(&small, "not-checked"), ["Confirmed Reads", "Linearizability", "Liveness"]);

    let cut_short = report(&dir, "check raft --max-states 100");
    assert_eq!(with(&cut_short, "holds"), [""; 0]);
    assert_snapshot!(entry(&cut_short["properties"], "Log Matching")["reason"].as_str().unwrap(), @"the search did not visit every state");

    for (line, property) in [
        ("chord --budget crashes=1,timers=0", "Sufficient Principals"),
        ("snapshot --budget requests=0,timers=0", "Conservation"),
        ("snapshot --budget requests=0,timers=0", "Convergence after the heal"),
    ] {
        assert!(with(&report(&dir, &format!("check {line}")), "not-checked").contains(&property), "{line}");
    }

    let text = stdout(&synod(&dir, "check bracha --scope twin --budget drops=1"));
    assert_snapshot!(text, @"
    bracha · scope twin: n1 tells n2 one value, and n3 and n4 another
      bounds     4 nodes, after 11 steps that are always the same; crashes=0,drops=1,duplicates=0,timers=0,requests=0,retries=0; 2 clients with 2 calls in all; n5 is a twin of n1; twins talk to n3 n4, and their originals to the others; not checked: Totality, because paths with a crash or a loss are left out
      explored   50,378 states, 317,453 steps between them, depth 18, by bfs
      always     Agreement · Integrity · no assertion of a node fails · No node reads a clock
      unchecked  No Correct Node Votes Twice · Convergence after the heal · Liveness (sweeps check these)
      sometimes  a message was lost (depth 1) · all correct nodes deliver (depth 8) · a node delivers another value than it echoed (depth 6) · a call returned (depth 7)

    - not checked: Totality: paths with a crash or a loss are left out
    ✓ the rest holds in every state within these bounds
      next       synod check bracha --scope echoes (as twin, with the echoes to all correct nodes in any order)
    ");
}
