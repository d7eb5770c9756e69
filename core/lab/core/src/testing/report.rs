//! Formats the report of a failed test.
//!
//! A failure is kept as a replay file, with an HTML timeline beside it. `file` is the path of that replay
//! file with the result of writing it, or `None` if the caller saves none.
use std::{io, path::Path};

use super::saved_failures::{relative_path, timeline_path};
use crate::{
    Subject,
    counterexample::{Counterexample, MAX_ROWS as MAX_DIAGRAM_ROWS},
};

/// Formats the violation, its diagram, the command that repeats it, and its files. `unshrunk_length` is the
/// number of actions before shrinking, and `note` says why shrinking ended early, if it did.
pub(super) fn report(
    subject: &Subject,
    counterexample: &Counterexample,
    unshrunk_length: Option<usize>,
    note: Option<String>,
    repeat_command: Option<String>,
    file: Option<(&Path, io::Result<()>)>,
) -> String {
    let mut lines = vec![String::new()];
    lines.extend(counterexample.replayed_headline(subject, unshrunk_length));
    lines.extend(note);
    lines.push(String::new());
    let (diagram, _steps) = counterexample.diagram(subject, MAX_DIAGRAM_ROWS);
    lines.extend(diagram);
    lines.push(String::new());
    lines.extend(repeat_command.map(|command| format!("  again: {command}")));

    match file {
        Some((path, Ok(()))) => {
            let timeline = timeline_path(path);
            lines.push(format!("  kept:  {}, which is tried first from now on", relative_path(path)));
            if timeline.exists() {
                lines.push(format!("  view:  {}, a timeline for the browser", relative_path(&timeline)));
            }
        }
        Some((path, Err(error))) => lines.push(format!("  not kept: {}: {error}", path.display())),
        None => {}
    }
    anstream::adapter::strip_str(&lines.join("\n")).to_string()
}
