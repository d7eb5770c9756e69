//! Decides how the operation in a table's row ended, and which cell says so.
//!
//! Each cell that indicates the outcome gives a `Signal`, and the signal with the most decisive `Rank` wins.
use super::{
    columns::{Column, letters},
    doubts::{self, is_answered},
    fields::{is_acknowledgement, is_error, is_failure, is_lack, is_no, is_not_found, yes_or_no},
    http::{self, Outcome},
    outcomes::{Evidence, Glossary, Meaning, is_bare_failure, is_indefinite},
    row::Row,
};
use crate::{Output, function::Function, hash::FastSet};

/// The columns for outcomes, the most specific first.
const COLUMNS: [Column; 7] =
    [Column::Error, Column::Code, Column::Status, Column::Type, Column::Ok, Column::Failed, Column::TimedOut];

/// The kinds of signals, the most decisive first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// A flag says that the client gave up waiting.
    TimedOut,
    /// A word says that the key does not exist. Servers also send that with a code such as 500 or `UNKNOWN`.
    Absent,
    /// A word says that the response was lost. This overrides a definite failure in another cell.
    Lost,
    /// The user has defined the word.
    Defined,
    /// An HTTP code other than 2xx.
    Code,
    /// The reader does not know the word.
    Unfamiliar,
    /// A word such as `false` gives no cause.
    Bare,
    /// A result says that nothing was found. Clients also write that as a default if the call fails.
    Result,
    Success,
}

type Signal<'r> = (Rank, Outcome, Evidence<'r>);

/// The facts about a whole table that the outcome of a row depends on.
pub(super) struct Statuses<'a> {
    /// The columns with HTTP codes.
    pub(super) codes: Vec<Column>,
    /// Whether some row has a code 2xx. Otherwise the codes may be values of `errno`, where 0 is a success.
    has_http_success: bool,
    /// The texts that were written as values.
    written: FastSet<&'a str>,
    /// Whether each row has a text in the error column, so that one of the texts may stand for no error.
    is_error_always_set: bool,
    /// The functions whose success is spelled out in some row.
    confirmed: FastSet<Function>,
    /// The responses of deletes that read as true or false.
    deleted: FastSet<bool>,
    /// Whether some write other than a delete returns 1, which may then be a mere return code.
    writes_return_one: bool,
    glossary: &'a Glossary,
}

impl<'a> Statuses<'a> {
    pub(super) fn new(rows: &'a [Row<'_>], glossary: &'a Glossary) -> Self {
        let has_codes = |column: &Column| http::are_codes(rows.iter().filter_map(|row| row.get(*column)));
        let silent = || rows.iter().filter(|row| row.function.is_silent());
        let is_delete = |row: &&Row<'_>| row.function == Function::Delete;
        // A row spells out its success by an acknowledgement, a code 2xx, or `true` as a yes-or-no answer.
        let is_confirmed = |row: &&Row<'_>| {
            let mut cells =
                [Column::Ok, Column::Status, Column::Code].into_iter().filter_map(|column| row.get(column));
            let says_true = !row.function.finds_values()
                && !row.function.is_silent()
                && row.get(Column::Output) == Some("true");
            says_true
                || cells.any(|cell| is_acknowledgement(cell) || matches!(http::number(cell), Some(200..=299)))
        };

        let codes: Vec<Column> = [Column::Code, Column::Status].into_iter().filter(has_codes).collect();
        let has_http_success = codes.iter().any(|column| {
            rows.iter().any(|row| matches!(row.get(*column).and_then(http::number), Some(200..=299)))
        });

        Statuses {
            codes,
            has_http_success,
            written: doubts::written(rows),
            is_error_always_set: rows.iter().all(|row| row.get(Column::Error).is_some_and(is_error)),
            confirmed: rows.iter().filter(is_confirmed).map(|row| row.function).collect(),
            deleted: silent()
                .filter(is_delete)
                .filter_map(|row| yes_or_no(row.get(Column::Output)?))
                .collect(),
            writes_return_one: silent().any(|row| !is_delete(&row) && row.get(Column::Output) == Some("1")),
            glossary,
        }
    }

    /// Returns a row's outcome. A row without an end time never counts as answered.
    pub(super) fn of<'r>(&self, row: &'r Row<'_>) -> (Outcome, Evidence<'r>) {
        let mut signals: Vec<Signal<'r>> =
            COLUMNS.into_iter().filter_map(|column| self.status(row, column)).collect();
        let has = |signals: &[Signal<'_>], wanted| signals.iter().any(|(rank, ..)| *rank == wanted);
        let is_confirmed = has(&signals, Rank::Success);
        // A bare failure may have its cause in a column that is not read otherwise.
        if signals.iter().map(|(rank, ..)| *rank).min() == Some(Rank::Bare) {
            signals.extend(reason(row).map(|text| self.word(row.function, text, false)));
        }

        let is_denied = has(&signals, Rank::Bare);
        signals.extend(self.response(row, is_confirmed));
        signals.extend(self.found(row));
        // Other rows of this function state their success, so a row without a status or a response is in
        // doubt.
        let lacks_status = self.confirmed.contains(&row.function) && row.response().is_none();
        if signals.is_empty() && lacks_status {
            signals.push(self.word(row.function, "(blank)", true));
        }

        let signal = signals.into_iter().min_by_key(|(rank, ..)| *rank);
        let (rank, outcome, evidence) =
            signal.unwrap_or((Rank::Success, Outcome::Answered, Evidence::Response));

        let is_refused = rank == Rank::Defined && matches!(outcome, Outcome::NoEffect | Outcome::Unknown);
        if row.get(Column::End).is_none() && !is_refused {
            return (Outcome::Unknown, Evidence::Response);
        }
        match evidence {
            Evidence::Unfamiliar(word) if is_denied => (outcome, Evidence::Error(word)),
            // The row contradicts itself, and only the user knows which cell counts.
            Evidence::Error(word) if is_confirmed && !is_denied => (outcome, Evidence::Unfamiliar(word)),
            _ => (outcome, evidence),
        }
    }

    fn status<'r>(&self, row: &'r Row<'_>, column: Column) -> Option<Signal<'r>> {
        let function = row.function;
        let cell = row.get(column)?;
        let success = (Rank::Success, Outcome::Answered, Evidence::Word(cell));
        let code = if self.codes.contains(&column) { http::number(cell) } else { None };

        Some(match (column, yes_or_no(cell)) {
            (Column::TimedOut | Column::Failed, Some(false)) => return None,
            (Column::TimedOut, Some(true)) => {
                (Rank::TimedOut, Outcome::Unknown, Evidence::Word(row.header.name(column)))
            }
            (Column::Failed, Some(true)) => self.word(function, "failed", false),
            (Column::Error, _) if !is_error(cell) => return None,
            _ if self.glossary.of(function, cell).is_some() => self.word(function, cell, true),
            (Column::Error, Some(true)) => self.word(function, "error", false),
            (Column::Error, _) => {
                self.word(function, cell, self.is_error_always_set || is_acknowledgement(cell))
            }
            (Column::Ok, Some(true)) => success,
            (Column::Ok, Some(false)) => self.bare(function, cell),
            (Column::Ok, None) if matches!(http::number(cell), Some(200..=299)) => success,
            _ if code == Some(0) && !self.has_http_success => {
                let (outcome, evidence) = self.glossary.unfamiliar(cell, function);
                (Rank::Code, outcome, evidence)
            }
            _ => match code.map(|code| http::outcome(code, function)) {
                Some(Outcome::Answered) => success,
                Some(Outcome::AnsweredWith(_)) if function == Function::Delete => {
                    missed_delete(Rank::Code, cell)
                }
                Some(outcome) => (Rank::Code, outcome, Evidence::Word(cell)),
                // `refuse_other_codes` lets only those numbers through that mean success.
                None if !is_word(cell)
                    && self.codes.is_empty()
                    && matches!(column, Column::Code | Column::Status) =>
                {
                    success
                }
                None if is_answered(&cell.to_lowercase()) && !is_not_found(cell) => success,
                None => self.word(function, cell, true),
            },
        })
    }

    /// Interprets a word that is not a built-in word for success. Unless `may_succeed` is set, an unknown
    /// word counts as an error, which only the user's definition can turn into a success.
    fn word<'r>(&self, function: Function, word: &'r str, may_succeed: bool) -> Signal<'r> {
        let signal = |rank, meaning: Meaning| {
            let rank = if meaning == Meaning::Ok { Rank::Success } else { rank };
            (rank, meaning.outcome(function), Evidence::Word(word))
        };

        // A bare failure gives no cause, so it does not prove that the operation had no effect.
        let is_bare = is_bare_failure(word) || yes_or_no(word) == Some(false);
        let is_absent =
            is_not_found(word) || is_lack(word) && Row::is_lookup(function) && !function.is_read();

        match self.glossary.of(function, word) {
            // The glossary comes first. A bare word keeps its low rank, unless it is defined exactly, and as
            // something other than "not found".
            Some(meaning)
                if is_bare && (meaning == Meaning::NotFound || self.glossary.exact(word).is_none()) =>
            {
                signal(Rank::Bare, meaning)
            }
            Some(meaning) => signal(Rank::Defined, meaning),
            // The glossary does not define the word, so the built-in vocabulary applies.
            None if is_bare => self.bare(function, word),
            None if is_absent && function == Function::Delete => missed_delete(Rank::Absent, word),
            None if is_absent && !function.is_silent() => signal(Rank::Absent, Meaning::NotFound),
            None if is_indefinite(word) => signal(Rank::Lost, Meaning::Unknown),
            // Patterns are the last resort. Without a match, the outcome is unknown.
            None => match self.glossary.by_pattern(word) {
                Some(meaning) => signal(Rank::Unfamiliar, meaning),
                None if may_succeed && !is_absent => {
                    (Rank::Unfamiliar, Outcome::Unknown, Evidence::Unfamiliar(word))
                }
                None => (Rank::Unfamiliar, Outcome::Unknown, Evidence::Error(word)),
            },
        }
    }

    /// Returns the signal of a failure without a cause, whose outcome is unknown. Programs write `false` and
    /// `fail` for a timeout, but also for a missing key, a false condition and a refusal.
    fn bare<'r>(&self, function: Function, word: &'r str) -> Signal<'r> {
        let may_be_definite = yes_or_no(word) == Some(false) || letters(word).starts_with("fail");
        let is_unclear = may_be_definite && self.glossary.by_pattern(word) != Some(Meaning::Unknown);
        let evidence = if is_unclear { Evidence::Unclear(function, word) } else { Evidence::Word(word) };
        (Rank::Bare, Outcome::Unknown, evidence)
    }

    /// Returns the signal of a response that is a status, and not a result. `is_confirmed` says that the row
    /// has a status of success.
    fn response<'r>(&self, row: &'r Row<'_>, is_confirmed: bool) -> Option<Signal<'r>> {
        let function = row.function;
        let cell = row.get(Column::Output).or(row.response())?;
        let is_flag = yes_or_no(cell).is_some();
        // The definition of a status such as `1` or `false` is about a response only if it names the
        // operation.
        let is_defined = self.glossary.scoped(function, cell).is_some() && !is_confirmed
            || is_word(cell) && !is_flag && self.glossary.exact(cell).is_some();

        let is_status =
            if Row::is_lookup(function) && row.found_in == Column::Value && row.get(Column::Output).is_some()
            {
                is_defined || is_failure(cell) || is_no(cell) || is_not_found(cell)
            } else if function.finds_values() || function == Function::GetVersioned {
                // A value that looks like a failure may be real data. So it gets no built-in meaning: it is
                // treated as an unfamiliar word, and only in a row that does not confirm success.
                let is_data = is_confirmed
                    || self.written.contains(cell)
                    || row.get(Column::Found).and_then(yes_or_no) == Some(true)
                    || row.legend.is_absent(cell).is_some();
                if is_data || !(is_defined || is_failure(cell)) {
                    return None;
                }
                let (outcome, evidence) = self.glossary.unfamiliar(cell, function);
                let rank = if outcome == Outcome::Answered { Rank::Success } else { Rank::Result };
                return Some((rank, outcome, evidence));
            } else if function == Function::Delete && is_flag {
                return self.deletion(row, cell);
            } else if function.admits(&Output::Bool(true)).is_ok() {
                is_word(cell) && !is_flag && (is_defined || !is_acknowledgement(cell))
            } else {
                let is_missing = function == Function::Delete && is_not_found(cell);
                let is_failed = !is_confirmed && (is_failure(cell) || is_no(cell));
                let is_old_value = self.written.contains(cell) && !is_flag;
                self.glossary.scoped(function, cell).is_some()
                    || !is_old_value && (is_defined || is_missing || is_failed)
            };

        if !is_status {
            return None;
        }
        Some(match self.word(function, cell, true) {
            // The cell holds the status itself, so it must not be parsed as a result.
            (_, Outcome::Answered, evidence) if !Row::is_lookup(function) => {
                let admits_null = function.admits(&Output::Null).is_ok();
                let output = if admits_null { Output::Null } else { Output::Bool(true) };
                (Rank::Result, Outcome::AnsweredWith(output), evidence)
            }
            signal => signal,
        })
    }

    /// Interprets a delete's response of true, false, 1 or 0. If all deletes have the same, it may be a mere
    /// return code.
    fn deletion<'r>(&self, row: &Row<'_>, cell: &'r str) -> Option<Signal<'r>> {
        let has_removed = yes_or_no(cell)?;
        let has_both = self.deleted.len() == 2;
        // Decide whether the cell counts the removed keys. If the table has both answers, it is no constant
        // return code. A 1 is also a count if no write returns 1.
        let is_count = match cell {
            _ if row.legend.delete_counts => true,
            "0" => has_both,
            "1" => has_both || !self.writes_return_one,
            _ => has_both && has_removed,
        };

        let outcome = match self.glossary.scoped(Function::Delete, cell) {
            // The user's definition for deletes overrides that guess.
            Some(Meaning::Ok) => Outcome::AnsweredWith(Output::Null),
            Some(meaning) => meaning.outcome(Function::Delete),
            None if is_count => Outcome::AnsweredWith(Output::Value(i64::from(has_removed).into())),
            None if has_removed || row.legend.ignore_write_results => Outcome::AnsweredWith(Output::Null),
            None if is_no(cell) => return Some(self.bare(Function::Delete, cell)),
            None => return Some(missed_delete(Rank::Result, cell)),
        };
        Some((Rank::Result, outcome, Evidence::Word(cell)))
    }

    /// Returns the signal of a flag that says whether the key or the element exists.
    fn found<'r>(&self, row: &'r Row<'_>) -> Option<Signal<'r>> {
        let cell = row.get(Column::Found)?;
        let function = row.function;
        let output = match yes_or_no(cell) {
            // The cell is no flag. For a read it may still be a status word.
            None if Row::is_lookup(function) => return self.status(row, Column::Found),
            None => return None,
            Some(false) if Row::is_lookup(function) => Output::Null,
            Some(is_found) if function == Function::Contains => Output::Bool(is_found),
            Some(true) if function == Function::Delete => Output::Value(1.into()),
            // The delete found no key. The user may have defined what that means.
            Some(false) if function == Function::Delete => match self.glossary.scoped(function, cell) {
                Some(meaning) => {
                    return Some((Rank::Result, meaning.outcome(function), Evidence::Word(cell)));
                }
                None => return Some(missed_delete(Rank::Result, cell)),
            },
            // For other operations the flag adds nothing to the remaining cells.
            Some(_) => return None,
        };
        Some((Rank::Result, Outcome::AnsweredWith(output), Evidence::Word(cell)))
    }
}

/// Returns the signal of a delete that found no key. A retried delete also finds nothing if its first attempt
/// took effect, so only the user knows whether the key was absent.
fn missed_delete(rank: Rank, word: &str) -> Signal<'_> {
    (rank, Outcome::AnsweredWith(Output::Null), Evidence::Unclear(Function::Delete, word))
}

/// Returns the text that explains a failure, from a column that rows of successes may use for anything.
fn reason<'r>(row: &'r Row<'_>) -> Option<&'r str> {
    let is_reason = |name: &str| {
        ["err", "exc", "message", "msg", "reason", "detail", "cause"].iter().any(|word| name.contains(word))
    };
    let mut texts =
        row.record.others.iter().filter(|(name, _)| is_reason(&letters(name))).map(|(_, text)| text.trim());
    texts.find(|text| is_word(text) && is_error(text) && !is_bare_failure(text))
}

/// Returns whether a cell is neither a number nor an HTTP status such as `404 Not Found`.
pub(super) fn is_word(cell: &str) -> bool {
    http::number(cell).is_none() && cell.parse::<f64>().is_err()
}
