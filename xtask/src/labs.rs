//! The CI steps that build and grade the course labs.
use std::{
    fs,
    process::{Command, Stdio},
};

use anyhow::{Context, Result, ensure};

use crate::command::{built_for_tests, cargo, root, run_checked, target};

/// The step `labs` checks these labs: the course's projects, one that is cut from Raft, one that is cut from
/// Paxos, and the one whose judge uses the TLA+ engine. The slow tests cut all labs.
const FIXED_SET: &[&str] = &["raft-project", "paxos-project", "raft-log", "paxos", "lease-lock"];

/// The slow tests with these names compile a lab, and with it Synod's libraries. CI runs them in the step
/// `labs`, which has that build.
pub(crate) const TESTS_THAT_BUILD_A_LAB: [&str; 3] =
    ["grading::", "a_moved_project_gives_the_same_hints", "the_first_lab_says_what_to_write"];

/// Type-checks the project of every lab as a student gets it: the starter, the given code and the judge.
/// Their sources belong to no package of the workspace, so clippy does not see them.
pub(crate) fn starters() -> Result<()> {
    let synod = built_for_tests("synod")?;
    let folder = target()?.join("starters");
    let projects = folder.join("projects");
    if projects.exists() {
        fs::remove_dir_all(&projects).with_context(|| format!("cannot remove {}", projects.display()))?;
    }

    let open_labs = labs_in("teaching/open")?;
    for name in labs_in("teaching/courses")?.iter().chain(&open_labs) {
        let project = projects.join(name);
        let mut start = Command::new(&synod);
        start.args(["lab", "start", name]).arg(&project).current_dir(root());
        let mut check = cargo("check --quiet --workspace --bins");
        if open_labs.contains(name) {
            start.args(["--language", "rust"]);
        } else {
            check.args(["--test", "lab"]);
        }
        run_checked(start.stdout(Stdio::null()))?;

        // All projects share one build of the library.
        let build = folder.join("target");
        check.arg("--target-dir").arg(&build).env("CARGO_BUILD_BUILD_DIR", &build);
        run_checked(check.current_dir(&project))?;
    }
    Ok(())
}

fn labs_in(folder: &str) -> Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in root().join(folder).read_dir().with_context(|| format!("cannot list {folder}"))? {
        let entry = entry?;
        if entry.path().join("lab.toml").exists() {
            names.push(entry.file_name().to_string_lossy().into_owned());
        }
    }
    ensure!(!names.is_empty(), "{folder} has no lab");
    names.sort();
    Ok(names)
}

pub(crate) fn fixed_set() -> Result<()> {
    run_checked(lab_check()?.args(FIXED_SET))?;
    run_checked(cargo("test --locked --no-fail-fast --test it -- --ignored").args(TESTS_THAT_BUILD_A_LAB))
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
