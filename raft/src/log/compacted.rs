//! What a log holds beyond Figure 2: a snapshot in place of its beginning (§7), and the members that it names (§6).
use alloc::{sync::Arc, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{Names, Renamed};

use crate::{Chunk, Entry, Index, LastLog, Log, Members, Payload, Snapshot, SnapshotHead};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Compacted {
    /// It replaces at least the entries up to the log's base.
    snapshot: Option<Snapshot>,
    /// The beginning of a later snapshot that is arriving, without gaps.
    chunks: Vec<Chunk>,
    /// The members of the snapshot, and those of the entries after it, in the order of the log.
    changes: Vec<(Index, Arc<Members>)>,
    /// See `rejoin.rs`.
    floor: Option<LastLog>,
}

impl<C: Clone + PartialEq> Log<C> {
    pub fn snapshot(&self) -> Option<&Snapshot> {
        self.compacted.snapshot.as_ref()
    }

    /// The last entry that the snapshot replaces; 0 without a snapshot.
    pub fn snapshot_index(&self) -> Index {
        self.snapshot().map_or(Index::ZERO, Snapshot::index)
    }

    /// Keeps the snapshot and drops the entries up to `base`; all entries, if the snapshot does not end in one of them.
    pub(crate) fn compact(&mut self, snapshot: &Snapshot, base: Index) {
        let (index, is_prefix) = (snapshot.index(), self.has(snapshot.head.last));
        if !is_prefix {
            (self.entries, self.base) = (Vec::new(), snapshot.head.last);
        } else if base > self.base() && base <= index {
            let base = self.up_to(base);
            self.entries.drain(..self.count_up_to(base.last_log_index));
            self.base = base;
        }
        let Compacted { chunks, changes, .. } = &mut self.compacted;
        chunks.retain(|chunk| chunk.head.last.last_log_index > index);
        changes.retain(|(at, _)| is_prefix && *at > index);
        changes.insert(0, (index, snapshot.head.members.clone()));
        self.compacted.snapshot = Some(snapshot.clone());
    }

    /// The chunks of this snapshot that have arrived.
    pub(crate) fn chunks(&self, of: &SnapshotHead) -> &[Chunk] {
        let chunks = &self.compacted.chunks;
        if chunks.first().is_some_and(|chunk| *chunk.head == *of) { chunks } else { &[] }
    }

    /// How many bytes of this snapshot have arrived.
    pub fn received(&self, of: &SnapshotHead) -> usize {
        self.chunks(of).last().map_or(0, Chunk::end)
    }

    /// A chunk at offset 0 takes the place of all that had arrived.
    pub(crate) fn receive(&mut self, chunk: &Chunk) {
        if chunk.offset == 0 {
            self.compacted.chunks.clear();
        }
        if chunk.offset == self.received(&chunk.head) {
            self.compacted.chunks.push(chunk.clone());
        }
    }

    /// The members as of this index, if the log names any.
    pub(crate) fn members_at(&self, index: Index) -> Option<&Arc<Members>> {
        self.compacted.changes.iter().rev().find(|(at, _)| *at <= index).map(|(_, members)| members)
    }

    /// The index of the entry or snapshot with the latest members; 0 if there is none.
    pub(crate) fn last_change(&self) -> Index {
        self.compacted.changes.last().map_or(Index::ZERO, |(at, _)| *at)
    }

    /// Keeps the list of changes right when `entries` replace all after `after`.
    pub(super) fn index_members(&mut self, after: Index, entries: &[Entry<C>]) {
        let changes = &mut self.compacted.changes;
        while changes.pop_if(|(at, _)| *at > after).is_some() {}
        for (entry, nth) in entries.iter().zip(1..) {
            if let Payload::Members(members) = &entry.payload {
                changes.push((after.plus(nth), members.clone()));
            }
        }
    }

    pub(crate) fn floor(&self) -> Option<LastLog> {
        self.compacted.floor
    }

    pub(crate) fn set_floor(&mut self, floor: LastLog) {
        self.compacted.floor = Some(floor);
    }
}

impl<C: Clone> Renamed for Log<C> {
    fn renamed(&self, names: &Names) -> Self {
        let Compacted { snapshot, chunks, changes, floor } = &self.compacted;
        let changes = changes.iter().map(|(at, members)| (*at, Arc::new(members.renamed(names)))).collect();
        let compacted = Compacted {
            snapshot: snapshot.renamed(names),
            chunks: chunks.renamed(names),
            changes,
            floor: *floor,
        };
        Log { entries: self.entries.renamed(names), base: self.base, compacted }
    }
}
