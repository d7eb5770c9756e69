//! Draws messages as a sequence diagram in text.
use std::collections::BTreeSet;

use serde_json::Value;

/// The distance between two lanes, in characters.
const LANE: usize = 7;
/// The fields of a message are cut after this many characters.
const MAX_FIELDS: usize = 70;

/// A message from one node to another.
#[derive(Clone)]
pub(crate) struct Arrow {
    from: String,
    pub(crate) to: String,
    pub(crate) label: String,
}

impl Arrow {
    /// Reads a line that a node printed.
    pub(crate) fn of(line: &str) -> Option<Arrow> {
        let mut message: Value = serde_json::from_str(line).ok()?;
        let body = message.get_mut("body")?.as_object_mut()?;
        let kind = body.remove("type").unwrap_or_default();
        let fields = if body.is_empty() { String::new() } else { message["body"].to_string() };
        let more = if fields.chars().count() > MAX_FIELDS { "…" } else { "" };
        let label = format!("{} {fields:.MAX_FIELDS$}{more}", kind.as_str().unwrap_or("(no type)"));
        let name = |key: &str| message[key].as_str().map(str::to_owned);
        Some(Arrow { from: name("src")?, to: name("dest")?, label: label.trim_end().into() })
    }
}

/// Returns a line with the names of the nodes, and a line for each message.
pub(crate) fn diagram(arrows: &[Arrow]) -> String {
    let lanes: BTreeSet<&str> = arrows.iter().flat_map(|arrow| [&*arrow.from, &*arrow.to]).collect();
    let column = |name: &str| LANE * lanes.iter().take_while(|lane| **lane != name).count();
    let head: String = lanes.iter().map(|name| format!("{name:LANE$}")).collect();
    let mut text = format!("  {}", head.trim_end());
    for arrow in arrows {
        let mut row: Vec<char> = format!("{:LANE$}", '│').repeat(lanes.len()).chars().collect();
        let (from, to) = (column(&arrow.from), column(&arrow.to));
        if from < to {
            row[from + 1..to].fill('─');
            row[to - 1] = '▶';
        } else if to < from {
            row[to + 1..from].fill('─');
            row[to + 1] = '◀';
        } else {
            row[to + 1] = '↺';
        }
        text += &format!("\n  {}{}", String::from_iter(row), arrow.label);
    }
    text
}
