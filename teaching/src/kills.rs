//! Notices that the machine has killed a process, as Linux does when it lacks memory. A grade then says
//! nothing about its submission.
//!
//! Feedback and compiler messages quote the submission, so no word in them counts. The evidence is an exit
//! status, or a tool's report of one, in a place that a submission cannot write.
use std::{
    io,
    process::ExitStatus,
    sync::atomic::{AtomicBool, Ordering},
};

use serde_json::Value as Json;

use crate::{Error, Grade, Lab, Result, limits::Ended};

/// Whether any process of one grade was killed.
#[derive(Debug, Default)]
pub(crate) struct Kills(AtomicBool);

impl Kills {
    pub(crate) fn note(&self, was_killed: bool) {
        self.0.fetch_or(was_killed, Ordering::Relaxed);
    }

    /// Takes the points from a grade if a process was killed.
    pub(crate) fn apply_to(&self, grade: Grade, lab: &Lab) -> Grade {
        if !self.0.load(Ordering::Relaxed) {
            return grade;
        }
        Grade { submission: grade.submission, ..Grade::without_points(lab, KILLED) }
    }
}

const KILLED: &str =
    "a process was killed, so there is no grade. Give the machine 3 GB of memory, and try again";

/// Fails with an error of the machine if a process was killed for this grade.
pub(crate) fn check(grade: &Grade) -> Result {
    if grade.problem.as_deref() == Some(KILLED) { Err(error()) } else { Ok(()) }
}

pub(crate) fn error() -> Error {
    Error::at("the grader")(io::Error::other(KILLED))
}

/// An interruption may reach a child before it ends the grader, so its signals count too.
#[cfg(unix)]
pub(crate) fn was_killed(status: ExitStatus) -> bool {
    const SIGHUP: i32 = 1;
    const SIGINT: i32 = 2;
    const SIGKILL: i32 = 9;
    const SIGTERM: i32 = 15;
    let signal = std::os::unix::process::ExitStatusExt::signal(&status);
    matches!(signal, Some(SIGHUP | SIGINT | SIGKILL | SIGTERM))
}

#[cfg(not(unix))]
pub(crate) fn was_killed(_: ExitStatus) -> bool {
    false
}

/// Returns whether Cargo, its compiler or its linker was killed in a build with `--message-format json`.
pub(crate) fn build_was_killed(cargo: &Ended) -> bool {
    was_killed(cargo.status)
        || reports_killed_compiler(&cargo.stderr)
        || cargo.json_lines().iter().any(|line| reports_killed_linker(&line["message"]))
}

/// Cargo indents what a build script prints, so only its own report ends with these lines.
fn reports_killed_compiler(stderr: &str) -> bool {
    let lines: Vec<&str> = stderr.lines().collect();
    let [.., error, "", "Caused by:", cause] = lines[..] else { return false };
    error.starts_with("error: could not compile ") && cause.ends_with("` (signal: 9, SIGKILL: kill)")
}

/// A diagnostic that a submission words, such as that of `compile_error!`, has a place in the source. One
/// about the linker has none.
fn reports_killed_linker(diagnostic: &Json) -> bool {
    let message = diagnostic["message"].as_str().unwrap_or_default();
    let children = diagnostic["children"].as_array().into_iter().flatten();
    let mut notes = children.filter_map(|child| child["message"].as_str());
    diagnostic["spans"][0].is_null()
        && message.starts_with("linking with ")
        && (message.ends_with("failed: signal: 9 (SIGKILL)")
            || notes.any(|note| note.starts_with("collect2: fatal error: ld terminated with signal 9 ")))
}
