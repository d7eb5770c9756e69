//! Why a lab cannot be cut or graded. What is wrong with a submission is no error: it is part of its grade.
use std::{
    fs, io,
    path::{Path, PathBuf},
};

use thiserror::Error;

pub type Result<T = ()> = std::result::Result<T, Error>;

#[derive(Debug, Error)]
pub enum Error {
    /// The command line makes no sense.
    #[error("{0}")]
    Usage(String),
    /// A lab's description does not fit the reference. Its author has to mend it.
    #[error("teaching/courses/{lab}/lab.toml: {why}")]
    Lab { lab: String, why: String },
    /// A file cannot be read or written, or a program cannot be started.
    #[error("{}: {source}", path.display())]
    Io { path: PathBuf, source: io::Error },
    /// The lab does not build even without a submission.
    #[error(
        "the lab {lab} cannot be built, so nothing was graded. Its first build downloads crates. The build says:\n{told}"
    )]
    Build { lab: String, told: String },
}

impl Error {
    /// Says whether the machine is in the way, and not the command line or a lab's description.
    pub fn is_of_the_machine(&self) -> bool {
        matches!(self, Error::Io { .. } | Error::Build { .. })
    }

    pub(crate) fn at(path: impl AsRef<Path>) -> impl FnOnce(io::Error) -> Error {
        move |source| Error::Io { path: path.as_ref().to_owned(), source }
    }
}

impl From<synod_teaching_sources::Error> for Error {
    fn from(error: synod_teaching_sources::Error) -> Error {
        Error::Io { path: error.path, source: error.source }
    }
}

/// Reads a text file. Git may have checked it out with the line ends of Windows.
pub(crate) fn read(path: &Path) -> Result<String> {
    Ok(fs::read_to_string(path).map_err(Error::at(path))?.replace("\r\n", "\n"))
}
