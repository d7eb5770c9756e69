//! Finds Synod's source tree, and copies its crates into the projects of `synod new` and `synod lab start`.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! No registry has Synod, and a path to a checkout holds on one machine only. So a project carries the crates
//! that it needs, or names a Git repository. A [`Tree`] is the folder with the sources. Its [`Workspace`]
//! resolves each [`Dependency`], and makes a [`Library`]: the files of the crates that these dependencies
//! reach. A [`Revision`] says where others can fetch the same sources.
//!
//! Only Synod's own programs use this crate, and its items may change in any release.
#![doc(hidden)]
use std::{
    io,
    path::{Path, PathBuf},
};

mod tree;
pub use tree::Tree;
mod revision;
pub use revision::Revision;
mod workspace;
pub use workspace::{Dependency, Origin, Workspace, line as toml_line};
mod needed;
mod compiled;
mod library;
pub use library::Library;
mod destination;
pub use destination::{git_url, is_vacant, without_credentials, workspace_note};

pub type Result<T = ()> = std::result::Result<T, Error>;

/// A file of the source tree or of the project cannot be read, understood or written.
#[derive(Debug, thiserror::Error)]
#[error("{}: {source}", path.display())]
#[non_exhaustive]
pub struct Error {
    pub path: PathBuf,
    pub source: io::Error,
}

impl Error {
    fn at(path: &Path) -> impl FnOnce(io::Error) -> Error {
        move |source| Error { path: path.to_owned(), source }
    }

    fn invalid(path: &Path, why: impl ToString) -> Error {
        Error::at(path)(io::Error::new(io::ErrorKind::InvalidData, why.to_string()))
    }
}
