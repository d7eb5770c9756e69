//! The effect of a remote operation on this replica, for its editor to display.
use std::ops::Range;

/// A change by index, relative to the text after all earlier edits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Edit {
    /// Characters appear, and those from `index` on move to the right.
    Insert {
        /// The text begins here.
        index: usize,
        /// The new characters, which are adjacent.
        text: String,
    },
    /// Adjacent characters disappear.
    Delete {
        /// The range counts characters (`char`), and not bytes.
        range: Range<usize>,
    },
}

impl Edit {
    /// Maps an index through this edit, so that it stays before the same character, or at its position if it
    /// was deleted. Editors use this to move cursors. An editor that does not follow every edit can use
    /// character ids ([`Text::name_at`](crate::Text::name_at)).
    pub fn shift(&self, index: usize) -> usize {
        match self {
            Edit::Insert { index: at, text } if *at <= index => index + text.chars().count(),
            Edit::Insert { .. } => index,
            Edit::Delete { range } => index - range.len().min(index.saturating_sub(range.start)),
        }
    }

    /// Adds a deletion to the edits that it follows. One word, of which the letters lie in several spans, is
    /// one edit.
    pub(crate) fn push_deletion(edits: &mut Vec<Edit>, range: Range<usize>) {
        match edits.last_mut() {
            Some(Edit::Delete { range: last }) if last.start == range.start => last.end += range.len(),
            _ => edits.push(Edit::Delete { range }),
        }
    }
}
