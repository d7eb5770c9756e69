//! Sweeps that are expected to find a bug.
#![allow(dead_code, reason = "each test binary uses a part of this module")]
use std::{fs, ops::Range, path::Path, thread, time::Duration};

use synod::library::Cluster;

/// Expects a report with these words, and prints it. The failures of earlier runs are removed, so that the
/// sweep finds the bug again.
#[track_caller]
pub fn finds(cluster: Cluster, seeds: Range<u64>, words: &str) -> String {
    finds_and_shrinks_for(Duration::from_secs(15), cluster, seeds, words)
}

/// Expects a violation of liveness. It shrinks only briefly, because each attempt simulates minutes.
#[track_caller]
pub fn finds_stall(cluster: Cluster, seeds: Range<u64>) -> String {
    finds_and_shrinks_for(Duration::from_secs(2), cluster, seeds, "Liveness violated")
}

#[track_caller]
fn finds_and_shrinks_for(limit: Duration, cluster: Cluster, seeds: Range<u64>, words: &str) -> String {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(thread::current().name().unwrap_or("main"));
    let _ = fs::remove_dir_all(&folder);
    let cluster = cluster.keeping_failures_in(folder).shrinking_for(limit);
    let report = cluster.try_sweep(seeds).expect_err("the sweep finds nothing");
    println!("{report}");
    assert!(report.contains(words), "the sweep finds something else than {words:?}");
    report
}
