//! `synod measure`: its formats, its independence of threads, and its reports of violations and bad input.
use insta::assert_snapshot;
use serde_json::Value;

use crate::{exits, folder, has, has_all, prints, read_file, stderr, stderr_of, stdout, synod, write_file};

const QUICK: &str = "measure raft --seeds 0..3 --faults none --ops 20 --sim-time 1s";

#[test]
#[ignore = "slow"]
fn every_format_has_the_same_rows_on_any_number_of_threads() {
    let dir = folder("measured");
    let printed = |more: &str| prints(&dir, &format!("{QUICK} --over nodes=3,5 {more}"), 0);
    let csv = printed("--format csv --jobs 1");
    assert!(
        csv.starts_with("nodes,calls,calls_per_s,p50_ms,p99_ms,messages,") && csv.lines().count() == 3,
        "{csv}"
    );
    assert_eq!(csv, printed("--format csv --jobs 4"));
    let json: Value = serde_json::from_str(&printed("--format json --columns messages,bytes")).expect("JSON");
    let number = |row: usize, name: &str| json["rows"][row]["numbers"][name].as_f64().expect("a number");
    assert!(
        number(0, "messages") < number(1, "messages") && number(1, "messages") < number(1, "bytes"),
        "{json}"
    );
    has(&csv, &format!(",{},", number(1, "messages")));
    if cfg!(any(feature = "algorithms", feature = "charts")) {
        assert_eq!(printed("--out chart.svg"), "");
        let svg = read_file(&dir, "chart.svg");
        assert!(svg.starts_with("<svg") && svg.contains("p99_ms") && svg.contains("<polyline"), "{svg}");
    }
}

#[cfg(any(feature = "algorithms", feature = "charts"))]
#[test]
#[ignore = "slow"]
fn a_chart_puts_numbers_on_a_true_axis() {
    let dir = folder("measured-axis");
    // Each case has the place of the middle point, as a share of the way from the first to the last.
    for (over, share, is_logarithmic) in [
        ("clients=9,1,3", 0.25, false),
        ("clients=1,20,39", 0.5, false),
        ("clients=1,4,64", 1.0 / 3.0, true),
        ("liveness.within=10s,20000ms,1m", 0.2, false),
        ("load.reads=0,10%,100%", 0.1, false),
        ("client.think=1ms..2ms,2ms..3ms,9ms..10ms", 0.5, false),
    ] {
        let svg = prints(&dir, &format!("{QUICK} --over {over} --columns calls --format svg"), 0);
        let xs = svg.split("<circle cx=\"").skip(1).filter_map(|rest| rest.split('"').next()?.parse().ok());
        let [first, middle, last] = xs.collect::<Vec<f64>>()[..] else { panic!("{over}: {svg}") };
        assert!(((middle - first) / (last - first) - share).abs() < 0.02, "{over}: {first} {middle} {last}");
        assert_eq!(svg.contains("(log scale)"), is_logarithmic, "{over}");
    }
}

#[test]
fn a_violation_is_counted_left_out_and_repeatable() {
    let dir = folder("measured-violation");
    let line = format!(
        "{QUICK} --set liveness.promise=under-load --over liveness.within=20s,1ms --columns calls --format csv"
    );
    let output = exits(&dir, &line, 1);
    // The last column counts violations. All three seeds miss the 1 ms deadline, so that row has no number of
    // calls.
    assert!(stdout(&output).ends_with(",0\n1ms,,3\n"), "{}", stdout(&output));
    let error = stderr(&output);
    let command = error.lines().find_map(|line| line.trim().strip_prefix("synod ")).expect("a command");
    exits(&dir, &format!("{command} --files none"), 1);
    let allowed = exits(&dir, &format!("{line} --allow-violations"), 0);
    assert!(stdout(&allowed).ends_with(",3\n") && !stdout(&allowed).contains(",,"), "{}", stdout(&allowed));
}

#[test]
fn bad_input_is_refused_with_its_remedy() {
    let dir = folder("measured-nonsense");
    let mut messages = Vec::new();
    for words in [
        "--over nodes",
        "--over nodes=3,2000",
        "--over node.nothing=1",
        "--over nodes=3 --nodes 5",
        "--over nodes=3 --columns hops",
    ] {
        messages.push(stderr_of(&dir, &format!("{QUICK} {words}"), 2));
    }
    assert_snapshot!(messages.concat(), @r#"
    error: invalid value 'nodes' for '--over <SETTING=VALUES>': write SETTING=VALUES, such as nodes=3,5,7 or clients=1..10; or write time

    For more information, try '--help'.
    error: with nodes=2000: nodes is 2000; it may be at most 1000
    error: with node.nothing=1: --set node.nothing=1: a node has no setting "nothing" there; there are catch_up_timeout, cluster, election_timeout, follower_reads, heartbeat_interval, lease_drift_ppm, max_appends_in_flight, max_backoffs, max_bytes_in_flight, max_bytes_per_message, max_entries_per_append, max_entries_per_apply, max_uncommitted_bytes, max_uncommitted_entries, members, send_early, session_timeout, snapshot_after_bytes, snapshot_piece_bytes, spares
    error: --over and --nodes both set nodes; leave one out
    error: --columns: no run reported a column `hops`; there are calls, calls_per_s, p50_ms, p99_ms, messages, bytes
    "#);
}

/// All nodes are paused in the seconds 2 and 3 of six.
const OUTAGE: &str = r#"name = "an outage"
config = { nodes = 3, safety = "6s", client.rate = 30 }
[[rule]]
at = "2s"
pick = [{ do = "pause", who = "all", lasts = "2s" }]
"#;

#[test]
#[ignore = "slow"]
fn over_time_calls_go_on_arriving_while_none_is_answered() {
    let dir = folder("measured-over-time");
    write_file(&dir, "outage.toml", OUTAGE);
    let line = "measure raft --over time --scenario outage.toml --seeds 0..2";
    let printed = |more: &str| prints(&dir, &format!("{line} {more}"), 0);
    let json: Value = serde_json::from_str(&printed("--format json")).expect("JSON");
    let number =
        |second: usize, name: &str| json["rows"][second]["numbers"][name].as_f64().expect("a number");
    assert_eq!([0, 1, 2, 3, 4, 5].map(|second| number(second, "faults")), [0.0, 0.0, 1.0, 1.0, 0.0, 0.0]);
    assert!((18.0..42.0).contains(&number(3, "offered")) && number(3, "answers") == 0.0, "{json}");
    assert!(number(3, "attempts") > 2.0 * number(3, "offered") && number(4, "answers") > 60.0, "{json}");
    let csv = printed("--format csv --columns answers --jobs 2");
    assert!(
        csv.starts_with("second,answers,faults\n") && csv.contains("\n3,0,1\n") && csv.lines().count() == 7,
        "{csv}"
    );
    let svg = printed("--format svg");
    assert!(svg.contains(">attempts<") && svg.matches("class=\"fault\"").count() == 1, "{svg}");
}

#[test]
#[ignore = "slow"]
fn a_run_under_open_loop_load_draws_its_counts_in_the_terminal_and_in_the_film() {
    let dir = folder("run-over-time");
    write_file(&dir, "outage.toml", OUTAGE);
    let printed =
        stdout(&synod(&dir, "run raft --seed 1 --scenario outage.toml --files none --html film.html"));
    has_all(&printed, &["\n answers  ", "\n  faults    ░░\n"]);
    let page = read_file(&dir, "film.html");
    has_all(&page, &["<template id=\"chart\" data-leads=\"true\"><svg", "data-seconds=\"6\""]);
}

#[test]
#[cfg(unix)]
fn a_scenario_from_a_pipe_applies_to_every_value() {
    let dir = folder("measure-pipe");
    let scenario = "[config]\nnodes = 3\noperations = 7\nsafety = \"2s\"\n";
    write_file(&dir, "short.toml", scenario);
    let line = "measure raft --over clients=1,2 --seeds 1 --scenario";

    let (pipe, mut writer) = std::io::pipe().expect("the system has pipes");
    std::io::Write::write_all(&mut writer, scenario.as_bytes()).expect("the pipe has room");
    drop(writer);
    let piped = crate::program(&dir, &format!("{line} /dev/stdin")).stdin(pipe).output();
    assert_eq!(stdout(&piped), prints(&dir, &format!("{line} short.toml"), 0));
}
