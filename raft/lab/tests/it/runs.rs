//! Runs of Raft as newcomers see them: `synod run raft --seed N`.
use synod_lab_core::RunDefaults;
use synod_raft_lab::raft::Raft;
use synod_simulator::Fault;

use synod_lab_checks::{config, failure_of, failures_in_parallel, run, run_size, seeds};

/// Runs five nodes under all faults. The runs are shorter than those of `synod run`, unless many seeds are
/// requested.
#[test]
#[ignore = "slow"]
fn raft_holds_under_all_faults() {
    let size = if seeds().is_some() { RunDefaults::default() } else { run_size(5, 1_000, 25) };
    check_seeds(seeds().unwrap_or(60), |seed| {
        failure_of::<Raft>(&run::<Raft>(&config::<Raft>(seed, &size, &Fault::DEFAULT), &mut ()))
    });
}

/// Without checksums, corruption goes undetected, and a minority of bad disks breaks Raft.
#[test]
#[ignore = "slow"]
fn without_checksums_a_violation_is_found() {
    let violation_of = |seed, checksums| {
        let faults = [Fault::BitRot, Fault::Misdirection, Fault::Crash];
        let mut config = config::<Raft>(seed, &run_size(5, 1_000, 60), &faults);
        config.disk.checksums = checksums;
        failure_of::<Raft>(&run::<Raft>(&config, &mut ()))
    };

    let found = (0..200).find_map(|seed| Some((seed, violation_of(seed, false)?)));
    let (seed, what) = found.expect("a violation");
    assert!(what.contains("violated") || what.contains("NotLinearizable"), "{what}");
    assert_eq!(violation_of(seed, true), None, "with checksums, the same seed holds");
}

/// Most calls succeed, and there are crashes that lose records, and partitions.
#[test]
#[ignore = "slow"]
fn a_first_run_shows_something() {
    let mut records_lost = 0;
    for seed in [7, 8, 9] {
        let outcome = run::<Raft>(&config::<Raft>(seed, &RunDefaults::default(), &Fault::DEFAULT), &mut ());
        assert_eq!(outcome.violation, None, "seed {seed}");
        assert!(outcome.counts.ok > 1_200, "seed {seed}: {} calls succeeded", outcome.counts.ok);
        assert!(outcome.counts.crashes >= 3, "seed {seed}");
        assert!(outcome.counts.partitions >= 3, "seed {seed}");
        records_lost += outcome.counts.records_lost;
    }
    assert!(records_lost > 0, "no crash lost a record");
}

/// Runs all seeds below `count` on all cores, and fails if `check` returns a message for any.
fn check_seeds(count: u64, check: impl Fn(u64) -> Option<String> + Sync) {
    let wrong = failures_in_parallel(count, &|seed| check(seed).map(|what| format!("seed {seed}: {what}")));
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
