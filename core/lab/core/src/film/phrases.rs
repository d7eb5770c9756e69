//! Text helpers with which the HTML timeline joins the captions of events, such as "DECIDES that c2.1 is
//! committed", into sentences.
//!
//! An algorithm supplies each caption as a plain string, so its
//! emphasis and its clauses are recovered from the text.

/// Removes the capitals with which a caption stands out in a terminal.
pub(super) fn without_emphasis(caption: &str) -> String {
    let unstressed = |word: &str| {
        let letters = word.trim_end_matches([',', ':', ';']);
        let is_stressed = letters.len() > 1 && letters.chars().all(|letter| letter.is_ascii_uppercase());
        if is_stressed { word.to_lowercase() } else { word.to_owned() }
    };
    caption.split(' ').map(unstressed).collect::<Vec<_>>().join(" ")
}

/// Returns whether `first, and second` is easy to read: the first phrase is a single clause, and neither has
/// an "and" of its own.
pub(super) fn can_share_sentence(first: &str, second: &str) -> bool {
    !first.contains([',', ':', ';']) && !first.contains(" and ") && !second.contains(" and ")
}
