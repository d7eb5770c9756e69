//! The simulated disk of a node, as the library's storage sees it.
//!
//! The simulator decides which `Record`s survive a crash. A saved clone need not be serialisable, so its
//! record is only a marker, and the number of surviving markers selects the clone.
use std::{
    any::{Any, type_name},
    collections::BTreeMap,
    fmt,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use crate::data::{Bytes, Record, Records};

/// A handle to a node's disk, which the library's storage can hold. Clones refer to the same disk.
///
/// There are two ways to use it. A storage that has records [writes](Disk::write) them, and reads them back
/// with [`records`](Disk::records). A storage that is `Clone` [saves](Disk::save) itself, and comes back from
/// [`saved`](Disk::saved).
///
/// Either way, a crash loses all that was not [synced](Disk::sync). A crash during a sync keeps a prefix of
/// its writes, each one whole.
#[derive(Clone)]
pub struct Disk(Arc<Mutex<DiskState>>);

struct DiskState {
    node: u64,
    recovered: Vec<Bytes>,
    recovered_clone: Option<SavedStorage>,
    unsynced: Vec<Write>,
    /// The records whose sync has begun in this step.
    syncing: Vec<Record>,
    clones: Clones,
    /// The number of the latest clone whose sync has begun.
    latest_clone: u64,
}

type SavedStorage = Arc<dyn Any + Send + Sync>;

enum Write {
    Bytes(Bytes),
    Clone(SavedStorage),
}

/// The clones that the nodes of one run have saved, by node and number. They outlive crashes, and
/// [`Records::clones`] says which one survived.
#[derive(Default)]
pub(crate) struct Clones(Arc<Mutex<BTreeMap<(u64, u64), SavedStorage>>>);

/// A library that writes in an endless loop would take all memory.
const MAX_WRITES: usize = 1_000_000;

impl Disk {
    /// Appends a record.
    pub fn write(&self, record: impl AsRef<[u8]>) {
        self.add(Write::Bytes(Bytes(record.as_ref().into())));
    }

    /// Returns the records that survived the earlier lives of this node, oldest first.
    pub fn records(&self) -> Vec<Vec<u8>> {
        lock(&self.0).recovered.iter().map(|bytes| bytes.0.to_vec()).collect()
    }

    /// Writes a clone of the whole storage, which replaces the one before. The clone must be deep: a storage
    /// that shares its state behind an `Arc<Mutex<_>>` would never lose a write.
    pub fn save<S: Clone + Send + Sync + 'static>(&self, storage: &S) {
        self.add(Write::Clone(Arc::new(storage.clone())));
    }

    /// Returns the latest saved storage that survived the earlier lives of this node.
    ///
    /// # Panics
    /// Panics if the saved storage has another type.
    #[track_caller]
    pub fn saved<S: Clone + 'static>(&self) -> Option<S> {
        let saved = lock(&self.0).recovered_clone.clone()?;
        let Some(storage) = saved.downcast_ref::<S>() else {
            panic!("the adapter asks the disk for a {}, and has saved another type", type_name::<S>())
        };
        Some(storage.clone())
    }

    /// Makes all earlier writes durable, as a blocking `fsync` does: later messages and replies leave only
    /// when it is complete. [`Io::sync_in_background`](crate::Io::sync_in_background) is for libraries that
    /// go on meanwhile.
    pub fn sync(&self) {
        let DiskState { node, unsynced, syncing, clones, latest_clone, .. } = &mut *lock(&self.0);
        for write in unsynced.drain(..) {
            syncing.push(match write {
                Write::Bytes(bytes) => Record::Write(bytes),
                Write::Clone(saved) => {
                    *latest_clone += 1;
                    lock(&clones.0).insert((*node, *latest_clone), saved);
                    Record::Clone
                }
            });
        }
    }

    fn add(&self, write: Write) {
        let mut state = lock(&self.0);
        assert!(
            state.unsynced.len() + state.syncing.len() < MAX_WRITES,
            "the library floods the disk: {MAX_WRITES} writes in one step, or without a sync"
        );
        state.unsynced.push(write);
    }

    /// Creates the disk of a node that boots, from the records that survived. Of the node's clones, only the
    /// latest durable one is kept.
    pub(crate) fn recovered(node: u64, records: Records, clones: &Clones) -> Disk {
        let mut all = lock(&clones.0);
        all.retain(|&(owner, number), _| owner != node || number == records.clones);
        Disk(Arc::new(Mutex::new(DiskState {
            node,
            recovered: records.writes,
            recovered_clone: all.get(&(node, records.clones)).cloned(),
            unsynced: Vec::new(),
            syncing: Vec::new(),
            clones: Clones(clones.0.clone()),
            latest_clone: records.clones,
        })))
    }

    /// Hands over the records whose sync has begun, and returns the number of the latest clone among all so
    /// far.
    pub(crate) fn drain_syncing_records(&self, take: impl FnMut(Record)) -> u64 {
        let mut state = lock(&self.0);
        state.syncing.drain(..).for_each(take);
        state.latest_clone
    }

    /// Frees the clones before this one, which is durable.
    pub(crate) fn forget_clones_before(&self, durable: u64) {
        let state = lock(&self.0);
        lock(&state.clones.0).retain(|&(owner, number), _| owner != state.node || number >= durable);
    }
}

impl fmt::Debug for Disk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Disk")
    }
}

/// A panic ends the run, so a poisoned lock guards nothing that is used again.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
