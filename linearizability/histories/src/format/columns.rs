//! Recognises the columns of a table of operations, such as a CSV file, by their common names. Names of times
//! may say their unit: `start_ms`.
//!
//! | role | the column has |
//! |---|---|
//! | `client`, `op`, `key` | who called which operation on which object |
//! | `value`, `output` | the argument and the result. Without `output`, a read has its result in `value`. Several columns may share a role if each row fills one |
//! | `from`, `to`, `amount`, `owner`, `version` | further arguments. An empty `from` expects a missing key, as `put-if-absent` does. A `put` with a declared `from` is a `cas` |
//! | `start`, `end`, `latency` | times, of which two suffice |
//! | `status`, `code`, `error` | a word, a number or a message that says how the operation ended |
//! | `ok`, `failed`, `timed-out`, `found` | true or false |
//! | `type`, `time` | the kind and the time of an event, if calls and returns have rows of their own |
//!
//! A swap may have both values in one cell, as `[1,2]` or `1 -> 2`. A write may return `OK`, `true`, its
//! value, or the same code everywhere. Writes that return the values of other writes are checked as
//! `get-and-set`.

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Column {
    Client,
    Op,
    Key,
    Value,
    From,
    To,
    Amount,
    Owner,
    Start,
    End,
    /// How long the operation took, for tables without an end.
    Latency,
    Output,
    Ok,
    Status,
    Code,
    Error,
    Version,
    /// A flag that says whether the key exists.
    Found,
    TimedOut,
    Failed,
    /// This column says whether the row is a call or a return, in a table of events.
    Type,
    /// This column says when an event happened.
    Time,
}

/// The usual names of each column. If a table has several of them, the one that is listed first is used.
const COLUMNS: [(Column, &[&str]); 20] = [
    (
        Column::Client,
        &[
            "client",
            "process",
            "client_id",
            "client_name",
            "process_id",
            "worker",
            "worker_id",
            "thread",
            "thread_id",
            "thread_name",
            "session",
            "session_id",
            "connection",
            "connection_id",
            "actor",
            "caller",
            "agent",
            "user",
            "proc",
            "pid",
            "tid",
            "cid",
            "conn",
            "conn_id",
            "goroutine",
            "vu",
        ],
    ),
    (
        Column::Op,
        &[
            "op",
            "f",
            "operation",
            "function",
            "action",
            "command",
            "cmd",
            "op_type",
            "op_name",
            "operation_type",
            "method",
            "http_method",
            "verb",
        ],
    ),
    (Column::Key, &["key", "k", "object", "register"]),
    (
        Column::Value,
        &["value", "v", "val", "arg", "argument", "input", "write_value", "written_value", "value_written"],
    ),
    (Column::From, &["from", "expected", "old", "expect", "old_value", "expected_value", "previous"]),
    (Column::To, &["to", "new", "new_value", "desired"]),
    (Column::Amount, &["amount", "delta", "increment"]),
    (Column::Owner, &["owner"]),
    (
        Column::Start,
        &[
            "start",
            "call",
            "invoke",
            "begin",
            "start_time",
            "call_time",
            "invoke_time",
            "begin_time",
            "invoked",
            "called",
            "started",
            "started_at",
        ],
    ),
    (
        Column::End,
        &[
            "end",
            "return",
            "complete",
            "finish",
            "end_time",
            "return_time",
            "complete_time",
            "finish_time",
            "completed",
            "returned",
            "ended",
            "finished",
            "ended_at",
            "finished_at",
        ],
    ),
    (
        Column::Latency,
        &["latency", "duration", "elapsed", "elapsed_time", "response_time", "time_taken", "took"],
    ),
    (
        Column::Output,
        &["output", "result", "response", "answer", "reply", "return_value", "read_value", "value_read"],
    ),
    (Column::Ok, &["ok", "success"]),
    (Column::Status, &["status", "outcome"]),
    (Column::Code, &["status_code", "http_status", "code", "http_code", "response_code"]),
    (Column::Error, &["error", "err", "exception", "error_message", "error_msg", "err_msg"]),
    (Column::Version, &["version", "expected_version"]),
    (Column::Found, &["found", "exists"]),
    (Column::TimedOut, &["timed-out", "is_timeout"]),
    (Column::Failed, &["failed", "is_error"]),
];

/// The units that the name of a time may end with, in nanoseconds.
const UNITS: [(&str, u64); 18] = [
    ("ns", 1),
    ("nsec", 1),
    ("nanos", 1),
    ("nanoseconds", 1),
    ("us", 1_000),
    ("µs", 1_000),
    ("μs", 1_000),
    ("usec", 1_000),
    ("micros", 1_000),
    ("microseconds", 1_000),
    ("ms", 1_000_000),
    ("msec", 1_000_000),
    ("millis", 1_000_000),
    ("milliseconds", 1_000_000),
    ("s", 1_000_000_000),
    ("sec", 1_000_000_000),
    ("secs", 1_000_000_000),
    ("seconds", 1_000_000_000),
];

impl Column {
    /// Returns the column of this name, in any case, with its words joined in any way.
    pub(super) fn named(name: &str) -> Option<Column> {
        Self::ranked(name).map(|(column, _)| column)
    }

    /// Returns the column of this name, and the name's rank among its synonyms.
    fn ranked(name: &str) -> Option<(Column, usize)> {
        let name = letters(name);
        let matches_name = |known: &&str| known.bytes().filter(u8::is_ascii_alphanumeric).eq(name.bytes());
        let index = |names: &[&str]| names.iter().position(matches_name);
        let found = COLUMNS.iter().find_map(|(column, names)| Some((*column, index(names)?)));
        found.filter(|(column, _)| *column != Column::Latency)
    }

    /// Returns whether its cells may hold any text, in which blanks count.
    pub(super) fn is_text(self) -> bool {
        use Column::{From, Key, Output, Owner, To, Value};
        matches!(self, Key | Value | From | To | Owner | Output)
    }

    /// Returns the column's name in a declaration.
    pub(super) fn role(self) -> &'static str {
        match self {
            Column::Code => "code",
            Column::Type => "type",
            Column::Time => "time",
            _ => self.names()[0],
        }
    }

    fn names(self) -> &'static [&'static str] {
        COLUMNS[self as usize].1
    }

    pub(super) fn is_time(self) -> bool {
        matches!(self, Column::Start | Column::End | Column::Latency | Column::Time)
    }

    /// Returns whether this column shows that an object is an operation, or a part of one. Other lines of a
    /// log name clients and errors, too, and say how long something took.
    pub(super) fn is_of_operation(self) -> bool {
        use Column::{End, From, Key, Op, Output, Start, To, Type, Value};
        matches!(self, Op | Key | Value | From | To | Start | End | Output | Type)
    }
}

/// The meaning of a column, as its name gives it: which field of an operation it has, and in which unit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Meaning {
    pub(super) column: Column,
    /// In nanoseconds.
    pub(super) unit: Option<u64>,
    /// If several names of a table mean the same column, the one with the greatest rank is used.
    pub(super) rank: u8,
}

impl Meaning {
    const DECLARED: u8 = u8::MAX;

    pub(super) fn guessed(column: Column) -> Meaning {
        Meaning { column, unit: None, rank: 0 }
    }

    pub(super) fn is_declared(self) -> bool {
        self.rank == Self::DECLARED
    }

    /// Interprets the role in a user's declaration.
    pub(super) fn of_role(role: &str) -> Option<Meaning> {
        let meaning = match role {
            "type" => Meaning::guessed(Column::Type),
            "time" => Meaning::guessed(Column::Time),
            role => Meaning::of(role)?,
        };
        Some(Meaning { rank: Self::DECLARED, ..meaning })
    }

    /// Returns the names of all roles, for a message.
    pub(super) fn roles() -> String {
        COLUMNS.map(|(column, _)| column.role()).join(", ") + ", type, time"
    }

    /// Interprets a name. An exact synonym ranks highest, then a time with a unit (2), one without (1), and a
    /// nested member (0).
    pub(super) fn of(name: &str) -> Option<Meaning> {
        match Column::ranked(name) {
            Some((column, index)) => {
                Some(Meaning { column, unit: None, rank: Self::DECLARED - 1 - index as u8 })
            }
            None => Self::of_time(name).or_else(|| Self::of_nested(name)),
        }
    }

    /// Interprets a member of a request or a response, such as `request.key`.
    fn of_nested(name: &str) -> Option<Meaning> {
        let (group, member) = name.split_once('.')?;
        let group = letters(group);
        let is_request =
            ["op", "operation", "req", "request", "input", "args", "params", "fields"].contains(&&*group);
        let is_response = ["res", "resp", "response", "output", "result", "reply"].contains(&&*group);
        if !(is_request || is_response) || member.contains('.') {
            return None;
        }

        let meaning = Self::of(member)?;
        // The `value` of a response is the result, and not an argument.
        let column =
            if is_response && meaning.column == Column::Value { Column::Output } else { meaning.column };
        Some(Meaning { column, rank: 0, ..meaning })
    }

    fn of_time(name: &str) -> Option<Meaning> {
        let name = name.trim().to_lowercase();
        let letters = letters(&name);

        for (unit, nanoseconds) in UNITS {
            let Some(base) = letters.strip_suffix(unit) else { continue };
            // A final `s` counts as a unit only if it stands apart, or `calls` would be a time in seconds.
            let before = name.trim_end_matches(')').strip_suffix('s');
            if unit == "s" && !before.is_some_and(|name| name.ends_with(['_', '-', ' ', '('])) {
                continue;
            }
            if let Some(column) = time_column(base).or_else(|| time_column(base.strip_suffix("in")?)) {
                return Some(Meaning { column, unit: Some(nanoseconds), rank: 2 });
            }
        }

        // JMeter has the whole time in `elapsed`, and the time to the first byte in `Latency`.
        let rank = u8::from(letters != "latency");
        Some(Meaning { column: time_column(&letters)?, unit: None, rank })
    }
}

/// Returns the column of times that a name without a unit stands for. It may have an affix, as in `tstart`.
fn time_column(name: &str) -> Option<Column> {
    let stems = ["", "t", "ts", "time", "timestamp", "at", "unix", "epoch"]
        .map(|affix| [name.strip_prefix(affix), name.strip_suffix(affix)]);
    let is_stem = |known: &&str| stems.as_flattened().contains(&Some(&letters(known)));
    [Column::Start, Column::End, Column::Latency]
        .into_iter()
        .find(|column| column.names().iter().any(is_stem))
}

/// Returns a name in lower case, without word separators.
pub(super) fn letters(name: &str) -> String {
    name.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// The header of a table: the name, field and unit of each column.
#[derive(Debug, Default)]
pub(super) struct Header {
    /// The header's line, or `None` if each row is an object with its own names.
    pub(super) line: Option<usize>,
    pub(super) columns: Vec<Option<Column>>,
    /// The names as the file spells them.
    pub(super) names: Vec<String>,
    /// The unit of each column in nanoseconds, where the column's name has one: `start_ms`.
    pub(super) units: Vec<Option<u64>>,
    /// The columns that the user has named.
    pub(super) declared: Vec<Column>,
}

impl Header {
    /// Returns the index of a column, which is added under this name if it is new.
    pub(super) fn add(&mut self, meaning: Meaning, name: &str) -> usize {
        if meaning.is_declared() && !self.declared.contains(&meaning.column) {
            self.declared.push(meaning.column);
        }
        self.index_of(meaning.column).unwrap_or_else(|| {
            self.columns.push(Some(meaning.column));
            self.names.push(name.to_owned());
            self.units.push(meaning.unit);
            self.columns.len() - 1
        })
    }

    pub(super) fn has(&self, column: Column) -> bool {
        self.index_of(column).is_some()
    }

    /// Ignores the latencies if the table has both start and end times.
    pub(super) fn prefer_end(&mut self) {
        if self.has(Column::Start) && self.has(Column::End) {
            for column in &mut self.columns {
                if *column == Some(Column::Latency) {
                    *column = None;
                }
            }
        }
    }

    /// Returns the index of a column in the table.
    pub(super) fn index_of(&self, column: Column) -> Option<usize> {
        self.columns.iter().position(|known| *known == Some(column))
    }

    /// Returns a column's name in the file, or an empty string if it is absent.
    pub(super) fn name(&self, column: Column) -> &str {
        self.index_of(column).map_or("", |index| &self.names[index])
    }
}
