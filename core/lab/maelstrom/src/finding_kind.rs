//! The names of the problems that the checkers of Maelstrom's workloads report in `Finding::kind`.
//!
//! The module `properties` maps each name to the property that it violates. The names are strings, because
//! they are also written to JSON.
use std::fmt::Display;

/// A reply lacks a field, or has one of the wrong type.
pub(crate) const MALFORMED_REPLY: &str = "malformed reply";
pub(crate) const EXTRA_FIELD: &str = "extra field";
/// Maelstrom's schema would refuse the reply.
pub(crate) const REFUSED_REPLY: &str = "refused reply";
/// A reply breaks the protocol in another way, such as an error whose `text` is not a string.
pub(crate) const ODD_REPLY: &str = "odd reply";
/// A request got two replies that cannot both be true.
pub(crate) const CONTRADICTORY_REPLIES: &str = "contradictory replies";
pub(crate) const NO_REPLY: &str = "no reply";
/// Fewer requests were served than the test requires.
pub(crate) const UNAVAILABLE: &str = "unavailable";
/// A read has a value that no client had added.
pub(crate) const INVENTED_VALUE: &str = "invented value";
pub(crate) const DUPLICATE_VALUE: &str = "duplicate value";
/// A read has a value whose add failed with a definite error.
pub(crate) const REFUSED_VALUE: &str = "refused value";
/// The final reads differ.
pub(crate) const DIVERGENCE: &str = "divergence";
/// In the Kafka workload, a node lists an offset that no client had committed.
pub(crate) const OFFSET_NEVER_COMMITTED: &str = "offset never committed";
/// In the Kafka workload, a node lists an offset below one that was committed.
pub(crate) const LOST_COMMIT: &str = "lost commit";
/// A read of a counter is outside the range that the adds so far allow.
pub(crate) const IMPOSSIBLE_READ: &str = "impossible read";

/// Returns the kind of a finding that violates this consistency model.
pub(crate) fn violation_of(model: impl Display) -> String {
    format!("not {model}")
}
