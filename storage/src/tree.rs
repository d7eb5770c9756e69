//! The tree's interface: writes, reads, snapshots, and the work that moves data down.
//!
//! A snapshot of this LSM tree sees the versions whose sequence numbers are below its end.
use std::{
    cell::Cell,
    fmt, mem,
    ops::{Bound, RangeBounds},
    sync::Arc,
};

use crate::{
    Batch, Scan, bloom,
    compaction::{Job, Levels},
    cursor::Merge,
    error::{Error, Result},
    files::Files,
    manifest::Manifest,
    memtable::Memtable,
    table::{TableCursor, total_bytes, total_keys},
    wal::{LogId, Wal},
};

/// A sorted map from byte strings to byte strings, in a folder.
///
/// Each batch gets the next sequence number. A read looks into the memtable, the sealed memtable and the
/// runs, in this order, and the first version that it finds is the newest.
///
/// A tree starts no thread. It is `Send` but not `Sync`, so threads share it through a mutex.
pub struct Tree {
    memtable: Memtable,
    wal: Wal,
    /// A full memtable that waits for its flush, with its log.
    sealed: Option<(Memtable, LogId)>,
    levels: Levels,
    /// The ends of the snapshots, in strictly ascending order. A snapshot is open as long as it shares its
    /// entry.
    snapshots: Vec<Arc<u64>>,
    /// How often a Bloom filter let a get read a table that had no version for it.
    wasted_reads: Cell<u64>,
    has_failed: bool,
    /// This field is dropped last, because it holds the lock of the folder.
    files: Files,
}

/// The contents of a tree at one moment. Compactions keep its versions until it is dropped. It does not
/// outlive the process.
#[derive(Clone, Debug)]
pub struct Snapshot(Arc<u64>);

/// The shape of a tree, and its counters since it was opened.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Stats {
    /// The newest run comes first.
    pub runs: Vec<RunStats>,
    /// The bytes of all tables that flushes and compactions have written.
    pub table_bytes_written: u64,
    /// How often a get has read a table in vain, although its filter was asked first.
    pub wasted_reads: u64,
}

/// The size of one sorted run: a sequence of tables whose keys do not overlap.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RunStats {
    /// Level 0 has the newest data. A level may have several runs.
    pub level: usize,
    /// The number of files.
    pub tables: usize,
    /// Deleted keys count as long as their tombstones remain.
    pub keys: usize,
    /// The size of those files together.
    pub bytes: usize,
    /// The size of their Bloom filters together, which stay in memory.
    pub filter_bits: usize,
}

impl Tree {
    pub(crate) fn new(files: Files, levels: Levels, wal: Wal) -> Tree {
        let (memtable, snapshots, wasted_reads) = Default::default();
        Tree { memtable, wal, sealed: None, levels, snapshots, wasted_reads, has_failed: false, files }
    }

    /// Sets the value of a key, as a batch of its own.
    ///
    /// # Errors
    /// See [`write`](Tree::write).
    pub fn put(&mut self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Result<(), Error> {
        self.write(Batch::new().put(key, value))
    }

    /// Removes a key, as a batch of its own.
    ///
    /// # Errors
    /// See [`write`](Tree::write).
    pub fn delete(&mut self, key: impl AsRef<[u8]>) -> Result<(), Error> {
        self.write(Batch::new().delete(key))
    }

    /// Applies a batch atomically. The batch survives the end of the process, and after the next
    /// [`sync`](Tree::sync) also a power failure.
    ///
    /// If the memtable is full, this call first does all the [`work`](Tree::work) that is due.
    ///
    /// # Errors
    /// The batch is too large, a table is damaged, or the disk has failed. In the last two cases the tree
    /// refuses all further writes, and the next opening may or may not find the batch.
    pub fn write(&mut self, batch: &Batch) -> Result<(), Error> {
        batch.check()?;
        self.change(|tree| {
            if batch.bytes.is_empty() {
                return Ok(());
            }
            let is_full = tree.memtable.bytes >= tree.levels.options.memtable_bytes;
            // Each opening may add a run, so a tree that is often reopened needs compactions although it
            // never fills a memtable.
            if is_full || (tree.memtable.bytes == 0 && tree.sealed.is_none()) {
                while tree.step()? {}
            }
            if is_full {
                tree.seal()?;
            }
            let sequence = tree.wal.append(&batch.bytes)?;
            tree.memtable.apply(sequence, &batch.bytes).expect("a batch has encoded its own changes");
            Ok(())
        })
    }

    /// Makes all earlier writes durable, with an fsync of the log.
    ///
    /// # Errors
    /// The disk has failed, or the folder was deleted or replaced. The tree then refuses all further writes.
    pub fn sync(&mut self) -> Result<(), Error> {
        self.change(|tree| {
            tree.wal.sync()?;
            tree.files.check_in_place()
        })
    }

    /// Returns the value of a key.
    ///
    /// # Errors
    /// A table is damaged, or cannot be read.
    pub fn get(&self, key: impl AsRef<[u8]>) -> Result<Option<Vec<u8>>, Error> {
        self.lookup(key.as_ref(), u64::MAX)
    }

    /// Returns the keys and values of a range, such as `"a".."c"`.
    pub fn scan<K: AsRef<[u8]>>(&self, range: impl RangeBounds<K>) -> Scan<'_> {
        self.range(bounds(&range), Ok(u64::MAX))
    }

    /// Returns all keys and values.
    pub fn iter(&self) -> Scan<'_> {
        self.scan::<&[u8]>(..)
    }

    /// Pins the present contents for later reads. This copies no data, and takes constant time on average.
    pub fn snapshot(&mut self) -> Snapshot {
        if let Some(same) = self.snapshots.last().filter(|end| ***end == self.wal.next_sequence) {
            return Snapshot(same.clone());
        }
        // Closed snapshots go only when the list is full, so that a snapshot takes constant time on average.
        if self.snapshots.len() == self.snapshots.capacity() {
            self.snapshots.retain(is_open);
            self.snapshots.reserve(self.snapshots.len());
        }
        let end = Arc::new(self.wal.next_sequence);
        self.snapshots.push(end.clone());
        Snapshot(end)
    }

    /// Returns the value that a key had when the snapshot was taken.
    ///
    /// # Errors
    /// A table cannot be read, as for [`get`](Tree::get), or the snapshot is another tree's.
    pub fn get_at(&self, snapshot: &Snapshot, key: impl AsRef<[u8]>) -> Result<Option<Vec<u8>>, Error> {
        self.lookup(key.as_ref(), self.end_of(snapshot)?)
    }

    /// Returns the keys and values that a range had when the snapshot was taken.
    pub fn scan_at<K: AsRef<[u8]>>(&self, snapshot: &Snapshot, range: impl RangeBounds<K>) -> Scan<'_> {
        self.range(bounds(&range), self.end_of(snapshot))
    }

    /// Does one flush or compaction, and returns false if none was due. A caller that does this when it is
    /// idle keeps its writes short.
    ///
    /// # Errors
    /// A table is damaged, or the disk has failed. The tree then refuses all further writes.
    pub fn work(&mut self) -> Result<bool, Error> {
        self.change(Tree::step)
    }

    /// Writes the memtables to tables. That also makes all earlier writes durable.
    ///
    /// # Errors
    /// See [`work`](Tree::work).
    pub fn flush(&mut self) -> Result<(), Error> {
        self.change(|tree| {
            tree.flush_sealed()?;
            if tree.memtable.bytes > 0 {
                tree.seal()?;
            }
            tree.flush_sealed().map(drop)
        })
    }

    /// Flushes, and merges all tables into one run. That frees the space of every version that no reader can
    /// see.
    ///
    /// # Errors
    /// See [`work`](Tree::work).
    pub fn compact(&mut self) -> Result<(), Error> {
        self.flush()?;
        self.change(|tree| tree.run(tree.levels.full_job()).map(drop))
    }

    /// Returns the sizes of the runs and the tree's counters, without reading a file. The memtable is not a
    /// run.
    pub fn stats(&self) -> Stats {
        let runs = self.levels.runs.iter().map(|run| RunStats {
            level: run.level,
            tables: run.tables.len(),
            keys: total_keys(&run.tables),
            bytes: total_bytes(&run.tables),
            filter_bits: run.tables.iter().map(|table| table.filter.bits()).sum(),
        });
        let table_bytes_written = self.levels.bytes_written;
        let wasted_reads = self.wasted_reads.get();
        Stats { runs: runs.collect(), table_bytes_written, wasted_reads }
    }

    /// A failed write or sync may or may not have reached the disk, and only recovery can find out. So no
    /// change may follow a failed one.
    fn change<T>(&mut self, change: impl FnOnce(&mut Tree) -> Result<T>) -> Result<T> {
        if mem::replace(&mut self.has_failed, true) {
            return Err(Error::Failed);
        }
        let done = change(self)?;
        self.has_failed = false;
        Ok(done)
    }

    /// Starts a new memtable and a new log. No sealed memtable may be waiting.
    fn seal(&mut self) -> Result<()> {
        // The old log must be durable before the new one has a batch, or a crash could leave a hole between
        // them.
        self.wal.sync()?;
        let wal = Wal::create(&mut self.files, self.wal.next_sequence)?;
        self.sealed = Some((mem::take(&mut self.memtable), mem::replace(&mut self.wal, wal).id));
        self.commit()
    }

    /// Does one flush or compaction, and returns whether one was due.
    fn step(&mut self) -> Result<bool> {
        Ok(self.flush_sealed()? || self.run(self.levels.next_job())?)
    }

    fn flush_sealed(&mut self) -> Result<bool> {
        let Some((memtable, _)) = &self.sealed else { return Ok(false) };
        let snapshots = self.open_snapshots();
        self.levels.merge(&mut self.files, &Job::FLUSH, Some(memtable), &snapshots)?;
        self.sealed = None;
        self.commit().map(|()| true)
    }

    fn run(&mut self, job: Option<Job>) -> Result<bool> {
        let Some(job) = job else { return Ok(false) };
        let snapshots = self.open_snapshots();
        self.levels.merge(&mut self.files, &job, None, &snapshots)?;
        self.commit().map(|()| true)
    }

    /// Durably replaces the manifest, which lists the current logs and tables.
    pub(crate) fn commit(&self) -> Result<()> {
        let logs = self.sealed.iter().map(|(_, log)| *log).chain([self.wal.id]);
        Manifest::of(logs.collect(), &self.levels.runs).commit(&self.files)
    }

    fn open_snapshots(&self) -> Vec<u64> {
        self.snapshots.iter().filter(|end| is_open(end)).map(|end| **end).collect()
    }

    fn end_of(&self, Snapshot(end): &Snapshot) -> Result<u64> {
        match self.snapshots.binary_search(end).is_ok_and(|index| Arc::ptr_eq(&self.snapshots[index], end)) {
            true => Ok(**end),
            false => Err(Error::Invalid(
                "the snapshot belongs to another tree, or to an earlier opening of this one".into(),
            )),
        }
    }

    fn memtables(&self) -> impl Iterator<Item = &Memtable> {
        [&self.memtable].into_iter().chain(self.sealed.iter().map(|(memtable, _)| memtable))
    }

    fn lookup(&self, key: &[u8], end: u64) -> Result<Option<Vec<u8>>> {
        if let Some(found) = self.memtables().find_map(|memtable| memtable.get(key, end)) {
            return Ok(found);
        }
        let hash = bloom::hash(key);
        for table in self.levels.runs.iter().filter_map(|run| run.table_for(key)) {
            if let Some(found) = table.get(key, hash, end, &self.wasted_reads)? {
                return Ok(found);
            }
        }
        Ok(None)
    }

    fn range(&self, range: (Bound<&[u8]>, Bound<&[u8]>), end: Result<u64>) -> Scan<'_> {
        let from = match range.0 {
            Bound::Included(key) | Bound::Excluded(key) => key,
            Bound::Unbounded => &[],
        };
        match end {
            Ok(end) => Scan::new(self.merge_from(from), range, end),
            Err(error) => Scan::new(Err(error), range, 0),
        }
    }

    fn merge_from(&self, from: &[u8]) -> Result<Merge<'_>> {
        let mut merge = Merge::default();
        self.memtables().for_each(|memtable| merge.push(memtable.cursor(from)));
        for run in &self.levels.runs {
            merge.push(Box::new(TableCursor::new(&run.tables, from)?));
        }
        Ok(merge)
    }
}

fn is_open(snapshot: &Arc<u64>) -> bool {
    Arc::strong_count(snapshot) > 1
}

fn bounds<'a, K: AsRef<[u8]> + 'a>(range: &'a impl RangeBounds<K>) -> (Bound<&'a [u8]>, Bound<&'a [u8]>) {
    (range.start_bound().map(K::as_ref), range.end_bound().map(K::as_ref))
}

impl fmt::Debug for Tree {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Tree").field("stats", &self.stats()).finish_non_exhaustive()
    }
}
