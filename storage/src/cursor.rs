//! Cursors over sorted entries, their merge, and the scan that shows one version of each key.
use std::{cmp::Reverse, ops::Bound};

use crate::error::{Error, Result};

/// One version of a key. A `value` of `None` is a tombstone.
#[derive(Clone, Copy)]
pub(crate) struct Entry<'a> {
    pub(crate) key: &'a [u8],
    pub(crate) sequence: u64,
    pub(crate) value: Option<&'a [u8]>,
}

/// The answer of one memtable or table: `None` if it has no version of the key, and `Some(None)` for a
/// tombstone.
pub(crate) type Lookup = Option<Option<Vec<u8>>>;

/// Yields entries by ascending key, and the versions of a key from the newest to the oldest. A cursor is
/// useless after an error.
pub(crate) trait Cursor {
    /// Returns `None` at the end.
    fn entry(&self) -> Option<Entry<'_>>;
    fn advance(&mut self) -> Result<()>;
}

/// Merges cursors. They are sorted by their current entries, and the last one has the next entry.
#[derive(Default)]
pub(crate) struct Merge<'a>(Vec<Box<dyn Cursor + 'a>>);

impl<'a> Merge<'a> {
    pub(crate) fn push(&mut self, cursor: Box<dyn Cursor + 'a>) {
        let Some(entry) = cursor.entry() else { return };
        let comes_later =
            |other: Entry<'_>| (other.key, Reverse(other.sequence)) > (entry.key, Reverse(entry.sequence));
        // The largest run has the next entry most of the time, so a search from the end is short.
        let later = self.0.iter().rposition(|other| other.entry().is_some_and(comes_later));
        self.0.insert(later.map_or(0, |index| index + 1), cursor);
    }
}

impl Cursor for Merge<'_> {
    fn entry(&self) -> Option<Entry<'_>> {
        self.0.last()?.entry()
    }

    fn advance(&mut self) -> Result<()> {
        if let Some(mut cursor) = self.0.pop() {
            cursor.advance()?;
            self.push(cursor);
        }
        Ok(())
    }
}

/// The keys and values of a range, in ascending order. A scan ends after its first error.
pub struct Scan<'a> {
    /// `None` after the end, or after an error.
    merge: Option<Result<Merge<'a>>>,
    /// The scan sees the versions whose sequence numbers are below this one.
    end_sequence: u64,
    end: Bound<Vec<u8>>,
    /// The scan skips the remaining versions of this key.
    done: Option<Vec<u8>>,
}

impl<'a> Scan<'a> {
    /// `merge` must start at the key of the range's lower bound.
    pub(crate) fn new(
        merge: Result<Merge<'a>>,
        (start, end): (Bound<&[u8]>, Bound<&[u8]>),
        end_sequence: u64,
    ) -> Self {
        let done = if let Bound::Excluded(key) = start { Some(key.into()) } else { None };
        Scan { merge: Some(merge), end_sequence, end: end.map(Vec::from), done }
    }

    fn try_next(&mut self) -> Result<Option<(Vec<u8>, Vec<u8>)>> {
        let Some(mut merge) = self.merge.take().transpose()? else { return Ok(None) };
        while let Some(Entry { key, sequence, value }) = merge.entry() {
            match &self.end {
                Bound::Included(last) if key > &last[..] => break,
                Bound::Excluded(end) if key >= &end[..] => break,
                _ => {}
            }
            if sequence < self.end_sequence && self.done.as_deref() != Some(key) {
                key.clone_into(self.done.get_or_insert_default());
                if let Some(value) = value {
                    let pair = (key.into(), value.into());
                    self.merge = Some(Ok(merge));
                    return Ok(Some(pair));
                }
            }
            merge.advance()?;
        }
        Ok(None)
    }
}

impl Iterator for Scan<'_> {
    type Item = Result<(Vec<u8>, Vec<u8>), Error>;

    fn next(&mut self) -> Option<Self::Item> {
        self.try_next().transpose()
    }
}
