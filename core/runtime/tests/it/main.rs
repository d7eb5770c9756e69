//! Tests of the runtime, with the toy algorithm in `adder.rs`. The tests of the `synod` program run Raft in
//! real processes.
mod adder;
mod driver;
mod context;
mod long_messages;
mod merge;
mod config;
mod served;
mod hostile;
mod releases;
mod calls;
mod overload;
mod health;
mod recency;
mod restore;
mod signing;
mod spans;
mod values;

use std::{fs, path::PathBuf};

use proptest::test_runner::{Config, RngSeed};

/// Returns an empty folder of this test's own.
fn folder(test: &str) -> PathBuf {
    let path = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("runtime").join(test);
    let _ = fs::remove_dir_all(&path);
    fs::create_dir_all(&path).expect("a folder can be made");
    path
}

fn seeded_proptest() -> Config {
    Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() }
}
