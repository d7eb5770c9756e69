//! Shows the one verdict of `run`, `sweep` or `check`, as text and as JSON.
use serde_json::{Value, json};
use synod_protocol::verdicts::Verdict;

fn word_and_reason(verdict: &Verdict) -> (&'static str, Option<&str>) {
    match verdict {
        Verdict::Holds => ("holds", None),
        Verdict::Violated(why) => ("violated", Some(why)),
        Verdict::NotChecked(why) => ("inconclusive", Some(why)),
        _ => ("inconclusive", None),
    }
}

/// Returns the last line of a report.
pub(super) fn line(verdict: &Verdict) -> String {
    match word_and_reason(verdict) {
        (word, None) => format!("verdict      {word}"),
        (word, Some(why)) => format!("verdict      {word}: {why}"),
    }
}

/// Adds the keys `verdict` and `reason` to a report.
pub(super) fn added_to(mut document: Value, verdict: &Verdict) -> Value {
    let (word, reason) = word_and_reason(verdict);
    document["verdict"] = json!(word);
    document["reason"] = json!(reason);
    document
}
