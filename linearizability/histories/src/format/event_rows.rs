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
    columns::{Column, Header, Meaning},
    csv::Csv,
    edn::{Edn, Reader},
    events::is_json,
};
use crate::{HistoryError, Value};

/// Returns whether a table has events, and not whole operations with their times.
pub(super) fn are_in(table: &Csv<'_>) -> bool {
    let is_start = |name: &String| Meaning::of(name).is_some_and(|meaning| meaning.column == Column::Start);
    table.names.iter().any(|name| name.eq_ignore_ascii_case("type")) && !table.names.iter().any(is_start)
}

/// Returns the events of a table as EDN, or nothing if a text is no such table.
pub(super) fn of(text: &str) -> Result<Option<String>, HistoryError> {
    let table = Csv::of(text).filter(|table| table.is_of_operations && are_in(table));
    let Some(mut table) = table else { return Ok(None) };
    let records = table.records()?;
    let header = Header::new(Some(table.line), table.names);
    let index = |name: &str| header.names.iter().position(|known| known.eq_ignore_ascii_case(name));
    let column = |column| header.index_of(column);
    // These columns get Jepsen's names. The others keep their own.
    let known = [
        ("time", index("time")),
        ("index", index("index")),
        ("process", column(Column::Client)),
        ("f", column(Column::Op)),
        ("key", column(Column::Key)),
        ("value", column(Column::Value)),
    ];
    let kind = index("type");
    let name = |(index, name): (usize, &String)| match known.iter().find(|(_, known)| *known == Some(index)) {
        Some((name, _)) => Some(Edn::Keyword((*name).to_owned())),
        None => (!name.is_empty() && Some(index) != kind).then(|| Edn::Scalar(name.as_str().into())),
    };
    let names = header.names.iter().enumerate().map(name).collect::<Vec<_>>();
    let mut events = String::new();
    let mut lines = 1;
    for (line, cells) in records {
        (lines..line).for_each(|_| events.push('\n'));
        lines = line;
        let cell = |index: Option<usize>| cells.get(index?)?.as_deref();
        let kind = cell(kind).unwrap_or("nil").to_lowercase();
        events += &format!("{{:type :{kind}");
        for (name, found) in names.iter().zip(&cells) {
            if let (Some(name), Some(found)) = (name, found) {
                events += &format!(" {name} {}", form(found));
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
        Ok(Some(form @ (Edn::Scalar(Value::Number(_)) | Edn::Vector(_) | Edn::Map(_) | Edn::Bool(_))))
            if reader.rest().trim().is_empty() =>
        {
            form
        }
        _ => Edn::Scalar(cell.into()),
    }
}
