//! The algorithms that this program knows: those of this repository, or those that somebody's own `main` names.
use std::sync::OnceLock;

use synod_lab::Entry;

static ALGORITHMS: OnceLock<Vec<Entry>> = OnceLock::new();

/// Sets the list, before the command line is read.
pub(crate) fn know(entries: &[Entry]) {
    // Only the first call counts. A test that calls `main` again does so with the same algorithms.
    let _ = ALGORITHMS.set(entries.to_vec());
}

pub(crate) fn all() -> &'static [Entry] {
    ALGORITHMS.get().map_or(&[], Vec::as_slice)
}

pub(crate) fn find(name: &str) -> Option<&'static Entry> {
    all().iter().find(|entry| entry.name() == name)
}

/// Other names that people have for some algorithms.
const OTHER_NAMES: &[(&str, &[&str])] = &[
    ("raft", &["Raft"]),
    ("paxos", &["Paxos"]),
    ("multipaxos", &["multi-paxos", "Multi-Paxos"]),
    ("2pc", &["2PC", "two-phase-commit"]),
    ("3pc", &["3PC", "three-phase-commit"]),
    ("chain", &["chain-replication"]),
    ("craq", &["CRAQ"]),
    ("crdt", &["CRDT"]),
    ("mapreduce", &["map-reduce", "MapReduce"]),
    ("stream", &[]),
    ("abd", &["ABD"]),
    ("dynamo", &["Dynamo"]),
    ("snapshot", &["chandy-lamport", "Chandy-Lamport"]),
];

/// Says whether this is an algorithm of this repository, in a program that was built with Raft alone.
pub(crate) fn is_left_out(name: &str) -> bool {
    matches!(all(), [only] if only.name() == "raft")
        && name != "raft"
        && OTHER_NAMES.iter().any(|(known, _)| *known == name)
}

pub(crate) fn other_names(name: &str) -> &'static [&'static str] {
    OTHER_NAMES.iter().find(|(known, _)| *known == name).map_or(&[], |(_, others)| others)
}

/// Finds an algorithm by any of its names.
pub(crate) fn find_by_any_name(name: &str) -> Option<&'static Entry> {
    find(name).or_else(|| all().iter().find(|entry| other_names(entry.name()).contains(&name)))
}
