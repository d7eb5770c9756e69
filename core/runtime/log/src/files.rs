//! The file system interface that a log needs, and its implementation for the operating system.
use std::{
    borrow::Cow,
    cell::Cell,
    fs::{self, OpenOptions, TryLockError},
    io::{self, Read, Seek, SeekFrom, Write},
    ops::Range,
    path::{Path, PathBuf},
};

/// Bytes on a disk. A crash may lose or tear whatever was written since the last [`sync`](File::sync).
pub trait File: Send {
    /// Returns the bytes of this range, or fewer if the file ends before.
    fn read(&self, range: Range<usize>) -> io::Result<Cow<'_, [u8]>>;
    /// Writes all the bytes at this offset, and extends the file if necessary.
    fn write(&mut self, at: usize, bytes: &[u8]) -> io::Result<()>;
    /// Truncates the file at this offset, or zeroes the rest.
    fn cut(&mut self, at: usize) -> io::Result<()>;
    /// Makes all earlier writes and cuts durable, but not the file's name.
    fn sync(&mut self) -> io::Result<()>;
}

/// Files by name. A crash may undo whatever happened to the names since the last [`sync`](Folder::sync).
pub trait Folder: Send + Sync {
    /// Errors name this path.
    fn path(&self) -> &Path;
    /// Lists the files in any order, without the folder's path.
    fn names(&self) -> io::Result<Vec<String>>;
    /// Opens the file, and creates it if necessary.
    fn open(&self, name: &str) -> io::Result<Box<dyn File>>;
    /// Renames a file atomically, and replaces any file that has the new name.
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;
    /// Removes a file. A crash before the next sync may bring it back.
    fn remove(&self, name: &str) -> io::Result<()>;
    /// Makes all earlier changes of names durable, but not the files' contents.
    fn sync(&self) -> io::Result<()>;
    /// Fails if the folder was deleted, moved or replaced. Writes to its open files would still succeed.
    fn check_in_place(&self) -> io::Result<()> {
        Ok(())
    }
}

/// A real folder, which this process holds an exclusive lock on.
#[derive(Debug)]
pub struct OsFolder {
    path: PathBuf,
    /// The lock ends with this handle, and so with the process.
    lock: fs::File,
}

impl OsFolder {
    /// Creates the folder if necessary, and locks it. Only their owner may read a new folder and new files.
    ///
    /// # Errors
    /// It cannot be written. [`io::ErrorKind::WouldBlock`] says that another process has it.
    pub fn open(path: &Path) -> io::Result<OsFolder> {
        let missing = path.ancestors().take_while(|it| !it.as_os_str().is_empty() && !it.exists()).count();
        fs::create_dir_all(path)?;
        #[cfg(unix)]
        if missing > 0 {
            fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(0o700))?;
        }
        // A new folder is durable when its parent is.
        for parent in path.canonicalize()?.ancestors().skip(1).take(missing) {
            sync_folder(parent)?;
        }
        let lock = open_read_write(&path.join("lock"))?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => io::ErrorKind::WouldBlock.into(),
            TryLockError::Error(error) => error,
        })?;
        Ok(OsFolder { path: path.to_owned(), lock })
    }
}

impl Drop for OsFolder {
    /// A child process has a copy of the handle until it executes its program, so closing ours may not
    /// release the lock.
    fn drop(&mut self) {
        let _ = self.lock.unlock();
    }
}

fn open_read_write(path: &Path) -> io::Result<fs::File> {
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.read(true).write(true).create(true).truncate(false).open(path)
}

/// Windows cannot open a folder as a file.
fn sync_folder(path: &Path) -> io::Result<()> {
    if cfg!(unix) { fs::File::open(path)?.sync_all() } else { Ok(()) }
}

impl Folder for OsFolder {
    fn path(&self) -> &Path {
        &self.path
    }

    fn names(&self) -> io::Result<Vec<String>> {
        fs::read_dir(&self.path)?.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
    }

    fn open(&self, name: &str) -> io::Result<Box<dyn File>> {
        Ok(Box::new(open_read_write(&self.path.join(name))?))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        fs::rename(self.path.join(from), self.path.join(to))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        fs::remove_file(self.path.join(name))
    }

    fn sync(&self) -> io::Result<()> {
        sync_folder(&self.path)
    }

    fn check_in_place(&self) -> io::Result<()> {
        if is_same_file(&self.path.join("lock"), &self.lock)? {
            return Ok(());
        }
        Err(io::Error::other("the folder was deleted or replaced while it was open"))
    }
}

/// Says whether the path still leads to this open file.
///
/// # Errors
/// The file system cannot be read.
#[doc(hidden)]
pub fn is_same_file(path: &Path, file: &fs::File) -> io::Result<bool> {
    match fs::metadata(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        named => Ok(inode(&named?) == inode(&file.metadata()?)),
    }
}

#[cfg(unix)]
fn inode(file: &fs::Metadata) -> (u64, u64) {
    use std::os::unix::fs::MetadataExt;
    (file.dev(), file.ino())
}

#[cfg(not(unix))]
fn inode(file: &fs::Metadata) -> Option<std::time::SystemTime> {
    file.created().ok()
}

/// Remembers the I/O errors of a file. Recovery reports every failure as damage, and an I/O error must not be
/// called that.
pub(crate) struct ErrorTrackingFile {
    pub(crate) file: Box<dyn File>,
    pub(crate) error: Cell<Option<io::Error>>,
}

fn remember_error<T>(error: &Cell<Option<io::Error>>, result: io::Result<T>) -> io::Result<T> {
    result.inspect_err(|it| error.set(Some(io::Error::new(it.kind(), it.to_string()))))
}

impl File for ErrorTrackingFile {
    fn read(&self, range: Range<usize>) -> io::Result<Cow<'_, [u8]>> {
        remember_error(&self.error, self.file.read(range))
    }

    fn write(&mut self, at: usize, bytes: &[u8]) -> io::Result<()> {
        remember_error(&self.error, self.file.write(at, bytes))
    }

    fn cut(&mut self, at: usize) -> io::Result<()> {
        remember_error(&self.error, self.file.cut(at))
    }

    fn sync(&mut self) -> io::Result<()> {
        remember_error(&self.error, self.file.sync())
    }
}

impl File for fs::File {
    fn read(&self, range: Range<usize>) -> io::Result<Cow<'_, [u8]>> {
        // With room for a small range, one system call reads all of it.
        let mut file = self;
        let mut bytes = Vec::with_capacity(range.len().min(64 << 10));
        file.seek(SeekFrom::Start(range.start as u64))?;
        file.take(range.len() as u64).read_to_end(&mut bytes)?;
        Ok(bytes.into())
    }

    fn write(&mut self, at: usize, bytes: &[u8]) -> io::Result<()> {
        self.seek(SeekFrom::Start(at as u64))?;
        self.write_all(bytes)
    }

    fn cut(&mut self, at: usize) -> io::Result<()> {
        self.set_len(at as u64)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.sync_data()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_of_the_handle_does_not_keep_a_dropped_folder_locked() -> io::Result<()> {
        let path = std::env::temp_dir().join(format!("synod-unlocked-{}", std::process::id()));
        let folder = OsFolder::open(&path)?;
        let of_a_child = folder.lock.try_clone()?;
        drop(folder);
        drop(OsFolder::open(&path)?);

        // Some file systems keep a folder while one of its files is open.
        drop(of_a_child);
        fs::remove_dir_all(path)
    }
}
