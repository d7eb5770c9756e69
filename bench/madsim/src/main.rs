//! The workloads of the criterion group `simulator` on madsim, for `scripts/bench-simulator`.
//!
//! `synod-bench-madsim SEED` prints each workload's name and its throughput per CPU second, separated by a
//! tab. madsim cannot run in the criterion process: it needs `RUSTFLAGS="--cfg madsim"`, and it replaces the
//! C library's clocks and random numbers.
#[cfg(madsim)]
mod bench;

#[cfg(madsim)]
fn main() -> std::io::Result<()> {
    bench::main()
}

#[cfg(not(madsim))]
fn main() -> std::process::ExitCode {
    eprintln!(
        "built without RUSTFLAGS=\"--cfg madsim\", madsim simulates nothing; scripts/bench-simulator sets it"
    );
    std::process::ExitCode::from(10)
}
