//! The facts that released results keep inside a text: the message of a violation, and the bounds of a model
//! check.
use alloc::{borrow::ToOwned, format, string::String, vec::Vec};

use super::Members;
use crate::{NodeId, NodePanic, Time, fault::names};

/// Encodes a panic as the message of its violation. `at` is the time of a simulated run; the model checker
/// has none.
///
/// The two forms are `boom; n1 at 0.3s, handling Vote from n2 (src/lib.rs:12)` and
/// `n1, handling Vote from n2: boom (src/lib.rs:12)`.
pub fn panic_text(node: NodeId, at: Option<Time>, input: Option<&str>, panic: &str) -> String {
    let activity = activity_text(input);
    let Some(at) = at else { return format!("{node}, {activity}: {panic}") };
    let (message, location) = split_location(panic);
    let location = location.map(|location| format!(" ({location})")).unwrap_or_default();
    format!("{message}; {node} at {at}, {activity}{location}")
}

pub(super) fn activity_text(input: Option<&str>) -> String {
    input.map_or_else(|| "booting".to_owned(), |input| format!("handling {input}"))
}

/// Decodes what [`panic_text`] wrote.
pub fn parse_panic(text: &str) -> Option<NodePanic<'_>> {
    let (text, location) = split_location(text);

    // The panic's own message may name nodes too. The oldest replay files begin with the node, and say
    // "handed".
    let mut starts = text.match_indices("; n").map(|(start, _)| start + 2).chain([0]);
    starts.find_map(|start| {
        let (subject, activity) = text[start..].split_once(", ")?;
        let timed = subject.split_once(" at ");
        let node = Members::default().node(timed.map_or(subject, |(node, _)| node))?;
        let is_step = ["handling ", "handed ", "booting"].iter().any(|verb| activity.starts_with(verb));
        is_step.then_some(NodePanic { node, activity: timed.and(Some(activity)), location })
    })
}

/// Returns the source location at the end of a panic's message. A panic in a user's invariant has one too,
/// but no node.
pub fn panic_location(text: &str) -> Option<&str> {
    split_location(text).1
}

fn split_location(text: &str) -> (&str, Option<&str>) {
    match text.strip_suffix(')').and_then(|text| text.rsplit_once(" (")) {
        Some((message, location)) if location.contains(".rs:") => (message, Some(location)),
        _ => (text, None),
    }
}

const AFTER_HEALED: &str = " were ";

/// Encodes the message of a liveness violation, which begins with the healed nodes. The `explanation` after
/// `n1 n2 were` is free text.
pub fn stalled_text(healed: &[NodeId], explanation: &str) -> String {
    format!("{}{AFTER_HEALED}{explanation}", names(healed, " "))
}

/// Returns the healed nodes of a [`stalled_text`].
pub fn parse_stalled(text: &str) -> Option<Vec<NodeId>> {
    let (healed, _) = text.split_once(AFTER_HEALED)?;
    Members::default().nodes(healed).filter(|healed| !healed.is_empty())
}

const BEFORE_PROPERTY: &str = "; not checked: ";
const BEFORE_REASON: &str = ", because ";

/// Appends the unchecked properties of a model check, each with its reason, to the description of its bounds.
pub fn bounds_text(bounds: &str, unchecked: &[(String, String)]) -> String {
    let mut text = bounds.to_owned();
    for (property, reason) in unchecked {
        text.extend([BEFORE_PROPERTY, property, BEFORE_REASON, reason]);
    }
    text
}

/// Splits a [`bounds_text`] into its two arguments.
pub fn parse_bounds(text: &str) -> (&str, Vec<(String, String)>) {
    let mut clauses = text.split(BEFORE_PROPERTY);
    let bounds = clauses.next().unwrap_or_default();
    let unchecked = clauses.filter_map(|clause| clause.split_once(BEFORE_REASON));
    (bounds, unchecked.map(|(property, reason)| (property.to_owned(), reason.to_owned())).collect())
}

const UNDECIDED: &str = "not decided: ";

/// Encodes why a history checker gave up, for the lab's `Judged::Undecided`.
pub fn undecided_text(reason: &str) -> String {
    format!("{UNDECIDED}{reason}")
}

/// Returns the reason in an [`undecided_text`]. A user's checker may give the bare reason.
pub fn parse_undecided(text: &str) -> &str {
    text.trim_start_matches(UNDECIDED)
}

/// Shortens the text of the lab's `Judged::Broken`, such as `line 3: client 1 [5, 9]: get returned 1, …`. The
/// line and the times refer to a history file, and mean nothing beside a diagram. Any other text stays as it
/// is.
pub fn without_line_and_times(text: &str) -> String {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let rest = match text.strip_prefix("line ").and_then(|rest| rest.split_once(": ")) {
        Some((line, rest)) if is_number(line) => rest,
        _ => text,
    };

    let Some((before, after)) = rest.split_once(" [") else { return rest.to_owned() };
    match after.split_once(']') {
        Some((times, after)) if times.split(", ").all(is_number) => format!("{before}{after}"),
        _ => rest.to_owned(),
    }
}
