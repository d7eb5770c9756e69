//! A setting gives the same run whether it comes from a flag, `--set`, `measure --over` or a scenario file.
use std::path::Path;

use insta::assert_snapshot;
use proptest::{
    prelude::*,
    sample::select,
    test_runner::{Config, RngSeed},
};
use serde_json::Value;
use synod_tests_child::lines_labelled;

use crate::{exits, folder, prints, report, stderr, stdout, synod, usage_errors, write_file};

/// The ways to give one setting.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    Flag,
    Set,
    Scenario,
}

/// Returns the options that give these settings in these ways. Settings without a flag go into `--set`.
fn options(dir: &Path, settings: &[(&str, String)], ways: &[Way]) -> String {
    let flags =
        [("nodes", "--nodes"), ("clients", "--clients"), ("operations", "--ops"), ("safety", "--sim-time")];
    let mut line = "--faults crash".to_owned();
    let mut scenario = String::new();
    for ((name, value), way) in settings.iter().zip(ways) {
        match (way, flags.iter().find(|(known, _)| known == name)) {
            (Way::Scenario, _) => scenario += &format!("{name} = \"{value}\"\n"),
            (Way::Flag, Some((_, flag))) => line += &format!(" {flag} {value}"),
            _ => line += &format!(" --set {name}={value}"),
        }
    }
    if !scenario.is_empty() {
        write_file(dir, "s.toml", format!("[config]\n{scenario}"));
        line += " --scenario s.toml";
    }
    line
}

proptest! {
    #![proptest_config(Config {
        cases: 20,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        max_shrink_iters: 20,
        ..Config::default()
    })]

    #[test]
    #[ignore = "slow"]
    fn every_way_to_give_a_setting_makes_the_same_run(
        algorithm in select(&["raft", "2pc", "abd", "crdt", "saga"][..]),
        (nodes, clients, calls, millis) in (3..8u32, 1..6u32, 1..40u32, 500..3_000u32),
        (delay, after_heal) in (2..20u32, 1..30u32),
        ways in prop::collection::vec(select(&[Way::Flag, Way::Set, Way::Scenario][..]), 6),
        varied in 0..6usize,
    ) {
        let dir = folder("settings-ways");
        let settings = [
            ("nodes", nodes.to_string()),
            ("clients", clients.to_string()),
            ("operations", calls.to_string()),
            ("safety", format!("{millis}ms")),
            ("network.delay", format!("1ms..{delay}ms")),
            ("liveness.operations", after_heal.to_string()),
        ];
        let run = |ways: &[Way]| {
            report(&dir, &format!("run {algorithm} --seed 1 --files none {}", options(&dir, &settings, ways)))
        };
        let (flags, mixed) = (run(&[Way::Flag; 6]), run(&ways));
        prop_assert_eq!(&flags["trace_hash"], &mixed["trace_hash"]);
        let again = mixed["command"].as_str().and_then(|it| it.strip_prefix("synod ")).expect("a command");
        prop_assert_eq!(&report(&dir, &format!("{again} --files none"))["trace_hash"], &flags["trace_hash"]);

        // A measurement prints no hash. Its number of calls and its median latency, to the nanosecond, stand
        // in for one.
        let mut others = settings.to_vec();
        let (name, value) = others.remove(varied);
        let line = format!("measure {algorithm} --seeds 1..2 --over {name}={value} --format csv");
        let line = format!("{line} --columns calls,p50_ms {}", options(&dir, &others, &ways));
        let table = stdout(&synod(&dir, &line));
        let number = |value: &Value| value.as_f64().expect("a number");
        let median_ms = number(&flags["waits"]["half_ns"]) / 1e6;
        let expected = format!(",{},{median_ms},", flags["operations"]["ok"]);
        prop_assert!(table.contains(&expected), "{} is not in\n{}", expected, table);
    }
}

/// After the heal, ten calls must take effect within twenty seconds: one client that thinks for long between
/// its few calls would make a healthy cluster fail.
#[test]
#[ignore = "slow"]
fn slow_clients_are_no_violation_of_liveness() {
    let dir = folder("settings-liveness");
    write_file(&dir, "one.toml", "[config]\nclients = 1\n");
    for line in [
        "run raft --seed 1 --files none --clients 1 --ops 3 --nodes 3",
        "run 2pc --seed 1 --files none --clients 1 --ops 6",
        "run chain --seed 1 --files none --clients 1 --ops 10",
        "run raft --seed 0 --files none --set clients=1 --ops 5",
        "run raft --seed 0 --files none --set clients=1 --ops 100",
        "run raft --seed 0 --files none --scenario one.toml --ops 5",
        "run raft --seed 0 --files none --ops 5 --set liveness.operations=200",
        "run abd --seed 0 --files none --ops 5 --clients 1 --set client.think=30s",
        "sweep abd --seeds 0..2 --set operations=5 --set clients=1 --set client.think=30s",
    ] {
        exits(&dir, &format!("{line} --faults none"), 0);
    }
}

#[test]
fn sizes_are_validated_before_anything_is_derived_from_them() {
    let dir = folder("settings-huge");
    write_file(&dir, "huge.toml", "[config]\nnodes = 4000000000\n");
    let lines = [
        "run raft --scenario huge.toml",
        "run chord --set nodes=4000000000",
        "run chord --swarm --set nodes=4000000000",
        "sweep chord --scenario huge.toml",
        "sweep sharded --set nodes=4000000000",
        "measure raft --over nodes=3,4000000000",
    ];
    assert_snapshot!(usage_errors(&dir, &lines), @"
    $ run raft --scenario huge.toml
    error: nodes is 4000000000; it may be at most 1000
    $ run chord --set nodes=4000000000
    error: nodes is 4000000000; it may be at most 1000
    $ run chord --swarm --set nodes=4000000000
    error: nodes is 4000000000; it may be at most 1000
    $ sweep chord --scenario huge.toml
    sweeping chord seeds 0..1000
    error: nodes is 4000000000; it may be at most 1000
    $ sweep sharded --set nodes=4000000000
    sweeping sharded seeds 0..1000
    error: nodes is 4000000000; it may be at most 1000
    $ measure raft --over nodes=3,4000000000
    error: with nodes=4000000000: nodes is 4000000000; it may be at most 1000
    ");
}

#[test]
#[ignore = "slow"]
fn a_scenario_takes_the_settings_of_nodes_and_may_be_in_utf_16() {
    let dir = folder("settings-of-nodes");
    let text = "\u{feff}[config]\r\nnode.heartbeat_interval = \"20ms\"\r\n";
    let bytes: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    write_file(&dir, "s.toml", bytes);
    write_file(&dir, "empty.toml", "");
    for (command, key) in
        [("run raft --seed 1 --files none", "/trace_hash"), ("sweep raft --seeds 0..1", "/tally/hashes")]
    {
        let hash = |options: &str| {
            let line = format!("{command} --set operations=10 --set safety=1s --scenario {options}");
            report(&dir, &line).pointer(key).cloned()
        };
        assert_eq!(hash("s.toml"), hash("empty.toml --set node.heartbeat_interval=20ms"));
        assert_ne!(hash("s.toml"), hash("empty.toml"));
    }
}

#[test]
fn faults_do_not_shrink_the_cluster() {
    let dir = folder("settings-size");
    let json = report(&dir, "run sharded --seed 1 --faults none --ops 5 --sim-time 1s --files none");
    assert_eq!(json["config"]["nodes"], 9);
}

#[test]
#[ignore = "slow"]
fn a_setting_that_cannot_do_what_it_says_gets_a_warning() {
    let dir = folder("settings-idle");
    write_file(&dir, "idle.toml", "[config]\nprocess.slow_step = \"1s\"\n");
    let run = "run raft --seed 1 --ops 20 --sim-time 1s --faults none --files none";
    let sweep = "sweep raft --seeds 0..2 --faults none --set operations=10 --set safety=1s";
    let measure = "measure raft --seeds 0..1 --ops 20 --sim-time 1s --faults none";
    let mut warnings = Vec::new();
    for (command, options) in [
        (run, "--set clock.jump=1s"),
        (run, "--scenario idle.toml"),
        (run, "--set node.max_bytes_in_flight=1GiB"),
        (run, "--clients 2 --set clients=3"),
        (run, "--set client.think=9s --set liveness.within=1s"),
        (run, "--set client.rate=10"),
        ("run raft --seed 1 --ops 5 --sim-time 1s --files none", "--faults clock-jump"),
        (
            "run rpc --seed 1 --ops 20 --sim-time 1s --faults none --files none",
            "--set node.checked_as=at-most-once",
        ),
        (sweep, "--set clock.jump=1s"),
        (measure, "--over clock.jump=1s,2s"),
        (
            run,
            "--set network.delay=2ms --set node.heartbeat_interval=20ms --set load.keys=2 --set network.loss=0",
        ),
        (measure, "--over network.delay=1ms,2ms"),
    ] {
        let log = stderr(&synod(&dir, &format!("{command} {options}")));
        // The speed of a sweep varies.
        let log: String = log.split_inclusive('\n').filter(|line| !line.contains("seeds/s")).collect();
        warnings.push(crate::transcript(options, &log));
    }
    assert_snapshot!(warnings.concat(), @"
    $ --set clock.jump=1s
    warning: clock.jump=1s has no effect: the run is the same without it; it may need a fault, another setting or a longer run
    $ --scenario idle.toml
    warning: process.slow_step=1s has no effect: the run is the same without it; it may need a fault, another setting or a longer run
    $ --set node.max_bytes_in_flight=1GiB
    warning: node.max_bytes_in_flight=1GiB has no effect: the run is the same without it; it may need a fault, another setting or a longer run
    $ --clients 2 --set clients=3
    warning: clients is given twice: 3 replaces 2
    $ --set client.think=9s --set liveness.within=1s
    warning: clients think for up to 9s, so they may not make 10 calls in liveness.within=1s, and a correct cluster may be reported as overloaded; raise liveness.within, or leave it out
    $ --set client.rate=10
    warning: operations (--ops) has no effect beside client.rate, whose calls last for the whole run
    $ --faults clock-jump
    $ --set node.checked_as=at-most-once
    $ --set clock.jump=1s
    sweeping raft seeds 0..2
    warning: clock.jump=1s has no effect: the first 2 seeds are the same without it; it may need a fault, another setting or a longer run
    note: the asynchronous runs are skipped, because they cannot be limited to the chosen faults
    $ --over clock.jump=1s,2s
    warning: --over clock.jump has no effect: all its values make the same first runs
    $ --set network.delay=2ms --set node.heartbeat_interval=20ms --set load.keys=2 --set network.loss=0
    $ --over network.delay=1ms,2ms
    ");
}

#[test]
#[ignore = "slow"]
fn a_run_whose_steps_explode_stops_at_its_limit_and_holds_nothing() {
    let dir = folder("settings-explosion");
    let set = "--faults none --set nodes=5 --set node.layers=4 --set node.attempts=100 --set node.timeout=1ms --set max_steps=20000";
    let output = exits(&dir, &format!("run rpc --seed 1 --files trace {set}"), 3);
    let text = stdout(&output);
    assert_snapshot!(lines_labelled(&text, "?"), @"
    ? invariants       not checked: Bounded Attempts, At Least Once: the run reached its limit of steps at 0.077s
    ? liveness         not checked: the run reached its limit of steps at 0.077s
    ? receipts         not checked: no call was answered
    ");
    exits(&dir, "measure raft --over time --seeds 1 --sim-time 3s --faults none --set max_steps=500", 3);
    assert_snapshot!(lines_labelled(&prints(&dir, "sweep raft --seeds 0..2 --set max_steps=100", 3), "seeds"), @"seeds        2 of 2, 0 violated, 2 undecided");
}
