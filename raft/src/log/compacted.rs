//! The parts of a log beyond Figure 2: the snapshot that replaces its prefix (§7), and its configurations
//! (§6).
use alloc::{sync::Arc, vec::Vec};
use core::mem;

use serde::{Deserialize, Serialize};
use synod_protocol::{Data, Garbage, Names, Renamed};

use crate::{
    Chunk, Entry, Index, LastLog, Log, Members, Payload, Record, Snapshot, SnapshotHead, SnapshotPiece,
    lease::StoredPledge, symmetry::all_renamed,
};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(remote = "Self")]
pub(crate) struct Compacted {
    /// The latest snapshot, which covers at least the entries up to the log's base.
    snapshot: Option<Snapshot>,
    /// The beginning of a later snapshot that is arriving, without gaps.
    pub(crate) chunks: Vec<Chunk>,
    /// The members of the snapshot, and those of the entries after it, in the order of the log.
    changes: Vec<(Index, Arc<Members>)>,
    /// The entry as of which this server was readmitted after it lost its disk. It votes for no log that ends
    /// before it.
    floor: Option<LastLog>,
    /// How long a leader's lease may depend on this server. `wire` serializes it.
    #[serde(skip)]
    pub(crate) pledge: StoredPledge,
}

/// The parts of the log that only a large state has.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "C: Data")]
pub(super) struct Pieces<C> {
    /// The content of the log's snapshot, if that is in pieces.
    whole: Option<Arc<[SnapshotPiece<C>]>>,
    /// The beginning of a later snapshot that is arriving, without gaps.
    arriving: Vec<SnapshotPiece<C>>,
}

/// A derive would require `C: Default`.
impl<C> Default for Pieces<C> {
    fn default() -> Self {
        Pieces { whole: None, arriving: Vec::new() }
    }
}

/// The approximate size of the entries in one record of a checkpoint.
const RECORD_BYTES: usize = 1 << 20;

/// The maximum capacity that a compacted log reserves, so that a log that was once long releases its memory.
const MAX_RESERVED_ENTRIES: usize = 1 << 16;

impl<C: Data> Log<C> {
    /// Stores the snapshot and drops the entries up to `base`. Drops all entries if the log lacks the
    /// snapshot's last entry.
    pub(crate) fn compact(&mut self, snapshot: &Snapshot, base: Index) -> Garbage {
        let index = snapshot.index();
        let is_prefix = self.has(snapshot.head.last);

        let mut dropped = Vec::new();
        if !is_prefix {
            dropped = mem::take(&mut self.entries);
            self.base = snapshot.head.last;
        } else if base > self.base() && base <= index {
            let base = self.up_to(base);
            // The log will soon be as long again, and growing there step by step would copy it several times.
            let mut staying = Vec::with_capacity(self.entries.capacity().min(MAX_RESERVED_ENTRIES));
            staying.extend(self.entries.drain(self.count_up_to(base.last_log_index)..));
            dropped = mem::replace(&mut self.entries, staying);
            self.base = base;
        }

        // The snapshot supersedes the chunks, the changes of members and the pieces up to its index.
        let Compacted { chunks, changes, .. } = &mut self.compacted;
        chunks.retain(|chunk| chunk.head.last.last_log_index > index);
        changes.retain(|(at, _)| is_prefix && *at > index);
        changes.insert(0, (index, snapshot.head.members.clone()));

        let mut replaced = mem::take(&mut self.pieces);
        if replaced.arriving.first().is_some_and(|piece| piece.index() > index) {
            self.pieces.arriving = mem::take(&mut replaced.arriving);
        }
        Arc::new((dropped, replaced, self.compacted.snapshot.replace(snapshot.clone())))
    }

    /// Stores a piece. One at offset 0 replaces all that arrived before.
    pub(crate) fn receive_piece(&mut self, piece: &SnapshotPiece<C>) -> Option<Garbage> {
        let mut replaced: Option<Garbage> = None;
        if piece.offset == 0 {
            replaced =
                Some(Arc::new((mem::take(&mut self.compacted.chunks), mem::take(&mut self.pieces.arriving))));
        }

        if piece.offset == self.received_in_pieces(&piece.head) {
            self.pieces.arriving.push(piece.clone());
        }
        replaced
    }

    /// Compacts the log to the snapshot that these pieces complete.
    pub(crate) fn complete(&mut self, rest: &[SnapshotPiece<C>], base: Index) -> Option<Garbage> {
        let first = rest.first()?;
        // The pieces must be the whole snapshot, or continue exactly where the received ones end.
        let arrived = match first.offset {
            0 => Vec::new(),
            offset if offset == self.received_in_pieces(&first.head) => mem::take(&mut self.pieces.arriving),
            _ => return None,
        };
        let replaced = self.compact(&Snapshot::in_pieces(first.head.clone()), base);
        self.pieces.whole = Some(arrived.into_iter().chain(rest.iter().cloned()).collect());
        Some(replaced)
    }

    /// Splits the log into an empty one and the records that fill it. A log without pieces stays whole.
    pub(crate) fn split(&self) -> Option<(Log<C>, Vec<Record<C>>)> {
        let (last, others) = self.pieces.whole.as_ref()?.split_last()?;

        let mut records = Vec::new();
        let mut bytes = 0;
        let mut after = self.base();
        for (index, entry) in self.iter() {
            bytes += entry.weight();
            if bytes >= RECORD_BYTES || index == self.last_index() {
                records.push(Record::Append { after, entries: self.slice(after, index).into() });
                bytes = 0;
                after = index;
            }
        }

        // The snapshot follows the entries, and a transfer in progress follows the snapshot.
        records.extend(others.iter().cloned().map(Record::Piece));
        records.push(Record::Pieces {
            pieces: Arc::from([last.clone()]),
            base: self.base(),
            piece_bytes: None,
        });
        records.extend(self.compacted.chunks.iter().cloned().map(Record::Chunk));
        records.extend(self.pieces.arriving.iter().cloned().map(Record::Piece));

        let compacted = Compacted { floor: self.floor(), pledge: self.pledge(), ..Compacted::default() };
        Some((Log { base: self.base, compacted, ..Log::default() }, records))
    }
}

impl<C: Clone + PartialEq> Log<C> {
    /// Returns the latest snapshot that the server took or installed, if any (§7).
    pub fn snapshot(&self) -> Option<&Snapshot> {
        self.compacted.snapshot.as_ref()
    }

    /// Returns the last entry that the snapshot replaces; 0 without a snapshot.
    pub fn snapshot_index(&self) -> Index {
        self.snapshot().map_or(Index::ZERO, Snapshot::index)
    }

    /// Returns the content of the [`snapshot`](Log::snapshot), if that is in pieces.
    pub fn pieces(&self) -> Option<&Arc<[SnapshotPiece<C>]>> {
        self.pieces.whole.as_ref()
    }

    /// Returns the pieces of a later snapshot that have arrived.
    pub(crate) fn arriving(&self) -> &[SnapshotPiece<C>] {
        &self.pieces.arriving
    }

    /// Returns how many bytes of this snapshot have arrived in pieces.
    pub(crate) fn received_in_pieces(&self, of: &SnapshotHead) -> usize {
        self.arriving().last().filter(|piece| *piece.head == *of).map_or(0, |piece| piece.end)
    }

    /// Returns the chunks of this snapshot that have arrived.
    pub(crate) fn chunks(&self, of: &SnapshotHead) -> &[Chunk] {
        let chunks = &self.compacted.chunks;
        if chunks.first().is_some_and(|chunk| *chunk.head == *of) { chunks } else { &[] }
    }

    /// Returns how many bytes of this snapshot have arrived.
    pub fn received(&self, of: &SnapshotHead) -> usize {
        self.chunks(of).last().map_or(0, Chunk::end)
    }

    /// Stores a chunk. One at offset 0 replaces all that arrived before.
    pub(crate) fn receive(&mut self, chunk: &Chunk) {
        if chunk.offset == 0 {
            self.compacted.chunks.clear();
            self.pieces.arriving.clear();
        }
        if chunk.offset == self.received(&chunk.head) {
            self.compacted.chunks.push(chunk.clone());
        }
    }

    /// Returns the members as of this index, if the log names any.
    pub(crate) fn members_at(&self, index: Index) -> Option<&Arc<Members>> {
        self.compacted.changes.iter().rev().find(|(at, _)| *at <= index).map(|(_, members)| members)
    }

    /// Returns the index of the entry or snapshot that last changed the members; 0 if there is none.
    /// Admissions of disks do not count.
    pub(crate) fn last_change(&self) -> Index {
        let mut changes = &self.compacted.changes[..];
        while let [earlier @ .., (at, members)] = changes {
            if !members.is_admission(earlier.last().map(|(_, previous)| &**previous)) {
                return *at;
            }
            changes = earlier;
        }
        Index::ZERO
    }

    /// Updates the list of changes when `entries` replace everything after `after`.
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

    pub(crate) fn pledge(&self) -> StoredPledge {
        self.compacted.pledge
    }

    pub(crate) fn set_pledge(&mut self, pledge: StoredPledge) {
        self.compacted.pledge = pledge;
    }
}

impl<C: Clone> Renamed for Log<C> {
    fn renamed(&self, names: &Names) -> Self {
        let Compacted { snapshot, chunks, changes, floor, pledge } = &self.compacted;
        let changes = changes.iter().map(|(at, members)| (*at, Arc::new(members.renamed(names)))).collect();
        let compacted = Compacted {
            snapshot: snapshot.renamed(names),
            chunks: chunks.renamed(names),
            changes,
            floor: *floor,
            pledge: *pledge,
        };
        let whole = self.pieces.whole.as_deref().map(|pieces| all_renamed(pieces, names));
        let pieces = Pieces { whole, arriving: self.pieces.arriving.renamed(names) };
        Log { entries: self.entries.renamed(names), base: self.base, compacted, pieces }
    }
}
