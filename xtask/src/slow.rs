//! `cargo x slow`: the tests that plain `cargo test` leaves out.
use anyhow::Result;

use crate::command::{cargo, run_checked};

/// Runs the ignored tests, and the test programs that are built only by name. One call of Cargo cannot select
/// both.
///
/// The arguments go to each test program.
pub(crate) fn run(arguments: &[String]) -> Result<()> {
    let ignored = run_checked(cargo("test --locked --no-fail-fast --tests -- --ignored").args(arguments));
    let programs =
        run_checked(cargo("test --locked --no-fail-fast --test slow* -- --include-ignored").args(arguments));
    ignored.and(programs)
}
