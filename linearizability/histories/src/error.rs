//! Errors in a history, with their location and remedy.
use thiserror::Error;

use crate::{
    DataType, Value,
    format::{legend::flag, outcomes::question, truncate::brief},
    function::Function,
    hash::FastMap,
    transactions::TransactionError,
};

/// An error in a malformed history.
///
/// `line` counts from 1. In a history built in memory, operation `i` stands for line `i + 1`. The name of the
/// file is for the caller to add.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum HistoryError {
    /// The source could not be read.
    #[error("line {line}: reading failed: {source}")]
    Io {
        /// The first line that was not read.
        line: usize,
        /// The I/O error.
        source: std::io::Error,
    },
    /// A line is not a valid object of the format.
    #[error("line {line}, column {column}: {reason}; write one operation a line, like {EXAMPLE}")]
    Syntax {
        /// The line number.
        line: usize,
        /// The column, in bytes from 1.
        column: usize,
        /// A description of the problem.
        reason: String,
    },
    /// An object has a field that the format does not know, and no option says to ignore it.
    #[error(
        "line {line}, column {column}: {reason}; if it makes no difference, pass {}; write one operation a line, like {EXAMPLE}",
        flag("column", path, "ignore")
    )]
    UnknownField {
        /// The line number.
        line: usize,
        /// The column, in bytes from 1.
        column: usize,
        /// The field, after the name of the object that has it, as in `op.ttl`.
        path: String,
        /// A description of the problem.
        reason: String,
    },
    /// A line is not valid in the chosen log format.
    #[error("line {line}: {reason}; correct it, or name the format that it is in")]
    Log {
        /// The line number.
        line: usize,
        /// A description of the problem.
        reason: String,
    },
    /// A line is not an operation, or is incomplete.
    #[error("line {line}: {reason}")]
    NoOperation {
        /// The line number.
        line: usize,
        /// Says what the line lacks, and how to mend the file.
        reason: String,
    },
    /// The file may be right, but an option is missing or does not fit it.
    #[error("line {line}: {reason}")]
    NeedsOption {
        /// The line number.
        line: usize,
        /// Says what is unclear, and which option decides it.
        reason: String,
    },
    /// A time is invalid, or cannot be compared with the others.
    #[error("line {line}: {reason}")]
    Time {
        /// The line number.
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
        /// The line of the later call.
        line: usize,
        /// The client.
        client: u64,
        /// The operation that was open.
        other: usize,
    },
    /// A process is answered although it has no operation open.
    #[error(
        "line {line}: process {client} has a response without a pending call; add the call, or remove the response"
    )]
    ReturnWithoutCall {
        /// The line number.
        line: usize,
        /// The client.
        client: u64,
    },
    /// An operation that no model has.
    #[error(
        "line {line}: unknown operation `{function}`; pass {}, where OPERATION is ignore or one of {}",
        flag("operation", function, "OPERATION"),
        crate::function::names()
    )]
    UnknownFunction {
        /// The line number.
        line: usize,
        /// The name in the file.
        function: String,
    },
    /// An argument is missing.
    #[error("line {line}: `{function}` needs the field `{field}`; add it to `op`")]
    MissingField {
        /// The line number.
        line: usize,
        /// The operation.
        function: &'static str,
        /// The argument.
        field: &'static str,
    },
    /// An argument that the operation does not take.
    #[error("line {line}: `{function}` takes no field `{field}`; remove it or name another operation")]
    SurplusField {
        /// The line number.
        line: usize,
        /// The operation.
        function: &'static str,
        /// The argument.
        field: &'static str,
    },
    /// A value of the wrong kind.
    #[error("line {line}: `{field}` of `{function}` must be {expected}, not {found}")]
    WrongType {
        /// The line number.
        line: usize,
        /// The operation.
        function: &'static str,
        /// The argument.
        field: &'static str,
        /// A description of valid input.
        expected: &'static str,
        /// The offending input.
        found: String,
    },
    /// A response that the operation never gives.
    #[error("line {line}: the output of `{function}` must be {expected}, not {found}")]
    WrongOutput {
        /// The line number.
        line: usize,
        /// The operation.
        function: &'static str,
        /// A description of valid input.
        expected: &'static str,
        /// The offending input.
        found: String,
    },
    /// A response to an operation that never returned.
    #[error("line {line}: an output without a return; put null for `output`, or give the time of `return`")]
    OutputWithoutReturn {
        /// The line number.
        line: usize,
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
    /// Two operations of one client at once.
    #[error(
        "line {line}: client {client} calls at {call} while its operation of line {other} is open until \
         {until}; a client has one operation at a time: give concurrent operations different client ids"
    )]
    Overlap {
        /// The line of the later call.
        line: usize,
        /// The client.
        client: u64,
        /// The time of the call.
        call: u64,
        /// The operation that was open.
        other: usize,
        /// When that one returned.
        until: u64,
    },
    /// A client called again after an unanswered call.
    #[error(
        "line {line}: client {client} calls at {call} although its operation of line {other} never got an \
         answer and so stays open; a client that gave up must continue under a new client id"
    )]
    CallAfterGivingUp {
        /// The line of the later call.
        line: usize,
        /// The client.
        client: u64,
        /// The time of the call.
        call: u64,
        /// The operation without a response.
        other: usize,
    },
    /// Operations of different data types.
    #[error(
        "line {line}: no data type has both {operation} and the operation of line {other}; give each object's \
         operations a history of their own, or correct the answer"
    )]
    MixedTypes {
        /// The first line that does not fit.
        line: usize,
        /// The offending input.
        operation: String,
        /// A line that it does not fit with.
        other: usize,
    },
    /// Not an operation of the data type that was asked for.
    #[error("line {line}: {operation} is not an operation of a {data_type}; choose another data type")]
    NotOfType {
        /// The line number.
        line: usize,
        /// The offending input.
        operation: String,
        /// The requested data type.
        data_type: DataType,
    },
    /// The operations do not determine the data type.
    #[error("the operations could be those of {candidates}; name the one that is meant")]
    Ambiguous {
        /// The data types that have all these operations.
        candidates: String,
    },
    /// The operations of a bank disagree on its accounts.
    #[error(
        "line {line}: {found} where line {other} reads {accounts} accounts; every read must list all accounts"
    )]
    Accounts {
        /// The line number.
        line: usize,
        /// The offending input.
        found: String,
        /// The first read.
        other: usize,
        /// How many accounts it has.
        accounts: usize,
    },
    /// The initial state does not fit the objects of the history.
    #[error("{reason}")]
    Start {
        /// The problem and its remedy.
        reason: String,
    },
    /// An initial value that the data type cannot have.
    #[error("a {data_type} cannot start with {initial}; give {expected}")]
    Initial {
        /// The data type.
        data_type: DataType,
        /// The requested initial value.
        initial: Value,
        /// A description of valid input.
        expected: &'static str,
    },
    /// Another error, about a client that has a name in the file.
    #[error("{}", error.to_string().replacen(&WITHOUT_NUMBER.to_string(), name, 1))]
    Named {
        /// The client's name in the file.
        name: String,
        /// The underlying error. Its `client` is a placeholder that does not occur in the file.
        error: Box<HistoryError>,
    },
    /// Another error, about times that the file writes as dates or with a fraction.
    #[error("{message}")]
    Dated {
        /// The error message, with the times as the file writes them.
        message: String,
        /// The underlying error. Its times are ticks, which the file does not show.
        error: Box<HistoryError>,
    },
    /// The file holds transactions, and something is wrong with them.
    #[error(transparent)]
    Transactions(Box<TransactionError>),
    /// A value has two readings. Only a legend with `lists_readings` gets this error.
    #[doc(hidden)]
    #[error("line {line}: {reason}")]
    DoubtfulValue {
        /// The line number.
        line: usize,
        /// The question for the user.
        reason: String,
        /// The two answers, as declarations for `Legend::value`. The likelier one is first.
        readings: [String; 2],
    },
}

impl HistoryError {
    /// Reports a line of text among JSON objects.
    pub(crate) fn no_json(line: usize, text: &str) -> Self {
        let reason = format!("`{}` is not JSON", brief(text.trim()));
        Self::NoOperation { line, reason }
    }

    /// Reports an unsupported field that may change the verdict.
    pub(crate) fn unsupported_field(
        line: usize,
        field: &str,
        found: impl std::fmt::Display,
        function: &str,
    ) -> Self {
        let remedy = crate::format::fields::remedy(field, function);
        let field = brief(field);
        let found = brief(found);
        let function = brief(function);
        let reason =
            format!("`{field}` of this `{function}` is {found}, which may change the verdict; {remedy}");
        Self::NeedsOption { line, reason }
    }

    /// Returns the error that asks for the meaning of a response which the operation's model does not allow.
    pub(crate) fn unclear_response(line: usize, function: Function, field: &str, text: &str) -> Self {
        let name = function.name();
        let status = question(&format!("{name}:{text}"));
        let mut reason = format!(
            "`{name}` returned `{}` in `{}`; if that is a status, {status}",
            brief(text),
            brief(field)
        );
        if matches!(function, Function::Write | Function::Put) {
            reason += &format!("; if it is the old value, pass {}", flag("operation", name, "get-and-set"));
        }
        if function.is_silent() {
            reason += "; if it makes no difference, pass --ignore-write-results";
        }
        Self::NeedsOption { line, reason }
    }

    /// Creates an error about the client with this name.
    pub(crate) fn of_client(name: String, error: impl FnOnce(u64) -> Self) -> Self {
        match name.parse() {
            Ok(number) => error(number),
            Err(_) => Self::Named { name, error: Box::new(error(WITHOUT_NUMBER)) },
        }
    }

    /// Returns the same error, with its times as a file writes them.
    pub(crate) fn dated(self, times: &FastMap<u64, Box<str>>) -> Self {
        let error = if let Self::Named { error, .. } = &self { error } else { &self };
        let has_times = matches!(
            error,
            Self::ReturnBeforeCall { .. } | Self::Overlap { .. } | Self::CallAfterGivingUp { .. }
        );
        if times.is_empty() || !has_times {
            return self;
        }

        // In these three messages, each time follows the word "at" or "until".
        let message = self.to_string();
        let mut previous = "";
        let mut words = Vec::new();
        for word in message.split(' ') {
            let number = word.trim_end_matches([',', ';']);
            let time = if matches!(previous, "at" | "until") { number.parse().ok() } else { None };
            words.push(match time.and_then(|time| times.get(&time)) {
                Some(written) => word.replace(number, written),
                None => word.to_owned(),
            });
            previous = word;
        }
        Self::Dated { message: words.join(" "), error: Box::new(self) }
    }
}

/// The placeholder in an error for a client that has a name and no number.
pub(crate) const WITHOUT_NUMBER: u64 = u64::MAX;
pub(crate) const EXAMPLE: &str =
    r#"{"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}"#;
