//! Events in a table, with a column that says which of them are calls:
//!
//! ```text
//! time,process,type,f,key,value
//! 10,web-1,invoke,put,x,5
//! 12,web-1,ok,put,x,5
//! ```
//!
//! This module rewrites them as Jepsen events on the same lines, for the Jepsen reader.
use super::{
    columns::Column,
    csv::{Csv, is_null},
    edn::{Edn, Reader},
    events::{Kind, is_json},
    legend::Legend,
    row::Row,
};
use crate::{HistoryError, Value, function::Function, hash::FastSet};

/// Returns whether a table has events with Jepsen's types, and not whole operations with their times.
pub(super) fn are_in(table: &Csv<'_>, legend: &Legend) -> bool {
    let is_start =
        |name: &String| legend.meaning(name).is_some_and(|meaning| meaning.column == Column::Start);
    let Some(index) = table.names.iter().position(|name| name.eq_ignore_ascii_case("type")) else {
        return false;
    };

    let is_kind = |word: &str| Kind::named(&word.trim().to_lowercase()).is_some();
    let has_kinds = || {
        let mut records = table.clone().records().map_while(Result::ok);
        records.all(|(_, cells)| cells.get(index).and_then(|cell| cell.text.as_deref()).is_some_and(is_kind))
    };
    table.is_of_operations && !table.names.iter().any(is_start) && has_kinds()
}

/// Returns the events of a table as EDN, or nothing if a text is no such table.
pub(super) fn of(text: &str, legend: &Legend) -> Result<Option<String>, HistoryError> {
    let Some(mut table) = Csv::of(text, legend).filter(|table| are_in(table, legend)) else {
        return Ok(None);
    };
    let records = table.records();
    let columns: Vec<Option<Column>> =
        table.names.iter().map(|name| Some(legend.meaning(name)?.column)).collect();

    // A word such as `none` is a value from the moment at which an operation writes it.
    let mut written = FastSet::default();
    let mut events = String::new();
    let mut lines = 1;
    for record in records {
        let (line, cells) = record?;
        // Each event stays on the line of its row, so that errors name the right one.
        for _ in lines..line {
            events.push('\n');
        }
        lines = line;

        let cells = table.named(cells);
        let cell = |column| cells[columns.iter().position(|known| *known == Some(column))?].text.as_deref();
        let kind = cells
            .iter()
            .find(|cell| cell.name.eq_ignore_ascii_case("type"))
            .and_then(|cell| cell.text.as_deref());
        let kind = kind.unwrap_or_default().trim().to_lowercase();
        let function = cell(Column::Op).and_then(|name| Function::named(legend.function(name)?));
        if kind == "invoke" && function.is_some_and(Row::takes_value) {
            written.extend(cell(Column::Value).filter(|text| is_null(text)).map(str::to_owned));
        }

        events += &format!("{{:type :{kind}");
        for ((cell, column), name) in cells.iter().zip(&columns).zip(&table.names) {
            let Some(text) = cell.text.as_deref() else { continue };
            let is_literal = *column == Some(Column::Key)
                || cell.is_quoted && !text.is_empty()
                || written.contains(text)
                || legend.is_absent(text).is_some();
            match &*name.to_lowercase() {
                "" | "type" => {}
                _ if is_null(text) && !is_literal => {}
                own @ ("time" | "index" | "process" | "f" | "key" | "value") => {
                    events += &format!(" :{own} {}", form(text))
                }
                _ => events += &format!(" {} {}", Value::from(&**name), form(text)),
            }
        }
        events.push('}');
    }
    Ok(Some(events))
}

/// Parses a cell as a number, a list or another form, or else as a string.
fn form(cell: &str) -> Edn {
    let mut reader = if is_json(cell) { Reader::json(cell) } else { Reader::new(cell) };
    match reader.next_form() {
        Ok(Some(form @ (Edn::Vector(_) | Edn::Map(_) | Edn::Bool(_))))
            if reader.rest().trim().is_empty() && !is_null(cell) =>
        {
            form
        }
        _ => Edn::Scalar(Value::parse(cell)),
    }
}
