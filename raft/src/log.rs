//! The replicated log (§5.3).
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use synod_protocol::Data;

use crate::{Entry, Index, Term, message::LastLog};

pub(crate) mod compacted;
use compacted::{Compacted, Pieces};

/// Entries 1, 2, … in order. Those up to [`base`](Log::base) are committed, and were dropped for a snapshot.
///
/// 1. Indexes have no holes: entry i is at position i − base − 1.
/// 2. Terms never decrease along the log, and no entry's term is later than the server's current term.
/// 3. A server changes its log only by a record: truncate after some index, then append. So a crash leaves it
///    as it was before some record.
/// 4. Entries up to the commit index are never truncated ([`crate::Server`] asserts it).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "C: Data")]
pub struct Log<C> {
    entries: Vec<Entry<C>>,
    /// The index and term of the last entry that was compacted away.
    #[serde(default)]
    base: LastLog,
    /// The snapshot, an index of the membership changes, and other state beyond Figure 2.
    #[serde(default)]
    compacted: Compacted,
    /// The content of snapshots that are too large to handle in one step.
    #[serde(default = "Pieces::default")]
    pieces: Pieces<C>,
}

/// A derive would require `C: Default`.
impl<C> Default for Log<C> {
    fn default() -> Self {
        Log {
            entries: Vec::new(),
            base: LastLog::default(),
            compacted: Compacted::default(),
            pieces: Pieces::default(),
        }
    }
}

impl<C: Clone + PartialEq> Log<C> {
    /// Returns the index before the first entry that the log still has.
    pub fn base(&self) -> Index {
        self.base.last_log_index
    }

    /// Returns the index at which the log ends. Compacted entries count, and a new log ends at 0.
    pub fn last_index(&self) -> Index {
        self.base().plus(self.entries.len())
    }

    /// Returns the term and index at which the log ends, for the up-to-date check (§5.4.1).
    pub fn last(&self) -> LastLog {
        let last_log_index = self.last_index();
        let last_log_term = self.entries.last().map_or(self.base.last_log_term, |entry| entry.term);
        LastLog { last_log_term, last_log_index }
    }

    /// Returns an entry, or `None` if the index is 0, compacted or past the end.
    pub fn get(&self, index: Index) -> Option<&Entry<C>> {
        let position = index.0.checked_sub(self.base().next().0)?;
        self.entries.get(usize::try_from(position).ok()?)
    }

    /// Returns the term of the entry at `index`: 0 at the beginning, `None` past the end and before the base.
    /// The two must not be mixed up, or an absent entry would match an empty log.
    pub fn term(&self, index: Index) -> Option<Term> {
        if index == self.base() {
            Some(self.base.last_log_term)
        } else {
            self.get(index).map(|entry| entry.term)
        }
    }

    /// Returns whether the log has an entry of this index and term, and so, by Log Matching, all before it.
    pub(crate) fn has(&self, entry: LastLog) -> bool {
        self.term(entry.last_log_index) == Some(entry.last_log_term)
    }

    /// Returns the index with its term, or index 0 if the log does not know that term.
    pub(crate) fn up_to(&self, index: Index) -> LastLog {
        self.term(index)
            .map(|term| LastLog { last_log_term: term, last_log_index: index })
            .unwrap_or_default()
    }

    /// Counts the retained entries at or before this index.
    fn count_up_to(&self, index: Index) -> usize {
        index.min(self.last_index()).0.saturating_sub(self.base().0) as usize
    }

    /// Returns the entries in (`after`, `up_to`] that the log has.
    pub fn slice(&self, after: Index, up_to: Index) -> &[Entry<C>] {
        let end = self.count_up_to(up_to);
        &self.entries[self.count_up_to(after).min(end)..end]
    }

    /// Returns all entries in ascending order.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (Index, &Entry<C>)> {
        self.entries.iter().enumerate().map(|(position, entry)| (self.base().plus(position + 1), entry))
    }

    /// Returns the first index of the run of entries that have the same term as the one at `index`.
    pub fn first_index_of_run(&self, index: Index) -> Index {
        let Some(term) = self.term(index) else { return self.last_index().next() };
        // Terms never decrease (2.), so the log is partitioned by "earlier term".
        let earlier = self.entries.partition_point(|entry| entry.term < term);
        self.base().plus(earlier + 1)
    }

    /// Returns the last index that holds an entry of this term, if any does.
    pub fn last_index_of_term(&self, term: Term) -> Option<Index> {
        let up_to = self.entries.partition_point(|entry| entry.term <= term);
        let index = self.base().plus(up_to);
        (self.term(index) == Some(term) && index != Index::ZERO).then_some(index)
    }

    /// Returns how many of `entries`, which follow `after`, are in the log already: up to the first that is
    /// absent or has another term. By Log Matching, an entry of the same index and term is the same.
    pub fn count_present(&self, after: Index, entries: &[Entry<C>]) -> usize {
        // Dropped entries are committed, so the leader has the same ones.
        let dropped = self.base().0.saturating_sub(after.0).min(entries.len() as u64) as usize;
        let ours = self.slice(after, after.plus(entries.len()));
        let same_term =
            ours.iter().zip(&entries[dropped..]).take_while(|(our, their)| our.term == their.term);
        dropped + same_term.count()
    }

    /// Truncates the log after `after`, and appends `entries`.
    pub(crate) fn replace_suffix(&mut self, after: Index, entries: &[Entry<C>]) {
        self.entries.truncate(self.count_up_to(after));
        self.index_members(self.last_index(), entries);
        self.entries.extend_from_slice(entries);
    }
}
