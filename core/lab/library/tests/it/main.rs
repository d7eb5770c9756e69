//! Tests of hosting third-party libraries in the simulator. Each check must pass a correct toy library, and
//! catch a bug planted in it.
//!
//! A `Cluster` describes the test of one library, and a sweep runs it under faults with a range of seeds.
use std::{fs, path::PathBuf, thread, time::Duration};

use synod_lab_library::Cluster;
use synod_tests_child::redacted;

mod logs;
mod classics;
mod services;
mod members;
mod replicas;
mod edits;
mod misuse;
mod files;

// A sweep wrote this test, when `DecidesAlone` was planted. It calls `cluster` at the root of its crate.
#[rustfmt::skip]
mod generated;
extern crate self as it;

fn cluster() -> Cluster {
    logs::cluster(logs::Bug::None)
}

// The adapter that `synod new --library` writes names this crate as `synod::library`.
extern crate self as synod;
use synod_lab_library as library;
#[allow(unreachable_pub, reason = "the file is the root of a crate in its project")]
#[path = "../../../../../cli/verbs/template-library/src/lib.rs"]
mod template;

#[test]
#[ignore = "slow"]
fn the_template_holds_and_fails_as_the_guide_says() {
    let seeds = 2;
    assert_seeds_pass(template::cluster(), seeds);
    // The template is a grow-only set. With `resend` off, its ticks send nothing, so a lost message is never
    // made up for.
    assert_violates(template::cluster().setting("resend", [0]), "Convergence after the heal");
}

/// Returns the folder for the failures of this test.
fn failure_folder() -> PathBuf {
    let test = thread::current().name().unwrap_or("main").replace("::", "-");
    PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("library").join(test)
}

/// Sweeps without the failures that an earlier run of this test has kept.
fn sweep_seeds(cluster: Cluster, seeds: u64) -> Result<(), String> {
    let _ = fs::remove_dir_all(failure_folder());
    cluster.keeping_failures_in(failure_folder()).try_sweep(0..seeds)
}

#[track_caller]
fn assert_seeds_pass(cluster: Cluster, seeds: u64) {
    sweep_seeds(cluster, seeds).unwrap_or_else(|report| panic!("{report}"));
}

/// Expects a violation of this property, and returns the report.
#[track_caller]
fn assert_violates(cluster: Cluster, property: &str) -> String {
    let report = failure_report(cluster);
    assert!(report.contains(&format!("{property} violated")), "{property} is not violated in: {report}");
    report
}

/// Expects a failure, and returns the report. Only the verdict matters, so nothing is shrunk.
#[track_caller]
fn failure_report(cluster: Cluster) -> String {
    sweep_seeds(cluster.shrinking_for(Duration::ZERO), 100).expect_err("a seed fails")
}

/// Returns the line of a report that names the failure, for a snapshot.
fn headline(report: &str) -> String {
    redacted(
        report.lines().find(|line| line.starts_with('✗')).or(report.lines().next()).expect("it has a line"),
    )
}
