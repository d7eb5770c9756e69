//! Porcupine's `Operation`s and `Event`s as Go writes them in JSON, for registers and stores:
//!
//! ```text
//! {"ClientId":0,"Input":{"Op":"put","Key":"x","Value":"1"},"Call":0,"Output":{},"Return":10}
//!
//! {"ClientId":0,"Kind":false,"Value":{"Op":"put","Key":"x","Value":"1"},"Id":7}
//! {"ClientId":0,"Kind":true,"Value":{},"Id":7}
//! ```
//!
//! The types of input and output are defined by the program that recorded them: see [`members`]. An operation
//! without a return time, or with the maximum one, got no response.
//! An absent key is nil or the empty string. With `Version` and `Err`, the store is a `versioned-kv`, and
//! `ErrMaybe` may mean either outcome.
//!
//! Porcupine is a linearizability checker in Go. The file is read twice, because the meaning of a flag
//! depends on whether any operation sets it.
mod members;

use self::members::Conventions;
use super::{
    drain,
    edn::{Edn, Reader},
    fields::Unread,
    http::Outcome,
    json::{Objects, first_object},
    recorder::Clients,
    truncate::brief,
};
use crate::{History, HistoryBuilder, HistoryError, Legend, Operation, Value, hash::FastMap, sort};

/// Returns whether a text has the members of Porcupine. One that names its operations outside their input is
/// a table.
pub(super) fn is_recognised(text: &str) -> bool {
    let object = first_object(text);
    let has = |name: &str| object.contains(&format!("\"{name}\""));
    let is_flat = || {
        let form = Reader::json(object).next_form().ok().flatten();
        form.is_some_and(|form| first_member(&form, members::NAME).and_then(Edn::word).is_some())
    };
    (has("ClientId") && (has("Input") || has("Kind")) || has("clientId") && (has("input") || has("kind")))
        && !is_flat()
}

pub(super) fn read(mut builder: HistoryBuilder, text: &str) -> Result<History, HistoryError> {
    let legend = builder.legend.clone();
    let mut conventions = Conventions::default();
    if Conventions::may_be_in(text) {
        for_each_call(text, &legend, Unread::lenient(), |call| {
            conventions.learn(&call);
            Ok(())
        })?;
    }

    let mut clients = Clients::default();
    // Porcupine does not need clients, so a file may have the same one everywhere.
    let mut first_client = None;
    let mut has_clients = false;
    let has_events = for_each_call(text, &legend, Unread::new(builder.declared()), |call| {
        if let Some(columns) = builder.columns() {
            columns.begin_row();
            for (name, text) in &call.others {
                columns.cell(name, text);
            }
        }
        has_clients |= *first_client.get_or_insert_with(|| call.client.clone()) != call.client;

        let (key, op, outcome) = conventions.operation(&call, &mut builder)?;
        let output = match outcome {
            Outcome::AnsweredWith(output) => Some(output),
            Outcome::NoEffect => {
                builder.fail(call.line, key.as_ref(), &op);
                return Ok(());
            }
            Outcome::Answered | Outcome::Unknown => None,
        };
        let operation = match call.returned.zip(output) {
            Some((at, output)) => {
                Operation::called(clients.of(&call.client), call.at, op).returned(at, output)
            }
            None => Operation::called(clients.of_unanswered(&call.client), call.at, op),
        };
        let operation = Operation { key, ..operation };

        // A drain empties a queue, and is recorded as a series of dequeues.
        if first_member(&call.input, members::NAME).and_then(Edn::word).is_some_and(drain::is_drain) {
            let taken = drain::values_of_operation(call.line, &operation)?;
            return builder.push_drain(call.line, &operation, taken, &mut clients);
        }
        builder.push_of(call.line, operation, &clients)
    })?;

    if has_events {
        builder.sort_by_call();
    }
    builder.name_clients(&clients);
    if !has_clients {
        // Operations that share one `ClientId` may overlap, so they need separate clients.
        builder.part_clients();
    }
    // In Go, an absent key reads as the empty string.
    builder.absent(Value::from("")).finish()
}

/// An operation as the file has it.
struct Call {
    line: usize,
    client: Edn,
    input: Edn,
    at: u64,
    returned: Option<u64>,
    output: Edn,
    /// The members beside the input that are not read, with their texts.
    others: Vec<(String, String)>,
}

impl Call {
    /// Renames the members of the input and the output, and the operation. Returns `None` if the legend
    /// ignores the operation.
    fn translated(mut self, legend: &Legend) -> Option<Call> {
        // Drop the members that the legend ignores, and name the other declared ones by their roles.
        for form in [&mut self.input, &mut self.output] {
            let Edn::Map(entries) = form else { continue };
            entries.retain(|(name, _)| legend.role(&name.text()) != Some(None));
            for (name, _) in entries {
                if let Some(Some(role)) = legend.role(&name.text()) {
                    *name = Edn::Keyword(role.column.role().to_owned());
                }
            }
        }

        // Replace the operation's name by the one that the legend declares for it.
        if let Edn::Map(entries) = &mut self.input {
            for (_, name) in entries.iter_mut().filter(|(name, _)| members::NAME.contains(&&*name.text())) {
                let text = name.text().into_owned();
                let known = legend.function(&text)?;
                if known != text {
                    *name = Edn::Keyword(known.to_owned());
                }
            }
        }
        Some(self)
    }
}

/// Visits each operation. Returns whether they were put together from events.
fn for_each_call(
    text: &str,
    legend: &Legend,
    mut unread: Unread,
    mut visit: impl FnMut(Call) -> Result<(), HistoryError>,
) -> Result<bool, HistoryError> {
    // The events that are calls and did not return yet, by their `Id`s, and how many events there were.
    let mut open = FastMap::<String, Call>::default();
    let mut now = 0;
    let mut visit = |call: Call| call.translated(legend).map_or(Ok(()), &mut visit);

    for (line, object) in Objects::new(text) {
        let form = Reader::json(object).moved_to(object, line).next_form()?.unwrap_or(Edn::Nil);
        let others = other_members(line, &form, legend, &mut unread)?;

        let client = || needed(line, &form, &["ClientId", "clientId"]).cloned();
        // Only events have a `Kind`, which is true for a return.
        let Some(kind) = first_member(&form, &["Kind", "kind"]) else {
            let time = |form: &Edn| parse_time(line, form);
            let client = client()?;
            let input = needed(line, &form, &["Input", "input"])?.clone();
            let at = time(needed(line, &form, &["Call", "call"])?)?;
            let returned = first_member(&form, &["Return", "return"]).map(time).transpose()?;
            let returned = returned.filter(|&returned| returned < i64::MAX as u64);
            let output = first_member(&form, &["Output", "output"]).cloned().unwrap_or(Edn::Nil);
            visit(Call { line, client, input, at, returned, output, others })?;
            continue;
        };

        now += 1;
        let id = needed(line, &form, &["Id", "id"])?.to_string();
        let value = first_member(&form, &["Value", "value"]).cloned().unwrap_or(Edn::Nil);
        if matches!(kind, Edn::Bool(true) | Edn::Scalar(Value::Number(1))) {
            let Some(call) = open.remove(&id) else {
                let reason =
                    format!("the operation with the `Id` {} returns, but was not called", brief(&id));
                return Err(HistoryError::Log { line, reason });
            };
            visit(Call { returned: Some(now), output: value, ..call })?;
        } else {
            let call = Call {
                line,
                client: client()?,
                input: value,
                at: now,
                returned: None,
                output: Edn::Nil,
                others,
            };
            if let Some(Call { line: other, .. }) = open.insert(id, call) {
                let reason =
                    format!("this call has the `Id` of the one in line {other}, which has not returned");
                return Err(HistoryError::Log { line, reason });
            }
        }
    }

    let mut open = open.into_values().collect::<Vec<_>>();
    sort::by_key(&mut open, |call| call.at);
    for call in open {
        visit(call)?;
    }
    Ok(now > 0)
}

/// Returns the members that Porcupine does not define, with their texts. Refuses one that may change the
/// verdict.
fn other_members(
    line: usize,
    form: &Edn,
    legend: &Legend,
    unread: &mut Unread,
) -> Result<Vec<(String, String)>, HistoryError> {
    const MEMBERS: [&str; 8] = ["ClientId", "Input", "Call", "Output", "Return", "Kind", "Value", "Id"];
    let mut others = Vec::new();
    for (name, entry) in form.entries() {
        let name = name.text();
        let is_ignored = *entry == Edn::Nil || legend.role(&name) == Some(None);
        if !is_ignored && !MEMBERS.iter().any(|known| known.eq_ignore_ascii_case(&name)) {
            unread.check(line, ["Operation", ""], &name, &entry.text())?;
            others.push((name.into_owned(), entry.text().into_owned()));
        }
    }
    Ok(others)
}

fn parse_time(line: usize, form: &Edn) -> Result<u64, HistoryError> {
    let Edn::Scalar(Value::Number(time @ 0..)) = form else {
        let reason = format!("a time must be a non-negative integer, not {}", brief(form));
        return Err(HistoryError::Log { line, reason });
    };
    Ok(*time as u64)
}

fn needed<'a>(line: usize, form: &'a Edn, names: &[&str]) -> Result<&'a Edn, HistoryError> {
    first_member(form, names).ok_or_else(|| {
        let reason = format!("an operation of Porcupine needs the field `{}`", names[0]);
        HistoryError::Log { line, reason }
    })
}

/// Returns the member with the first of these names that is present, unless it is null.
fn first_member<'a>(form: &'a Edn, names: &[&str]) -> Option<&'a Edn> {
    names.iter().find_map(|name| form.get(name)).filter(|form| **form != Edn::Nil)
}
