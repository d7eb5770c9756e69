//! Shows the one verdict of a command, as text and as JSON.
use serde_json::{Value, json};
use synod_protocol::verdicts::Verdict;

use crate::exit::Exit;

pub(crate) fn word(exit: Exit) -> &'static str {
    match exit {
        Exit::Holds => "holds",
        Exit::Violated => "violated",
        Exit::Interrupted => "interrupted",
        _ => "inconclusive",
    }
}

fn reason(verdict: &Verdict) -> Option<&str> {
    match verdict {
        Verdict::Violated(why) | Verdict::NotChecked(why) => Some(why),
        _ => None,
    }
}

/// Returns the last line of a report.
pub(super) fn line(verdict: &Verdict) -> String {
    let word = word(verdict.into());
    match reason(verdict) {
        None => format!("verdict      {word}"),
        Some(why) => format!("verdict      {word}: {why}"),
    }
}

/// Adds the keys `verdict` and `reason` to a report.
pub(super) fn added_to(mut document: Value, verdict: &Verdict) -> Value {
    document["verdict"] = json!(word(verdict.into()));
    document["reason"] = json!(reason(verdict));
    document
}
