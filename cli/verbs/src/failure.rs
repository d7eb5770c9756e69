//! Why a verb could not do its work.
use std::{io, path::Path};

use synod_lab_core::counterexample::file::ReplayFileError;

use crate::exit::Exit;

#[derive(Debug)]
pub(crate) struct Failure {
    pub exit: Exit,
    pub error: anyhow::Error,
}

impl Failure {
    /// The command line makes no sense, or a file that it names.
    pub(crate) fn usage(error: impl Into<anyhow::Error>) -> Failure {
        Failure { exit: Exit::Usage, error: error.into() }
    }

    /// The machine or the network is in the way: a folder, an endpoint.
    pub(crate) fn environment(error: impl Into<anyhow::Error>) -> Failure {
        Failure { exit: Exit::Environment, error: error.into() }
    }

    /// A defect of ours.
    pub(crate) fn internal(error: impl Into<anyhow::Error>) -> Failure {
        Failure { exit: Exit::Internal, error: error.into() }
    }

    /// The failure for a file: one that makes no sense is the user's mistake, and one that cannot be read is a problem of the
    /// machine.
    pub(crate) fn of_file(path: &Path) -> impl Fn(ReplayFileError) -> Failure {
        move |error| {
            let is_unreadable = matches!(&error, ReplayFileError::Read { source, .. } if source.kind() != io::ErrorKind::InvalidData);
            let error = anyhow::Error::new(error).context(path.display().to_string());
            if is_unreadable { Failure::environment(error) } else { Failure::usage(error) }
        }
    }
}

/// An error with its causes. A cause that an error already names is not repeated.
pub(crate) fn told(error: &anyhow::Error) -> String {
    let mut text = String::new();
    for cause in error.chain().map(ToString::to_string) {
        if text.is_empty() {
            text = cause;
        } else if !text.contains(&cause) {
            text += &format!(": {cause}");
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use anyhow::anyhow;

    use super::told;

    #[test]
    fn a_cause_is_said_once() {
        let error = anyhow!("no such file").context("--scenario a.toml: no such file").context("a run");
        assert_eq!(told(&error), "a run: --scenario a.toml: no such file");
    }
}
