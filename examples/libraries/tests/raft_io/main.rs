//! raft-io under fault injection. `docs/bugs-found.md` describes the bugs, and `alone` confirms each without
//! Synod.
//!
//! Each seed picks one of the listed values of a `setting`. A chore is an operator's action that the
//! simulator triggers now and then. `sweep` expects all of its seeds to pass, and `finds` expects a failure
//! whose report contains the text.
use raft_io::{Message, framing};
use synod::library::{Cluster, Fault};

mod adapter;
mod alone;
#[path = "../expected/mod.rs"]
mod expected;

use adapter::Node;
use expected::{finds, finds_stall};

/// The number of seeds in each sweep that is expected to hold.
const SEEDS: u64 = 300;

/// These settings avoid the known bugs, or do not look for them.
fn raft_io() -> Cluster {
    Cluster::log("raft-io", adapter::boot)
        .label(label)
        .setting("max_batch", [1, 2, 64])
        .setting("snapshot_threshold", [0, 3, 20])
        .setting("read_index", [0])
        .setting("check_commit_index", [0])
}

fn changing_voters() -> Cluster {
    raft_io().chore("reconfigure").voters(|node: &Node| node.raft.members().to_vec())
}

fn label(message: &[u8]) -> String {
    match framing::decode(message).unwrap() {
        Message::AppendEntries(it) => {
            format!("t{} after {} +{} c{}", it.term, it.prev_log_index, it.entries.len(), it.leader_commit)
        }
        Message::InstallSnapshot(it) => format!("t{} up to {}", it.term, it.snapshot.index),
        // The other messages are short enough to show all of their fields.
        other => format!("{other:?}").split(['{', '}']).nth(1).unwrap().trim().to_owned(),
    }
}

#[test]
fn holds_if_reads_go_through_the_log() {
    raft_io().chore("transfer").setting("transfer", [0, 1]).sweep(0..SEEDS);
}

#[test]
fn holds_if_a_leader_commits_before_it_changes_the_voters() {
    changing_voters().setting("commit_first", [1]).sweep(0..SEEDS);
}

#[test]
fn the_commit_index_holds_without_snapshots_and_batch_limits() {
    let cluster = raft_io().setting("max_batch", [1_000_000]).setting("snapshot_threshold", [0]);
    cluster.setting("check_commit_index", [1]).sweep(0..SEEDS);
}

#[test]
fn reads_hold_without_restarts() {
    let faults =
        [Fault::Loss, Fault::Duplication, Fault::Delay, Fault::Partition, Fault::OneWay, Fault::Pause];
    raft_io().setting("read_index", [1]).faults(faults).sweep(0..SEEDS);
}

/// Two changes of one voter each have disjoint majorities only if they start from an even number of voters.
/// Less than one seed in 1,000 finds this.
#[test]
fn two_changes_of_the_voters_split_the_cluster() {
    let cluster = changing_voters().setting("commit_first", [0]).nodes([4]).setting("batch_inputs", [0]);
    let cluster = cluster.setting("max_batch", [64]).setting("snapshot_threshold", [0]);
    finds(cluster, 0..10_000, "Agreement violated");
}

#[test]
fn the_commit_index_falls() {
    finds(
        raft_io().setting("check_commit_index", [1]).nodes([3]),
        0..3000,
        "The decided index never falls violated",
    );
}

#[test]
fn an_old_probe_confirms_a_new_read() {
    finds(raft_io().setting("read_index", [1]).nodes([3]), 0..3000, "Confirmed Reads violated");
}

/// The target is always the same, because a transfer to a live node would replace the one that is stuck.
#[test]
fn a_transfer_never_times_out() {
    finds_stall(raft_io().chore("transfer_to_next"), 0..300);
}
