//! openraft under fault injection. It is async, so `executor` gives each node a runtime with virtual time and
//! a seeded order of tasks.
use std::time::Duration;

use synod::library::Cluster;

mod adapter;
mod executor;
mod storage;

#[test]
fn holds_with_snapshots_and_reads() {
    Cluster::log("openraft", adapter::boot)
        .tick_every(Duration::from_millis(30))
        .setting("snapshot_every", [20, 5_000])
        .setting("max_payload_entries", [2, 300])
        .sweep(0..30);
}
