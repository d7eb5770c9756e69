//! Histories of transactions on lists or registers.
mod access;
#[cfg(feature = "read")]
mod edn;
mod error;
mod history;
mod jsonl;

use std::fmt;

pub use error::TransactionError;
pub use history::TransactionHistory;

use crate::{Value, format::truncate::brief};

/// One transaction of one client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// The caller. A client has one transaction at a time.
    pub client: u64,
    /// When it began, in any unit.
    pub call: u64,
    /// When its outcome was known, or its client gave up.
    pub returned: Option<u64>,
    /// Its outcome.
    pub status: Status,
    /// Its operations, in order.
    pub operations: Vec<Operation>,
}

/// How a transaction ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Status {
    /// It took effect.
    Committed,
    /// It had no effect.
    Aborted,
    /// The outcome is unknown. It may take effect at any time after its call, or never.
    Unknown,
}

/// One operation of a transaction. Each key holds a list, empty at first; or a register, as a list of at most
/// one value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Operation {
    /// Adds at the end of a list. No value may be appended to a key twice. A register is overwritten.
    Append {
        /// The key of the list.
        key: Value,
        /// The value.
        value: Value,
    },
    /// Reads a list.
    Read {
        /// The key of the list.
        key: Value,
        /// The list that was read, or `None` if the transaction got no result.
        list: Option<Vec<Value>>,
    },
}

impl Operation {
    /// Appends `value` to the list under `key`.
    pub fn append(key: impl Into<Value>, value: impl Into<Value>) -> Self {
        Operation::Append { key: key.into(), value: value.into() }
    }

    /// Reads `list` under `key`.
    pub fn read<const N: usize>(key: impl Into<Value>, list: [i64; N]) -> Self {
        Operation::Read { key: key.into(), list: Some(list.map(Value::from).to_vec()) }
    }

    /// Returns the list that it is about.
    pub fn key(&self) -> &Value {
        match self {
            Operation::Append { key, .. } | Operation::Read { key, .. } => key,
        }
    }
}

/// `append x 1`, `read x [1 2]`
impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Operation::Append { key, value } => write!(f, "append {} {value}", Name(key)),
            Operation::Read { key, list: None } => write!(f, "read {}", Name(key)),
            Operation::Read { key, list: Some(list) } => write!(f, "read {} {}", Name(key), List(list)),
        }
    }
}

impl Transaction {
    /// Creates a transaction of unknown outcome.
    pub fn called(client: u64, call: u64, operations: impl IntoIterator<Item = Operation>) -> Self {
        let operations = operations.into_iter().collect();
        Transaction { client, call, returned: None, status: Status::Unknown, operations }
    }

    /// Records that the client learned of the commit at this time.
    pub fn committed(self, at: u64) -> Self {
        Transaction { returned: Some(at), status: Status::Committed, ..self }
    }

    /// Records that the client learned of the abort at this time.
    pub fn aborted(self, at: u64) -> Self {
        Transaction { returned: Some(at), status: Status::Aborted, ..self }
    }
}

/// `append x 1, read x [1]`
impl fmt::Display for Transaction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.operations.is_empty() {
            return f.write_str("nothing");
        }
        for (index, operation) in self.operations.iter().enumerate() {
            write!(f, "{}{operation}", if index == 0 { "" } else { ", " })?;
        }
        Ok(())
    }
}

/// Displays a key, with quotes only if it would be ambiguous without them.
#[doc(hidden)]
pub struct Name<'a>(pub &'a Value);

impl fmt::Display for Name<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Value::Text(text)
                if text.starts_with(char::is_alphabetic)
                    && text.chars().all(|c| c.is_alphanumeric() || "-_.".contains(c)) =>
            {
                f.write_str(&brief(text))
            }
            key => f.write_str(&brief(key)),
        }
    }
}

/// Displays the value of a register.
#[doc(hidden)]
pub struct Held<'a>(pub Option<&'a Value>);

impl fmt::Display for Held<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            None => f.write_str("null"),
            Some(value) => f.write_str(&brief(value)),
        }
    }
}

/// Displays a list. It shows only the end of a long one, where appends happen.
#[doc(hidden)]
pub struct List<'a>(pub &'a [Value]);

/// How much of a list is shown.
const MAX_SHOWN: usize = 8;

impl fmt::Display for List<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hidden = self.0.len().saturating_sub(MAX_SHOWN);
        f.write_str(if hidden > 0 { "[…" } else { "[" })?;
        for (index, value) in self.0[hidden..].iter().enumerate() {
            write!(f, "{}{}", if index == 0 && hidden == 0 { "" } else { " " }, brief(value))?;
        }
        f.write_str("]")
    }
}
