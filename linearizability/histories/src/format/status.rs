//! Decides how the operation in a table's row ended, and which cell says so.
//!
//! Each decision is a pair: the `Outcome`, and as `Evidence` the word that decided it. The *glossary* has the meanings that the user
//! gives to status words, such as `ACK=ok`. A *bare* failure, such as `error`, gives no cause, and an *indefinite* one is a timeout or a
//! lost connection; both leave the outcome unknown. A *lack* is a word such as `missing`. A *lookup* takes no argument and returns a
//! value, as `read` and `deq` do. A *silent* function, such as a put, normally returns nothing.
use super::{
    columns::{Column, letters},
    doubts::is_answered,
    fields::{self, is_error, is_failure, is_no, is_not_found},
    http::{self, Outcome},
    outcomes::{Evidence, Glossary, is_bare_failure, is_indefinite},
    row::{Row, cell},
};
use crate::{Output, function::Function, hash::FastSet};

/// The columns for outcomes, the most specific first.
const COLUMNS: [Column; 4] = [Column::Error, Column::Code, Column::Status, Column::Ok];

/// The facts about a whole table that the outcome of a row depends on.
pub(super) struct Statuses<'a> {
    /// The columns with HTTP codes.
    pub(super) codes: Vec<Column>,
    /// The written values that look like failures.
    pub(super) written: FastSet<&'a str>,
    pub(super) glossary: &'a Glossary,
}

impl Statuses<'_> {
    /// Returns a row's outcome. The user's definitions come first, and a row without an end time never counts as answered.
    pub(super) fn of<'r>(&self, row: &'r Row<'_>, function: Function) -> (Outcome, Evidence<'r>) {
        let (outcome, evidence) = self.defined(row, function).unwrap_or_else(|| self.inferred(row, function));
        match outcome {
            _ if row.get(Column::End).is_some() => (outcome, evidence),
            Outcome::NoEffect | Outcome::Unknown => (outcome, evidence),
            _ => (Outcome::Unknown, Evidence::Response),
        }
    }

    /// Returns the outcome if the user has defined a word of this row.
    fn defined<'r>(&self, row: &'r Row<'_>, function: Function) -> Option<(Outcome, Evidence<'r>)> {
        // The definition of a status such as `1` or `false` is not about responses with that value.
        let is_status = |cell: &&str| is_word(cell) && !is_no(cell) && !cell.eq_ignore_ascii_case("true");
        let response = response(row, function).filter(is_status).filter(|cell| !self.written.contains(cell));
        let cells = COLUMNS.into_iter().filter_map(|column| row.get(column));
        let defined = cells
            .chain(response)
            .filter_map(|word| Some((word, self.glossary.exact(word)?.outcome(function))));
        // A success in one column does not cancel a failure in another.
        let (word, outcome) = defined.min_by_key(|(_, outcome)| *outcome == Outcome::Answered)?;
        if outcome != Outcome::Answered {
            // Nor does a definite failure cancel a timeout.
            let lost =
                failures(row).find(|other| self.glossary.exact(other).is_none() && is_indefinite(other));
            return Some(
                lost.map_or((outcome, Evidence::Word(word)), |lost| (Outcome::Unknown, Evidence::Word(lost))),
            );
        }
        let (outcome, evidence) = self.inferred(row, function);
        Some(match outcome {
            // The response cell holds the status word itself, so it must not be parsed as a result.
            Outcome::Answered if response == Some(word) && !Row::is_lookup(function) => {
                let has_none = function.admits(&Output::Null).is_ok();
                (
                    Outcome::AnsweredWith(if has_none { Output::Null } else { Output::Bool(true) }),
                    Evidence::Word(word),
                )
            }
            Outcome::Answered => (outcome, Evidence::Word(word)),
            _ => (outcome, evidence),
        })
    }

    /// Returns the outcome by the words that the user has not spelled out.
    fn inferred<'r>(&self, row: &'r Row<'_>, function: Function) -> (Outcome, Evidence<'r>) {
        if row.get(Column::End).is_none() {
            return (Outcome::Unknown, Evidence::Response);
        }
        let is_undefined = |word: &&str| self.glossary.exact(word).is_none();
        let absence = absence(row, function).filter(is_undefined);
        if let Some(word) = absence.filter(|_| Row::is_lookup(function)) {
            return (Outcome::AnsweredWith(Output::Null), Evidence::Word(word));
        }
        let code = self.codes.iter().find_map(|column| {
            let cell = row.get(*column).filter(is_undefined)?;
            Some((http::outcome(http::number(cell)?, function), cell))
        });
        // Collect the words that speak against success. A missing key is one only for a write other than a delete.
        let lack = absence.or(row.get(Column::Error).filter(|cell| fields::is_lack(cell)));
        let lack = lack.filter(|_| function.is_silent() && function != Function::Delete);
        let failed_response =
            response(row, function).filter(|cell| is_failure(cell) && !self.written.contains(cell));
        let denial = row.get(Column::Output).filter(|cell| output_is_status(row, function) && is_no(cell));
        let words = failures(row).chain(failed_response).chain(denial).chain(lack).filter(is_undefined);
        match (&words.collect::<Vec<_>>()[..], code) {
            ([], Some((outcome, code))) | (_, Some((outcome @ Outcome::Unknown, code))) => {
                (outcome, Evidence::Word(code))
            }
            ([], None) => {
                let word = COLUMNS.into_iter().rev().find_map(|column| row.get(column));
                (Outcome::Answered, word.map_or(Evidence::Response, Evidence::Word))
            }
            (words, code) => {
                let refusal = code.filter(|(outcome, _)| *outcome != Outcome::Answered);
                self.failed(row, function, words, refusal.map(|(_, code)| code))
            }
        }
    }

    /// Decides a row with these words that do not say success. `refusal` is its HTTP code, if that has a definite meaning by itself.
    fn failed<'r>(
        &self,
        row: &'r Row<'_>,
        function: Function,
        words: &[&'r str],
        refusal: Option<&'r str>,
    ) -> (Outcome, Evidence<'r>) {
        let is_bare = |word: &&str| is_bare_failure(word) || *word == "1";
        let reason = reason(row).filter(|_| words.iter().all(is_bare));
        let specific =
            || refusal.into_iter().chain(words.iter().copied()).chain(reason).filter(|word| !is_bare(word));
        if let Some(word) = specific().find(|word| is_indefinite(word)) {
            return (Outcome::Unknown, Evidence::Word(word));
        }
        let bare = words.iter().copied().find(is_bare).map(|word| (Outcome::Unknown, Evidence::Word(word)));
        let meanings = specific().map(|word| self.glossary.unfamiliar(word, function)).chain(bare);
        // The first word that does not mean success decides.
        meanings.min_by_key(|(outcome, _)| *outcome == Outcome::Answered).expect("the row has such a word")
    }
}

/// Returns the text that explains a failure, from a column that rows of successes may use for anything.
fn reason<'r>(row: &'r Row<'_>) -> Option<&'r str> {
    let names = row.header.names.iter().enumerate();
    let cells = names.filter_map(|(index, name)| Some((name, cell(&row.cells, index)?)));
    let mut cells = cells.chain(row.others.iter().map(|(name, text)| (name, &**text)));
    let is_reason = |name: &str| {
        ["err", "exc", "message", "msg", "reason", "detail", "cause"].iter().any(|it| name.contains(it))
    };
    cells
        .find(|(name, text)| {
            is_reason(&letters(name)) && is_word(text) && is_error(text) && !is_bare_failure(text)
        })
        .map(|(_, text)| text)
}

/// Returns the cells for outcomes that do not say success.
pub(super) fn failures<'r>(row: &'r Row<'_>) -> impl Iterator<Item = &'r str> {
    COLUMNS.into_iter().filter_map(|column| {
        row.get(column).filter(|cell| match column {
            Column::Error => is_error(cell),
            _ if is_word(cell) => !is_answered(&cell.to_lowercase()),
            _ => column == Column::Ok && !matches!(http::number(cell), Some(1 | 200..=299)),
        })
    })
}

/// Returns whether a cell is neither a number nor an HTTP status such as `404 Not Found`.
pub(super) fn is_word(cell: &str) -> bool {
    http::number(cell).is_none() && cell.parse::<f64>().is_err()
}

/// Returns whether the column for responses says what happened to a read, whose value is in another column.
fn output_is_status(row: &Row<'_>, function: Function) -> bool {
    Row::is_lookup(function) && row.found_in == Column::Value
}

fn response<'r>(row: &'r Row<'_>, function: Function) -> Option<&'r str> {
    row.get(Column::Output).or(row.get(Column::Value).filter(|_| output_is_status(row, function)))
}

/// Returns the cell that says that the key does not exist.
fn absence<'r>(row: &'r Row<'_>, function: Function) -> Option<&'r str> {
    let is_flag = fields::is_flag(row.header.name(Column::Output));
    let output = row.get(Column::Output).filter(|_| output_is_status(row, function));
    let output = output.filter(|cell| is_not_found(cell) || is_flag && (is_no(cell) || *cell == "0"));
    COLUMNS.into_iter().filter_map(|column| row.get(column)).find(|cell| is_not_found(cell)).or(output)
}
