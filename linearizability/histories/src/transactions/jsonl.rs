//! Synod's own history format, for transactions: one JSON object a line.
//!
//! ```text
//! {"client":1,"call":0,"return":5,"txn":[["append","x",1],["r","y",[2,3]]],"ok":true}
//! ```
//!
//! `ok` is true (committed), false (aborted) or null (unknown; `return` may then be null as well). Keys and
//! values are numbers or strings. A committed read of null found nothing; otherwise null means unknown.
//! Registers are written with `["w","x",1]`, and a read finds one value: `["r","x",1]`.
use std::{
    borrow::Cow,
    fmt,
    io::{self, Write},
};

use serde::{
    Deserialize, Deserializer,
    de::{Error, IgnoredAny, SeqAccess, Visitor},
};

use super::{
    Operation, Status, Transaction, TransactionError, TransactionHistory,
    access::{Access, Found, Stores},
};
use crate::{
    Output, Value,
    format::{
        json::{Json, Natural, Who, array, complaint, first_object, records},
        recorder::Clients,
        truncate::brief,
    },
};

impl TransactionHistory {
    /// Writes the JSON lines format; the same history gives the same bytes.
    ///
    /// # Errors
    /// Fails if writing to the sink fails.
    pub fn write_jsonl(&self, mut sink: impl Write) -> io::Result<()> {
        let is_list = !self.has_registers();
        for transaction in self.transactions() {
            write_line(&mut sink, transaction, is_list)?;
        }
        Ok(())
    }

    /// Returns the JSON lines format as a string.
    pub fn to_jsonl(&self) -> String {
        let mut bytes = Vec::new();
        self.write_jsonl(&mut bytes).expect("a vector takes every write");
        String::from_utf8(bytes).expect("JSON is UTF-8")
    }
}

pub(super) fn is_recognised(text: &str) -> bool {
    let first = first_object(text);
    // The word `"txn"` may also be a value, so it counts only before a colon. Only Jepsen's events have a
    // `process`.
    let has_member = first.split("\"txn\"").skip(1).any(|rest| rest.trim_start().starts_with(':'));
    crate::format::events::is_json(first) && has_member && !first.contains("\"process\"")
}

pub(super) fn read(text: &str) -> Result<TransactionHistory, TransactionError> {
    let mut clients = Clients::default();
    let mut stores = Stores::default();
    let mut transactions = Vec::new();
    for (line, record) in records(text) {
        transactions.push((parse(line, record, &mut clients, &mut stores)?, line));
    }

    for (transaction, _) in &mut transactions {
        // Named clients get their final numbers only now, above the greatest number in the file.
        transaction.client = clients.number(transaction.client);
    }
    TransactionHistory::with_lines(transactions, stores.store(), &clients.names())
}

fn parse(
    line: usize,
    text: &str,
    clients: &mut Clients,
    stores: &mut Stores,
) -> Result<Transaction, TransactionError> {
    let parsed: Line<'_> = serde_json::from_str(text).map_err(|error| TransactionError::Syntax {
        line,
        column: error.column(),
        reason: complaint(&error),
    })?;
    let Line { client, call, returned, txn, ok } = parsed;

    let status = match ok {
        Some(true) => Status::Committed,
        Some(false) => Status::Aborted,
        None => Status::Unknown,
    };
    // A read of null found nothing if its transaction committed.
    let accesses = txn.into_iter().map(|MicroOperation(access)| match access {
        Access::Read { key, found: Found::Unknown } if ok == Some(true) => {
            Access::Read { key, found: Found::Nothing }
        }
        access => access,
    });
    let operations = stores.operations(line, accesses.collect())?;

    Ok(Transaction {
        client: clients.who(client),
        call: call.0,
        returned: returned.map(|Natural(at)| at),
        status,
        operations,
    })
}

/// One line. Null must be written out: a missing outcome is more likely a mistake than an unknown one.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a transaction")]
struct Line<'a> {
    #[serde(borrow)]
    client: Who<'a>,
    call: Natural,
    #[serde(rename = "return", deserialize_with = "Option::deserialize")]
    returned: Option<Natural>,
    txn: Vec<MicroOperation>,
    #[serde(deserialize_with = "Option::deserialize")]
    ok: Option<bool>,
}

/// `["append", key, value]`, `["w", key, value]` or `["r", key, found]`.
struct MicroOperation(Access);

impl<'de> Deserialize<'de> for MicroOperation {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(MicroVisitor)
    }
}

struct MicroVisitor;

impl<'de> Visitor<'de> for MicroVisitor {
    type Value = MicroOperation;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[\"append\", key, value] or [\"r\", key, list], or for a register [\"w\", key, value]")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut parts: A) -> Result<MicroOperation, A::Error> {
        // The array is `[function, key, value]`. For a read, the value is what it found.
        let missing = |length| A::Error::invalid_length(length, &self);
        let function: Cow<'_, str> = parts.next_element()?.ok_or_else(|| missing(0))?;
        if !["append", "w", "r"].contains(&&*function) {
            let other = brief(function);
            let reason = format_args!(
                "unknown operation `{other}`; use append and r for lists, or w and r for registers"
            );
            return Err(A::Error::custom(reason));
        }

        let Scalar(key) = parts.next_element()?.ok_or_else(|| missing(1))?;
        let access = if function == "r" {
            let found = match parts.next_element()?.ok_or_else(|| missing(2))? {
                Json::Null => Found::Unknown,
                Json::Scalar(value) => Found::Value(value),
                Json::Array(list) => Found::List(list),
                Json::Bool(other) => {
                    return Err(A::Error::custom(format_args!(
                        "a read finds a list, or a number or a string, not {other}"
                    )));
                }
            };
            Access::Read { key, found }
        } else {
            let Scalar(value) = parts.next_element()?.ok_or_else(|| missing(2))?;
            if function == "w" { Access::Write { key, value } } else { Access::Append { key, value } }
        };

        // A fourth element is an error.
        match parts.next_element::<IgnoredAny>()? {
            None => Ok(MicroOperation(access)),
            Some(_) => Err(missing(4)),
        }
    }
}

/// A key or a value.
struct Scalar(Value);

impl<'de> Deserialize<'de> for Scalar {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match Json::deserialize(deserializer)? {
            Json::Scalar(value) => Ok(Scalar(value)),
            other => {
                let found = brief(Output::from(other));
                Err(D::Error::custom(format_args!("a key or a value is a number or a string, not {found}")))
            }
        }
    }
}

fn write_line(sink: &mut impl Write, transaction: &Transaction, is_list: bool) -> io::Result<()> {
    let Transaction { client, call, returned, status, operations } = transaction;
    write!(sink, "{{\"client\":{client},\"call\":{call},\"return\":")?;
    match returned {
        Some(at) => write!(sink, "{at}")?,
        None => sink.write_all(b"null")?,
    }

    sink.write_all(b",\"txn\":[")?;
    for (index, operation) in operations.iter().enumerate() {
        let comma = if index == 0 { "" } else { "," };
        match operation {
            Operation::Append { key, value } => {
                let function = if is_list { "append" } else { "w" };
                write!(sink, "{comma}[\"{function}\",{key},{value}]")?;
            }
            Operation::Read { key, list: None } => write!(sink, "{comma}[\"r\",{key},null]")?,
            // A history stores a register as a list, whose last element is the value.
            Operation::Read { key, list: Some(found) } if !is_list => match found.last() {
                Some(value) => write!(sink, "{comma}[\"r\",{key},{value}]")?,
                None => write!(sink, "{comma}[\"r\",{key},null]")?,
            },
            Operation::Read { key, list: Some(list) } => {
                write!(sink, "{comma}[\"r\",{key},{}]", array(list))?
            }
        }
    }

    let ok = match status {
        Status::Committed => "true",
        Status::Aborted => "false",
        Status::Unknown => "null",
    };
    writeln!(sink, "],\"ok\":{ok}}}")
}
