//! The files of a tree, with errors that name them.
use std::{borrow::Cow, io, ops::Range, path::PathBuf};

use crate::{
    File, Folder,
    error::{Error, Result},
};

/// The tree deletes unused files of this kind, so the name must not fit a dated log file of some other
/// program.
pub(crate) const LOG: &str = "wal";
pub(crate) const TABLE: &str = "table";

pub(crate) fn name(number: u64, kind: &str) -> String {
    format!("{number:06}.{kind}")
}

/// Returns the number of a log or a table, and `None` for any other name.
pub(crate) fn number(file: &str) -> Option<u64> {
    let (number, kind) = file.split_once('.').filter(|(_, kind)| [LOG, TABLE].contains(kind))?;
    number.parse().ok().filter(|&number| number < 1 << 62 && name(number, kind) == file)
}

pub(crate) struct Files {
    folder: Box<dyn Folder>,
    /// Logs and tables share one series of numbers.
    pub(crate) last_number: u64,
}

impl Files {
    pub(crate) fn new(folder: Box<dyn Folder>) -> Files {
        Files { folder, last_number: 0 }
    }

    /// Creates the next log or table.
    pub(crate) fn create(&mut self, kind: &str) -> Result<(u64, NamedFile)> {
        // A folder that has taken this one's place may have a file of that name.
        self.check_in_place()?;
        self.last_number += 1;
        Ok((self.last_number, self.open(&name(self.last_number, kind))?))
    }

    /// Opens a file, and creates it if it is missing.
    pub(crate) fn open(&self, name: &str) -> Result<NamedFile> {
        let file = self.folder.open(name).map_err(self.error(name))?;
        Ok(NamedFile { file, path: self.folder.path().join(name) })
    }

    /// Opens a file that must be among these names.
    pub(crate) fn open_existing(&self, name: &str, names: &[String]) -> Result<NamedFile> {
        if !names.iter().any(|it| it == name) {
            let path = self.folder.path().join(name);
            return Err(Error::Damaged { path, offset: 0, what: "the file is missing".into() });
        }
        self.open(name)
    }

    pub(crate) fn names(&self) -> Result<Vec<String>> {
        self.folder.names().map_err(self.error(""))
    }

    pub(crate) fn rename(&self, from: &str, to: &str) -> Result<()> {
        self.folder.rename(from, to).map_err(self.error(from))
    }

    pub(crate) fn remove(&self, name: &str) -> Result<()> {
        self.folder.remove(name).map_err(self.error(name))
    }

    pub(crate) fn sync(&self) -> Result<()> {
        self.folder.sync().map_err(self.error(""))
    }

    pub(crate) fn check_in_place(&self) -> Result<()> {
        self.folder.check_in_place().map_err(self.error(""))
    }

    fn error(&self, name: &str) -> impl FnOnce(io::Error) -> Error {
        move |source| Error::Io { path: self.folder.path().join(name), source }
    }
}

pub(crate) struct NamedFile {
    file: Box<dyn File>,
    pub(crate) path: PathBuf,
}

impl NamedFile {
    pub(crate) fn read(&self, range: Range<usize>) -> Result<Vec<u8>> {
        self.file
            .read(range)
            .map(Cow::into_owned)
            .map_err(|source| Error::Io { path: self.path.clone(), source })
    }

    pub(crate) fn write(&mut self, at: usize, bytes: &[u8]) -> Result<()> {
        self.change(|file| file.write(at, bytes))
    }

    pub(crate) fn sync(&mut self) -> Result<()> {
        self.change(|file| file.sync())
    }

    pub(crate) fn change(&mut self, change: impl FnOnce(&mut dyn File) -> io::Result<()>) -> Result<()> {
        change(&mut *self.file).map_err(|source| Error::Io { path: self.path.clone(), source })
    }

    pub(crate) fn damaged(&self, offset: usize, what: &str) -> Error {
        Error::Damaged { path: self.path.clone(), offset, what: what.into() }
    }
}
