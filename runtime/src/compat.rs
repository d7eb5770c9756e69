//! Writes and recognizes the two refusals of a client's call that only their text identifies: overload, and a
//! node of another cluster.
//!
//! The released `CallError` can get no further variant, and earlier nodes send only the text. So the texts
//! must not change.
use crate::{CallError, error::printable};

/// A refusal for overload begins with this text, because `CallError::Refused` has room for nothing else.
const OVERLOADED: &str = "the cluster is overloaded, and the call has not taken effect; try again later";
/// A refusal by a node of another cluster begins with this text. Nodes of earlier releases send nothing else
/// that identifies it.
const OTHER_CLUSTER: &str = "this node is of another cluster";

/// Creates the refusal for overload. `failures` has a line for each node that was tried.
pub(crate) fn overload_error(failures: &str) -> CallError {
    CallError::Refused(format!("{OVERLOADED}{failures}"))
}

pub(crate) fn is_overload(error: &CallError) -> bool {
    matches!(error, CallError::Refused(why) if why.starts_with(OVERLOADED))
}

/// Writes the message for a call that was meant for the cluster `expected`, and has reached a node of
/// `actual`.
pub(crate) fn other_cluster(actual: &str, expected: &str) -> String {
    printable(&format!("{OTHER_CLUSTER}: {actual}, and not {expected}; check the client's config"))
}

pub(crate) fn is_other_cluster(message: &str) -> bool {
    message.starts_with(OTHER_CLUSTER)
}

/// Says whether a call has reached only nodes of another cluster. The error has a node's address before its
/// message.
#[cfg(unix)]
pub(crate) fn is_refused_by_other_cluster(error: &CallError) -> bool {
    matches!(error, CallError::Refused(why) if why.contains(OTHER_CLUSTER))
}
