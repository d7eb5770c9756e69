//! Reads JSON objects and EDN maps as the rows of a table. A nested member gets a name such as `request.key`
//! or `args.0`.
use std::cell::OnceCell;

use super::{
    columns::{Column, Meaning},
    edn::{Edn, Reader},
    events::is_json,
    json::Objects,
    legend::Legend,
    sheet::Cell,
};
use crate::{HistoryError, Value};

/// How many objects of a log are searched for the first operation.
const LINES: usize = 1_000;
/// A longer array is one value, and not a list of arguments.
const MAX_ARGUMENTS: usize = 8;

/// The objects of a text.
pub(super) struct Source<'a> {
    text: &'a str,
    legend: &'a Legend,
    /// Whether some written value is an object. A response that is an object is then a value, too.
    has_documents: OnceCell<bool>,
}

impl<'a> Source<'a> {
    pub(super) fn of(text: &'a str, legend: &'a Legend) -> Option<Self> {
        if !text.trim_start().starts_with(['{', '[']) {
            return None;
        }
        Some(Source { text, legend, has_documents: OnceCell::new() })
    }

    fn forms(&self) -> impl Iterator<Item = Result<(usize, Edn), HistoryError>> {
        Objects::new(self.text).map(|(line, text)| {
            if !text.starts_with('{') {
                return Err(HistoryError::no_json(line, text.lines().next().unwrap_or_default()));
            }
            let reader = if is_json(text) { Reader::json(text) } else { Reader::new(text) };
            Ok((line, reader.moved_to(text, line).next_form()?.unwrap_or(Edn::Nil)))
        })
    }

    /// Returns the cells of each object, with its line.
    pub(super) fn rows(&self) -> impl Iterator<Item = Result<(usize, Vec<Cell>), HistoryError>> {
        self.forms().map(|form| form.map(|(line, form)| (line, self.cells("", &form))))
    }

    /// Returns the cells of the first operation, or `None` if the text is not a table, for example because it
    /// is in Synod's own format.
    pub(super) fn first_operation(&self) -> Option<Vec<Cell>> {
        let mut widest = Vec::new();
        for (_, form) in self.forms().take(LINES).flatten() {
            let is_own = form.get("call").is_some() && form.get("op").is_some_and(|op| op.word().is_none());
            if form.get("txn").and_then(Edn::elements).is_some() {
                return None;
            }
            if is_own
                && self.legend.columns.is_empty()
                && self.legend.operations.is_empty()
                && !self.legend.no_clients
            {
                return None;
            }

            let cells = self.cells("", &form);
            let columns: Vec<Column> =
                cells.iter().filter_map(|cell| Some(self.legend.meaning(&cell.name)?.column)).collect();
            // A line of a log may name an action, too.
            if columns.contains(&Column::Op)
                && columns.iter().any(|column| *column != Column::Op && column.is_of_operation())
            {
                return Some(cells);
            }
            if cells.len() > widest.len() {
                widest = cells;
            }
        }
        (widest.len() >= 4).then_some(widest)
    }

    fn cells(&self, prefix: &str, object: &Edn) -> Vec<Cell> {
        let mut cells = Vec::new();
        for (name, member) in object.entries() {
            let name = format!("{prefix}{}", name.text());
            // A nested object is flattened into cells such as `request.key`.
            if !member.entries().is_empty() && self.is_group(&name) {
                cells.extend(self.cells(&format!("{name}."), member));
                continue;
            }

            // A short array of arguments is flattened by position, into cells such as `args.0`.
            if let Some(arguments) = member.elements()
                && arguments.len() <= MAX_ARGUMENTS
                && Meaning::of(&name).is_none()
                && self.is_group(&name)
            {
                let numbered =
                    (0..).map(|index| Edn::Scalar(Value::Number(index))).zip(arguments.iter().cloned());
                cells.extend(self.cells(&format!("{name}."), &Edn::Map(numbered.collect())));
                continue;
            }

            let text = match member {
                Edn::Nil => None,
                Edn::Map(_) | Edn::Vector(_) => Some(json(member)),
                other => Some(other.text().into_owned()),
            };
            cells.push(Cell { name, text, is_quoted: matches!(member, Edn::Scalar(Value::Text(_))) });
        }
        cells
    }

    /// Returns whether an object under this name groups several columns, and is not one value.
    fn is_group(&self, name: &str) -> bool {
        if self.legend.role(name).is_some() {
            return false;
        }
        let prefix = format!("{}.", name.to_ascii_lowercase());
        if self.legend.columns.iter().any(|(declared, _)| declared.starts_with(&prefix)) {
            return true;
        }

        match Meaning::of(name).map(|meaning| meaning.column) {
            None | Some(Column::Op) => true,
            Some(Column::Output) => !self.has_documents(),
            Some(_) => prefix == "input." && !self.has_documents(),
        }
    }

    fn has_documents(&self) -> bool {
        let column = |name: &Edn| self.legend.meaning(&name.text()).map(|meaning| meaning.column);
        let is_document = |(name, member): &(Edn, Edn)| {
            let is_request = name.text().eq_ignore_ascii_case("input")
                && member
                    .entries()
                    .iter()
                    .any(|(name, _)| matches!(column(name), Some(Column::Op | Column::Key)));
            matches!(member, Edn::Map(_)) && column(name) == Some(Column::Value) && !is_request
        };
        *self
            .has_documents
            .get_or_init(|| self.forms().flatten().any(|(_, form)| form.entries().iter().any(is_document)))
    }
}

/// Formats a form as JSON. Members are sorted, so that equal objects have equal texts.
fn json(form: &Edn) -> String {
    match form {
        Edn::Nil => "null".to_owned(),
        Edn::Keyword(word) => Value::from(&**word).to_string(),
        Edn::Vector(elements) => format!("[{}]", elements.iter().map(json).collect::<Vec<_>>().join(",")),
        Edn::Map(entries) => {
            let mut members: Vec<String> =
                entries.iter().map(|(name, member)| format!("{}:{}", json(name), json(member))).collect();
            crate::sort::by(&mut members, Ord::cmp);
            format!("{{{}}}", members.join(","))
        }
        other => other.to_string(),
    }
}
