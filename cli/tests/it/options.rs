//! Checks that the options of `synod run` and `synod sweep` take effect, and that findings are reported even
//! when something else fails.
use std::fs;

use insta::assert_snapshot;
use synod_tests_child::lines_labelled;

use crate::{
    exits, folder, has, has_all, json_of, prints, stderr, stderr_of, stdout, synod, usage_errors, write_file,
};

/// The path of the output folder is a file.
#[test]
fn a_violation_is_printed_where_nothing_can_be_written() {
    let dir = folder("unwritable-sweep");
    write_file(&dir, "synod-out", "");
    let output = exits(&dir, "sweep 3pc --seeds 6..7 --faults all", 1);
    has_all(&stdout(&output), &["1 violated", "DECIDES"]);
    has(
        &stderr(&output),
        "error: --out synod-out/sweep-3pc: the folder cannot be written to; name another: ",
    );
}

/// If more disks are lost than the cluster tolerates, liveness is not checked, and that does not count as a
/// success.
#[test]
#[ignore = "slow"]
fn what_could_not_be_judged_is_no_success() {
    let dir = folder("too-few");
    let rule =
        "[[rule]]\nat = \"50%\"\npick = [{ do = \"bit-rot\", who = \"majority\", lasts = \"500ms\" }]\n";
    write_file(&dir, "s.toml", rule);
    let options = "--scenario s.toml --set disk.damaged_at_most=5";
    let run = exits(&dir, &format!("run raft --seed 1 --sim-time 5s --files none {options}"), 3);
    assert_snapshot!(lines_labelled(&stdout(&run), "?"), @"? liveness         not checked: 2 nodes failed permanently, which is more than the cluster tolerates");
    exits(&dir, &format!("sweep raft --seeds 0..8 {options}"), 3);
    // This cluster loses only as many as it tolerates.
    exits(&dir, "run raft --seed 1 --sim-time 5s --scenario s.toml --files none", 0);
}

/// Flags override a scenario's own settings, and the command that is printed makes the same run.
#[test]
#[ignore = "slow"]
fn flags_overrule_a_scenario_and_moments_come() {
    let dir = folder("overruled");
    let file = "[config]\nnodes = 3\nclients = 2\n\n[[rule]]\nat = \"95%\"\npick = [{ do = \"crash\", who = \"n1\", lasts = \"10ms\" }]\n";
    write_file(&dir, "s.toml", file);
    let ran = |line: &str| json_of(&exits(&dir, &format!("{line} --json --out o"), 0));
    let plain = ran("run raft --seed 3 --scenario s.toml --sim-time 1500ms");
    assert_eq!((&plain["config"]["nodes"], &plain["config"]["clients"]), (&3.into(), &2.into()));
    assert_eq!(plain["counts"]["crashes"], 1, "the calls are not done before the last moment");
    let json = ran("run raft --seed 3 --scenario s.toml --sim-time 1500ms --nodes 5 --clients 4");
    assert_eq!((&json["config"]["nodes"], &json["config"]["clients"]), (&5.into(), &4.into()));
    let command = json["command"].as_str().and_then(|line| line.strip_prefix("synod ")).expect("a command");
    has(command, "--sim-time 1500ms");
    let again = ran(command);
    assert_eq!((&again["trace_hash"], &again["command"]), (&json["trace_hash"], &json["command"]));
}

/// Every seed has enough nodes and time for a scenario's rules, unless the scenario sets those itself.
#[test]
#[ignore = "slow"]
fn a_sweep_has_the_nodes_that_its_scenario_names() {
    let dir = folder("named");
    let rule = "[[rule]]\nat = \"50%\"\npick = [{ do = \"crash\", who = \"n7\", lasts = \"100ms\" }]\n";
    write_file(&dir, "s.toml", rule);
    write_file(&dir, "three.toml", format!("[config]\nnodes = 3\n\n{rule}"));
    has(&prints(&dir, "sweep raft --seeds 0..4 --scenario s.toml", 0), "4 crashes");
    let late = "[[rule]]\nat = \"13s\"\npick = [{ do = \"crash\", who = \"n3\", lasts = \"100ms\" }]\n";
    write_file(&dir, "late.toml", late);
    // In a chain of three, the third is the master, which never fails.
    has(&prints(&dir, "sweep chain --seeds 0..4 --scenario late.toml", 0), "4 crashes");
    assert_snapshot!(stderr_of(&dir, "sweep raft --seeds 0..4 --scenario three.toml", 2), @"
    sweeping raft seeds 0..4
    note: the asynchronous runs are skipped, because they cannot follow a scenario
    error: seed 0 cannot run with these options: rule 1 of the scenario targets n7, and the nodes are n1 to n3; name one of them, or have more nodes (nodes)
    ");
}

/// Two-phase commit needs every disk, so none is damaged. A warning says so, however the fault was requested.
#[test]
#[ignore = "slow"]
fn damage_that_hits_no_disk_gets_a_warning() {
    let dir = folder("idle");
    write_file(&dir, "s.toml", "[[rule]]\nat = \"1s\"\npick = [{ do = \"bit-rot\", lasts = \"10ms\" }]\n");
    let mut warnings = Vec::new();
    for line in [
        "run 2pc --seed 1 --sim-time 2s --scenario s.toml",
        "run 2pc --seed 1 --sim-time 2s --ops 20 --set disk.sync=1ms..2ms --faults bit-rot",
        "sweep 2pc --seeds 0..2 --faults bit-rot",
        "sweep 2pc --seeds 0..2 --scenario s.toml",
    ] {
        warnings.push(lines_labelled(&stderr_of(&dir, line, 3), "warning:"));
    }
    assert_snapshot!(warnings.join("\n"), @"
    warning: bit-rot will damage no disk: 2pc cannot tolerate the loss of any of its 5 nodes. --set disk.damaged_at_most=1 injects the fault anyway
    warning: bit-rot will damage no disk: 2pc cannot tolerate the loss of any of its 5 nodes. --set disk.damaged_at_most=1 injects the fault anyway
    warning: bit-rot will damage no disk: 2pc cannot tolerate the loss of any of its 5 nodes. --set disk.damaged_at_most=1 injects the fault anyway
    warning: bit-rot will damage no disk: 2pc cannot tolerate the loss of any of its 5 nodes. --set disk.damaged_at_most=1 injects the fault anyway
    ");
    let default = synod(&dir, "sweep 2pc --seeds 0..2");
    assert!(!stderr(&default).contains("warning"), "{}", stderr(&default));
}

#[test]
fn parts_that_are_missing_are_counted_and_a_few_named() {
    let dir = folder("missing");
    let line = format!("sweep raft --seeds 0..4 --shard 3/{} --out o", u64::MAX);
    exits(&dir, &line, 0);
    let error = stderr(&exits(&dir, &format!("sweep --merge o/sweep-3-of-{}.json", u64::MAX), 2));
    assert_snapshot!(error, @"error: --merge: 18446744073709551614 of 18446744073709551615 parts are missing: 0/18446744073709551615 1/18446744073709551615 2/18446744073709551615 4/18446744073709551615 5/18446744073709551615 6/18446744073709551615 7/18446744073709551615 8/18446744073709551615 9/18446744073709551615 10/18446744073709551615 11/18446744073709551615 12/18446744073709551615");
    assert!(error.len() < 600, "{error}");
}

/// A failing seed is printed while others still run. An interrupt then skips shrinking, and prints the
/// command that produces the counterexample.
#[test]
#[cfg(unix)]
fn what_was_not_shrunk_is_named() {
    let dir = folder("not-shrunk");
    let line = "sweep 3pc --seeds 6..600 --faults all --keep-going --jobs 1 --out o";
    let output = crate::interrupted(&dir, line, " violated\n");
    let error = stderr(&output);
    assert_eq!(output.status.code(), Some(130), "{error}");
    let how = "seed 6: its counterexample was not shrunk; to shrink it: synod sweep 3pc --seeds 6..7 --faults all\n";
    has(&error, how);
    // On a busy machine, seed 10 may be found before the signal arrives.
    let tally = stdout(&output);
    assert!(tally.contains(" 1 violated") || tally.contains("violated by  6 10"), "{tally}");
    assert_eq!(fs::read_dir(dir.join("o")).expect("a folder").count(), 1, "the tally alone");
}

/// `chain-raft` needs a master and a server. With one node, every seed would be reported as a violation.
#[test]
fn a_sweep_with_too_few_nodes_is_refused() {
    let dir = folder("too-few-nodes");
    write_file(&dir, "s.toml", "[config]\nnodes = 1\n");
    let lines =
        ["sweep chain-raft --seeds 0..2 --set nodes=1", "sweep chain-raft --seeds 0..2 --scenario s.toml"];
    assert_snapshot!(usage_errors(&dir, &lines), @"
    $ sweep chain-raft --seeds 0..2 --set nodes=1
    sweeping chain-raft seeds 0..2
    error: nodes=1: chain-raft needs 2 nodes at least
    $ sweep chain-raft --seeds 0..2 --scenario s.toml
    sweeping chain-raft seeds 0..2
    error: nodes=1: chain-raft needs 2 nodes at least
    ");
}

/// A job array may have more shards than there are seeds.
#[test]
fn a_part_without_seeds_says_so_and_holds() {
    let output = exits(&folder("no-seeds"), "sweep raft --seeds 0..3 --shard 5/8", 0);
    assert_snapshot!(lines_labelled(&stderr(&output), "warning:"), @"warning: this shard has no seeds, because there are fewer seeds than shards");
}
