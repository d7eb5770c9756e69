//! The check of a list of members, which both algorithms need.
use alloc::{collections::BTreeSet, format, string::String};

use synod_protocol::NodeId;

/// # Errors
/// Names a member that is listed twice.
pub(crate) fn are_distinct(members: &[NodeId]) -> Result<(), String> {
    let mut seen = BTreeSet::new();
    members
        .iter()
        .find(|member| !seen.insert(**member))
        .map_or(Ok(()), |it| Err(format!("{it} is listed twice")))
}
