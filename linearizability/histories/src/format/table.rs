//! A table with a header, as spreadsheets and scripts write it (CSV):
//!
//! ```text
//! client,op,key,value,start,end
//! c1,put,x,1,0.001,0.002
//! c2,get,x,1,0.003,0.004
//! ```
//!
//! or the same rows as JSON objects, as programs write them:
//!
//! ```text
//! {"client":"c1","op":"put","key":"x","value":1,"start":0.001,"end":0.002}
//! ```
//!
//! Columns are known by their usual names, in any order. In the row of a read, `value` is what it found, unless there is a column for
//! responses. An empty end means that no response was ever seen; its client may go on. So does an error: a failed operation may still have
//! taken effect. A column of HTTP codes says more: see [`http`]. Times are numbers or dates: see [`times`](super::times). Instead of ends
//! there may be latencies: see [`latency`].
//!
//! Other lines may come between the JSON objects, such as those of a log. They are left out and counted if they have nothing that an
//! operation needs, besides a client. Any other line may be an operation that was damaged, so it is refused.
use super::{
    columns::{Column, Header, Meaning},
    csv::Csv,
    doubts::{self, recognise_status, refuse_doubtful_sums},
    drain,
    edn::{self, brief},
    fields::Unread,
    http::{self, Outcome},
    json::Objects,
    latency,
    recorder::Clients,
    row::{Cells, Row, Values},
    status::Statuses,
    times::Times,
};
use crate::{History, HistoryBuilder, HistoryError, hash::FastMap};

/// Returns whether a text is a table, known columns or not.
pub(super) fn is_recognised(text: &str) -> bool {
    first_operation(text).is_some() || Csv::of(text).is_some()
}

/// Returns the names of the ignored columns, which are unknown or redundant.
pub(super) fn unread_columns(text: &str) -> Vec<String> {
    let names = if let Some((_, object)) = first_operation(text) {
        object.into_iter().map(|(name, _)| name).collect()
    } else {
        Csv::of(text).map_or_else(Vec::new, |table| table.names)
    };
    let Header { names, columns, .. } = Header::new(None, names);
    let is_unread = |(name, column): &(String, Option<Column>)| column.is_none() && !name.is_empty();
    names.into_iter().zip(columns).filter(is_unread).map(|(name, _)| name).collect()
}

type Object = serde_json::Map<String, serde_json::Value>;

/// Returns the first object with the cells of a row, and its text. In Synod's own format, the operation is an object of its own.
fn first_operation(text: &str) -> Option<(&str, Object)> {
    if !text.trim_start().starts_with(['{', '[']) {
        return None;
    }
    for (_, text) in Objects::new(text).take(LINES) {
        let Ok(object) = serde_json::from_str::<Object>(text) else { continue };
        let columns = object.iter().map(|(name, value)| (Column::named(name), value)).collect::<Vec<_>>();
        let mut names = columns.iter().filter(|(column, _)| *column == Some(Column::Op)).peekable();
        // A line of a log may name an action, too.
        let is_of_operation = |column: &Column| *column != Column::Op && OF_OPERATIONS.contains(column);
        if names.peek().is_some()
            && columns.iter().filter_map(|(column, _)| *column).any(|column| is_of_operation(&column))
        {
            return names.any(|(_, name)| name.is_string()).then_some((text, object));
        }
    }
    None
}

/// How many lines of a log are searched for the first operation.
const LINES: usize = 1_000;

pub(super) fn read(builder: HistoryBuilder, text: &str) -> Result<History, HistoryError> {
    match first_operation(text) {
        Some((first, _)) => read_objects(builder, text, first),
        None => read_rows(builder, text),
    }
}

fn read_objects(mut builder: HistoryBuilder, text: &str, first: &str) -> Result<History, HistoryError> {
    // Each column has its place, whatever its name is in an object.
    let mut header = Header {
        line: None,
        columns: vec![None; Column::COUNT],
        names: vec![String::new(); Column::COUNT],
        units: vec![None; Column::COUNT],
    };
    let mut meanings = FastMap::<String, Option<Meaning>>::default();
    let mut rows = Vec::<(usize, Cells)>::new();
    let mut all_others = Vec::new();
    for (line, text) in Objects::new(text) {
        let object = serde_json::from_str::<Object>(text).map_err(|error| no_object(line, text, &error))?;
        let mut row = [const { None::<(Meaning, String, serde_json::Value)> }; Column::COUNT];
        let mut others = Vec::new();
        for (name, value) in object {
            // Of several members for one column, the one whose name ranks highest takes it. The others join the unused members.
            let other = match *meanings.entry(name.clone()).or_insert_with(|| Meaning::of(&name)) {
                Some(meaning)
                    if row[meaning.column as usize]
                        .as_ref()
                        .is_none_or(|(other, ..)| other.rank <= meaning.rank) =>
                {
                    row[meaning.column as usize]
                        .replace((meaning, name, value))
                        .map(|(_, name, value)| (name, value))
                }
                _ => Some((name, value)),
            };
            others.extend(other.and_then(|(name, value)| Some((name, text_of(value)?))));
        }
        let has = |column: &Column| row[*column as usize].is_some();
        if !OF_OPERATIONS.iter().any(has) {
            builder.leave_out();
            continue;
        }
        let mut cells = vec![None; Column::COUNT];
        for (index, cell) in row.into_iter().enumerate() {
            let Some((Meaning { column, unit, .. }, name, value)) = cell else { continue };
            if header.columns[index].replace(column).is_none() {
                header.names[index] = name.clone();
                header.units[index] = unit;
            } else if header.units[index] != unit {
                let other = brief(&header.names[index]);
                let reason = format!(
                    "`{}` has a different unit from the earlier `{other}`; use one unit for all",
                    brief(&name)
                );
                return Err(HistoryError::Time { line, reason });
            }
            cells[index] = match value {
                // A fraction was rounded to 64 bits when it was parsed, and may have lost digits.
                time if matches!(column, Column::Start | Column::End | Column::Latency) && time.is_f64() => {
                    Some(as_written(text, &name).unwrap_or_else(|| time.to_string()))
                }
                other => text_of(other),
            };
        }
        rows.push((line, cells));
        all_others.push(others);
    }
    header.prefer_end();
    header.check(first)?;
    history(builder, header, rows, all_others)
}

fn text_of(member: serde_json::Value) -> Option<String> {
    match member {
        serde_json::Value::String(text) => Some(text),
        serde_json::Value::Null => None,
        other => Some(other.to_string()),
    }
}

/// The columns of which each is a sign that an object is an operation, or a part of one. Logs name clients and errors, too, and say
/// how long something took.
const OF_OPERATIONS: [Column; 8] = [
    Column::Op,
    Column::Key,
    Column::Value,
    Column::From,
    Column::To,
    Column::Start,
    Column::End,
    Column::Output,
];

fn no_object(line: usize, text: &str, error: &serde_json::Error) -> HistoryError {
    if text.starts_with('{') {
        HistoryError::Log { line, reason: brief(error) }
    } else {
        HistoryError::no_json(line, text)
    }
}

/// Returns the characters of a number in an object.
fn as_written(object: &str, name: &str) -> Option<String> {
    let object = edn::Reader::json(object).next_form().ok()??;
    object.get(name)?.word().map(str::to_owned)
}

fn read_rows(mut builder: HistoryBuilder, text: &str) -> Result<History, HistoryError> {
    let Some(mut table) = Csv::of(text) else {
        return Err(HistoryError::no_json(1, text.lines().next().unwrap_or_default()));
    };
    let first = text.lines().nth(table.line - 1).unwrap_or_default();
    Header::new(Some(table.line), table.names.clone()).check(first)?;
    (0..table.titles(text)).for_each(|_| builder.leave_out());
    let rows = table.records()?;
    history(builder, Header::new(Some(table.line), table.names), rows, Vec::new())
}

/// Builds the history in three passes: it infers what the columns mean, decides each row's outcome, and adds the operations. Each row
/// comes with its line number. `others` has each row's JSON members that are not columns, as (name, text).
fn history(
    mut builder: HistoryBuilder,
    mut header: Header,
    mut rows: Vec<(usize, Cells)>,
    others: Vec<Vec<(String, String)>>,
) -> Result<History, HistoryError> {
    latency::add_ends(&mut header, &mut rows)?;
    let glossary = builder.glossary.clone();
    recognise_status(&mut header.columns, &rows, &glossary);
    let mut others = others.into_iter();
    let row = |(line, cells)| {
        let others = others.next().unwrap_or_default();
        Row { line, header: &header, cells, values: Values::Whole, found_in: Column::Output, others }
    };
    let mut rows = rows.into_iter().map(row).collect::<Vec<_>>();
    // Only the whole table shows which kind of values it has, and which column has the results of reads.
    let values = doubts::values(&rows);
    let found_in = doubts::found_in(&rows);
    rows.iter_mut().for_each(|row| (row.values, row.found_in) = (values, found_in));
    let has_codes = |column: &Column| http::are_codes(rows.iter().filter_map(|row| row.get(*column)));
    let codes = [Column::Code, Column::Status].into_iter().filter(has_codes).collect::<Vec<_>>();
    let mut outcomes = Vec::with_capacity(rows.len());
    let statuses = Statuses { codes, written: doubts::written_failures(&rows), glossary: &glossary };
    // `unread` refuses a cell that no operation uses but that may change the verdict, such as a `ttl`.
    let mut unread = Unread::new(builder.declared());
    for row in &rows {
        let function = row.function()?;
        let (outcome, evidence) = statuses.of(row, function);
        builder.count(row.line, outcome.ending(), evidence);
        row.check_unread(function, &outcome, &mut unread)?;
        outcomes.push((function, outcome));
    }
    for column in [Column::Code, Column::Status].into_iter().filter(|_| statuses.codes.is_empty()) {
        doubts::refuse_other_codes(&rows, column, &glossary)?;
    }
    // Tell the builder which column has the responses, so that it can interpret those of writes.
    builder.answers_in(header.name(if header.index_of(Column::Output).is_some() {
        Column::Output
    } else {
        Column::Value
    }));
    refuse_doubtful_sums(&rows)?;
    let written = rows.iter().zip(&outcomes).flat_map(|(row, (_, outcome))| {
        let times = [row.get(Column::Start), row.end(outcome)];
        times.into_iter().flatten().map(|time| (row.line, time))
    });
    let unit = header.index_of(Column::Start).and_then(|start| header.units[start]);
    let mut times = Times::of(written, unit);
    let mut clients = Clients::default();
    for (row, (function, outcome)) in rows.iter().zip(outcomes) {
        if let Some(columns) = builder.columns() {
            // Keep the unused cells, so that the caller can test whether one of their columns is really a key.
            row.pass_unread(function, columns);
        }
        let has_effect = outcome != Outcome::NoEffect;
        let operation = row.operation(function, outcome, &mut times, &mut clients)?;
        if has_effect && row.get(Column::Op).is_some_and(drain::is_drain) {
            // A drain empties a queue, and is recorded as a series of dequeues.
            builder.push_drain(row.line, &operation, drain::taken_by(row.line, &operation)?, &mut clients)?;
        } else if has_effect {
            let pushed = builder.push_of(row.line, operation, &clients);
            pushed.map_err(|error| error.dated(&times.written))?;
        } else {
            builder.fail(row.line, operation.key.as_ref(), &operation.op);
        }
    }
    builder.name_clients(&clients);
    builder.name_times(times);
    builder.finish()
}
