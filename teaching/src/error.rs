//! An error in cutting or grading a lab. A problem with a submission is not an error: it is part of the
//! grade.
use std::{
    io,
    path::{Path, PathBuf},
};

use thiserror::Error;

pub type Result<T = ()> = std::result::Result<T, Error>;

#[derive(Debug, Error)]
pub enum Error {
    /// The command line is invalid.
    #[error("{0}")]
    Usage(String),
    /// A lab's description does not fit the reference. Its author has to fix it.
    #[error("teaching/courses/{lab}/lab.toml: {why}")]
    Lab { lab: String, why: String },
    /// A file cannot be read or written, or a program cannot be started.
    #[error("{}: {source}", path.display())]
    Io { path: PathBuf, source: io::Error },
    /// The lab does not build even without a submission.
    #[error(
        "the lab {lab} cannot be built, so nothing was graded. Its first build downloads crates. The build says:\n{told}"
    )]
    /// The lab does not build even without a submission. `told` is the output of the build.
    Build { lab: String, told: String },
}

impl Error {
    /// Returns whether the environment is at fault, rather than the command line or a lab's description.
    pub fn is_of_the_machine(&self) -> bool {
        matches!(self, Error::Io { .. } | Error::Build { .. })
    }

    /// As [`at`](Error::at), for a program that cannot be started. If it is not installed, the error says
    /// what it is needed for.
    pub(crate) fn starting(program: impl AsRef<Path>) -> impl FnOnce(io::Error) -> Error {
        move |source| {
            let advice = match program.as_ref().file_stem().and_then(|name| name.to_str()) {
                Some("cargo") => {
                    "install Rust with rustup. With a wheel or an archive of Synod, open labs in Python or Go need no Rust"
                }
                Some("go") => "a node in Go needs Go on the PATH",
                Some("python" | "python3") => "a node in Python needs it on the PATH",
                _ => "",
            };
            let is_missing = source.kind() == io::ErrorKind::NotFound && !advice.is_empty();
            let why =
                || io::Error::new(io::ErrorKind::NotFound, format!("this program was not found; {advice}"));
            Error::at(program)(if is_missing { why() } else { source })
        }
    }

    /// As [`at`](Error::at), for the folder in which submissions are built.
    pub(crate) fn in_build_dir(path: &Path) -> impl FnOnce(io::Error) -> Error {
        move |source| {
            let why = format!("{source}; `lab grade --build-dir DIR` builds in another folder");
            Error::at(path)(io::Error::new(source.kind(), why))
        }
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
    Ok(synod_cli_encoding::read(path).map_err(Error::at(path))?.replace("\r\n", "\n"))
}
