//! Text helpers that the timeline shares with the lab's reports.

/// Escapes text for XML, and drops the control characters, most of which XML forbids.
pub fn escaped(text: &str) -> String {
    text.replace(char::is_control, "").replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// Replaces the padding of large values by `…`. Padding is 64 or more underscores in a row.
#[doc(hidden)]
pub fn without_padding(text: &str) -> String {
    let padding = "_".repeat(64);
    let mut short = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once(&padding) {
        short += before;
        short.push('…');
        rest = after.trim_start_matches('_');
    }
    short + rest
}

/// Keeps the first `max` characters of a text, and marks a cut with `…`.
pub fn truncated(text: &str, max: usize) -> String {
    text.char_indices().nth(max).map_or_else(|| text.to_owned(), |(end, _)| format!("{}…", &text[..end]))
}
