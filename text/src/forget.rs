//! Drops the content of deleted characters. Their ids and places stay, because a late operation may refer to
//! them.
use std::{iter, ops::Range};

use crate::{
    Change, Operation, Text,
    history::{Entry, Run},
    inserted::split_chars,
};

/// The placeholder for a deleted character whose content is gone. An insertion needs one character for each
/// id, and Unicode reserves this noncharacter for a program's internal use.
pub(crate) const FORGOTTEN: char = '\u{ffff}';

/// Returns whether two texts of one length are equal wherever neither has a placeholder.
pub(crate) fn may_be_equal(ours: &str, theirs: &str) -> bool {
    let may_be_same = |(ours, theirs)| ours == theirs || ours == FORGOTTEN || theirs == FORGOTTEN;
    ours == theirs || ours.chars().zip(theirs.chars()).all(may_be_same)
}

impl Text {
    /// Appends this part of what an entry inserts, with a placeholder for each deleted character.
    pub(crate) fn push_undeleted(&self, entry: &Entry, offsets: Range<u32>, kept: &mut String) {
        let Run::Insert { first, .. } = entry.run else { return };
        let mut rest = self.history.text(entry, offsets.start, offsets.end - offsets.start);
        let mut done = offsets.start;
        while done < offsets.end {
            let at = self.order.spans.find(first.plus(done)).expect("each character keeps its place");
            let span = self.order.spans.span(at);
            let len = (span.len - at.offset).min(offsets.end - done);
            let (part, after) = split_chars(rest, len);
            if span.deleted {
                kept.extend(iter::repeat_n(FORGOTTEN, len as usize));
            } else {
                kept.push_str(part);
            }
            rest = after;
            done += len;
        }
    }

    /// Returns the operations of these entries, each without what the receiver knows already, and without
    /// deleted text. The entries must include the deletions.
    pub(crate) fn operations_without_deleted(&self, entries: Vec<(u32, u32)>) -> Vec<Operation> {
        let mut operations = Vec::with_capacity(entries.len());
        for (entry, known) in entries {
            let entry = &self.history.entries[entry as usize];
            let mut operation = self.operation(entry, known);
            if let Change::Insert { text, .. } = &mut operation.change {
                text.clear();
                self.push_undeleted(entry, known.saturating_sub(entry.after)..entry.len, text);
            }
            operations.push(operation);
        }
        operations
    }
}
