//! Worker processes are killed at many points, and the output is the same, byte for byte.
use synod_mapreduce_files::{Options, jobs::WordCount};

use crate::support::{Folder, options, parts, run_job, text};

#[test]
#[ignore = "slow"]
fn workers_may_be_killed_at_any_point() {
    let folder = Folder::new();
    let input = folder.write("text", text(5 << 19));
    let options = |out| Options { memory: 1 << 20, reducers: Some(3), ..options(&input, out) };
    let quiet = folder.path("quiet");
    let of_quiet = run_job(&WordCount, &options(quiet.clone())).expect("it is counted");
    let expected = parts(&quiet);
    let mut killed = 0;
    let mut again = 0;
    for first in 1..=8 {
        let out = folder.path(&format!("out-{first}"));
        // Each run has its own points. A worker sends a message when it starts, when it has done a task, and from time to time.
        let kill_at = (0..8).map(|kill| first + 2 * kill).collect();
        let report =
            run_job(&WordCount, &Options { kill_at, ..options(out.clone()) }).expect("it is counted");
        assert!(parts(&out) == expected, "killed at word {first}");
        assert_eq!(report.finished.counters, of_quiet.finished.counters);
        killed += report.lost_workers;
        again += report.attempts - of_quiet.attempts;
    }
    // A fast machine sees two first heartbeats, six results, and one more first heartbeat for each death. Then run `first` has at least 8 -
    // `first` deaths, two of which may be noticed too late to be counted.
    assert!(killed >= 15 && again >= 8, "{killed} processes were killed, and {again} attempts were in vain");
}
