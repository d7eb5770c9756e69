//! The CI steps that build and grade the course labs.
use std::process::Command;

use anyhow::Result;

use crate::command::{built_for_tests, cargo, root, run_checked, target};

/// Every run of CI checks these labs: the course's project, one that is cut from Raft, one that is cut from Paxos, and the one whose
/// judge uses the TLA+ engine. The slow tests grade `ping`, and cut all labs.
const FIXED_SET: &[&str] = &["raft-project", "raft-log", "paxos", "lease-lock"];

pub(crate) fn fixed_set() -> Result<()> {
    run_checked(lab_check()?.args(FIXED_SET))
}

/// Checks every lab, and grades the solutions in `teaching/tests/solutions`.
pub(crate) fn all() -> Result<()> {
    run_checked(&mut lab_check()?)?;
    run_checked(&mut cargo(
        "test --locked --package synod-teaching --features grading-tests --test it grading::",
    ))
}

/// The grader's tests use the same build directory.
fn lab_check() -> Result<Command> {
    let mut synod = Command::new(built_for_tests("synod")?);
    synod.args(["lab", "check", "--build-dir"]).arg(target()?.join("labs")).current_dir(root());
    Ok(synod)
}
