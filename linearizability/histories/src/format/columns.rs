//! Recognises the columns of a table of operations, such as a CSV file, by their common names. Names of times may say their unit: `start_ms`.
use super::edn::brief;
use crate::HistoryError;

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
}

/// The usual names of each column. If a table has several, the first of them here counts.
const COLUMNS: [(Column, &[&str]); 17] = [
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
        ],
    ),
    (Column::Op, &["op", "f", "operation", "function", "action", "command", "cmd"]),
    (Column::Key, &["key", "k", "object", "register"]),
    (Column::Value, &["value", "v", "val", "arg", "argument", "input"]),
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
    (Column::Output, &["output", "result", "response", "answer", "reply", "found", "return_value", "exists"]),
    (Column::Ok, &["ok", "success"]),
    (Column::Status, &["status", "outcome"]),
    (Column::Code, &["status_code", "http_status", "code"]),
    (Column::Error, &["error", "err", "exception", "error_message"]),
    (Column::Version, &["version", "expected_version"]),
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
    pub(super) const COUNT: usize = COLUMNS.len();

    /// Returns the column of this name, in any case, with its words joined in any way.
    pub(super) fn named(name: &str) -> Option<Column> {
        Self::ranked(name).map(|(column, _)| column)
    }

    /// Returns the column of this name, and the name's rank among its synonyms.
    fn ranked(name: &str) -> Option<(Column, usize)> {
        let name = letters(name);
        let is_it = |known: &&str| known.bytes().filter(|letter| *letter != b'_').eq(name.bytes());
        let index = |names: &[&str]| names.iter().position(is_it);
        let found = COLUMNS.iter().find_map(|(column, names)| Some((*column, index(names)?)));
        found.filter(|(column, _)| *column != Column::Latency)
    }

    /// Returns whether its cells may hold any text, in which blanks count.
    pub(super) fn is_text(self) -> bool {
        use Column::{From, Key, Output, Owner, To, Value};
        matches!(self, Key | Value | From | To | Owner | Output)
    }

    fn names(self) -> &'static [&'static str] {
        COLUMNS[self as usize].1
    }

    fn is_needed(self) -> bool {
        matches!(self, Column::Client | Column::Op | Column::Start | Column::End)
    }
}

/// The meaning of a column, as its name gives it: which field of an operation it has, and in which unit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Meaning {
    pub(super) column: Column,
    /// In nanoseconds.
    pub(super) unit: Option<u64>,
    /// If several names of a table mean the same column, the greatest counts.
    pub(super) rank: u8,
}

impl Meaning {
    /// Interprets a name. An exact synonym ranks highest, then a time with a unit (2), then a latency without one (1).
    pub(super) fn of(name: &str) -> Option<Meaning> {
        if let Some((column, index)) = Column::ranked(name) {
            return Some(Meaning { column, unit: None, rank: u8::MAX - index as u8 });
        }
        let name = name.trim().to_lowercase();
        let letters = letters(&name);
        let time = |base: &str| {
            let is_named = |column: &Column| column.names().iter().any(|name| self::letters(name) == base);
            [Column::Start, Column::End, Column::Latency].into_iter().find(is_named)
        };
        let with_unit = UNITS.iter().find_map(|&(unit, nanoseconds)| {
            let base = letters.strip_suffix(unit)?;
            // The `s` of `calls` is not a unit.
            let before = name.trim_end_matches(')').strip_suffix('s');
            let is_apart = unit != "s" || before.is_some_and(|name| name.ends_with(['_', '-', ' ', '(']));
            let column = time(base).or_else(|| time(base.strip_suffix("in")?)).filter(|_| is_apart)?;
            Some(Meaning { column, unit: Some(nanoseconds), rank: 2 })
        });
        with_unit.or_else(|| {
            let is_latency = time(&letters) == Some(Column::Latency);
            is_latency.then_some(Meaning { column: Column::Latency, unit: None, rank: 1 })
        })
    }
}

/// Returns a name in lower case, without word separators.
pub(super) fn letters(name: &str) -> String {
    name.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// The header of a table: the name, field and unit of each column.
#[derive(Debug)]
pub(super) struct Header {
    /// The header's line, or `None` if each row is an object with its own names.
    pub(super) line: Option<usize>,
    pub(super) columns: Vec<Option<Column>>,
    /// The names as the file spells them.
    pub(super) names: Vec<String>,
    /// The unit of each column in nanoseconds, where the column's name has one: `start_ms`.
    pub(super) units: Vec<Option<u64>>,
}

impl Header {
    pub(super) fn new(line: Option<usize>, names: Vec<String>) -> Header {
        let meanings = names.iter().map(|name| Meaning::of(name)).collect::<Vec<_>>();
        let is_best = |meaning: &Meaning| {
            let others = meanings.iter().flatten().filter(|other| other.column == meaning.column);
            others.into_iter().all(|other| other.rank <= meaning.rank)
        };
        let counts = |meaning: &Option<Meaning>| meaning.filter(is_best);
        let mut header = Header {
            line,
            columns: meanings.iter().map(|meaning| counts(meaning).map(|meaning| meaning.column)).collect(),
            units: meanings.iter().map(|meaning| counts(meaning).and_then(|meaning| meaning.unit)).collect(),
            names,
        };
        header.prefer_end();
        header
    }

    /// Ignores the latencies if the table has end times.
    pub(super) fn prefer_end(&mut self) {
        if self.columns.contains(&Some(Column::End)) {
            let latencies = self.columns.iter_mut().filter(|column| **column == Some(Column::Latency));
            latencies.for_each(|column| *column = None);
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

    /// Refuses a table without the required columns, and one whose times have different units.
    pub(super) fn check(&self, text: &str) -> Result<(), HistoryError> {
        let has = |column: Column| self.columns.contains(&Some(column));
        let is_missing = |column: &Column| {
            column.is_needed() && !has(*column) && !(*column == Column::End && has(Column::Latency))
        };
        let missing = COLUMNS.iter().map(|(column, _)| *column).filter(is_missing).collect::<Vec<_>>();
        let others = |column: Column| if column == Column::End { "`, or `latency_ms" } else { "" };
        let lacks = match missing[..] {
            [] => return self.check_units(),
            [column] => {
                format!("no column `{}` or `{}{}`", column.names()[0], column.names()[1], others(column))
            }
            _ => {
                let one = |column: &Column| {
                    let [name, other] = [column.names()[0], column.names()[1]];
                    format!("`{name}` (or `{other}{}`)", others(*column))
                };
                format!("none of the columns {}", missing.iter().map(one).collect::<Vec<_>>().join(", "))
            }
        };
        let reason = format!(
            "`{}` has {lacks}; a table of operations has the columns client,op,key,value,start,end, and `output` if \
             answers have a column of their own; in JSON these are the members of each operation",
            brief(text.trim()),
        );
        Err(HistoryError::Log { line: self.line.unwrap_or(1), reason })
    }

    fn check_units(&self) -> Result<(), HistoryError> {
        let [Some(start), Some(end)] = [Column::Start, Column::End].map(|column| self.index_of(column))
        else {
            return Ok(());
        };
        match (self.units[start], self.units[end]) {
            (Some(one), Some(other)) if one != other => {
                let start = brief(&self.names[start]);
                let end = brief(&self.names[end]);
                let reason = format!(
                    "the columns `{start}` and `{end}` have different units; use the same unit for both"
                );
                Err(HistoryError::Time { line: self.line.unwrap_or(1), reason })
            }
            _ => Ok(()),
        }
    }
}
