//! The error type of the subcommands.
use std::{io, path::Path};

use synod_lab_core::counterexample::file::ReplayFileError;

use crate::exit::Exit;

#[derive(Debug)]
pub(crate) struct Failure {
    pub exit: Exit,
    pub error: anyhow::Error,
}

impl Failure {
    /// Reports an invalid command line or input file.
    pub(crate) fn usage(error: impl Into<anyhow::Error>) -> Failure {
        Failure { exit: Exit::Usage, error: error.into() }
    }

    /// Reports a failure of the environment, such as a folder or an endpoint.
    pub(crate) fn environment(error: impl Into<anyhow::Error>) -> Failure {
        Failure { exit: Exit::Environment, error: error.into() }
    }

    /// Reports why there is no verdict.
    pub(crate) fn inconclusive(error: impl Into<anyhow::Error>) -> Failure {
        Failure { exit: Exit::Inconclusive, error: error.into() }
    }

    /// Reports a bug in Synod.
    pub(crate) fn internal(error: impl Into<anyhow::Error>) -> Failure {
        Failure { exit: Exit::Internal, error: error.into() }
    }

    /// Classifies a file error: a malformed file is a usage error, and an unreadable one is an environment
    /// error.
    pub(crate) fn of_file(path: &Path) -> impl Fn(ReplayFileError) -> Failure {
        move |error| {
            let is_unreadable = matches!(&error, ReplayFileError::Read { source, .. } if source.kind() != io::ErrorKind::InvalidData);
            let error = anyhow::Error::new(error).context(path.display().to_string());
            if is_unreadable { Failure::environment(error) } else { Failure::usage(error) }
        }
    }
}

/// Formats an error with its causes. A cause that an error already names is not repeated.
pub(crate) fn error_chain(error: &anyhow::Error) -> String {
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

    use super::error_chain;

    #[test]
    fn a_cause_is_said_once() {
        let error = anyhow!("no such file").context("--scenario a.toml: no such file").context("a run");
        assert_eq!(error_chain(&error), "a run: --scenario a.toml: no such file");
    }
}
