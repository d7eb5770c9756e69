//! Formats a value for a report when the algorithm gives no text for it.
use alloc::{format, string::String, vec::Vec};
use core::fmt::Debug;

/// Rewrites `Debug` output in the notation of the reports: `Vote { to: Some(NodeId(2)) }` becomes
/// `Vote(to=n2)`.
///
/// Serde's output would not do, because it writes the ids of nodes and clients as plain numbers.
pub fn readable(value: &dyn Debug) -> String {
    let debug = format!("{value:?}");
    let mut rest = debug.as_str();
    let mut text = String::new();
    // This stack has the text that closes each open bracket.
    let mut closers = Vec::new();

    while !rest.is_empty() {
        let token;
        (token, rest) = rest.split_at(token_length(rest));
        let mut skip = |prefix: &str| strip_in_place(&mut rest, prefix);
        let is_word = token.starts_with(char::is_alphabetic);

        let (written, closer) = match token {
            // `Some(None)` must not look like `None`.
            "Some" if skip("(None)") => ("some(none)", None),
            "Some" if skip("(") => ("", Some("")),
            "NodeId" if skip("(") => ("n", Some("")),
            "ClientId" if skip("(") => ("c", Some("")),
            "None" => ("none", None),
            _ if is_word && skip(" { ") => {
                text += token;
                ("(", Some(")"))
            }
            ":" if closers.last() == Some(&")") && skip(" ") => ("=", None),
            "(" => (token, Some(")")),
            "{" => (token, Some("}")),
            " " if skip("}") => (closers.pop().unwrap_or(" }"), None),
            ")" | "}" => (closers.pop().unwrap_or(token), None),
            _ => (token, None),
        };

        text += written;
        closers.extend(closer);
    }
    text
}

/// Removes the prefix from the text, and returns whether it was there.
fn strip_in_place(text: &mut &str, prefix: &str) -> bool {
    let Some(rest) = text.strip_prefix(prefix) else { return false };
    *text = rest;
    true
}

/// Returns the length of the word, quoted literal or single character at the start.
fn token_length(text: &str) -> usize {
    let is_in_word = |c: char| c.is_alphanumeric() || c == '_';
    let mut chars = text.char_indices();
    match chars.next() {
        // A quoted literal runs to its closing quote. A quote that is never closed is a token by itself.
        Some((_, quote @ ('"' | '\''))) => {
            while let Some((at, c)) = chars.next() {
                match c {
                    '\\' => drop(chars.next()),
                    _ if c == quote => return at + 1,
                    _ => {}
                }
            }
            1
        }
        Some((_, c)) if !is_in_word(c) => c.len_utf8(),
        _ => text.find(|c| !is_in_word(c)).unwrap_or(text.len()),
    }
}

#[cfg(test)]
mod tests {
    use super::readable;

    #[test]
    fn rust_syntax_is_removed_and_literals_are_kept() {
        for (debug, expected) in [
            ("Vote { to: Some(NodeId(2)), last: None }", "Vote(to=n2, last=none)"),
            ("Copy(Disk { puts: {ClientId(1): (2, [3])} })", "Copy(Disk(puts={c1: (2, [3])}))"),
            (r#"Put("Some(é \" None }", ')')"#, r#"Put("Some(é \" None }", ')')"#),
            ("[Some(None), NoneLeft, OldNodeId(1)]", "[some(none), NoneLeft, OldNodeId(1)]"),
            ("n1's ) → }", "n1's ) → }"),
        ] {
            assert_eq!(readable(&format_args!("{debug}")), expected);
        }
    }
}
