//! `cargo x fix`: applies the automatic fixes.
use anyhow::Result;

use crate::command::{cargo, run_checked, rustfmt_of_labs};

pub(crate) fn run() -> Result<()> {
    for targets in crate::ci::ALL_TARGETS {
        run_checked(&mut cargo(&format!("clippy --fix --allow-dirty --allow-staged --workspace {targets}")))?;
    }
    run_checked(&mut cargo("fmt --all"))?;
    run_checked(&mut rustfmt_of_labs()?)
}
