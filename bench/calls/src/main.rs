//! Runs each workload at two sizes, and prints the figures of bench/results/library-calls.csv.
//!
//! The optional argument is the smaller size.
use std::{env, process::ExitCode};

use cpu_time::ProcessTime;

mod crdts;
mod others;

/// A name, and a function of the size.
type Workload = (&'static str, fn(usize));

const FACTOR: usize = 10;
const TRIES: usize = 3;

fn main() -> ExitCode {
    let Ok(size @ 100..=1_000_000) = env::args().nth(1).map_or(Ok(2_000), |size| size.parse()) else {
        eprintln!("usage: synod-bench-calls [SIZE], with a size from 100 to 1000000");
        return ExitCode::from(2);
    };
    println!("| workload | n = {size}, ms | n = {}, ms | times |\n|---|--:|--:|--:|", size * FACTOR);
    for (name, run) in crdts::ALL.iter().chain(others::ALL) {
        let [small, large] = [size, size * FACTOR].map(|size| fastest_ms(|| run(size)));
        println!("| {name} | {small:.1} | {large:.1} | {:.1} |", large / small);
    }
    ExitCode::SUCCESS
}

fn fastest_ms(run: impl Fn()) -> f64 {
    let once = |_| {
        let start = ProcessTime::now();
        run();
        start.elapsed().as_secs_f64() * 1e3
    };
    (0..TRIES).map(once).fold(f64::INFINITY, f64::min)
}
