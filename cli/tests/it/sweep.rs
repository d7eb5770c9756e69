//! `synod sweep` and `synod doctor`: what they print and write, and what is refused. (What becomes of a
//! violation is tested in the crate `tests`, with bugs that no algorithm here has.)
use std::fs;

use insta::assert_snapshot;
use serde_json::Value;

use crate::{exits, folder, has, json_of, prints, read_file, stderr, stderr_of, stdout, write_file};

const QUICK: &str = "sweep raft --seeds 0..12";

#[test]
fn a_sweep_of_raft_holds() {
    let dir = folder("holds");
    let output = exits(&dir, QUICK, 0);
    let text = stdout(&output);
    assert_snapshot!(text.lines().next().expect("it has a tally"), @"seeds        12 of 12, 0 violated, 0 undecided");
    has(&stderr(&output), " seeds/s");
    assert_eq!(fs::read_dir(&dir).expect("a folder").count(), 0, "nothing to tell, nothing written");
}

#[test]
#[ignore = "slow"]
fn the_merged_parts_are_the_whole() {
    let dir = folder("merged");
    exits(&dir, &format!("{QUICK} --out whole"), 0);
    for shard in 0..3 {
        exits(&dir, &format!("{QUICK} --shard {shard}/3 --out parts"), 0);
    }
    // This shard has the same seeds but another setting, so it belongs to a different sweep.
    let other = format!("{QUICK} --shard 2/3 --out parts/other --set nodes=3");
    exits(&dir, &other, 0);
    let tally = |line: &str| -> Value { json_of(&exits(&dir, line, 0)) };
    let parts: Vec<String> = (0..3).map(|shard| format!("parts/sweep-{shard}-of-3.json")).collect();
    let merged = tally(&format!("sweep --json --merge {}", parts.join(" ")));
    let whole = read_file(&dir, "whole/sweep.json");
    assert_eq!(merged, serde_json::from_str::<Value>(&whole).expect("json"));
    assert_eq!(merged["runs"], 12);
    assert!(merged["counts"]["delivered"].as_u64() > Some(1_000));
    // Parts that are missing, given twice, or of another sweep are refused.
    let mut messages = Vec::new();
    for files in [
        parts[..2].join(" "),
        format!("{} {}", parts[0], parts[0]),
        format!("{} whole/sweep.json", parts[0]),
        "whole/sweep.json whole/sweep.json".to_owned(),
        format!("{} {} parts/other/sweep-2-of-3.json", parts[0], parts[1]),
        "nowhere.json".to_owned(),
    ] {
        messages.push(stderr_of(&dir, &format!("sweep --merge {files}"), 2));
    }
    assert_snapshot!(messages.concat(), @"
    error: --merge: 1 of 3 parts are missing: 2/3
    error: --merge: part 0/3 does not fit: give each of the 3 parts once
    error: --merge: one of these is a whole sweep already, and has no other parts
    error: --merge: one of these is a whole sweep already, and has no other parts
    error: --merge: these are parts of different sweeps: raft 0..12 loss,duplication,delay,partition,one-way,crash,disk,clock,torn,failed-sync,full-disk,bit-rot,latent-error,misdirection,crash-loop,pause,slow-node,clock-jump,clock-strobe,bandwidth,clog,filter,flapping,wipe and raft 0..12 loss,duplication,delay,partition,one-way,crash,disk,clock,torn,failed-sync,full-disk,bit-rot,latent-error,misdirection,crash-loop,pause,slow-node,clock-jump,clock-strobe,bandwidth,clog,filter,flapping,wipe --set nodes=3
    error: nowhere.json: there is no such file
    ");
    // Reports that are truncated, of another schema, or edited.
    let part = read_file(&dir, &parts[0]);
    write_file(&dir, "runs.json", whole.replace("\"runs\": 12", "\"runs\": 0"));
    write_file(&dir, "index.json", part.replace("\"index\": 0", "\"index\": 9"));
    write_file(&dir, "of.json", part.replace("\"of\": 3", "\"of\": 0"));
    write_file(&dir, "cut.json", &whole[..whole.find("\"runs\"").expect("it has that key")]);
    assert_snapshot!(crate::without_numbers(&stderr_of(&dir, "sweep --merge cut.json", 2)), @"error: cut.json: it is not a sweep report, or it was cut short (EOF while parsing a value at line # column #)");
    write_file(&dir, "other.json", whole.replace("synod.sweep/1", "synod.sweep/9"));
    let mut messages = Vec::new();
    for file in ["other.json", "runs.json", "index.json", "of.json"] {
        messages.push(stderr_of(&dir, &format!("sweep --merge {file}"), 2));
    }
    assert_snapshot!(messages.concat(), @"
    error: other.json: it has synod.sweep/9, and this program reads synod.sweep/1: sweep again
    error: runs.json: 0 seeds run and 0 skipped do not add up to 12; was it edited? Sweep this shard again
    error: index.json: there is no part 9 of 3; was it edited? Sweep this shard again
    error: of.json: there is no part 0 of 0; was it edited? Sweep this shard again
    ");
}

#[test]
fn what_makes_no_sense_is_refused() {
    let dir = folder("senseless");
    let mut messages = Vec::new();
    for line in [
        "sweep",
        "sweep raft --seeds 5..5",
        "sweep raft --seeds 9..3",
        "sweep raft --seeds many",
        "sweep raft --shard 4/4",
        "sweep raft --shard 0/0",
        "sweep raft --shard 1",
        "sweep --merge part.json --seeds 0..5",
        "sweep --merge part.json --faults none",
        "sweep raft --faults crash,earthquake",
        "sweep raft --jobs 0",
        "doctor",
        "replay",
    ] {
        messages.push(stderr_of(&dir, line, 2));
    }
    assert_snapshot!(messages.concat(), @r#"
    error: which algorithm? `synod sweep raft`, or another: raft, paxos, multipaxos, 2pc, 3pc, paxos-commit, chain, craq, chain-raft, broadcast, crdt, mapreduce, abd, dynamo, snapshot, stream, rumour, swim, chord, sharded, spanner, saga, bracha, pbft, supervisor, rpc, basic-raft
    error: invalid value '5..5' for '--seeds <A..B>': there is no seed from 5 up to but excluding 5

    For more information, try '--help'.
    error: invalid value '9..3' for '--seeds <A..B>': there is no seed from 9 up to but excluding 3

    For more information, try '--help'.
    error: invalid value 'many' for '--seeds <A..B>': write A..B, for the seeds from A up to but excluding B: 0..1000

    For more information, try '--help'.
    error: invalid value '4/4' for '--shard <I/N>': there is no part 4 of 4: they are counted from 0, write I/N, for part I of N, counted from 0: 0/4 to 3/4

    For more information, try '--help'.
    error: invalid value '0/0' for '--shard <I/N>': there is no part 0 of 0: they are counted from 0, write I/N, for part I of N, counted from 0: 0/4 to 3/4

    For more information, try '--help'.
    error: invalid value '1' for '--shard <I/N>': write I/N, for part I of N, counted from 0: 0/4 to 3/4

    For more information, try '--help'.
    error: the argument '--merge <FILE>...' cannot be used with '--seeds <A..B>'

    Usage: synod sweep --merge <FILE>... [ALGORITHM]

    For more information, try '--help'.
    error: the argument '--merge <FILE>...' cannot be used with '--faults <LIST>'

    Usage: synod sweep --merge <FILE>... [ALGORITHM]

    For more information, try '--help'.
    error: invalid value 'crash,earthquake' for '--faults <LIST>': there is no fault class "earthquake"; there are loss, duplication, delay, partition, one-way, crash, disk, clock, torn, failed-sync, full-disk, bit-rot, latent-error, misdirection, crash-loop, pause, slow-node, clock-jump, clock-strobe, bandwidth, clog, filter, flapping, wipe, disconnect, power-failure, old-disk

    For more information, try '--help'.
    error: invalid value '0' for '--jobs <N>': 0 is not in 1..=1024

    For more information, try '--help'.
    error: the following required arguments were not provided:
      --determinism

    Usage: synod doctor --determinism

    For more information, try '--help'.
    error: the following required arguments were not provided:
      <FILE>

    Usage: synod replay <FILE>

    For more information, try '--help'.
    "#);
    assert_eq!(fs::read_dir(&dir).expect("a folder").count(), 0, "nothing was written");
}

#[test]
#[cfg(unix)]
fn an_interrupted_sweep_reports_what_it_did() {
    let dir = folder("interrupted");
    // The sweep prints this once its signal handler is installed.
    let listens = "sweeping raft seeds 0..100000000";
    let output = crate::interrupted(&dir, "sweep raft --seeds 0..100000000 --jobs 1 --out o", listens);
    assert_eq!(output.status.code(), Some(130), "{}", stderr(&output));
    has(&stderr(&output), "seeds were not run");
    has(&stdout(&output), " of 100,000,000, 0 violated");
    let tally = read_file(&dir, "o/sweep.json");
    let tally: Value = serde_json::from_str(&tally).expect("json");
    let runs = tally["runs"].as_u64();
    let left = tally["left"].as_u64();
    assert_eq!(runs.zip(left).map(|(runs, left)| runs + left), Some(100_000_000));
}

#[test]
#[ignore = "slow"]
fn the_doctor_finds_every_seed_to_be_one_run() {
    let seeds = "3..9";
    // Each of the six seeds is repeated three times.
    let runs = 18;
    let output = exits(&folder("doctor"), &format!("doctor --determinism --seeds {seeds}"), 0);
    has(&stdout(&output), &format!("seeds {seeds}: {runs} further runs"));
}

#[test]
#[ignore = "slow"]
fn the_trace_of_a_run_that_holds_has_no_counterexample() {
    let dir = folder("no-story");
    exits(&dir, "run raft --seed 7 --ops 60 --sim-time 2s --out o", 0);
    assert_snapshot!(prints(&dir, "shrink o/trace.jsonl", 0), @"nothing is violated: there is nothing to shrink");
    assert_snapshot!(stderr_of(&dir, "replay o/trace.jsonl", 2), @"error: o/trace.jsonl: this is the trace of a run and not yet a counterexample: if the run failed, `synod shrink` turns it into a replay file");
    let trace = read_file(&dir, "o/trace.jsonl");
    write_file(&dir, "cut.jsonl", &trace[..trace.len() - 40]);
    assert_snapshot!(stderr_of(&dir, "shrink cut.jsonl", 2), @"error: cut.jsonl: line 2644, the last one of the trace, is cut off: the run was ended while it was recorded. Record it again, or delete that line to keep the steps before it");
}

/// A sweep applies a scenario and settings to each run. An invalid configuration is reported, and no seed is
/// skipped silently.
#[test]
#[ignore = "slow"]
fn a_sweep_turns_the_settings_of_the_nodes() {
    let dir = folder("nodes");
    let swept = |set: &str| {
        let output = exits(&dir, &format!("sweep crdt --seeds 0..12 --json {set}"), 0);
        let tally = json_of(&output)["tally"].take();
        ["update_waited_for_an_earlier_one", "several_titles_at_once"]
            .map(|situation| tally["sometimes"][situation].as_u64().expect("it is counted") > 0)
    };
    // Updates wait for earlier ones only with operation-based replication. Titles cannot conflict if the only
    // data type is the vote counter.
    assert_eq!(swept("--set node.replication=op"), [true, true]);
    assert_eq!(swept("--set node.replication=state"), [false, true]);
    assert_eq!(swept("--set node.replication=op --set node.type=votes"), [true, false]);
}

#[test]
#[ignore = "slow"]
fn a_sweep_follows_a_scenario_and_turns_knobs() {
    let dir = folder("asked");
    let file = "[config]\nnodes = 3\noperations = 20\nload.reads = 100\n\n[[rule]]\nat = \"1s\"\npick = [{ do = \"crash\", who = \"all\", lasts = \"200ms\" }]\n";
    // No server lags so far behind in twenty calls, which makes the sweep inconclusive.
    let idle = "\n[[rule]]\nwhen = \"server_lags_behind\"\npause = \"1s..2s\"\npick = [{ do = \"crash\", lasts = \"1s\" }]\n";
    write_file(&dir, "s.toml", format!("{file}{idle}"));
    let swept = |more: &str| {
        let output = exits(&dir, &format!("sweep raft --seeds 0..8 --json --scenario s.toml {more}"), 3);
        let mut tally = json_of(&output)["tally"].take();
        let struck =
            [1, 2].map(|rule| tally["sometimes"][format!("rule_{rule}_of_the_scenario_struck")].as_u64());
        assert!(struck[0] > Some(4) && struck[1] == Some(0), "{struck:?}");
        tally["counts"].take()
    };
    let three = swept("--set client.think=100ms..200ms");
    let one = swept("--set client.think=100ms..200ms --set nodes=1");
    assert!(
        three["crashes"].as_u64() > one["crashes"].as_u64() && one["crashes"].as_u64() > Some(4),
        "{three} {one}"
    );
    assert_eq!(three["lost"], 0, "nothing but the scenario strikes");
    let mut messages = Vec::new();
    for line in [
        "--set network.los=1",
        "--set network.loss=2",
        "--set nodes",
        "--set nodes=0",
        "--set load.read=3",
        "--set load.reads=300",
    ] {
        messages.push(stderr_of(&dir, &format!("sweep raft --seeds 0..8 {line}"), 2));
    }
    assert_snapshot!(messages.concat(), @r#"
    error: invalid value 'network.los=1' for '--set <NAME=VALUE>': there is no setting "network.los"; did you mean network.loss?

    For more information, try '--help'.
    error: invalid value 'network.loss=2' for '--set <NAME=VALUE>': network.loss cannot be "2"; write a share: 0.1, or 10%

    For more information, try '--help'.
    error: invalid value 'nodes' for '--set <NAME=VALUE>': write NAME=VALUE: network.loss=10%

    For more information, try '--help'.
    sweeping raft seeds 0..8
    error: nodes=0: raft needs 1 nodes at least
    sweeping raft seeds 0..8
    error: there is no load.read; this algorithm has keys, skew, reads, values, churn, fewest_voters and transfers
    sweeping raft seeds 0..8
    error: load.reads cannot be "300"; write the percentage of calls that read
    "#);
    assert_snapshot!(stderr_of(&dir, "run multipaxos --faults wipe --seed 1", 2), @"error: wipe erases the disk of a node, and the nodes of this algorithm do not rejoin by themselves; leave it out");
}
