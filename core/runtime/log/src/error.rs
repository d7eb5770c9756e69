//! Why a log cannot be opened or written. A node exits on any of these, because it must not continue with
//! less data than it acknowledged.
use std::{io, path::PathBuf};

use thiserror::Error;

/// Why a log cannot be opened or written. A node must exit, because it may have less data than it
/// acknowledged.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum LogError {
    /// An I/O error. The node can restart once the cause is fixed.
    #[error("{}: {source}; {}", path.display(), remedy(source))]
    Disk {
        /// The file, or the data folder itself.
        path: PathBuf,
        /// The kind `WouldBlock` means that another process has locked the folder.
        source: io::Error,
    },
    /// The data is permanently corrupt.
    #[error(
        "{}, offset {offset}: {what}. This node has lost acknowledged data: start it with --replaced-disk, so that it \
         sets its data aside and catches up from the others",
        path.display()
    )]
    Damaged {
        /// The segment or snapshot, which may also be missing.
        path: PathBuf,
        /// The position of the damage in bytes.
        offset: usize,
        /// The check that failed.
        what: String,
    },
    /// The files are intact, and do not fit the program's types. Nothing was changed.
    #[error(
        "{}: {what}. The checksums are right, so another version of the program wrote this. The log is unchanged: start the node \
         with a version that knows all its fields and variants",
        path.display()
    )]
    #[non_exhaustive]
    Unreadable {
        /// The file with the value, or the data folder if only the final state was refused.
        path: PathBuf,
        /// The error that [`Replay`](crate::Replay) returned.
        what: String,
    },
    /// The folder belongs to another node, or was written by a later release.
    #[error("{}: {why}", path.display())]
    Foreign {
        /// The folder's file `identity`, which may also be missing or damaged.
        path: PathBuf,
        /// The reason, with a remedy.
        why: String,
    },
}

/// Ends the error for a full disk. A torture test looks for it in the node's log.
#[doc(hidden)]
pub const FULL_DISK_REMEDY: &str = "make room and start the node again; nothing that it acknowledged is lost";

fn remedy(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded | io::ErrorKind::FileTooLarge => {
            FULL_DISK_REMEDY
        }
        io::ErrorKind::WouldBlock => "another process uses this data folder: is the node running already?",
        _ => "the node needs a data folder that it can read and write",
    }
}
