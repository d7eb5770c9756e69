//! A disk in memory. It fails after a set number of operations, and a power failure keeps any subset of what
//! was not synced.
use std::{
    borrow::Cow,
    collections::BTreeMap,
    io,
    ops::Range,
    path::Path,
    sync::{Arc, Mutex, MutexGuard},
};

use rand::{RngExt, SeedableRng, rngs::Xoshiro256PlusPlus};
use synod_runtime_log::{File, Folder, segment::SECTOR};

/// A folder in memory, which can fail and lose power.
#[derive(Clone, Default)]
pub(crate) struct Disk(Arc<Mutex<State>>);

#[derive(Clone, Default)]
pub(crate) struct State {
    pub(crate) files: Vec<Content>,
    /// The index in `files` for each file name.
    pub(crate) names: BTreeMap<String, usize>,
    synced_names: BTreeMap<String, usize>,
    /// Operations fail when this has come down to zero.
    pub(crate) operations_left: Option<u64>,
}

#[derive(Clone, Default)]
pub(crate) struct Content {
    pub(crate) bytes: Vec<u8>,
    synced: Vec<u8>,
}

impl Disk {
    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().expect("no test panics with the lock")
    }

    fn count_operation(&self) -> io::Result<MutexGuard<'_, State>> {
        let mut state = self.state();
        if let Some(operations_left) = &mut state.operations_left {
            *operations_left = operations_left.checked_sub(1).ok_or(io::ErrorKind::StorageFull)?;
        }
        Ok(state)
    }

    /// Draws for each sector, length and name whether its unsynced change survives.
    pub(crate) fn lose_power(&self, seed: u64) {
        let mut rng = Xoshiro256PlusPlus::seed_from_u64(seed);
        let mut keeps = move || rng.random::<bool>();
        let state = &mut *self.state();
        for Content { bytes, synced } in &mut state.files {
            if keeps() {
                synced.resize(bytes.len(), 0);
            }
            for (old, new) in synced.chunks_mut(SECTOR).zip(bytes.chunks(SECTOR)).filter(|_| keeps()) {
                let length = old.len().min(new.len());
                old[..length].copy_from_slice(&new[..length]);
            }
            bytes.clone_from(synced);
        }
        state.synced_names.retain(|name, _| state.names.contains_key(name) || !keeps());
        state.synced_names.extend(state.names.clone().into_iter().filter(|_| keeps()));
        state.names = state.synced_names.clone();
        // The log writes `NAME.new` and renames it to `NAME`. A rename is atomic, so no file keeps both
        // names.
        let renamed =
            |name: &str, file: &usize| state.synced_names.get(name.trim_end_matches(".new")) == Some(file);
        state.names.retain(|name, file| !name.ends_with(".new") || !renamed(name, file));
        state.synced_names = state.names.clone();
    }
}

impl Folder for Disk {
    fn path(&self) -> &Path {
        Path::new("data")
    }

    fn names(&self) -> io::Result<Vec<String>> {
        Ok(self.state().names.keys().cloned().collect())
    }

    fn open(&self, name: &str) -> io::Result<Box<dyn File>> {
        let state = &mut *self.count_operation()?;
        let file = *state.names.entry(name.to_owned()).or_insert_with(|| {
            state.files.push(Content::default());
            state.files.len() - 1
        });
        Ok(Box::new(OpenFile { disk: self.clone(), index: file }))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        let mut state = self.count_operation()?;
        let file = state.names.remove(from).ok_or(io::ErrorKind::NotFound)?;
        state.names.insert(to.to_owned(), file);
        Ok(())
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        self.count_operation()?.names.remove(name).map(drop).ok_or(io::ErrorKind::NotFound.into())
    }

    fn sync(&self) -> io::Result<()> {
        let mut state = self.count_operation()?;
        state.synced_names = state.names.clone();
        Ok(())
    }
}

struct OpenFile {
    disk: Disk,
    /// The index in the disk's `files`.
    index: usize,
}

impl File for OpenFile {
    fn read(&self, range: Range<usize>) -> io::Result<Cow<'_, [u8]>> {
        let bytes = &self.disk.state().files[self.index].bytes;
        Ok(bytes[range.start.min(bytes.len())..range.end.min(bytes.len())].to_vec().into())
    }

    fn write(&mut self, at: usize, new: &[u8]) -> io::Result<()> {
        let bytes = &mut self.disk.count_operation()?.files[self.index].bytes;
        bytes.resize(bytes.len().max(at + new.len()), 0);
        bytes[at..at + new.len()].copy_from_slice(new);
        Ok(())
    }

    fn cut(&mut self, at: usize) -> io::Result<()> {
        self.disk.count_operation()?.files[self.index].bytes.truncate(at);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        let Content { bytes, synced } = &mut self.disk.count_operation()?.files[self.index];
        synced.clone_from(bytes);
        Ok(())
    }
}
