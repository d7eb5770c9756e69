//! Helpers for the invariants of both projects.
use std::panic::{self, AssertUnwindSafe};

use synod_lab::{NodeId, Violation};
use synod_teaching_judge::with_tried_steps;

use super::tried;

pub(crate) const VIEW: &str = "A Consistent View";
pub(crate) const PERSISTENCE: &str = "Write Before You Send";

/// The explanation of a stuck cluster whose log is in order.
pub(crate) const NO_REPLY: &str =
    "So a call that still waits did not get into the log, or was applied and got no reply.";

pub(crate) type Checked = Result<(), Violation>;

/// The grader boots a copy of a server after each record only while the log is this short, because a boot
/// reads the whole disk.
pub(crate) const SHORT_LOG: usize = 24;

/// Runs the student's code outside of a step, and returns the message of its panic.
pub(crate) fn caught<T>(run: impl FnOnce() -> T) -> Result<T, String> {
    panic::catch_unwind(AssertUnwindSafe(run)).map_err(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref().copied());
        text.unwrap_or("without a message").to_owned()
    })
}

/// Runs a check that boots a copy of a server, and says in a failure that it is about a restart.
pub(crate) fn if_restarted(id: NodeId, when: &str, check: impl FnOnce() -> Result<(), String>) -> Checked {
    let result = caught(check).unwrap_or_else(|panic| Err(format!("your code would panic: {panic}")));
    result.map_err(|why| {
        let message = format!("if {id} crashed and restarted {when}, {why}");
        with_tried_steps(Violation::new(PERSISTENCE, message), tried::restart(id, when))
    })
}

/// Lists servers as `n1, n2 and n3`.
pub(crate) fn listed(servers: impl IntoIterator<Item = NodeId>) -> String {
    let names: Vec<String> = servers.into_iter().map(|id| id.to_string()).collect();
    match names.split_last() {
        Some((last, others)) if !others.is_empty() => format!("{} and {last}", others.join(", ")),
        _ => names.concat(),
    }
}
