//! The kinds of findings that decide which property is violated. `Finding::kind` is a text, which is also written to JSON, so the
//! checkers and `properties` share these names.
use std::fmt::Display;

pub(crate) const MALFORMED_REPLY: &str = "malformed reply";
pub(crate) const EXTRA_FIELD: &str = "extra field";
pub(crate) const REFUSED_REPLY: &str = "refused reply";
pub(crate) const ODD_REPLY: &str = "odd reply";
pub(crate) const NO_REPLY: &str = "no reply";
pub(crate) const UNAVAILABLE: &str = "unavailable";
pub(crate) const INVENTED_VALUE: &str = "invented value";
pub(crate) const DUPLICATE_VALUE: &str = "duplicate value";
pub(crate) const REFUSED_VALUE: &str = "refused value";
pub(crate) const DIVERGENCE: &str = "divergence";
pub(crate) const OFFSET_NEVER_COMMITTED: &str = "offset never committed";
pub(crate) const LOST_COMMIT: &str = "lost commit";
pub(crate) const IMPOSSIBLE_READ: &str = "impossible read";

/// Returns the kind of a finding that violates this consistency model.
pub(crate) fn violation_of(model: impl Display) -> String {
    format!("not {model}")
}
