//! A folder in memory that counts file operations, and injects a fault into one of them.
use std::{
    borrow::Cow,
    fmt, fs, io,
    ops::Range,
    panic,
    path::Path,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    thread,
};

use crate::{
    File, Folder, Rng,
    content::Content,
    disk::{Disk, Kept, NameChange},
};

/// Each power failure copies the files that have unsynced changes, so files must be small.
const MAX_FILE_BYTES: usize = 16 << 20;
/// The tester takes a call of the store with this many file operations for an endless loop.
const MAX_OPERATIONS: usize = 100_000;
/// A store may wait for space, so the tester frees the disk after it has refused this number of writes of one
/// call.
const MAX_REFUSALS: usize = 100;

/// A simulated [`Folder`], as one process sees it. Clones are handles to the same folder.
#[derive(Clone, Debug, Default)]
pub struct SimFolder(Arc<Mutex<State>>);

/// What happens at the file operation that a test has picked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The operation and all later ones fail. The next process finds any part of the unsynced changes.
    PowerFailure,
    /// The operation and all later ones fail. The next process finds all earlier changes, synced or not.
    Kill,
    /// Only this operation fails. A write, sync or change of names may have happened in part or in full.
    IoError,
}

#[derive(Debug, Default)]
pub(crate) struct State {
    pub(crate) disk: Disk,
    /// The fault to inject, the number of its operation, and a seed for the effect of that operation.
    pub(crate) plan: Option<(Fault, usize, u64)>,
    /// For each operation so far, whether it changes the disk.
    pub(crate) changes: Vec<bool>,
    /// The numbers of the operations so far that make a file longer.
    pub(crate) growths: Vec<usize>,
    /// The number of the operation that is to fill the disk, and a seed for how much of it fits.
    pub(crate) fills: Option<(usize, u64)>,
    /// Whether a full disk has refused an operation.
    pub(crate) is_full: bool,
    refusals: usize,
    /// A description of the operation that the fault has hit.
    pub(crate) hit: Option<String>,
    pub(crate) is_dead: bool,
    /// Operations neither count nor fail while the tester reads the contents.
    pub(crate) is_paused: bool,
    /// The operations that the current call of the store may still make. There is no limit without the
    /// tester.
    budget: Option<usize>,
}

impl SimFolder {
    /// Returns a copy of the folder as a power failure leaves it. The seed decides which unsynced changes
    /// survive.
    pub fn after_power_failure(&self, seed: u64) -> SimFolder {
        let mut disk = self.state().disk.clone();
        // A lost append leaves zeros, and no garbage (`false`).
        disk.lose_power(Kept::Random, false, &mut Rng::new(seed));
        SimFolder::with(disk)
    }

    /// Injects a fault into a later operation; 0 is the next one. The seed decides how much of a failed
    /// operation happens.
    pub fn inject(&self, fault: Fault, operation: usize, seed: u64) {
        let state = &mut *self.state();
        state.plan = Some((fault, state.changes.len().saturating_add(operation), seed));
    }

    /// Limits the sum of the files' lengths. A write beyond it writes what fits, and fails with
    /// [`io::ErrorKind::StorageFull`].
    pub fn set_capacity(&self, bytes: Option<usize>) {
        self.state().disk.capacity = bytes;
    }

    /// Writes the files, as reads see them, to a new folder of the operating system.
    ///
    /// # Errors
    /// Fails if the folder exists already or cannot be written, or a file's name is a path.
    pub fn save(&self, folder: impl AsRef<Path>) -> io::Result<()> {
        let folder = folder.as_ref();
        let disk = &self.state().disk;
        if let Some(name) =
            disk.names.keys().find(|name| Path::new(&***name).file_name() != Some(name.as_ref().as_ref()))
        {
            return Err(io::Error::other(format!(
                "cannot save {name:?}: give the file a name that is not a path"
            )));
        }
        let describe = |error: io::Error| {
            io::Error::new(error.kind(), format!("cannot save to a new folder {folder:?}: {error}"))
        };
        folder
            .parent()
            .map_or(Ok(()), fs::create_dir_all)
            .and_then(|()| fs::create_dir(folder))
            .map_err(describe)?;
        disk.names.iter().try_for_each(|(name, &file)| {
            fs::write(folder.join(&**name), &disk.files[file].bytes).map_err(describe)
        })
    }

    pub(crate) fn with(disk: Disk) -> SimFolder {
        SimFolder(Arc::new(Mutex::new(State { disk, ..State::default() })))
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn begin_call(&self) {
        let state = &mut *self.state();
        state.budget = Some(MAX_OPERATIONS);
        state.refusals = 0;
    }

    /// Counts an operation and runs its effect. `changes` says whether it changes the disk. The effect gets
    /// random numbers if the operation is to fail with an I/O error.
    fn operation<T>(
        &self,
        what: fmt::Arguments<'_>,
        changes: bool,
        effect: impl FnOnce(&mut Disk, Option<Rng>) -> io::Result<T>,
    ) -> io::Result<T> {
        let state = &mut *self.state();
        if let Some(budget) = &mut state.budget {
            // A store that retries until it succeeds never returns after a crash, so its budget runs out
            // sooner then.
            *budget = budget.saturating_sub(if state.is_dead { 100 } else { 1 });
            if *budget == 0 && !thread::panicking() {
                let text = format!("a call has not ended after {MAX_OPERATIONS} file operations");
                panic::resume_unwind(Box::new(text));
            }
        }
        if state.is_dead {
            return Err(io::Error::other("the process has crashed"));
        } else if state.is_paused {
            return effect(&mut state.disk, None);
        }
        let number = state.changes.len();
        state.changes.push(changes);
        let Some((fault, _, seed)) = state.plan.filter(|plan| plan.1 == number) else {
            return effect(&mut state.disk, None);
        };
        state.hit = Some(what.to_string());
        state.is_dead = fault != Fault::IoError;
        let mut rng = Rng::new(seed);
        // Two times out of three, an operation that reports an I/O error still happens in part or in full.
        if !state.is_dead && rng.below(3) > 0 {
            let _ = effect(&mut state.disk, Some(rng));
        }
        Err(io::Error::other("injected fault"))
    }

    fn move_name(&self, verb: &str, from: &str, to: Option<&str>) -> io::Result<()> {
        self.operation(format_args!("{verb} {from}"), true, |disk, _| {
            let file = *disk.names.get(from).ok_or(io::ErrorKind::NotFound)?;
            disk.change_name(NameChange { file, from: Some(from.into()), to: to.map(Arc::from) });
            Ok(())
        })
    }
}

impl Folder for SimFolder {
    fn path(&self) -> &Path {
        Path::new("simulated")
    }

    fn names(&self) -> io::Result<Vec<String>> {
        self.operation(format_args!("list the folder"), false, |disk, _| {
            Ok(disk.names.keys().map(|name| String::from(&**name)).collect())
        })
    }

    fn open(&self, name: &str) -> io::Result<Box<dyn File>> {
        let is_new = !self.state().disk.names.contains_key(name);
        let verb = if is_new { "create" } else { "open" };
        let file = self.operation(format_args!("{verb} {name}"), is_new, |disk, _| {
            if !disk.names.contains_key(name) {
                disk.change_name(NameChange { file: disk.files.len(), from: None, to: Some(name.into()) });
                disk.files.push(Arc::default());
            }
            Ok(disk.names[name])
        })?;
        Ok(Box::new(Handle { folder: self.clone(), name: name.into(), file }))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.move_name("rename", from, Some(to))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        self.move_name("remove", name, None)
    }

    fn sync(&self) -> io::Result<()> {
        self.operation(format_args!("sync the folder"), true, |disk, _| {
            disk.sync_names();
            Ok(())
        })
    }
}

struct Handle {
    folder: SimFolder,
    name: String,
    file: usize,
}

impl Handle {
    /// Changes the file up to the offset `end`. On a full disk the effect gets a lower offset, and the
    /// operation fails.
    fn change(
        &self,
        what: fmt::Arguments<'_>,
        end: usize,
        effect: impl FnOnce(&mut Content, usize, Option<Rng>),
    ) -> io::Result<()> {
        if end > MAX_FILE_BYTES {
            return Err(io::Error::new(io::ErrorKind::FileTooLarge, "a simulated file holds at most 16 MiB"));
        }
        let fits = self.room(what, end);
        self.folder.operation(what, true, |disk, failing| {
            effect(Arc::make_mut(&mut disk.files[self.file]), fits, failing);
            if fits < end { Err(io::ErrorKind::StorageFull.into()) } else { Ok(()) }
        })
    }

    /// Returns the offset, at most `end`, up to which the next operation finds space.
    fn room(&self, what: fmt::Arguments<'_>, end: usize) -> usize {
        let state = &mut *self.folder.state();
        let length = state.disk.files[self.file].bytes.len();
        let number = state.changes.len();
        if end <= length || state.is_paused || state.is_dead {
            return end;
        }
        state.growths.push(number);
        if let Some((_, seed)) = state.fills.filter(|fills| fills.0 == number) {
            state.disk.capacity = Some(state.disk.used() + Rng::new(seed).below(end - length));
        }
        let free = state.disk.capacity.map_or(usize::MAX, |max| max.saturating_sub(state.disk.used()));
        if free < end - length {
            state.hit.get_or_insert_with(|| what.to_string());
            state.is_full = true;
            state.refusals += 1;
            state.disk.capacity.take_if(|_| state.budget.is_some() && state.refusals >= MAX_REFUSALS);
        }
        length + free.min(end - length)
    }
}

impl File for Handle {
    fn read(&self, range: Range<usize>) -> io::Result<Cow<'_, [u8]>> {
        self.folder.operation(format_args!("read {} at {range:?}", self.name), false, |disk, _| {
            let bytes = &disk.files[self.file].bytes;
            Ok(bytes.get(range.start..range.end.min(bytes.len())).unwrap_or_default().to_vec().into())
        })
    }

    fn write(&mut self, at: usize, new: &[u8]) -> io::Result<()> {
        let end = at.saturating_add(new.len());
        let what = format_args!("write {} at {at}..{end}", self.name);
        self.change(what, if new.is_empty() { 0 } else { end }, |content, fits, failing| {
            let new = &new[..fits.saturating_sub(at)];
            let new = failing.map_or(new, |mut rng| &new[..rng.below(new.len() + 1)]);
            if !new.is_empty() {
                content.write(at, new);
            }
        })
    }

    fn cut(&mut self, at: usize) -> io::Result<()> {
        self.change(format_args!("cut {} at {at}", self.name), at, |content, fits, _| {
            if fits == at {
                content.cut(at);
            }
        })
    }

    fn sync(&mut self) -> io::Result<()> {
        self.change(format_args!("sync {}", self.name), 0, |content, _, failing| match failing {
            // A kernel may drop the pages that it could not write, so a second sync does not bring them back.
            Some(mut rng) => content.fail_sync(&mut rng),
            None => content.changes.clear(),
        })
    }
}
