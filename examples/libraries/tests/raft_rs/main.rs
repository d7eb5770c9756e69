//! raft-rs under fault injection. `docs/bugs-found.md` describes the bugs, and `alone` confirms each without
//! Synod.
//!
//! Each seed picks one of the listed values of a `setting`; for a switch, 0 is off and 1 is on. A chore is an
//! operator's action that the simulator triggers now and then. `sweep` expects all of its seeds to pass, and
//! `finds` expects a failure whose report contains the text.
use std::time::Duration;

use protobuf::Message as _;
use raft::prelude::Message;
use synod::library::Cluster;

mod adapter;
mod alone;
#[path = "../expected/mod.rs"]
mod expected;

use expected::finds;

/// The first value of each setting is the library's default.
fn raft() -> Cluster {
    Cluster::log("raft-rs", adapter::boot)
        .label(label)
        .setting("pre_vote", [0, 1])
        .setting("check_quorum", [0, 1])
        .setting("max_size", [0, 10_000])
        .setting("max_inflight", [256, 2])
        .setting("batch_append", [0])
        .setting("read_index", [0])
        .setting("always_tick", [0])
}

/// Shows the term, the previous index and term, the entries, and the commit index.
fn label(message: &[u8]) -> String {
    let it = Message::parse_from_bytes(message).unwrap();
    let entries: Vec<_> = it.entries.iter().map(|entry| format!("{}/{}", entry.index, entry.term)).collect();
    let no = if it.reject { "no " } else { "" };
    match it.snapshot.as_ref() {
        Some(snapshot) => format!("t{} up to {}", it.term, snapshot.get_metadata().index),
        None => {
            format!("{no}t{} {}/{} [{}] c{}", it.term, it.index, it.log_term, entries.join(" "), it.commit)
        }
    }
}

#[test]
fn holds_with_its_default_settings() {
    raft().sweep(0..1000);
}

#[test]
fn holds_with_compaction() {
    raft().chore("compact").sweep(0..300);
}

#[test]
fn batch_append_breaks_the_log() {
    finds(raft().setting("batch_append", [1]).setting("batch_inputs", [1]), 0..2000, "is out of range");
}

/// Some of these seeds stall instead, so the sweep goes on after a failure.
#[test]
fn a_requested_snapshot_takes_back_entries() {
    let cluster = raft().chore("compact").chore("request_snapshot").chores_every(Duration::from_millis(100));
    let cluster = cluster.setting("read_index", [1]).setting("batch_inputs", [1]);
    finds(cluster.keep_going(), 0..50, "is out of range");
}

#[test]
fn an_election_during_a_snapshot_panics() {
    finds(
        raft().chore("compact").setting("always_tick", [1]),
        0..2000,
        "unexpected error getting unapplied entries",
    );
}
