//! Joins the rows of a table that logs calls and returns separately, with event types other than Jepsen's:
//!
//! ```text
//! ts,client,event,op,key,value,status
//! 10,web-1,call,get,x,,
//! 12,web-1,return,get,x,5,ok
//! ```
//!
//! The first row is a call, and so is each row of the same type. Any other row ends the latest call of its
//! client.
use super::{
    columns::{Column, Meaning},
    legend::Legend,
    row::Row,
    sheet::{Cell, Sheet},
};
use crate::{HistoryError, function::Function, hash::FastMap};

const CALLS: [&str; 10] =
    ["invoke", "invocation", "inv", "call", "start", "begin", "request", "req", "send", "sent"];
/// These types say nothing about the outcome. Any other is read as a status.
const RETURNS: [&str; 10] =
    ["return", "ret", "end", "finish", "response", "resp", "res", "reply", "recv", "receive"];

fn is_among(words: &[&str], text: &str) -> bool {
    words.iter().any(|word| word.eq_ignore_ascii_case(text))
}

/// Adds the columns for the type and the time to a legend, if the first row of its table is a call.
pub(super) fn complete(legend: &Legend, first: &[Cell]) -> Legend {
    let has = |column| {
        first.iter().any(|cell| legend.meaning(&cell.name).is_some_and(|meaning| meaning.column == column))
    };
    let unread =
        || first.iter().filter(|cell| legend.role(&cell.name).is_none() && Meaning::of(&cell.name).is_none());

    // A table without times or a type may have the type in an unknown column, whose first cell says "call".
    let is_call = |cell: &&Cell| cell.text.as_deref().is_some_and(|text| is_among(&CALLS, text));
    let has_type_or_times = [Column::Type, Column::Start, Column::End, Column::Latency].into_iter().any(has);
    let kind = if has_type_or_times { None } else { unread().find(is_call) };

    // A table of calls and returns needs one time for each row. Its column is recognised by name.
    let is_time = |cell: &&Cell| {
        let first_word = cell.name.split('_').next().unwrap_or_default();
        is_among(&["time", "timestamp", "@timestamp", "ts", "t", "at"], first_word)
    };
    let needs_time = (kind.is_some() || has(Column::Type)) && !has(Column::Time);
    let time = if needs_time { unread().find(is_time) } else { None };

    let mut legend = legend.clone();
    for (cell, role) in [(kind, "type"), (time, "time")] {
        legend.columns.extend(cell.map(|cell| (cell.name.clone(), Meaning::of_role(role))));
    }
    legend
}

/// Replaces the events of a sheet by one row for each call. Without a column of times, the order of the rows
/// is real time.
pub(super) fn join(Sheet { header, records, legend, .. }: &mut Sheet) -> Result<(), HistoryError> {
    let Some(kind) = header.index_of(Column::Type) else { return Ok(()) };
    let [client, op, time, value] =
        [Column::Client, Column::Op, Column::Time, Column::Value].map(|column| header.index_of(column));
    let [start, end] =
        [Column::Start, Column::End].map(|column| header.add(Meaning::guessed(column), "time"));

    let call_type = records.first().and_then(|first| first.get(kind)).map(str::to_owned);
    let mut open = FastMap::<Option<String>, usize>::default();
    for (number, mut event) in std::mem::take(records).into_iter().enumerate() {
        let refuse = |what: &str| {
            let reason = format!(
                "this return {what}; name the column that pairs calls with returns, with --column NAME=client"
            );
            HistoryError::NeedsOption { line: event.line, reason }
        };

        let who = client.and_then(|index| event.get(index)).map(str::to_owned);
        let now = time.map_or(Some(number.to_string()), |index| event.get(index).map(str::to_owned));
        if event.get(kind) == call_type.as_deref() {
            event.set(start, now.as_deref(), false);
            event.set(kind, None, false);
            open.insert(who, records.len());
            records.push(event);
            continue;
        }

        // A return adds its cells to the row of its call.
        let call = &mut records[open.remove(&who).ok_or_else(|| refuse("has no call"))?];
        let function = op.and_then(|index| Function::named(legend.function(call.get(index)?)?));
        for index in 0..header.columns.len() {
            let Some(text) = event.get(index) else { continue };
            if index == kind && is_among(&RETURNS, text) {
                continue;
            }
            let differs = call.get(index).is_some_and(|own| own != text);
            let is_result = Some(index) == value
                && call.get(index) != Some(text)
                && !function.is_some_and(Row::is_lookup);
            let target = match header.columns[index] {
                Some(Column::Op | Column::Key) if differs => return Err(refuse("differs from its call")),
                _ if is_result => header.add(Meaning::guessed(Column::Output), &header.names[index].clone()),
                _ => index,
            };
            call.set(target, Some(text), event.is_quoted(index));
        }

        call.set(end, now.as_deref(), false);
        call.others.append(&mut event.others);
    }

    // Ignored operations are dropped only now, because a return may lack the name of its operation.
    records.retain(|call| {
        op.and_then(|index| call.get(index)).is_none_or(|name| legend.function(name).is_some())
    });
    Ok(())
}
