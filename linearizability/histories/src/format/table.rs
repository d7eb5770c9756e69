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
//! Columns are known by their usual names or by the [`Legend`], in any order.
//!
//! In the row of a read, `value` is what it found, unless there is a column for responses. An empty end means
//! that no response was ever seen, although the client may go on. An error also leaves the outcome unknown: a
//! failed operation may still have taken effect. A column of HTTP codes says more: see [`http`]. Times are
//! numbers or dates: see [`times`](super::times). Instead of ends there may be latencies: see [`latency`].
//!
//! Other lines may come between the JSON objects, such as those of a log. They are left out and counted if
//! they have nothing that an operation needs, besides a client. Any other line may be an operation that was
//! damaged, so it is refused.
//!
//! Blanks in a key or a value count, unless the header or the operation's name is padded too. Sums and
//! balances are numbers, with or without quotes. In JSON and EDN, `1.50` is `1.5`. If every `delete` returns
//! `true`, that is an acknowledgement and no count, unless the user says otherwise.
use super::{
    clocks,
    columns::Column,
    csv::Csv,
    doubts, drain,
    fields::Unread,
    http::Outcome,
    latency,
    legend::Legend,
    nulls::Nulls,
    objects::Source,
    pairs,
    recorder::Clients,
    row::Row,
    sheet::{Cell, Sheet},
    status::Statuses,
    times::Times,
};
use crate::{History, HistoryBuilder, HistoryError};

/// Returns whether a text is a table, known columns or not.
pub(super) fn is_recognised(text: &str, legend: &Legend) -> bool {
    first_row(text, legend).is_some()
}

fn first_row(text: &str, legend: &Legend) -> Option<Vec<Cell>> {
    match Source::of(text, legend) {
        Some(objects) => objects.first_operation(),
        None => Csv::of(text, legend).map(|table| table.first_row()),
    }
}

/// Returns the names of the ignored columns, which are unknown or redundant.
pub(super) fn unread_columns(text: &str, legend: &Legend) -> Vec<String> {
    let first = first_row(text, legend).unwrap_or_default();
    let mut sheet = Sheet::new(None, pairs::complete(legend, &first));
    // The reader reports a malformed row.
    if sheet.add(1, first.clone()).is_err() {
        return Vec::new();
    }
    sheet.header.prefer_end();
    sheet.unread(&first).map(|cell| cell.name.clone()).filter(|name| !name.starts_with("column-")).collect()
}

pub(super) fn read(mut builder: HistoryBuilder, text: &str) -> Result<History, HistoryError> {
    let legend = builder.legend.clone();
    let first = first_row(text, &legend).unwrap_or_default();
    let table = Csv::of(text, &legend);
    let mut sheet = Sheet::new(table.as_ref().map(|table| table.line), pairs::complete(&legend, &first));

    let mut left_out = 0;
    if let Some(mut table) = table {
        // The header alone says which columns there are.
        sheet.add(table.line, table.named(Vec::new()))?;
        sheet.records.clear();
        left_out = table.titles(text);
        for record in table.records() {
            let (line, cells) = record?;
            if !sheet.add(line, table.named(cells))? {
                left_out += 1;
            }
        }
    } else if let Some(objects) = Source::of(text, &legend) {
        for row in objects.rows() {
            let (line, cells) = row?;
            if !sheet.add(line, cells)? {
                left_out += 1;
            }
        }
    }
    for _ in 0..left_out {
        builder.leave_out();
    }

    sheet.check(&first)?;
    pairs::join(&mut sheet)?;
    sheet.header.prefer_end();
    history(builder, sheet)
}

/// Builds the history in three passes: it infers what the columns mean, decides each row's outcome, and adds
/// the operations.
fn history(mut builder: HistoryBuilder, sheet: Sheet) -> Result<History, HistoryError> {
    let Sheet { legend, mut header, mut records, .. } = sheet;
    let glossary = builder.glossary.clone();

    // First pass: infer what the columns mean.
    clocks::unify_units(&mut header, &mut records);
    let lacks_dates = clocks::add_dates(&header, &mut records)?;
    latency::add_times(&mut header, &mut records, legend.no_clients)?;
    doubts::recognise_found(&mut header, &records, &legend);
    doubts::recognise_status(&mut header, &records, &legend, &glossary);

    let mut rows = Row::all(&header, &legend, &mut records)?;
    let nulls = Nulls::empty_cells(&mut rows);
    // Only the whole table shows which kind of values it has, and which column has the results of reads.
    let values = doubts::values(&rows);
    let found_in = doubts::found_in(&rows);
    for row in &mut rows {
        row.values = values;
        row.found_in = found_in;
    }

    // Second pass: decide the outcome of each row.
    let mut outcomes = Vec::with_capacity(rows.len());
    let statuses = Statuses::new(&rows, &glossary);
    let mut unread = Unread::new(builder.declared());
    for row in &rows {
        let (outcome, evidence) = statuses.of(row);
        builder.count(row.line, outcome.ending(), evidence);
        row.check_unread(&outcome, &mut unread)?;
        outcomes.push(outcome);
    }
    if statuses.codes.is_empty() {
        for column in [Column::Code, Column::Status] {
            doubts::refuse_other_codes(&rows, &outcomes, column, &glossary)?;
        }
    }

    nulls.restore(&mut rows, &outcomes);
    doubts::keep_types_apart(&mut rows)?;
    // Tell the builder which column has the responses, so that it can interpret those of writes.
    builder.answers_in(header.name(if header.has(Column::Output) { Column::Output } else { Column::Value }));
    doubts::refuse_doubtful_sums(&rows)?;

    let written = rows.iter().zip(&outcomes).flat_map(|(row, outcome)| {
        let times = [row.get(Column::Start), row.end(outcome)];
        times.into_iter().flatten().map(|time| (row.line, time))
    });
    let unit = header.index_of(Column::Start).and_then(|start| header.units[start]);
    let mut times = Times::of(written, unit);

    // Third pass: add the operations.
    let mut clients = Clients::default();
    builder.reserve(rows.len());
    for (row, outcome) in rows.into_iter().zip(outcomes) {
        if let Some(columns) = builder.columns() {
            // Keep the unused cells, so that the caller can test whether one of their columns is really a
            // key.
            row.pass_unread(columns);
        }

        let has_effect = outcome != Outcome::NoEffect;
        let operation = row.operation(outcome, &mut times, &mut clients)?;
        if has_effect && drain::is_drain(row.known_name()) {
            // A drain empties a queue, and is recorded as a series of dequeues.
            builder.push_drain(
                row.line,
                &operation,
                drain::values_of_operation(row.line, &operation)?,
                &mut clients,
            )?;
        } else if has_effect {
            let pushed = builder.push_of(row.line, operation, &clients);
            pushed.map_err(|error| error.dated(&times.written))?;
        } else {
            builder.fail(row.line, operation.key.as_ref(), &operation.op);
        }
    }

    // The last checks of the builder can use the memory of the cells.
    drop(records);

    builder.name_clients(&clients);
    if lacks_dates {
        for time in times.written.values_mut() {
            clocks::remove_date(time);
        }
    }
    builder.name_times(times);
    builder.finish()
}
