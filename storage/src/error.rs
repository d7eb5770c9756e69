//! The errors of a tree.
use std::{io, path::PathBuf};

use thiserror::Error;

use crate::FORMAT;

/// Why an operation on a [`Tree`](crate::Tree) has failed.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum Error {
    /// The operating system has refused an operation. A retry can help after a read; after a write, reopen
    /// the tree.
    #[error("{}: {source}{}", path.display(), remedy(source))]
    Io {
        /// The file, or the tree's folder itself.
        path: PathBuf,
        /// The error that the [`Folder`](crate::Folder) or its file returned.
        source: io::Error,
    },
    /// A file has lost durable data, so a retry cannot help.
    #[error("{}, offset {offset}: {what}; restore the folder from a backup", path.display())]
    Damaged {
        /// A table, a log or the manifest.
        path: PathBuf,
        /// The position in bytes at which the damage was noticed.
        offset: usize,
        /// The check that failed.
        what: String,
    },
    /// Another release has written the folder.
    #[error(
        "{}, offset 8: the folder has format {found}, and this release reads format {FORMAT}; open it with the release that wrote it",
        path.display()
    )]
    Format {
        /// The manifest.
        path: PathBuf,
        /// Its format, which is not [`FORMAT`].
        found: u32,
    },
    /// An earlier write, flush or compaction has failed, so the tree does not know what is on the disk. Reads
    /// still work.
    #[error("an earlier operation has failed, so the tree refuses writes; drop it and open it again")]
    Failed,
    /// The caller has passed a bad option, too large a batch, or another tree's snapshot. Nothing has
    /// changed.
    #[error("{0}")]
    Invalid(String),
}

fn remedy(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => "; make room and open the tree again",
        io::ErrorKind::WouldBlock => "; the folder is locked, because its tree is already open",
        _ => "",
    }
}

pub(crate) type Result<T, E = Error> = std::result::Result<T, E>;
