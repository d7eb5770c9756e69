//! Sweeps a Raft with one planted bug, for `scripts/bench-detection`: `planted_raft BUG FROM..TO FOLDER`.
//! Exit code 1 means a violation.
use std::{env, process::ExitCode, time::Duration};

use synod_lab_core::sweep::plan::Seeds;

mod raft;

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let [bug, seeds, folder] = &arguments[..] else { panic!("usage: planted_raft BUG FROM..TO FOLDER") };
    let cluster = raft::cluster(bug.clone().leak()).keeping_failures_in(folder).shrinking_for(Duration::ZERO);
    let result = cluster.try_sweep(seeds.parse::<Seeds>().expect("a range of seeds").range());
    ExitCode::from(u8::from(result.inspect_err(|report| println!("{report}")).is_err()))
}
