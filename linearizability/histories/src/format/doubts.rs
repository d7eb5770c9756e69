//! Resolves the meaning of columns that only the whole table reveals.
//!
//! Each row of the table is one operation of a history. A *lookup* takes no argument and returns a value, as `read` and `deq` do. The
//! *glossary* has the meanings that the user gives to status words, such as `ACK=ok`. `is_acknowledgement`, `is_failure`, `is_not_found`
//! and `is_nothing` recognise words such as `ok`, `timeout`, `NoSuchKey` and `null`. `is_blank` accepts an empty, zero or false cell.
use super::{
    answers::is_nothing,
    columns::Column,
    edn::brief,
    fields::{is_acknowledgement, is_blank, is_failure, is_no, is_not_found},
    http,
    outcomes::{Glossary, Meaning},
    row::{Cells, Row, Values, cell},
    status,
};
use crate::{HistoryError, function::Function, hash::FastSet};

/// The words with which a status says that an operation was answered. Any other word may be the name of an error.
const ANSWERED: [&str; 18] = [
    "true",
    "yes",
    "ok",
    "okay",
    "success",
    "successful",
    "succeeded",
    "done",
    "complete",
    "completed",
    "committed",
    "created",
    "updated",
    "deleted",
    "found",
    "not_found",
    "hit",
    "miss",
];

pub(super) fn is_answered(word: &str) -> bool {
    ANSWERED.contains(&word.replace([' ', '-'], "_").as_str())
}

/// Reclassifies the output column as a status column if it has only words such as `success`, and the results of reads stand in the value
/// column. Each row comes with its line number.
pub(super) fn recognise_status(columns: &mut [Option<Column>], rows: &[(usize, Cells)], glossary: &Glossary) {
    let index = |column| columns.iter().position(|known| *known == Some(column));
    let (Some(output), Some(value), Some(op), None) =
        (index(Column::Output), index(Column::Value), index(Column::Op), index(Column::Status))
    else {
        return;
    };
    let cell = |cells: &Cells, index| cell(cells, index).map(str::to_lowercase).unwrap_or_default();
    let function = |cells: &Cells| Function::named(&cell(cells, op));
    // Yields the value cells of all reads, or with `false` those of all other operations.
    let values = |of_reads: bool| {
        let rows = rows.iter().filter(move |(_, cells)| {
            function(cells).is_some_and(|it| it.is_read() || Row::is_lookup(it)) == of_reads
        });
        rows.map(move |(_, cells)| cell(cells, value)).filter(|value| !value.is_empty())
    };
    if values(true).next().is_none() {
        return;
    }
    // If reads have written values in the other column, a word that nobody wrote is a status, even an unfamiliar one.
    let written = values(false).collect::<FastSet<_>>();
    let are_values_read = values(true).any(|value| !is_blank(&value) && written.contains(&value))
        && !rows
            .iter()
            .any(|(_, cells)| matches!(function(cells), Some(Function::Append | Function::Contains)));
    let is_unfamiliar = |word: &str| {
        are_values_read
            && word.starts_with(char::is_alphabetic)
            && !written.contains(word)
            && !is_acknowledgement(word)
            && (is_not_found(word) || !is_nothing(word))
    };
    let is_status = |word: &str| {
        !["true", "false", "no"].contains(&word)
            && (is_answered(word)
                || is_failure(word)
                || glossary.exact(word).is_some()
                || is_unfamiliar(word))
    };
    let mut words = rows.iter().map(|(_, cells)| cell(cells, output)).filter(|word| !word.is_empty());
    // A word such as `STORED` is a write's response, unless another word shows that the column has statuses.
    let has_unfamiliar =
        words.clone().any(|word| is_unfamiliar(&word) && !is_failure(&word) && !is_not_found(&word));
    if words.all(|word| is_status(&word) || has_unfamiliar && word != "true" && is_acknowledgement(&word)) {
        columns[output] = Some(Column::Status);
    }
}

/// Returns the column with the results of reads. A table may have a response column, and use it only for status.
pub(super) fn found_in(rows: &[Row<'_>]) -> Column {
    let reads = || rows.iter().filter(|row| row.named().is_some_and(Row::is_lookup));
    let is_word = |cell| is_acknowledgement(cell) || is_no(cell) || is_failure(cell) || is_not_found(cell);
    let has_values = reads().filter_map(|row| row.get(Column::Value)).any(|cell| !is_blank(cell));
    let has_answers = reads().filter_map(|row| row.get(Column::Output)).any(|cell| !is_word(cell));
    // A column named `exists` holds only a flag, and never the value that was read.
    let has_column = rows.first().is_some_and(|row| {
        row.header.index_of(Column::Output).is_some()
            && !row.header.name(Column::Output).eq_ignore_ascii_case("exists")
    });
    if has_column && (has_answers || !has_values) { Column::Output } else { Column::Value }
}

/// Returns the failure words that were written as values. A read that finds one has not failed.
pub(super) fn written_failures<'a>(rows: &'a [Row<'_>]) -> FastSet<&'a str> {
    let writes = rows.iter().filter(|row| !row.named().is_some_and(Row::is_lookup));
    let like_failures = |row: &'a Row<'_>, columns: [Column; 2]| {
        let cells = columns.into_iter().filter_map(move |column| row.get(column));
        cells.filter(|cell| cell.contains(char::is_alphabetic) && is_failure(cell))
    };
    // Collects the failure words that these functions wrote. An empty list stands for all functions.
    let written_by = |functions: &[Function]| {
        let rows = writes
            .clone()
            .filter(|row| functions.is_empty() || row.named().is_some_and(|it| functions.contains(&it)));
        rows.flat_map(|row| like_failures(row, [Column::Value, Column::To])).collect::<FastSet<_>>()
    };
    let mut written = written_by(&[]);
    if !written.is_empty() {
        // A read finds what was appended or added among other things, and one cell may have both values of a swap.
        let parts = written_by(&[Function::Append, Function::Add]);
        let pairs = written_by(&[Function::Cas]);
        let found = rows.iter().flat_map(|row| like_failures(row, [Column::Value, Column::Output]));
        written.extend(found.filter(|cell| {
            parts.iter().any(|part| cell.contains(part)) || pairs.iter().any(|pair| pair.contains(cell))
        }));
    }
    written
}

/// Refuses status numbers that are not HTTP codes, because their meaning is unknown. If all are 0, or all are 1, they mean success.
pub(super) fn refuse_other_codes(
    rows: &[Row<'_>],
    column: Column,
    glossary: &Glossary,
) -> Result<(), HistoryError> {
    let is_number = |cell: &&str| !status::is_word(cell) && glossary.exact(cell).is_none();
    let mut codes = rows.iter().filter_map(|row| Some((row, row.get(column).filter(is_number)?)));
    let is = |code: &str, number: u64| http::number(code) == Some(number);
    if glossary.exact("0").is_none_or(|zero| zero != Meaning::Ok)
        && codes.clone().all(|(_, code)| is(code, 1))
    {
        return Ok(());
    }
    let is_success = |code: &str| is(code, 0) && glossary.exact("1") != Some(Meaning::Ok);
    let other = codes.find(|(row, code)| !is_success(code) && status::failures(row).next().is_none());
    other.map_or(Ok(()), |(row, _)| Err(row.unsupported_field(column)))
}

/// Infers whether values are written whole, are strings that appends extend, or are read as lists.
pub(super) fn values(rows: &[Row<'_>]) -> Values {
    let has = |functions: &[Function]| {
        rows.iter().filter_map(Row::named).any(|function| functions.contains(&function))
    };
    let is_list = |row: &Row<'_>| {
        let found = [Column::Value, Column::Output].map(|column| row.get(column));
        found.into_iter().flatten().any(|found| found.starts_with('['))
    };
    if has(&[Function::Write, Function::Put, Function::Cas, Function::Get, Function::Delete]) {
        if has(&[Function::Append]) { Values::Texts } else { Values::Whole }
    } else if has(&[Function::Append]) && !rows.iter().any(is_list) {
        Values::Texts
    } else {
        Values::Listed
    }
}

/// Refuses an ambiguous `value` of increments. It is the amount if some operation reads the sum. Otherwise it may also be the response, and
/// only a response could be wrong.
pub(super) fn refuse_doubtful_sums(rows: &[Row<'_>]) -> Result<(), HistoryError> {
    let has_amount_or_output = |row: &Row<'_>| row.get(Column::Amount).or(row.get(Column::Output)).is_some();
    let mut valued = rows.iter().filter(|row| row.get(Column::Value).is_some());
    let Some(first) = valued.clone().find(|row| row.named().is_some_and(Function::counts)) else {
        return Ok(());
    };
    if rows.iter().any(has_amount_or_output) || valued.any(|row| row.named().is_some_and(Function::is_read)) {
        return Ok(());
    }
    let reason = format!(
        "it is unclear whether {} is the amount that `{}` adds or the sum that it returned; name the column `amount`, or \
         `output`",
        brief(first.get(Column::Value).unwrap_or_default()),
        brief(first.get(Column::Op).unwrap_or_default()),
    );
    Err(HistoryError::NoOperation { line: first.line, reason })
}
