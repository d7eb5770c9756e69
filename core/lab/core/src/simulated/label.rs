//! Builds the default label of a message in diagrams, for `Simulated::label`. The label begins with the kind
//! of the message.

/// Makes the text of a message begin with its kind. If a wrapper, or envelope, encloses the value of that
/// kind, the value is moved out: `Msg(view=2, body=Prepare(op=1))` becomes `Prepare(op=1) in Msg(view=2)`.
pub(super) fn kind_first(text: String, kind: &str) -> String {
    let normalized = |text: &str| text.to_lowercase().replace(|c: char| !c.is_alphanumeric(), "");
    if normalized(&text).starts_with(&normalized(kind)) {
        return text;
    }
    inner_message_first(&text, kind).unwrap_or_else(|| format!("{kind}: {text}"))
}

/// Rewrites the text as `INNER in ENVELOPE`. Returns `None` if no nested value is named `kind`.
fn inner_message_first(text: &str, kind: &str) -> Option<String> {
    let is_whole_name = |at: &usize| {
        text[..*at].ends_with(['=', '(', ' ']) && text[at + kind.len()..].starts_with(['(', ',', ')'])
    };
    let start = text.match_indices(kind).map(|(at, _)| at).find(is_whole_name)?;
    let (before, rest) = text.split_at(start);
    let (inner, after) = rest.split_at(value_length(rest)?);

    // The envelope loses the name of the field too, and one of the commas around it.
    let before = before.trim_end_matches(|c| c != '(' && c != ' ');
    let envelope = match (before.strip_suffix(", "), after.strip_prefix(", ")) {
        (Some(before), _) => [before, after],
        (None, Some(after)) => [before, after],
        (None, None) => [before.strip_suffix('(')?, after.strip_prefix(')')?],
    };
    Some(format!("{inner} in {}", envelope.concat()))
}

/// Returns the position of the comma or parenthesis that ends the value at the start of the text.
fn value_length(text: &str) -> Option<usize> {
    let mut depth = 0;
    for (at, c) in text.char_indices() {
        match c {
            ',' | ')' if depth == 0 => return Some(at),
            '(' => depth += 1,
            ')' => depth -= 1,
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_label_begins_with_the_kind() {
        for (text, label) in [
            ("Ack(op=1)", "Ack(op=1)"),
            ("Msg(view=2, body=Ack(op=(1, 2)))", "Ack(op=(1, 2)) in Msg(view=2)"),
            ("Msg(body=Ack, view=2)", "Ack in Msg(view=2)"),
            ("Msg(Acked, Ack(1), 2)", "Ack(1) in Msg(Acked, 2)"),
            ("Peer(Ack(1))", "Ack(1) in Peer"),
            ("Packet(7)", "Ack: Packet(7)"),
        ] {
            assert_eq!(kind_first(text.to_owned(), "Ack"), label);
        }
    }
}
