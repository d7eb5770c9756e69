//! Worker processes are killed at many points, and the output is the same, byte for byte.
use synod_mapreduce_files::{Options, jobs::WordCount};

use crate::support::{Folder, options, parts, run_job, text};

#[test]
#[ignore = "slow"]
fn workers_may_be_killed_at_any_point() {
    let folder = Folder::new();
    let input = folder.write("text", text(5 << 19));
    let options = |out| Options { memory: 1 << 20, reducers: Some(3), ..options(&input, out) };
    let baseline = folder.path("quiet");
    let baseline_report = run_job(&WordCount, &options(baseline.clone())).expect("it is counted");
    let expected = parts(&baseline);
    let mut killed = 0;
    let mut wasted_attempts = 0;
    for first in 1..=8 {
        let out = folder.path(&format!("out-{first}"));
        // Each run has its own points. A worker sends a message when it starts, when it has done a task, and
        // from time to time.
        let kill_at = (0..8).map(|kill| first + 2 * kill).collect();
        let report =
            run_job(&WordCount, &Options { kill_at, ..options(out.clone()) }).expect("it is counted");
        assert!(parts(&out) == expected, "killed at word {first}");
        assert_eq!(report.finished.counters, baseline_report.finished.counters);
        killed += report.lost_workers;
        wasted_attempts += report.attempts - baseline_report.attempts;
    }
    // These bounds allow for the fastest machine, on which a job has few messages: two first heartbeats, six
    // results, and a first heartbeat after each kill. The run that starts killing at message `first` then has
    // at least `8 - first` kills, of which two may be noticed too late to be counted.
    assert!(
        killed >= 15 && wasted_attempts >= 8,
        "{killed} processes were killed, and {wasted_attempts} attempts were in vain"
    );
}
