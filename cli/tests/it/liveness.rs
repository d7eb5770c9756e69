//! The liveness verdict accuses no correct algorithm, and explains settings that make progress impossible.
use insta::assert_snapshot;
use synod_tests_child::lines_labelled;

use crate::{exits, folder, json_of, prints, report, stderr_of};

/// In these seeds, the clients' load keeps a healthy cluster from meeting the deadline.
#[test]
#[ignore = "slow"]
fn an_overloaded_cluster_violates_nothing() {
    let dir = folder("overloaded");
    let sweep = json_of(&exits(&dir, "sweep basic-raft --seeds 1793..1794 --jobs 1 --json", 0));
    assert_eq!(sweep["tally"]["runs"], 1);
    exits(&dir, "sweep rpc --seeds 9102610..9102611 --jobs 1", 0);
    let run = "run raft --seed 1 --files none --faults none --ops 20 --sim-time 1s";
    assert_eq!(report(&dir, run)["overloaded"], false);
    assert_eq!(report(&dir, &format!("{run} --set liveness.within=1ms"))["overloaded"], true);
}

#[test]
#[ignore = "slow"]
fn drawn_timeouts_follow_a_slow_network() {
    let dir = folder("slow-network");
    for options in [
        "--seeds 9400000..9400010 --set network.delay=50ms..100ms",
        "--seeds 0..30 --faults none --set network.delay=30ms..60ms",
    ] {
        exits(&dir, &format!("sweep raft --jobs 1 --shrink-seconds 0 {options}"), 0);
    }
}

#[test]
#[ignore = "slow"]
fn a_timeout_that_is_shorter_than_the_round_trip_is_named() {
    let run = "run raft --seed 1 --files none --faults none --ops 20 --sim-time 1s --set network.delay=200ms..400ms";
    assert_snapshot!(lines_labelled(&prints(&folder("long-delay"), run, 1), "✗"), @"✗ liveness         n1 n2 n4 were up and connected, but only 0 of 10 operations succeeded in 220s: c3 got no response to put 2 3000001; 7 other calls are also unanswered; a round trip takes 400ms..800ms, which can outlast node.election_timeout (150ms..300ms), node.heartbeat_interval (50ms), client.try_for (400ms)");
}

#[test]
fn a_sweep_says_when_it_skips_the_untimed_runs() {
    let dir = folder("untimed-skipped");
    let note = |options: &str| {
        lines_labelled(&stderr_of(&dir, &format!("sweep paxos --seeds 0..2 {options}"), 0), "note:")
    };
    assert_eq!(note("--set nodes=3 --set liveness.operations=0"), "");
    assert_snapshot!([note("--faults crash"), note("--set clients=2")].join("\n"), @"
    note: the asynchronous runs are skipped, because they cannot be limited to the chosen faults
    note: the asynchronous runs are skipped, because they would ignore the setting clients
    ");
}

/// Dynamo's invariant counts the copies of a write, so it must know of each lost disk.
#[test]
#[ignore = "slow"]
fn a_lost_disk_makes_the_model_checker_accuse_no_correct_algorithm() {
    for algorithm in ["dynamo", "raft"] {
        exits(&folder("wipes"), &format!("check {algorithm} --budget wipes=1 --max-states 3000"), 3);
    }
}
