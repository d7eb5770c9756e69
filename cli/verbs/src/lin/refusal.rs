//! Why a file was not checked, and which flag would help.
use std::{io, path::PathBuf};

use synod_linearizability::{HistoryError, transactions::TransactionError};

use crate::exit::Exit;

/// Why a file was not checked.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Refusal {
    #[error("cannot be read: {0}; check that it exists and is a file")]
    Unreadable(io::Error),
    /// It is not text.
    #[error("{0}")]
    NoText(String),
    /// It is not a history.
    #[error("{0}{flag}", flag = flag(.0))]
    Malformed(HistoryError),
    /// It begins like a history of transactions, but is malformed.
    #[error("{0}")]
    MalformedTransactions(TransactionError),
    /// The options do not apply to its contents.
    #[error("{0}")]
    Unsuitable(&'static str),
    /// A column that is not read changes the verdict if it is a part of the key.
    #[error("{0}")]
    MayBeKey(String),
    /// The verdict depends on something that only the user knows.
    #[error("{0}")]
    Ambiguous(String),
    #[error("--html {page}: the page cannot be written: {1}; name another path", page = .0.display())]
    NoPage(PathBuf, io::Error),
}

/// Returns the flag that decides what the library leaves to its caller.
fn flag(error: &HistoryError) -> &'static str {
    match error {
        HistoryError::Ambiguous { .. } | HistoryError::NotOfType { .. } => " with --model",
        HistoryError::Initial { .. } | HistoryError::Start { .. } => " with --initial",
        HistoryError::Log { .. } => " with --format",
        HistoryError::MissingField { field: "key", .. } => ", or name the column that has it with --key",
        _ if error.possible_key().is_some() => {
            ", or name it with --not-key; if it names the object of an operation, name it with --key"
        }
        _ => "",
    }
}

impl Refusal {
    pub(super) fn exit(&self) -> Exit {
        match self {
            Refusal::Unreadable(_) | Refusal::NoPage(..) => Exit::Environment,
            _ => Exit::Usage,
        }
    }
}
