//! Synod's own history format: one JSON object a line.
//!
//! ```text
//! {"client":2,"call":79,"return":2067,"op":{"f":"cas","key":1,"from":3,"to":4},"output":false}
//! ```
//!
//! Times are natural numbers in any unit; equal times of different clients count as concurrent. A `return` of
//! null says that no response was ever seen. The objects may also stand in one array, or be written over
//! several lines. Objects that have none of these members, besides a client, are lines of another kind, such
//! as those of a log: they are left out and counted.
use std::{
    borrow::Cow,
    io::{self, BufRead, Write},
};

use serde::{Deserialize, Deserializer};

use super::{
    json::{Json, Natural, Who, array, complaint, records},
    recorder::Clients,
    truncate::brief,
};
use crate::{
    History, HistoryBuilder, HistoryError, Op, Operation, Output, Return, Value,
    function::{Function, Kind},
};

impl History {
    /// Reads the JSON lines format; blank lines are skipped.
    ///
    /// ```
    /// # use synod_linearizability_histories as synod_linearizability;
    /// use synod_linearizability::History;
    ///
    /// let line = r#"{"client":2,"call":79,"return":20,"op":{"f":"read"},"output":null}"#;
    /// let error = History::read_jsonl(line.as_bytes()).unwrap_err();
    /// assert!(error.to_string().starts_with("line 1: client 2 returns at 20, before its call at 79; "));
    /// ```
    #[cfg(feature = "read")]
    pub fn read_jsonl(source: impl BufRead) -> Result<History, HistoryError> {
        read(HistoryBuilder::default(), source)
    }

    /// Writes the JSON lines format; the same history gives the same bytes.
    pub fn write_jsonl(&self, mut sink: impl Write) -> io::Result<()> {
        self.operations().try_for_each(|operation| write_line(&mut sink, &operation))
    }

    /// Returns the JSON lines format as a string.
    pub fn to_jsonl(&self) -> String {
        let mut bytes = Vec::new();
        self.write_jsonl(&mut bytes).expect("a vector takes every write");
        String::from_utf8(bytes).expect("JSON is UTF-8")
    }
}

pub(super) fn read_text(builder: HistoryBuilder, text: &str) -> Result<History, HistoryError> {
    let is_object = |(_, line): &(usize, &str)| line.trim_start().starts_with('{');
    let mut lines = (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty()).peekable();
    if let Some(&(line, first)) = lines.peek()
        && !first.trim_start().starts_with(['{', '['])
        && lines.take(LINES).any(|line| is_object(&line))
    {
        return Err(HistoryError::no_json(line, first));
    }

    let mut lines = Lines::new(builder);
    for (line, object) in records(text) {
        lines.read(line, object.as_bytes())?;
    }
    lines.finish()
}

/// How many lines of a text are searched for the first object.
const LINES: usize = 1_000;

fn read(builder: HistoryBuilder, mut source: impl BufRead) -> Result<History, HistoryError> {
    let mut text = Vec::new();
    let mut lines = Lines::new(builder);
    for line in 1.. {
        text.clear();
        let read = source.read_until(b'\n', &mut text);
        if read.map_err(|source| HistoryError::Io { line, source })? == 0 {
            break;
        }

        // Editors on Windows put this before the first line.
        let text = match text.strip_prefix("\u{feff}".as_bytes()) {
            Some(rest) if line == 1 => rest,
            _ => &text,
        };
        if !text.trim_ascii().is_empty() {
            lines.read(line, text)?;
        }
    }
    lines.finish()
}

/// The history that is built from the lines read so far, and the first line that was left out.
struct Lines {
    builder: HistoryBuilder,
    clients: Clients,
    /// The error of the first line that was left out. If no line is an operation, that is the error.
    first_left_out: Option<HistoryError>,
    has_operations: bool,
}

impl Lines {
    fn new(builder: HistoryBuilder) -> Self {
        Lines { builder, clients: Clients::default(), first_left_out: None, has_operations: false }
    }

    fn read(&mut self, line: usize, text: &[u8]) -> Result<(), HistoryError> {
        match parse(line, text, &mut self.clients) {
            Err(error) if is_of_another_kind(text) => {
                self.first_left_out.get_or_insert(error);
                self.builder.leave_out();
                Ok(())
            }
            operation => {
                self.has_operations = true;
                self.builder.push_of(line, operation?, &self.clients)
            }
        }
    }

    fn finish(mut self) -> Result<History, HistoryError> {
        if !self.has_operations
            && let Some(error) = self.first_left_out
        {
            return Err(error);
        }
        self.builder.name_clients(&self.clients);
        self.builder.finish()
    }
}

/// Returns whether this is an object without anything that an operation has, besides a client.
fn is_of_another_kind(text: &[u8]) -> bool {
    let object = serde_json::from_slice::<serde_json::Map<String, serde_json::Value>>(text);
    object.is_ok_and(|object| {
        !["call", "return", "op", "output"].iter().any(|member| object.contains_key(*member))
    })
}

/// One line.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an operation")]
struct Line<'a> {
    #[serde(borrow)]
    client: Who<'a>,
    call: Natural,
    /// Null must be written out: a missing return is more likely a mistake than a lost response.
    #[serde(rename = "return", deserialize_with = "Option::deserialize")]
    returned: Option<Natural>,
    #[serde(borrow)]
    op: Fields<'a>,
    /// Only a call without a return may lack this member.
    #[serde(default, deserialize_with = "present")]
    output: Option<Json>,
}

/// `op`: the function, and whatever arguments stand there. Null is not the same as absent.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with the operation's name as `f`")]
struct Fields<'a> {
    #[serde(borrow)]
    f: Cow<'a, str>,
    #[serde(default, deserialize_with = "present")]
    key: Option<Json>,
    #[serde(default, deserialize_with = "present")]
    value: Option<Json>,
    #[serde(default, deserialize_with = "present")]
    from: Option<Json>,
    #[serde(default, deserialize_with = "present")]
    to: Option<Json>,
    #[serde(default, deserialize_with = "present")]
    amount: Option<Json>,
    #[serde(default, deserialize_with = "present")]
    owner: Option<Json>,
    #[serde(default, deserialize_with = "present")]
    version: Option<Json>,
}

fn present<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Json>, D::Error> {
    Json::deserialize(deserializer).map(Some)
}

fn parse(line: usize, text: &[u8], clients: &mut Clients) -> Result<Operation, HistoryError> {
    let parsed: Line<'_> = serde_json::from_slice(text).map_err(|error| syntax(line, &error))?;
    let Line { client, call, returned, op, output } = parsed;
    if returned.is_some() && output.is_none() {
        let column = text.trim_ascii_end().iter().rev().take_while(|byte| **byte != b'\n').count();
        return Err(HistoryError::Syntax { line, column, reason: "missing field `output`".into() });
    }

    let client = clients.who(client);
    let (key, op) = op.into_op(line, client)?;
    let output = output.map_or(Output::Null, Output::from);
    let returned = match returned {
        Some(Natural(at)) => Some(Return { at, output }),
        None if output == Output::Null => None,
        None => return Err(HistoryError::OutputWithoutReturn { line }),
    };
    Ok(Operation { client, key, op, call: call.0, returned })
}

impl Fields<'_> {
    fn into_op(self, line: usize, client: u64) -> Result<(Option<Value>, Op), HistoryError> {
        let Some(function) = Function::named(&self.f) else {
            return Err(HistoryError::UnknownFunction { line, function: brief(self.f) });
        };
        let name = function.name();

        let check_kind = |field, json: Json, kind: Kind| match json {
            Json::Scalar(value) if kind.admits(&value) => Ok(value),
            other => Err(HistoryError::WrongType {
                line,
                function: name,
                field,
                expected: kind.name(),
                found: brief(Output::from(other)),
            }),
        };

        let key = self.key.map(|json| check_kind("key", json, Kind::Scalar)).transpose()?;

        let mut arguments = [None, None, None];
        let given = [
            ("value", self.value),
            ("from", self.from),
            ("to", self.to),
            ("amount", self.amount),
            ("owner", self.owner),
            ("version", self.version),
        ];
        for (field, json) in given {
            let wanted = function.arguments().iter().position(|&(argument, _)| argument == field);
            match (wanted, json) {
                (Some(index), Some(json)) => {
                    arguments[index] = Some(check_kind(field, json, function.arguments()[index].1)?);
                }
                (Some(index), None) if function.counts() => arguments[index] = Some(1.into()),
                // The owner of a lock defaults to the caller.
                (Some(index), None) if field == "owner" => {
                    arguments[index] = Some(
                        i64::try_from(client).map_or_else(|_| Value::from(client.to_string()), Value::Number),
                    );
                }
                (Some(_), None) => return Err(HistoryError::MissingField { line, function: name, field }),
                (None, Some(_)) => return Err(HistoryError::SurplusField { line, function: name, field }),
                (None, None) => {}
            }
        }

        Ok((key, Op::new(function, arguments).expect("all arguments are there, of the right kinds")))
    }
}

fn syntax(line: usize, error: &serde_json::Error) -> HistoryError {
    let reason = complaint(error);
    if let Some((name, expected)) =
        reason.strip_prefix("unknown field `").and_then(|rest| rest.split_once('`'))
    {
        // Serde names no path, but only `op` expects the member `f`.
        let path = if expected.contains("`f`") { format!("op.{name}") } else { name.to_owned() };
        return HistoryError::UnknownField { line, column: error.column(), path, reason };
    }
    HistoryError::Syntax { line, column: error.column(), reason }
}

fn write_line(sink: &mut impl Write, operation: &Operation) -> io::Result<()> {
    let Operation { client, key, op, call, returned } = operation;
    write!(sink, "{{\"client\":{client},\"call\":{call},\"return\":")?;
    match returned {
        Some(Return { at, .. }) => write!(sink, "{at}")?,
        None => sink.write_all(b"null")?,
    }

    write!(sink, ",\"op\":{{\"f\":\"{}\"", op.name())?;
    if let Some(key) = key {
        write!(sink, ",\"key\":{key}")?;
    }
    for ((field, _), argument) in op.function().arguments().iter().zip(op.arguments()) {
        let argument = argument.expect("as many arguments as the table says");
        if *op != Op::Inc(1) {
            write!(sink, ",\"{field}\":{argument}")?;
        }
    }

    match returned.as_ref().map_or(&Output::Null, |end| &end.output) {
        Output::Array(values) => writeln!(sink, "}},\"output\":{}}}", array(values)),
        output => writeln!(sink, "}},\"output\":{output}}}"),
    }
}
