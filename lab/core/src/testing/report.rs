//! Formats the report of a failed test.
//!
//! A failure is kept as a replay file, with an HTML timeline beside it. `file` is the path of that replay file with the result
//! of writing it, or `None` if the caller saves none.
use std::{io, path::Path};

use super::kept::{relative_path, timeline_path};
use crate::{
    Subject,
    counterexample::{Counterexample, MOST_ROWS},
};

/// Formats the violation, its diagram, the command that repeats it, and its files. `before` is the number of actions before shrinking, and
/// `note` says why shrinking ended early, if it did.
pub(super) fn report(
    subject: &Subject,
    found: &Counterexample,
    before: Option<usize>,
    note: Option<String>,
    again: Option<String>,
    file: Option<(&Path, io::Result<()>)>,
) -> String {
    let mut lines = vec![String::new()];
    lines.extend(found.replayed_headline(subject, before));
    lines.extend(note);
    lines.push(String::new());
    lines.extend(found.diagram(subject, MOST_ROWS).0);
    lines.push(String::new());
    lines.extend(again.map(|command| format!("  again: {command}")));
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
