//! Why a coordinator cannot open, execute or recover.
use std::path::PathBuf;

/// An error of a [`Coordinator`](crate::Coordinator), whose resources fail with `E`.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error<E> {
    /// A resource has failed. The coordinator can go on, and a retry may help.
    #[error("the resource {name:?} has failed: {error:#}")]
    #[non_exhaustive]
    Resource {
        /// The name of the resource.
        name: String,
        /// The error that the resource returned.
        error: E,
    },
    /// The caller has named the wrong resources. Nothing was done.
    #[error("{0}")]
    Names(String),
    /// The log cannot be read or written. A transaction under way may have committed: drop the coordinator, open it again, and ask
    /// [`latest`](crate::Coordinator::latest).
    #[error("{}: {why}", path.display())]
    #[non_exhaustive]
    Log {
        /// The log's folder, or a file in it.
        path: PathBuf,
        /// The cause and its remedy.
        why: String,
    },
    /// An earlier call ended with a panic or with an error of the log.
    #[error("the coordinator stopped in the middle of a transaction; drop it, and open it again")]
    Stopped,
}
