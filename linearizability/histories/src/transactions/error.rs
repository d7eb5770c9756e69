//! Errors in a history of transactions, with their location and remedy.
use thiserror::Error;

use super::Name;
use crate::{HistoryError, Value, error::WITHOUT_NUMBER, format::truncate::brief};

/// An error in a malformed history of transactions.
///
/// `line` counts from 1. In a history built in memory, transaction `i` stands for line `i + 1`. The name of
/// the file is for the caller to add.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum TransactionError {
    /// A line is not a valid transaction of the format.
    #[error("line {line}, column {column}: {reason}; write one transaction a line, like {EXAMPLE}")]
    Syntax {
        /// The line number.
        line: usize,
        /// The column, in bytes from 1.
        column: usize,
        /// A description of the problem.
        reason: String,
    },
    /// A line is not an event of a Jepsen history of transactions.
    #[error(
        "line {line}: {reason}; an event looks like {{:process 0 :type :ok :f :txn :value [[:append :x 1] [:r :y [2]]]}}"
    )]
    Event {
        /// The line number.
        line: usize,
        /// A description of the problem.
        reason: String,
    },
    /// A process calls although it has a transaction open.
    #[error(
        "line {line}: process {client} calls although its transaction of line {other} has not ended; a process has \
         one transaction at a time: give concurrent ones different processes"
    )]
    CalledTwice {
        /// The line of the later call.
        line: usize,
        /// The client.
        client: u64,
        /// The transaction that was open.
        other: usize,
    },
    /// A process is answered although it has no transaction open.
    #[error(
        "line {line}: process {client} has a response without a pending call; add the \
         :invoke, or remove this"
    )]
    ReturnWithoutCall {
        /// The line number.
        line: usize,
        /// The client.
        client: u64,
    },
    /// The outcome is known, but its time is missing.
    #[error(
        "line {line}: the outcome is known, but its time is not; give the time of the return, or write null for \
         `ok` if there was no answer"
    )]
    OutcomeWithoutReturn {
        /// The line number.
        line: usize,
    },
    /// A committed transaction must say what it read.
    #[error(
        "line {line}: the transaction committed, so it read something from {}; write [] for nothing",
        Name(key)
    )]
    ReadWithoutList {
        /// The line number.
        line: usize,
        /// The key that was read.
        key: Value,
    },
    /// Time runs backwards.
    #[error(
        "line {line}: client {client} returns at {returned}, before its call at {call}; check the clock that \
         stamps calls and returns: it must be one monotonic clock"
    )]
    ReturnBeforeCall {
        /// The line number.
        line: usize,
        /// The client.
        client: u64,
        /// The call.
        call: u64,
        /// The return before it.
        returned: u64,
    },
    /// Two transactions of one client at once.
    #[error(
        "line {line}: client {client} calls at {call} while its transaction of line {other} is open until {until}; \
         a client has one transaction at a time: give concurrent ones different client ids"
    )]
    Overlap {
        /// The line of the later call.
        line: usize,
        /// The client.
        client: u64,
        /// The time of the call.
        call: u64,
        /// The transaction that was open.
        other: usize,
        /// When that one returned.
        until: u64,
    },
    /// A client called again after a transaction of unknown outcome.
    #[error(
        "line {line}: client {client} calls at {call} although the outcome of its transaction of line {other} is \
         unknown, so it stays open; a client that gave up must continue under a new client id"
    )]
    CallAfterGivingUp {
        /// The line of the later call.
        line: usize,
        /// The client.
        client: u64,
        /// The time of the call.
        call: u64,
        /// The transaction without a response.
        other: usize,
    },
    /// A value is appended to a key twice, so a read of it would be ambiguous.
    #[error(
        "line {line}: {} is appended to {} again, after line {other}; append a value to a key only once, or \
         the checker cannot tell which append was read",
        brief(value),
        Name(key)
    )]
    AppendedTwice {
        /// The later one.
        line: usize,
        /// The key.
        key: Value,
        /// The value.
        value: Value,
        /// The earlier one.
        other: usize,
    },
    /// The history has operations on lists and operations on registers.
    #[error(
        "line {line}: this line and line {other} mix operations on registers and on lists; give each \
         kind a history of its own"
    )]
    ListsAndRegisters {
        /// The first line that does not fit.
        line: usize,
        /// A line that it does not fit with.
        other: usize,
    },
    /// The history is too large for the analysis.
    #[error("the history has more than 2^30 transactions or operations; check it in parts")]
    TooLong,
    /// Another error, about a client that has a name in the file.
    #[error("{}", error.to_string().replacen(&WITHOUT_NUMBER.to_string(), name, 1))]
    Named {
        /// The client's name in the file.
        name: String,
        /// The underlying error. Its `client` is a placeholder that does not occur in the file.
        error: Box<TransactionError>,
    },
}

impl TransactionError {
    /// Creates an error about the client with this name.
    pub(crate) fn of_client(name: String, error: impl FnOnce(u64) -> Self) -> Self {
        match name.parse() {
            Ok(number) => error(number),
            Err(_) => Self::Named { name, error: Box::new(error(WITHOUT_NUMBER)) },
        }
    }
}

/// Converts the errors of the EDN reader, which both kinds of history share.
impl From<HistoryError> for TransactionError {
    fn from(error: HistoryError) -> Self {
        match error {
            HistoryError::Log { line, reason }
            | HistoryError::NoOperation { line, reason }
            | HistoryError::NeedsOption { line, reason } => TransactionError::Event { line, reason },
            other => TransactionError::Event { line: 1, reason: other.to_string() },
        }
    }
}

const EXAMPLE: &str = r#"{"client":1,"call":0,"return":5,"txn":[["append","x",1],["r","x",[1]]],"ok":true}"#;
