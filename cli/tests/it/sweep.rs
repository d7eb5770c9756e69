//! `synod sweep` and `synod doctor`: what they print and write, and what is refused. (What becomes of a violation is tested in the
//! crate `tests`, with bugs that no algorithm here has.)
use std::fs;

use serde_json::Value;

use crate::{exits, fails, folder, has, interrupted, json_of, prints, read_file, stderr, stdout, write_file};

const QUICK: &str = "sweep raft --seeds 0..12";

#[test]
fn a_sweep_of_raft_holds() {
    let here = folder("holds");
    let output = exits(&here, QUICK, 0);
    let text = stdout(&output);
    assert!(text.starts_with("seeds        12 of 12, 0 violated, 0 undecided\n"), "{text}");
    has(&stderr(&output), " seeds/s");
    assert_eq!(fs::read_dir(&here).expect("a folder").count(), 0, "nothing to tell, nothing written");
}

#[test]
#[ignore = "slow"]
fn the_merged_parts_are_the_whole() {
    let here = folder("merged");
    exits(&here, &format!("{QUICK} --out whole"), 0);
    for shard in 0..3 {
        exits(&here, &format!("{QUICK} --shard {shard}/3 --out parts"), 0);
    }
    // The same seeds, and other runs.
    let other = format!("{QUICK} --shard 2/3 --out parts/other --set nodes=3");
    exits(&here, &other, 0);
    let tally = |line: &str| -> Value { json_of(&exits(&here, line, 0)) };
    let parts: Vec<String> = (0..3).map(|shard| format!("parts/sweep-{shard}-of-3.json")).collect();
    let merged = tally(&format!("sweep --json --merge {}", parts.join(" ")));
    let whole = read_file(&here, "whole/sweep.json");
    assert_eq!(merged, serde_json::from_str::<Value>(&whole).expect("json"));
    assert_eq!(merged["runs"], 12);
    assert!(merged["counts"]["delivered"].as_u64() > Some(1_000));
    // Parts that are missing, given twice, or of another sweep are refused.
    for (files, said) in [
        (parts[..2].join(" "), "parts are missing: 2/3"),
        (format!("{} {}", parts[0], parts[0]), "part 0/3 does not fit"),
        (format!("{} whole/sweep.json", parts[0]), "one of these is a whole sweep already"),
        ("whole/sweep.json whole/sweep.json".to_owned(), "one of these is a whole sweep already"),
        (
            format!("{} {} parts/other/sweep-2-of-3.json", parts[0], parts[1]),
            "these are parts of different sweeps",
        ),
        ("nowhere.json".to_owned(), "nowhere.json"),
    ] {
        fails(&here, &format!("sweep --merge {files}"), 2, said);
    }
    // Reports that are truncated, of another schema, or edited.
    let part = read_file(&here, &parts[0]);
    write_file(&here, "runs.json", whole.replace("\"runs\": 12", "\"runs\": 0"));
    write_file(&here, "index.json", part.replace("\"index\": 0", "\"index\": 9"));
    write_file(&here, "of.json", part.replace("\"of\": 3", "\"of\": 0"));
    write_file(&here, "cut.json", &whole[..whole.len() / 2]);
    write_file(&here, "other.json", whole.replace("synod.sweep/1", "synod.sweep/9"));
    for (file, said) in [
        ("cut.json", "cut short"),
        ("other.json", "synod.sweep/9"),
        ("runs.json", "runs.json: 0 seeds run and 0 skipped do not add up to 12"),
        ("index.json", "index.json: there is no part 9 of 3"),
        ("of.json", "of.json: there is no part 0 of 0"),
    ] {
        fails(&here, &format!("sweep --merge {file}"), 2, said);
    }
}

#[test]
fn what_makes_no_sense_is_refused() {
    let here = folder("senseless");
    for (line, said) in [
        ("sweep", "which algorithm? `synod sweep raft`, or another: raft, paxos,"),
        ("sweep raft --seeds 5..5", "there is no seed from 5 up to but excluding 5"),
        ("sweep raft --seeds 9..3", "there is no seed"),
        ("sweep raft --seeds many", "write A..B"),
        ("sweep raft --shard 4/4", "there is no part 4 of 4"),
        ("sweep raft --shard 0/0", "there is no part 0 of 0"),
        ("sweep raft --shard 1", "write I/N"),
        ("sweep --merge part.json --seeds 0..5", "cannot be used with"),
        ("sweep --merge part.json --faults none", "cannot be used with"),
        ("sweep raft --faults crash,earthquake", "earthquake"),
        ("sweep raft --jobs 0", "--jobs"),
        ("doctor", "--determinism"),
        ("replay", "<FILE>"),
    ] {
        fails(&here, line, 2, said);
    }
    assert_eq!(fs::read_dir(&here).expect("a folder").count(), 0, "nothing was written");
}

#[test]
fn an_interrupted_sweep_reports_what_it_did() {
    let here = folder("interrupted");
    // The sweep prints this once its signal handler is installed.
    let listens = "sweeping raft seeds 0..100000000";
    let output = interrupted(&here, "sweep raft --seeds 0..100000000 --jobs 1 --out o", listens);
    assert_eq!(output.status.code(), Some(130), "{}", stderr(&output));
    has(&stderr(&output), "seeds were not run");
    has(&stdout(&output), " of 100,000,000, 0 violated");
    let tally = read_file(&here, "o/sweep.json");
    let tally: Value = serde_json::from_str(&tally).expect("json");
    let (runs, left) = (tally["runs"].as_u64(), tally["left"].as_u64());
    assert_eq!(runs.zip(left).map(|(runs, left)| runs + left), Some(100_000_000));
}

#[test]
#[ignore = "slow"]
fn the_doctor_finds_every_seed_to_be_one_run() {
    let (seeds, runs) = ("3..9", 18);
    let output = exits(&folder("doctor"), &format!("doctor --determinism --seeds {seeds}"), 0);
    has(&stdout(&output), &format!("seeds {seeds}: {runs} further runs"));
}

#[test]
#[ignore = "slow"]
fn the_trace_of_a_run_that_holds_has_no_story() {
    let here = folder("no-story");
    exits(&here, "run raft --seed 7 --ops 60 --sim-time 2s --out o", 0);
    has(&prints(&here, "shrink o/trace.jsonl", 0), "nothing is violated");
    fails(&here, "replay o/trace.jsonl", 2, "`synod shrink`");
    let trace = read_file(&here, "o/trace.jsonl");
    write_file(&here, "cut.jsonl", &trace[..trace.len() - 40]);
    fails(&here, "shrink cut.jsonl", 2, "is cut off");
}

/// A sweep applies a scenario and settings to each run. An invalid configuration is reported, and no seed is skipped silently.
#[test]
#[ignore = "slow"]
fn a_sweep_turns_the_settings_of_the_nodes() {
    let here = folder("nodes");
    let swept = |set: &str| {
        let output = exits(&here, &format!("sweep crdt --seeds 0..12 --json {set}"), 0);
        let tally = json_of(&output)["tally"].take();
        ["update_waited_for_an_earlier_one", "several_titles_at_once"]
            .map(|situation| tally["sometimes"][situation].as_u64().expect("it is counted") > 0)
    };
    // Only operations wait for earlier ones, and no node names anything where all count votes.
    assert_eq!(swept("--set node.replication=op"), [true, true]);
    assert_eq!(swept("--set node.replication=state"), [false, true]);
    assert_eq!(swept("--set node.replication=op --set node.type=votes"), [true, false]);
}

#[test]
#[ignore = "slow"]
fn a_sweep_follows_a_scenario_and_turns_knobs() {
    let here = folder("asked");
    let file = "[config]\nnodes = 3\noperations = 20\nload.reads = 100\n\n[[rule]]\nat = \"1s\"\npick = [{ do = \"crash\", who = \"all\", lasts = \"200ms\" }]\n";
    // No server lags so far behind in twenty calls.
    let idle = "\n[[rule]]\nwhen = \"server_lags_behind\"\npause = \"1s..2s\"\npick = [{ do = \"crash\", lasts = \"1s\" }]\n";
    write_file(&here, "s.toml", format!("{file}{idle}"));
    let swept = |more: &str| {
        let output = exits(&here, &format!("sweep raft --seeds 0..8 --json --scenario s.toml {more}"), 0);
        let mut tally = json_of(&output)["tally"].take();
        let struck =
            [1, 2].map(|rule| tally["sometimes"][format!("rule_{rule}_of_the_scenario_struck")].as_u64());
        assert!(struck[0] > Some(4) && struck[1] == Some(0), "{struck:?}");
        tally["counts"].take()
    };
    let (three, one) =
        (swept("--set client.think=100ms..200ms"), swept("--set client.think=100ms..200ms --set nodes=1"));
    assert!(
        three["crashes"].as_u64() > one["crashes"].as_u64() && one["crashes"].as_u64() > Some(4),
        "{three} {one}"
    );
    assert_eq!(three["lost"], 0, "nothing but the scenario strikes");
    for (line, said) in [
        ("--set network.los=1", "did you mean network.loss?"),
        ("--set network.loss=2", "write a share: 0.1, or 10%"),
        ("--set nodes", "write NAME=VALUE"),
        ("--set nodes=0", "nodes=0: raft needs 1 nodes at least"),
        ("--set load.read=3", "there is no load.read; this algorithm has keys, skew, reads, values, "),
        ("--set load.reads=300", "load.reads cannot be \"300\"; write the percentage of calls that read"),
    ] {
        fails(&here, &format!("sweep raft --seeds 0..8 {line}"), 2, said);
    }
    fails(&here, "run multipaxos --faults wipe --seed 1", 2, "do not rejoin");
}
