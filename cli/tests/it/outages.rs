//! A run reports its longest outage, and a scenario may limit outages and changes of leader.
use std::path::Path;

use insta::assert_snapshot;
use serde_json::Value;
use synod_tests_child::lines_labelled;

use crate::{exits, folder, json_of, prints, read_file, usage_error, write_file};

const RUN: &str = "run basic-raft --seed 4 --scenario s.toml";

/// Writes a scenario with one fault, which begins after a second and lasts for two.
fn write_scenario(dir: &Path, fault: &str, requirement: &str) {
    let config = "[config]\nnodes = 5\nclients = 2\nsafety = \"4s\"\nclient.think = \"20ms..40ms\"";
    let rule = format!("[[rule]]\nat = \"1s\"\npick = [{{ {fault}, lasts = \"2s\" }}]");
    write_file(dir, "s.toml", format!("{config}\n{rule}\n[require]\n{requirement}\n"));
}

fn verdict(dir: &Path, code: i32, property: &str) -> Value {
    verdict_in(&json_of(&exits(dir, &format!("{RUN} --files none --json"), code)), property)
}

fn verdict_in(report: &Value, property: &str) -> Value {
    let properties = report["properties"].as_array().expect("a run has properties");
    properties.iter().find(|it| it["property"] == property).expect("it has a verdict")["verdict"].clone()
}

#[test]
fn the_summary_has_the_longest_outage_and_its_faults() {
    let dir = folder("outage");
    write_scenario(&dir, r#"do = "crash", who = "majority""#, "");
    let outage = &json_of(&exits(&dir, &format!("{RUN} --files none --json"), 0))["longest_outage"];
    let seconds = |key: &str| outage[key].as_f64().expect("a time") / 1e9;
    assert!((0.9..1.1).contains(&seconds("from_ns")) && (3.0..4.0).contains(&seconds("to_ns")), "{outage}");
    assert_eq!(outage["faults"].as_array().map(Vec::len), Some(3), "{outage}");
    assert_snapshot!(lines_labelled(&prints(&dir, &format!("{RUN} --files none"), 0), "longest"), @"longest outage: no call succeeded for 2.159 s from 0.995s, during: crash n1; crash n2; crash n4");
}

#[test]
fn a_scenario_may_bound_the_outage() {
    let dir = folder("max-outage");
    write_scenario(&dir, r#"do = "crash", who = "majority""#, r#"max_outage = "1500ms""#);
    assert_eq!(verdict(&dir, 1, "Availability"), "violated");
    write_scenario(&dir, r#"do = "crash", who = "follower""#, r#"max_outage = "1500ms""#);
    assert_eq!(verdict(&dir, 0, "Availability"), "holds");
}

/// Raft without PreVote loses its leader to a follower that cannot hear it.
#[test]
fn a_scenario_may_require_that_the_leader_stays() {
    let dir = folder("stable-leader");
    write_scenario(&dir, r#"do = "one-way", link = ["leader", "follower"]"#, "stable_leader = true");
    assert_eq!(verdict(&dir, 1, "Stable Leader"), "violated");
    write_scenario(&dir, r#"do = "one-way", link = ["follower", "leader"]"#, "stable_leader = true");
    assert_eq!(verdict(&dir, 0, "Stable Leader"), "holds");
}

#[test]
#[ignore = "slow"]
fn a_rule_may_name_a_set_of_nodes_or_a_link() {
    let dir = folder("targets");
    let first_fault = |fault: &str| {
        write_scenario(&dir, fault, "");
        exits(&dir, &format!("{RUN} --files trace --whole --out out"), 0);
        let trace = read_file(&dir, "out/trace.jsonl");
        let line =
            trace.lines().find(|line| line.contains(r#""fault_event":{"began""#)).expect("a fault began");
        line.split_once(r#""fault_event":"#).expect("it has the key").1.to_owned()
    };
    let faults = [
        first_fault(r#"do = "partition", who = ["n1", "n3"]"#),
        first_fault(r#"do = "partition", link = ["n1", "n3"]"#),
        first_fault(r#"do = "one-way", link = ["n2", "n5"]"#),
    ];
    assert_snapshot!(faults.join("\n"), @r#"
    {"began":{"kind":"partition","partition":{"two_way":{"sides":[[1,3],[2,4,5]],"bridge":null}}}}}
    {"began":{"kind":"partition","partition":{"two_way":{"sides":[[1],[3]],"bridge":null}}}}}
    {"began":{"kind":"one-way","partition":{"one_way":{"from":[2],"to":[5]}}}}}
    "#);
}

#[test]
fn wrong_targets_and_requirements_are_refused() {
    let dir = folder("wrong-targets");
    let error = |fault: &str, requirement: &str| {
        write_scenario(&dir, fault, requirement);
        lines_labelled(&usage_error(&dir, RUN), "error:")
    };
    let errors = [
        error(r#"do = "crash", link = ["n1", "n2"]"#, ""),
        error(r#"do = "partition", link = ["n1", "n1"]"#, ""),
        error(r#"do = "crash", who = ["n1", "n9"]"#, ""),
        error(r#"do = "crash""#, "max_outage = 3"),
    ];
    assert_snapshot!(errors.join("\n"), @r#"
    error: --scenario s.toml, line 8: only partition, one-way and flapping take a link
    error: --scenario s.toml, line 8: a link is two different nodes: ["n1", "n2"] or ["leader", "follower"]
    error: rule 1 of the scenario targets n9, and the nodes are n1 to n5; name one of them, or have more nodes (nodes)
    error: --scenario s.toml, line 10: require.max_outage cannot be "3"; write a time of at most a year, such as 1500ms, or none
    "#);
}

#[test]
fn a_cluster_that_never_serves_exceeds_the_bound() {
    let run =
        "run basic-raft --seed 1 --faults none --ops 40 --sim-time 2s --files none --set network.loss=100%";
    exits(&folder("never-serves"), &format!("{run} --set require.max_outage=1s"), 1);
}

#[test]
fn a_busy_node_is_no_leader() {
    let run = "run 2pc --seed 1 --faults none --ops 40 --sim-time 3s --files none --json";
    let report = json_of(&exits(&folder("no-leader"), &format!("{run} --set require.stable_leader=true"), 3));
    assert_eq!(verdict_in(&report, "Stable Leader"), "not-checked");
}

/// With two nodes, every algorithm that needs a majority would miss the bound.
#[test]
#[ignore = "slow"]
fn a_missed_requirement_keeps_its_cluster() {
    let dir = folder("requirement-not-shrunk");
    write_scenario(&dir, r#"do = "crash", who = "majority""#, r#"max_outage = "1500ms""#);
    let report = prints(&dir, "sweep basic-raft --seeds 0..1 --scenario s.toml --out out", 1);
    assert_snapshot!(lines_labelled(&report, "fails"), @"fails in a timed run of 5 nodes, with 2 clients, the faults of its scenario");
    let replay = read_file(&dir, "out/basic-raft-seed-0.replay.jsonl");
    let header: Value =
        serde_json::from_str(replay.lines().next().expect("it has a header")).expect("it is JSON");
    assert_eq!(header["nodes"], 5);
    exits(&dir, "replay out/basic-raft-seed-0.replay.jsonl", 1);
}

/// Some seeds of Raft would otherwise draw clients that transfer the leadership.
#[test]
#[ignore = "slow"]
fn a_sweep_does_not_depose_the_leader_that_must_stay() {
    let dir = folder("stable-sweep");
    write_scenario(&dir, r#"do = "crash", who = "follower""#, "stable_leader = true");
    exits(&dir, "sweep raft --seeds 0..12 --scenario s.toml", 0);
}
