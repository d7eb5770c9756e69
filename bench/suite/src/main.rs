//! The criterion benchmarks. `cargo benches [FILTER]` runs them from the top of the repository.
//!
//! A benchmark is named `GROUP/WORKLOAD/IMPLEMENTATION`, so a peer's result is printed right after Synod's.
mod cpu_time;
mod group;

mod raft;
mod simulator;
mod cluster;
mod sets;
mod text;
mod clocks;
mod linearizability;
#[cfg(unix)]
mod mapreduce;

use std::time::Duration;

use criterion::Criterion;

fn main() {
    // MapReduce jobs start this executable again as their workers.
    synod_mapreduce_files::work_if_asked(synod_mapreduce_files::JOBS);

    // These defaults keep a full run to about three minutes. Options on the command line override them.
    let mut criterion = Criterion::default()
        .with_measurement(cpu_time::CpuTime)
        .sample_size(10)
        .warm_up_time(Duration::from_millis(200))
        .measurement_time(Duration::from_secs(1))
        .nresamples(10_000)
        .noise_threshold(0.1)
        .without_plots()
        .configure_from_args();

    // A wrong SYNOD_TRACES is reported before minutes are spent on the other groups.
    let traces = text::traces::folder();
    raft::benches(&mut criterion);
    simulator::benches(&mut criterion);
    cluster::benches(&mut criterion);
    sets::benches(&mut criterion);
    text::benches(&mut criterion, traces.as_deref());
    clocks::benches(&mut criterion);
    linearizability::benches(&mut criterion);
    #[cfg(unix)]
    mapreduce::benches(&mut criterion);
    #[cfg(not(unix))]
    eprintln!("skipped mapreduce: measuring the CPU time of worker processes needs Unix; run it under WSL");
    criterion.final_summary();
}
