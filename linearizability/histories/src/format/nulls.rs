//! Decides whether a word such as `NULL` in a CSV file is a value. JSON and EDN have a null of their own, and
//! need none of this.
//!
//! The word is the file's notation for no value if it has no quotes, no operation writes it, and reads report
//! a missing value in no other way.
//! The words are `null`, `nil`, `None`, `(nil)`, `<nil>`, `(null)` and `\N`.
use super::{columns::Column, csv::is_null, doubts, fields::yes_or_no, http::Outcome, row::Row};
use crate::{Output, hash::FastSet};

/// The cells that were emptied.
#[derive(Default)]
pub(super) struct Nulls {
    cells: Vec<Emptied>,
}

struct Emptied {
    row: usize,
    column: Column,
    text: String,
}

impl Nulls {
    /// Empties the cells that may be nulls.
    pub(super) fn empty_cells(rows: &mut [Row<'_>]) -> Nulls {
        let mut nulls = Nulls::default();
        let written: FastSet<String> =
            doubts::written(rows).into_iter().filter(|text| is_null(text)).map(Into::into).collect();

        // Only CSV has a header line. A word that is quoted, or that some operation writes, is a value.
        for (number, row) in rows.iter_mut().enumerate().filter(|(_, row)| row.header.line.is_some()) {
            for column in [Column::Value, Column::From, Column::To, Column::Owner, Column::Output] {
                let Some(text) = row.get(column).filter(|text| is_null(text)) else { continue };
                let is_quoted = row.is_quoted(column) && !text.is_empty();
                if !is_quoted && !written.contains(text) {
                    nulls.cells.push(Emptied { row: number, column, text: text.to_owned() });
                    row.set(column, None);
                }
            }
        }
        nulls
    }

    /// Restores the emptied results of reads that may be real values. The builder asks the user about those.
    pub(super) fn restore(mut self, rows: &mut [Row<'_>], outcomes: &[Outcome]) {
        let is_blank = |row: &Row<'_>, outcome: &Outcome| {
            Row::is_lookup(row.function) && *outcome == Outcome::Answered && row.response().is_none()
        };
        self.cells.retain(|cell| {
            is_blank(&rows[cell.row], &outcomes[cell.row]) && rows[cell.row].found_in == cell.column
        });

        // The word is the file's notation for no value only if no read reports that in another way.
        let is_missing = |(row, outcome): &(&Row<'_>, &Outcome)| {
            is_blank(row, outcome)
                || Row::is_lookup(row.function) && **outcome == Outcome::AnsweredWith(Output::Null)
        };
        let is_only_notation = rows.iter().zip(outcomes).filter(is_missing).count() == self.cells.len()
            && self.cells.iter().all(|cell| cell.text == self.cells[0].text);

        let is_found = |row: &Row<'_>| {
            row.get(Column::Found).and_then(yes_or_no) == Some(true)
                || row
                    .get(Column::Status)
                    .is_some_and(|word| ["hit", "found"].contains(&&*word.to_lowercase()))
        };
        for Emptied { row, column, text } in &self.cells {
            let row = &mut rows[*row];
            if !is_only_notation || is_found(row) || row.legend.is_absent(text).is_some() {
                row.set(*column, Some(text));
            }
        }

        // An empty cell is the empty text if its row says that the key was found, or the user says so.
        for (row, outcome) in rows.iter_mut().zip(outcomes).filter(|(row, _)| row.header.line.is_some()) {
            if is_blank(row, outcome)
                && self.cells.is_empty()
                && (is_found(row) || row.legend.is_absent("") == Some(false))
            {
                row.set(row.found_in, Some(""));
            }
        }
    }
}
