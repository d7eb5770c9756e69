//! What can be wrong with a history, where, and what to do about it.
use thiserror::Error;

use crate::{DataType, Value, format::edn::brief, hash::FastMap, transactions::TransactionError};

/// A history that says something impossible.
///
/// `line` counts from 1. In a history built in memory, operation `i` stands for line `i + 1`. The name of the
/// file is for the caller to add.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum HistoryError {
    /// The source could not be read.
    #[error("line {line}: cannot read on: {source}")]
    Io {
        /// The first line that was not read.
        line: usize,
        /// What the operating system says.
        source: std::io::Error,
    },
    /// Not one object of the format.
    #[error("line {line}, column {column}: {reason}; write one operation a line, like {EXAMPLE}")]
    Syntax {
        /// Where.
        line: usize,
        /// Where in the line, in bytes from 1.
        column: usize,
        /// What was found there.
        reason: String,
    },
    /// Not a line of the log format that it is read as.
    #[error("line {line}: {reason}; correct it, or name the format that it is in")]
    Log {
        /// Where.
        line: usize,
        /// What was found there.
        reason: String,
    },
    /// A line that is no operation, or not a whole one.
    #[error("line {line}: {reason}")]
    NoOperation {
        /// Where.
        line: usize,
        /// Says what the line lacks, and how to mend the file.
        reason: String,
    },
    /// Not a time, or not one that can be compared with the others.
    #[error("line {line}: {reason}")]
    Time {
        /// Where.
        line: usize,
        /// Quotes the time, and says what to write instead.
        reason: String,
    },
    /// A process calls although it has an operation open.
    #[error(
        "line {line}: process {client} calls although its operation of line {other} has not ended; a process has \
         one operation at a time: give concurrent ones different processes"
    )]
    CalledTwice {
        /// The later call.
        line: usize,
        /// Whose.
        client: u64,
        /// The operation that was open.
        other: usize,
    },
    /// A process is answered although it has no operation open.
    #[error(
        "line {line}: process {client} is answered, but has called nothing since its last answer; remove one"
    )]
    ReturnWithoutCall {
        /// Where.
        line: usize,
        /// Whose.
        client: u64,
    },
    /// An operation that no model has.
    #[error("line {line}: unknown operation `{function}`; known are {}", crate::function::names())]
    UnknownFunction {
        /// Where.
        line: usize,
        /// What it calls itself.
        function: String,
    },
    /// An argument is missing.
    #[error("line {line}: `{function}` needs the field `{field}`; add it to `op`")]
    MissingField {
        /// Where.
        line: usize,
        /// The operation.
        function: &'static str,
        /// The argument.
        field: &'static str,
    },
    /// An argument that the operation does not take.
    #[error("line {line}: `{function}` takes no field `{field}`; remove it or name another operation")]
    SurplusField {
        /// Where.
        line: usize,
        /// The operation.
        function: &'static str,
        /// The argument.
        field: &'static str,
    },
    /// A value of the wrong kind.
    #[error("line {line}: `{field}` of `{function}` must be {expected}, not {found}")]
    WrongType {
        /// Where.
        line: usize,
        /// The operation.
        function: &'static str,
        /// The argument.
        field: &'static str,
        /// What would be right.
        expected: &'static str,
        /// What stands there.
        found: String,
    },
    /// An answer that the operation never gives.
    #[error("line {line}: the output of `{function}` must be {expected}, not {found}")]
    WrongOutput {
        /// Where.
        line: usize,
        /// The operation.
        function: &'static str,
        /// What would be right.
        expected: &'static str,
        /// What stands there.
        found: String,
    },
    /// An answer to an operation that never returned.
    #[error("line {line}: an output without a return; put null for `output`, or give the time of `return`")]
    OutputWithoutReturn {
        /// Where.
        line: usize,
    },
    /// Time runs backwards.
    #[error(
        "line {line}: client {client} returns at {returned}, before its call at {call}; check the clock that \
         stamps calls and returns: it must be one monotonic clock"
    )]
    ReturnBeforeCall {
        /// Where.
        line: usize,
        /// Whose.
        client: u64,
        /// The call.
        call: u64,
        /// The return before it.
        returned: u64,
    },
    /// Two operations of one client at once.
    #[error(
        "line {line}: client {client} calls at {call} while its operation of line {other} is open until \
         {until}; a client has one operation at a time: give concurrent operations different client ids"
    )]
    Overlap {
        /// The later call.
        line: usize,
        /// Whose.
        client: u64,
        /// When it called.
        call: u64,
        /// The operation that was open.
        other: usize,
        /// When that one returned.
        until: u64,
    },
    /// A client that went on without an answer.
    #[error(
        "line {line}: client {client} calls at {call} although its operation of line {other} never got an \
         answer and so is open for ever; a client that gave up must go on under a new client id"
    )]
    CallAfterGivingUp {
        /// The later call.
        line: usize,
        /// Whose.
        client: u64,
        /// When it called.
        call: u64,
        /// The operation without an answer.
        other: usize,
    },
    /// Operations of different data types.
    #[error(
        "line {line}: no data type has both {operation} and what line {other} holds; give each object's \
         operations a history of their own, or correct the answer"
    )]
    MixedTypes {
        /// The first line that does not fit.
        line: usize,
        /// What stands there.
        operation: String,
        /// A line that it does not fit with.
        other: usize,
    },
    /// Not an operation of the data type that was asked for.
    #[error("line {line}: {operation} is nothing that a {data_type} does; choose another data type")]
    NotOfType {
        /// Where.
        line: usize,
        /// What stands there.
        operation: String,
        /// What was asked for.
        data_type: DataType,
    },
    /// The operations do not tell the data type.
    #[error("the operations could be those of {candidates}; name the one that is meant")]
    Ambiguous {
        /// The data types that have all these operations.
        candidates: String,
    },
    /// A bank has the same accounts everywhere.
    #[error(
        "line {line}: {found} where line {other} reads {accounts} accounts; all accounts belong in every read"
    )]
    Accounts {
        /// Where.
        line: usize,
        /// What stands there.
        found: String,
        /// The first read.
        other: usize,
        /// How many accounts it has.
        accounts: usize,
    },
    /// A start that does not fit the objects of the history.
    #[error("{reason}")]
    Start {
        /// Why, and what would fit.
        reason: String,
    },
    /// An initial value that the data type cannot have.
    #[error("a {data_type} cannot start with {initial}; give {expected}")]
    Initial {
        /// The data type.
        data_type: DataType,
        /// What was asked for.
        initial: Value,
        /// What would be right.
        expected: &'static str,
    },
    /// One of the others, about a client that the file calls by a name.
    #[error("{}", error.to_string().replacen(&WITHOUT_NUMBER.to_string(), name, 1))]
    Named {
        /// As it stands in the file.
        name: String,
        /// The error itself. The file does not have the number in its `client`.
        error: Box<HistoryError>,
    },
    /// One of the others, about times that the file writes as dates or with a fraction.
    #[error("{message}")]
    Dated {
        /// What the error says, with the times as they stand in the file.
        message: String,
        /// The error itself. The file does not have its times as these numbers.
        error: Box<HistoryError>,
    },
    /// The file holds transactions, and something is wrong with them.
    #[error(transparent)]
    Transactions(Box<TransactionError>),
}

/// The remedy that errors name for a line that is no operation.
pub(crate) const LEAVE_OUT: &str = "leave out lines that are no operations, such as with";

impl HistoryError {
    /// A line of text among objects.
    pub(crate) fn no_json(line: usize, text: &str) -> Self {
        let reason = format!("`{}` is no JSON; {LEAVE_OUT} `grep '^{{'`", brief(text.trim()));
        Self::NoOperation { line, reason }
    }

    /// A line that has something of an operation, but not all. `name` is the column with the name of the operation.
    pub(crate) fn part_of_operation(line: usize, lacks: &str, name: &str) -> Self {
        let reason = format!("this line has {lacks}; complete it, or {LEAVE_OUT} `grep '\"{name}\"'`");
        Self::NoOperation { line, reason }
    }

    /// A field that may change the verdict, and that is not judged.
    pub(crate) fn unjudged(line: usize, field: &str, found: impl std::fmt::Display, function: &str) -> Self {
        let remedy = crate::format::fields::remedy(field);
        let (field, found, function) = (brief(field), brief(found), brief(function));
        let reason = format!(
            "`{field}` of this `{function}` is {found}, which may change the verdict and is not understood; {remedy}; if it \
             makes no difference, remove it"
        );
        Self::NoOperation { line, reason }
    }

    /// The field that was refused as not understood, if nothing about its name says that it is no key.
    #[doc(hidden)]
    pub fn possible_key(&self) -> Option<&str> {
        let Self::NoOperation { reason, .. } = self else { return None };
        let (field, _) = reason.strip_prefix('`')?.split_once("` of this `")?;
        Some(field).filter(|field| crate::format::fields::may_be_key(field))
    }

    /// An error about the client that the file calls so.
    pub(crate) fn of_client(name: String, error: impl FnOnce(u64) -> Self) -> Self {
        match name.parse() {
            Ok(number) => error(number),
            Err(_) => Self::Named { name, error: Box::new(error(WITHOUT_NUMBER)) },
        }
    }

    /// The same error, with its times as a file writes them.
    pub(crate) fn dated(self, times: &FastMap<u64, Box<str>>) -> Self {
        let error = if let Self::Named { error, .. } = &self { error } else { &self };
        let has_times = matches!(
            error,
            Self::ReturnBeforeCall { .. } | Self::Overlap { .. } | Self::CallAfterGivingUp { .. }
        );
        if times.is_empty() || !has_times {
            return self;
        }
        let message = self.to_string();
        let mut before = "";
        let words = message.split(' ').map(|word| {
            let number = word.trim_end_matches([',', ';']);
            let is_time = ["at", "until"].contains(&std::mem::replace(&mut before, word));
            let written = number.parse().ok().filter(|_| is_time).and_then(|time| times.get(&time));
            written.map_or_else(|| word.to_owned(), |written| word.replace(number, written))
        });
        let message = words.collect::<Vec<_>>().join(" ");
        Self::Dated { message, error: Box::new(self) }
    }
}

/// Stands in an error for a client that has a name and no number.
pub(crate) const WITHOUT_NUMBER: u64 = u64::MAX;
pub(crate) const EXAMPLE: &str =
    r#"{"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}"#;
