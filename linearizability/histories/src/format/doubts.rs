//! Resolves columns whose meaning is ambiguous by name, by looking at their cells in all rows.
use super::{
    answers::{is_nothing, mixed_types},
    columns::{Column, Header},
    csv::is_null,
    fields::{is_acknowledgement, is_blank, is_failure, is_no, is_not_found, yes_or_no},
    http::{self, Outcome},
    legend::{Legend, flag},
    outcomes::{Glossary, Meaning},
    row::{Row, Values},
    sheet::Record,
    status,
    truncate::brief,
};
use crate::{HistoryError, Value, function::Function, hash::FastSet};

/// The words with which a status says that an operation was answered. Any other word may be the name of an
/// error.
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

/// Reclassifies a column `found` as the output column if it has what reads found, and not whether they found
/// something.
pub(super) fn recognise_found(header: &mut Header, records: &[Record], legend: &Legend) {
    let Some(found) = header.index_of(Column::Found) else { return };
    if header.has(Column::Output) || header.declared.contains(&Column::Found) {
        return;
    }

    // The cell is a result if the read has no value elsewhere, and the cell is no flag. A 1 counts as a
    // value.
    let is_result = |record: &Record| {
        let cell = |column| record.get(header.index_of(column)?);
        let function = cell(Column::Op).and_then(|name| Function::named(legend.function(name)?));
        function.is_some_and(Row::is_lookup)
            && cell(Column::Value).is_none()
            && cell(Column::Found)
                .is_some_and(|text| text == "1" || yes_or_no(text).is_none() && !is_not_found(text))
    };
    if records.iter().any(is_result) {
        header.columns[found] = Some(Column::Output);
    }
}

/// Reclassifies the output column as a status column if it has only words such as `success`, and the results
/// of reads stand in the value column.
pub(super) fn recognise_status(header: &mut Header, rows: &[Record], legend: &Legend, glossary: &Glossary) {
    if header.declared.contains(&Column::Output) {
        return;
    }
    let index = |column| header.index_of(column);
    let (Some(output), Some(value), Some(op), None) =
        (index(Column::Output), index(Column::Value), index(Column::Op), index(Column::Status))
    else {
        return;
    };

    let cell = |cells: &Record, index| {
        cells
            .get(index)
            .map(str::trim)
            .filter(|text| !is_null(text))
            .map(str::to_lowercase)
            .unwrap_or_default()
    };
    let function = |cells: &Record| Function::named(legend.function(cells.get(op)?)?);
    let values_of = |reads: bool| {
        let is_read = |function: Function| function.is_read() || Row::is_lookup(function);
        let rows = rows.iter().filter(move |cells| function(cells).is_some_and(is_read) == reads);
        rows.map(move |cells| cell(cells, value)).filter(|value| !value.is_empty())
    };
    let read_values = values_of(true);
    let other_values = values_of(false);
    if read_values.clone().next().is_none() {
        return;
    }

    // If reads have written values in the other column, a word that no operation wrote is a status, even an
    // unfamiliar one.
    let written = other_values.collect::<FastSet<_>>();
    let are_values_read = read_values.clone().any(|value| !is_blank(&value) && written.contains(&value))
        && !rows.iter().any(|cells| matches!(function(cells), Some(Function::Append | Function::Contains)));
    let is_unfamiliar = |word: &str| {
        are_values_read
            && word.starts_with(|first: char| first.is_alphabetic() || !first.is_ascii())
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

    let mut words = rows.iter().map(|cells| cell(cells, output)).filter(|word| !word.is_empty());
    // A word such as `STORED` is a write's response, unless another word shows that the column has statuses.
    let has_unfamiliar =
        words.clone().any(|word| is_unfamiliar(&word) && !is_failure(&word) && !is_not_found(&word));
    if words.all(|word| is_status(&word) || has_unfamiliar && word != "true" && is_acknowledgement(&word)) {
        header.columns[output] = Some(Column::Status);
    }
}

/// Returns the column with the results of reads. A table may have a response column, and use it only for
/// status.
pub(super) fn found_in(rows: &[Row<'_>]) -> Column {
    let reads = || rows.iter().filter(|row| Row::is_lookup(row.function));
    let is_word = |cell| is_acknowledgement(cell) || is_no(cell) || is_failure(cell) || is_not_found(cell);
    let has_values = reads().filter_map(|row| row.get(Column::Value)).any(|cell| !is_blank(cell));
    let has_answers = reads().filter_map(|row| row.get(Column::Output)).any(|cell| !is_word(cell));

    let Some(Row { header, .. }) = rows.first() else { return Column::Value };
    // The output column has the results if the user says so, if it has more than status words, or if the
    // value column has none. It cannot have them if it is empty for all reads.
    let is_declared =
        header.declared.contains(&Column::Output) && reads().any(|row| row.get(Column::Output).is_some());
    let has_only_values = reads().all(|row| row.get(Column::Output).is_none())
        && reads().any(|row| row.get(Column::Value).is_some());
    if header.has(Column::Output) && !has_only_values && (is_declared || has_answers || !has_values) {
        Column::Output
    } else {
        Column::Value
    }
}

/// Returns the texts that were written as values, and the responses that look like failures but are made of
/// such texts.
pub(super) fn written<'a>(rows: &'a [Row<'_>]) -> FastSet<&'a str> {
    let stored = |row: &'a Row<'_>| match row.function {
        Function::Cas => row.get(Column::To).or(row.get(Column::Value)),
        function if Row::takes_value(function) => row.get(Column::Value).or(row.get(Column::To)),
        _ => None,
    };
    let mut written: FastSet<&str> = rows.iter().filter_map(stored).collect();

    // A read finds what was appended or added among other things, and one cell may have both values of a
    // swap.
    let partial =
        rows.iter().filter(|row| matches!(row.function, Function::Append | Function::Add | Function::Cas));
    let parts: FastSet<&str> = partial.filter_map(stored).filter(|text| is_failure(text)).collect();

    let responses =
        rows.iter().filter_map(Row::response).filter(|text| !parts.is_empty() && is_failure(text));
    written
        .extend(responses.filter(|text| parts.iter().any(|part| text.contains(part) || part.contains(text))));
    written
}

/// Keeps `true` apart from `"true"` and `1.5` from `"1.5"` in JSON. A `Value` holds both as texts, so the
/// string keeps its quotes.
pub(super) fn keep_types_apart(rows: &mut [Row<'_>]) -> Result<(), HistoryError> {
    let stored = |row: &Row<'_>| {
        let output = row.function.finds_values().then_some(row.found_in);
        [Column::Key, Column::Value, Column::From, Column::To].into_iter().chain(output)
    };

    // Collect the unquoted values that are stored as texts, such as `true`. Only JSON has no header line.
    let mut unquoted = FastSet::default();
    for row in rows.iter().filter(|row| row.header.line.is_none() && row.legend.loose_types != Some(true)) {
        let texts = stored(row).filter(|column| !row.is_quoted(*column)).filter_map(|column| row.get(column));
        unquoted.extend(texts.map(Value::parse).filter(|value| matches!(value, Value::Text(_))));
    }
    if unquoted.is_empty() {
        return Ok(());
    }

    // A string with the same characters would equal such a value. Ask the user, unless the legend decides.
    for row in rows {
        for column in stored(row) {
            if !row.is_quoted(column) {
                continue;
            }
            let string = row.get(column).map(Value::from);
            let Some(string) = string.filter(|string| unquoted.contains(string)) else { continue };
            if row.legend.loose_types.is_none() {
                return Err(mixed_types(row.line, &string, &string.characters()));
            }
            row.set(column, Some(&string.to_string()));
        }
    }
    Ok(())
}

/// Refuses status numbers that are not HTTP codes, because their meaning is unknown. If all are 0, or all are
/// 1, they mean success.
pub(super) fn refuse_other_codes(
    rows: &[Row<'_>],
    outcomes: &[Outcome],
    column: Column,
    glossary: &Glossary,
) -> Result<(), HistoryError> {
    let answered = rows
        .iter()
        .zip(outcomes)
        .filter(|(_, outcome)| matches!(outcome, Outcome::Answered | Outcome::AnsweredWith(_)));
    let cells = answered.filter_map(|(row, _)| Some((row, row.get(column)?)));
    let mut codes =
        cells.filter(|(row, cell)| !status::is_word(cell) && glossary.of(row.function, cell).is_none());
    let has_number = |code: &str, number: u64| http::number(code) == Some(number);

    if glossary.exact("0").is_none_or(|zero| zero != Meaning::Ok)
        && codes.clone().all(|(_, code)| has_number(code, 1))
    {
        return Ok(());
    }

    let is_success = |code: &str| has_number(code, 0) && glossary.exact("1") != Some(Meaning::Ok);
    let Some((row, code)) = codes.find(|(_, code)| !is_success(code)) else { return Ok(()) };
    let name = brief(row.header.name(column));
    let reason = format!(
        "`{name}` is {}, which is not an HTTP code; {}",
        brief(code),
        super::outcomes::question(code)
    );
    Err(HistoryError::NeedsOption { line: row.line, reason })
}

/// Infers whether values are written whole, are strings that appends extend, or are read as lists.
pub(super) fn values(rows: &[Row<'_>]) -> Values {
    let has = |functions: &[Function]| rows.iter().any(|row| functions.contains(&row.function));
    let is_list = |row: &Row<'_>| {
        let found = [Column::Value, Column::Output].map(|column| row.get(column));
        found.into_iter().flatten().any(|found| found.starts_with('['))
    };
    // Appends build a string if there are also operations on whole values, or if no cell has a list.
    if has(&[Function::Write, Function::Put, Function::Cas, Function::Get, Function::Delete]) {
        if has(&[Function::Append]) { Values::Texts } else { Values::Whole }
    } else if has(&[Function::Append]) && !rows.iter().any(is_list) {
        Values::Texts
    } else {
        Values::Listed
    }
}

/// Refuses an ambiguous `value` of increments. It is the amount if some operation reads the sum. Otherwise it
/// may also be the response, and only a response could be wrong.
pub(super) fn refuse_doubtful_sums(rows: &[Row<'_>]) -> Result<(), HistoryError> {
    let has_amount_or_output = |row: &Row<'_>| row.get(Column::Amount).or(row.get(Column::Output)).is_some();
    let mut valued = rows.iter().filter(|row| row.get(Column::Value).is_some());
    let Some(first) = valued.clone().find(|row| row.function.counts()) else {
        return Ok(());
    };
    if rows.iter().any(has_amount_or_output) || valued.any(|row| row.function.is_read()) {
        return Ok(());
    }

    let [amount, output] =
        ["amount", "output"].map(|role| flag("column", first.header.name(Column::Value), role));
    let reason = format!(
        "it is unclear whether {} is the amount that `{}` adds or the sum that it returned; pass {amount} or {output}",
        brief(first.get(Column::Value).unwrap_or_default()),
        brief(first.get(Column::Op).unwrap_or_default()),
    );
    Err(HistoryError::NeedsOption { line: first.line, reason })
}
