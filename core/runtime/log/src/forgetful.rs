//! A disk for tests of real processes: killing the process loses what was not synced, as a power failure
//! would.
//!
//! The operating system keeps the writes of a killed process in its cache, so SIGKILL alone would never show
//! a missing fsync.
use std::{
    borrow::Cow,
    io,
    ops::Range,
    path::{Path, PathBuf},
    thread,
    time::Duration,
};

use crate::{File, Folder};

/// Wraps a log's folder, and buffers the writes to its files in this process until they are synced. A sync
/// makes its last write in two halves, and sleeps for half of `pause` before each, so that a kill often tears
/// a record.
///
/// A sync hangs while the folder has a file named `hung-disk`, and reports a full disk while it has one named
/// `full-disk`.
#[derive(Debug)]
pub struct Forgetful<F> {
    /// The real folder. Renames, removals and truncations (`cut`) reach it at once.
    pub folder: F,
    /// The time that is added to each sync with pending writes.
    pub pause: Duration,
}

struct BufferedFile {
    file: Box<dyn File>,
    unsynced_writes: Vec<(usize, Vec<u8>)>,
    pause: Duration,
    folder: PathBuf,
}

impl<F: Folder> Folder for Forgetful<F> {
    fn path(&self) -> &Path {
        self.folder.path()
    }

    fn names(&self) -> io::Result<Vec<String>> {
        self.folder.names()
    }

    fn open(&self, name: &str) -> io::Result<Box<dyn File>> {
        Ok(Box::new(BufferedFile {
            file: self.folder.open(name)?,
            unsynced_writes: Vec::new(),
            pause: self.pause,
            folder: self.path().into(),
        }))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.folder.rename(from, to)
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        self.folder.remove(name)
    }

    fn sync(&self) -> io::Result<()> {
        self.folder.sync()
    }
}

impl File for BufferedFile {
    /// A log reads a file only before it writes to it, so this ignores `unsynced_writes`.
    fn read(&self, range: Range<usize>) -> io::Result<Cow<'_, [u8]>> {
        self.file.read(range)
    }

    fn write(&mut self, at: usize, bytes: &[u8]) -> io::Result<()> {
        self.unsynced_writes.push((at, bytes.to_vec()));
        Ok(())
    }

    fn cut(&mut self, at: usize) -> io::Result<()> {
        self.file.cut(at)
    }

    fn sync(&mut self) -> io::Result<()> {
        while self.folder.join("hung-disk").exists() {
            thread::sleep(Duration::from_millis(20));
        }
        if self.folder.join("full-disk").exists() {
            return Err(io::ErrorKind::StorageFull.into());
        }
        let last = self.unsynced_writes.pop();
        for (at, bytes) in self.unsynced_writes.drain(..) {
            self.file.write(at, &bytes)?;
        }
        if let Some((at, bytes)) = last {
            let half = bytes.len() / 2;
            for (at, part) in [(at, &bytes[..half]), (at + half, &bytes[half..])] {
                thread::sleep(self.pause / 2);
                self.file.write(at, part)?;
            }
        }
        self.file.sync()
    }
}
