//! A [`Violation`] in a file, which has only its property and its message. The cause is read from the message.
use alloc::{borrow::Cow, borrow::ToOwned, string::String};

use serde::{Deserialize, Serialize};

use super::Members;
use crate::{Cause, Violation};

#[derive(Serialize, Deserialize)]
#[serde(rename = "Violation")]
pub(crate) struct StoredViolation {
    property: Cow<'static, str>,
    story: String,
}

impl From<Violation> for StoredViolation {
    fn from(violation: Violation) -> StoredViolation {
        StoredViolation { property: violation.property, story: violation.message }
    }
}

impl From<StoredViolation> for Violation {
    fn from(StoredViolation { property, story: message }: StoredViolation) -> Violation {
        let (text, location) = split_location(&message);
        let cause = match &*property {
            Violation::ASSERTION => parse_panic(text),
            Violation::LIVENESS | Violation::TERMINATION => parse_stalled(text),
            _ => None,
        };
        let location = location.map(ToOwned::to_owned);
        Violation { property, cause: cause.unwrap_or(Cause::Check), location, message }
    }
}

/// Splits off the ` (src/lib.rs:12)` that ends the message of a panic.
fn split_location(text: &str) -> (&str, Option<&str>) {
    match text.strip_suffix(')').and_then(|text| text.rsplit_once(" (")) {
        Some((message, location)) if location.contains(".rs:") => (message, Some(location)),
        _ => (text, None),
    }
}

/// Reads `boom; n1 at 0.3s, handling Vote from n2` or `n1, handling Vote from n2: boom`.
fn parse_panic(text: &str) -> Option<Cause> {
    // The panic's own message may name nodes too. The oldest replay files begin with the node, and say
    // "handed".
    let mut starts = text.match_indices("; n").map(|(start, _)| start + 2).chain([0]);
    starts.find_map(|start| {
        let (subject, activity) = text[start..].split_once(", ")?;
        let timed = subject.split_once(" at ");
        let node = Members::default().node(timed.map_or(subject, |(node, _)| node))?;
        let is_step = ["handling ", "handed ", "booting"].iter().any(|verb| activity.starts_with(verb));
        is_step.then(|| Cause::Panic { node, activity: timed.map(|_| activity.to_owned()) })
    })
}

/// Reads the healed nodes from a message that begins with `n1 n2 were`.
fn parse_stalled(text: &str) -> Option<Cause> {
    let (healed, _) = text.split_once(" were ")?;
    let healed = Members::default().nodes(healed).filter(|healed| !healed.is_empty())?;
    Some(Cause::Stalled { healed })
}
