//! These tests use Raft's leases and settings from the command line, as `docs/raft.md` describes them.
//!
//! `prints` and `fails` run a `synod` command line and assert the exit code that follows it: 0 for success, 1 for a violation, 2 for bad
//! input.
use crate::{fails, folder, has, prints, stdout, synod};

const LEASE_HUNT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../scenarios/lease-hunt.toml");

#[test]
#[ignore = "slow"]
fn leases_are_safe_within_their_bound_on_drift_and_caught_beyond_it() {
    let dir = folder("raft-leases");
    let sweep = |set: &str, code| prints(&dir, &format!("sweep raft --scenario {LEASE_HUNT} {set}"), code);
    sweep("--seeds 0..40 --set node.heartbeat_interval=15ms --set node.lease_drift_ppm=500000", 0);
    has(&sweep("--set node.lease_drift_ppm=1000", 1), "inearizab");
}

#[test]
#[ignore = "slow"]
fn settings_are_read_as_the_manual_writes_them() {
    let dir = folder("raft-settings");
    let run = "run raft --seed 1 --faults none --ops 200 --sim-time 5s --files none --set";
    let output_for = |set: &str| stdout(&synod(&dir, &format!("{run} {set}")));
    has(&output_for("node.snapshot_after_bytes=1KiB"), "\nsnapshots ");
    has(&output_for("load.churn=20"), "\ndenied ");
    has(&output_for("node.session_timeout=100ms"), "\nsessions ");
    for (set, expected) in [
        ("snapshot_after_bytes=1000", "is written node.snapshot_after_bytes"),
        ("node.follower_reads=yes", "write true or false"),
        ("node.max_bytes_in_flight=much", "write a size"),
        ("node.heartbeat_interval=0ms", "heartbeat_interval must be above 0"),
        ("node.members=[1,2,3,4,5,6,7]", "n6 is not among the 5 nodes"),
    ] {
        fails(&dir, &format!("{run} {set}"), 2, expected);
    }
}
