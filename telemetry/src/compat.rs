//! Shortens an algorithm's explanations for use in span names.
//!
//! This works on text, because adding a field for the short form to the public types of `synod_protocol`
//! would be a breaking change.

/// Drops the subject from a node's reason for refusing a request, such as one for its vote: `it voted for n3`
/// becomes `voted for n3`.
pub(crate) fn short_reason(reason: &str) -> &str {
    reason.strip_prefix("it ").unwrap_or(reason)
}
