//! Decides whether a word such as `NULL` in a CSV file is a value. JSON and EDN have a null of their own, and
//! need none of this.
//!
//! The word is the file's notation for no value if it has no quotes, no operation writes it, and reads report
//! a missing value in no other way.
use super::{columns::Column, csv::is_null, doubts, fields::yes_or_no, http::Outcome, row::Row};
use crate::{Output, hash::FastSet};

/// The cells that were emptied, each as (row, column, text).
#[derive(Default)]
pub(super) struct Nulls(Vec<(usize, Column, String)>);

impl Nulls {
    /// Empties the cells that may be nulls.
    pub(super) fn take(rows: &mut [Row<'_>]) -> Nulls {
        let mut nulls = Nulls::default();
        let written: FastSet<String> =
            doubts::written(rows).into_iter().filter(|it| is_null(it)).map(Into::into).collect();
        for (number, row) in rows.iter_mut().enumerate().filter(|(_, row)| row.header.line.is_some()) {
            for column in [Column::Value, Column::From, Column::To, Column::Owner, Column::Output] {
                let Some(text) = row.get(column).filter(|text| is_null(text)) else { continue };
                let is_quoted = row.is_quoted(column) && !text.is_empty();
                if !is_quoted && !written.contains(text) {
                    nulls.0.push((number, column, text.to_owned()));
                    row.set(column, None);
                }
            }
        }
        nulls
    }

    /// Puts back the results of reads that may be values after all. The builder asks the user about those.
    pub(super) fn restore(mut self, rows: &mut [Row<'_>], outcomes: &[Outcome]) {
        let is_blank = |row: &Row<'_>, outcome: &Outcome| {
            Row::is_lookup(row.function) && *outcome == Outcome::Answered && row.response().is_none()
        };
        self.0.retain(|(number, column, _)| {
            is_blank(&rows[*number], &outcomes[*number]) && rows[*number].found_in == *column
        });
        let is_missing = |(row, outcome): &(&Row<'_>, &Outcome)| {
            is_blank(row, outcome)
                || Row::is_lookup(row.function) && **outcome == Outcome::AnsweredWith(Output::Null)
        };
        let is_only_notation = rows.iter().zip(outcomes).filter(is_missing).count() == self.0.len()
            && self.0.iter().all(|(.., text)| *text == self.0[0].2);
        let is_found = |row: &Row<'_>| {
            row.get(Column::Found).and_then(yes_or_no) == Some(true)
                || row
                    .get(Column::Status)
                    .is_some_and(|word| ["hit", "found"].contains(&&*word.to_lowercase()))
        };
        for (number, column, text) in &self.0 {
            let row = &mut rows[*number];
            if !is_only_notation || is_found(row) || row.legend.is_absent(text).is_some() {
                row.set(*column, Some(text));
            }
        }
        for (row, outcome) in rows.iter_mut().zip(outcomes).filter(|(row, _)| row.header.line.is_some()) {
            if is_blank(row, outcome)
                && self.0.is_empty()
                && (is_found(row) || row.legend.is_absent("") == Some(false))
            {
                row.set(row.found_in, Some(""));
            }
        }
    }
}
