//! These tests use Raft's leases and settings from the command line, as its README describes them.
use insta::assert_snapshot;

use crate::{folder, has, prints, stdout, synod, usage_error};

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
    let errors = [
        "snapshot_after_bytes=1000",
        "node.follower_reads=yes",
        "node.max_bytes_in_flight=much",
        "node.heartbeat_interval=0ms",
        "node.members=[1,2,3,4,5,6,7]",
    ]
    .map(|set| usage_error(&dir, &format!("{run} {set}")));
    assert_snapshot!(errors.concat(), @r#"
    error: invalid value 'snapshot_after_bytes=1000' for '--set <NAME=VALUE>': there is no setting "snapshot_after_bytes"; valid names: nodes, clients, operations, safety, max_steps, liveness.operations, liveness.within, liveness.overtime, liveness.promise, require.max_outage, require.stable_leader, require.max_memory, require.max_copies, client.rate, client.think, client.try_for, client.back_off, client.give_up_after, client.keeps_id, client.value_bytes, client.read_burst, network.delay, network.to_self, network.loss, network.duplication, network.bandwidth, network.slow_links, network.flap, network.priorities, disk.sync, disk.slow_sync, disk.torn, disk.checksums, disk.damaged_at_most, clock.drift_ppm, clock.offset, clock.jump, clock.strobe, process.slow_step, process.loop_up, process.loop_down, nemesis.at_favourite, nemesis.partition, nemesis.one-way, nemesis.crash, nemesis.disk, nemesis.failed-sync, nemesis.full-disk, nemesis.bit-rot, nemesis.latent-error, nemesis.misdirection, nemesis.crash-loop, nemesis.pause, nemesis.slow-node, nemesis.clock-jump, nemesis.clock-strobe, nemesis.clog, nemesis.filter, nemesis.flapping, nemesis.wipe, nemesis.disconnect, nemesis.power-failure, search.steps, search.memory, mixed.share, old_disk.share, large_values.share
    A setting of the nodes is written node.snapshot_after_bytes

    For more information, try '--help'.
    error: --set node.follower_reads=yes: invalid value: write true or false
    error: --set node.max_bytes_in_flight=much: invalid value: write a size, such as 4096 or 1MiB
    error: --set node.heartbeat_interval=0ms: heartbeat_interval must be above 0, or the leader does nothing but send heartbeats
    error: --set node.members=[1,2,3,4,5,6,7]: the member n6 is not among the 5 nodes: add nodes, or remove the member
    "#);
}
