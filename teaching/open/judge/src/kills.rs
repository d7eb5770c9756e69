//! Tells the grader that the machine has killed a node. The feedback cannot do that, because it quotes what
//! the nodes print.
use synod_lab_maelstrom::{CheckedRun, programs::Stopped};

/// Prints the line `killed` to stderr if SIGKILL has ended a node. A crash that the grader injects does not
/// break its run.
pub(crate) fn report(result: &CheckedRun) {
    if result.run.broken.as_ref().is_some_and(|broken| was_killed(&broken.why)) {
        eprintln!("killed");
    }
}

/// `Stopped::Exited` has the exit status only as the standard library prints it, and has no text of the node.
#[cfg(unix)]
fn was_killed(why: &Stopped) -> bool {
    use std::{os::unix::process::ExitStatusExt, process::ExitStatus};

    const SIGKILL: i32 = 9;
    matches!(why, Stopped::Exited(how) if how.ends_with(&ExitStatus::from_raw(SIGKILL).to_string()))
}

#[cfg(not(unix))]
fn was_killed(_: &Stopped) -> bool {
    false
}
