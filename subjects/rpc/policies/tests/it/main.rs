//! The laws of each policy, over seeded random settings and histories.
mod backoff;
mod budget;
mod breaker;
mod bulkhead;
mod bucket;
mod hedge;
mod queue;
mod bad_input;

use std::time::Duration;

use proptest::test_runner::{Config, RngSeed};

const MS: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);

fn seeded() -> Config {
    Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() }
}
