//! Parses text for span names, where a type of `synod_protocol` cannot gain a field without breaking its users.

/// Shortens the reason of a refusal for a span's name: `it voted for n3` becomes `voted for n3`. The released `Reply::No` holds the whole
/// clause as one text.
pub(crate) fn short_reason(reason: &str) -> &str {
    reason.strip_prefix("it ").unwrap_or(reason)
}
