//! Converts a table row to an operation: its request and response.
//!
//! The table is a recorded history, such as a CSV file. `Outcome` says whether the row's operation was answered, had no effect, or is
//! unknown. `Unread` refuses unused cells that may change the verdict. A *swap* is a compare-and-set, and `function.counts()` is true for
//! increments.
use super::{
    columns::{Column, Header},
    csv::is_nothing,
    edn::{Edn, brief},
    fields::{self, Unread, is_acknowledgement, is_blank},
    http::{self, Outcome},
    json::Json,
    keys::Columns,
    recorder::Clients,
    times::Times,
};
use crate::{
    HistoryError, Op, Operation, Output, Value,
    function::{Arguments, Function, Kind},
};

/// The cells of a row. An empty cell is `None`.
pub(super) type Cells = Vec<Option<String>>;

/// Returns the trimmed text of a cell.
pub(super) fn cell(cells: &Cells, index: usize) -> Option<&str> {
    cells.get(index)?.as_deref().map(str::trim).filter(|cell| !is_nothing(cell))
}

pub(super) struct Row<'a> {
    pub(super) line: usize,
    pub(super) header: &'a Header,
    pub(super) cells: Cells,
    pub(super) values: Values,
    /// The column with the results of reads.
    pub(super) found_in: Column,
    /// The members of an object that are not columns, with their names.
    pub(super) others: Vec<(String, String)>,
}

/// The kind of a table's values, inferred from all rows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Values {
    /// Numbers and texts, each written as a whole: a list is the text that it is written as.
    Whole,
    /// Strings, even if they are all digits: appending 2 to 1 gives 12.
    Texts,
    /// Reads list what was added.
    Listed,
}

impl Row<'_> {
    /// Returns the cell of a column, or `None` if it is empty.
    pub(super) fn get(&self, column: Column) -> Option<&str> {
        let index = self.header.index_of(column)?;
        if column.is_text() { self.cells.get(index)?.as_deref() } else { cell(&self.cells, index) }
    }

    /// Converts a cell to a value.
    fn parse_value(&self, text: &str) -> Value {
        if self.values == Values::Texts { text.into() } else { value(text) }
    }

    /// Returns the operation, if its name is known.
    pub(super) fn named(&self) -> Option<Function> {
        self.get(Column::Op).and_then(Function::named)
    }

    pub(super) fn function(&self) -> Result<Function, HistoryError> {
        let needed = [Column::Client, Column::Op, Column::Start];
        let lacks = needed.into_iter().filter(|column| self.get(*column).is_none()).collect::<Vec<_>>();
        if !lacks.is_empty() {
            return Err(self.incomplete(&lacks));
        }
        let name = self.get(Column::Op).unwrap_or_default();
        self.named().ok_or_else(|| HistoryError::UnknownFunction { line: self.line, function: brief(name) })
    }

    fn incomplete(&self, lacks: &[Column]) -> HistoryError {
        let name = |column: Column| brief(self.header.name(column));
        let lacks = lacks.iter().map(|column| format!("no `{}`", name(*column))).collect::<Vec<_>>();
        let line = self.line;
        let lacks = lacks.join(" and ");
        match self.header.line {
            Some(_) => HistoryError::NoOperation {
                line,
                reason: format!("this row has {lacks}; complete it, or remove it"),
            },
            None => HistoryError::part_of_operation(line, &lacks, &name(Column::Op)),
        }
    }

    /// Returns whether an operation finds a value, and is given none.
    pub(super) fn is_lookup(function: Function) -> bool {
        function.arguments().is_empty() && function != Function::Delete
    }

    pub(super) fn unsupported_field(&self, column: Column) -> HistoryError {
        let cell = |column| self.get(column).unwrap_or_default();
        HistoryError::unsupported_field(self.line, self.header.name(column), cell(column), cell(Column::Op))
    }

    /// Refuses a row in which something that may change the verdict would not be read.
    pub(super) fn check_unread(
        &self,
        function: Function,
        outcome: &Outcome,
        unread: &mut Unread,
    ) -> Result<(), HistoryError> {
        let is_taken = |column: Column| {
            function.arguments().iter().any(|(field, _)| Column::named(field) == Some(column))
                || column == Column::Version && function == Function::GetVersioned
        };
        let is_read = |index: usize| match self.header.columns[index] {
            Some(column @ (Column::From | Column::To | Column::Amount | Column::Version)) => is_taken(column),
            Some(Column::Value) if function == Function::Delete => false,
            Some(column) => self.header.index_of(column) == Some(index),
            None => self.header.names[index].is_empty(),
        };
        // A field cannot cast more doubt on an operation of unknown outcome, and a failed read changed nothing.
        let is_irrelevant = |name: &str| {
            *outcome == Outcome::Unknown && (function.is_read() || !fields::qualifies_write(name))
        };
        let indices = (0..self.header.columns.len()).filter(|index| !is_read(*index));
        let cells = indices.filter_map(|index| Some((&*self.header.names[index], cell(&self.cells, index)?)));
        let operation = [Column::Op, Column::Key].map(|column| self.get(column).unwrap_or_default());
        for (name, text) in cells.chain(self.others.iter().map(|(name, text)| (&**name, &**text))) {
            // A second column that only repeats the output or the value is harmless.
            let is_copy = |column| self.get(column) == Some(text) && Column::named(name) == Some(column);
            if !(is_irrelevant(name)
                || is_copy(Column::Output)
                || is_copy(Column::Value) && function != Function::Delete)
            {
                unread.check(self.line, operation, name, text)?;
            }
        }
        let has_only_value =
            self.get(Column::Output).is_none() && self.get(Column::Value).is_some_and(|it| !is_blank(it));
        if Self::is_lookup(function)
            && self.found_in == Column::Output
            && has_only_value
            && *outcome == Outcome::Answered
        {
            let [value, output] =
                [Column::Value, Column::Output].map(|column| brief(self.header.name(column)));
            let reason = format!(
                "this `{}` has a `{value}` and no `{output}`, where other rows have what they found; write that into one column, \
                 and leave the other empty for reads",
                function.name()
            );
            return Err(HistoryError::NoOperation { line: self.line, reason });
        }
        Ok(())
    }

    /// Passes on the cells that may name the object: those that no operation reads, and those of declared keys.
    pub(super) fn pass_unread(&self, function: Function, columns: &mut Columns) {
        columns.begin_row();
        let is_of_lock = matches!(function, Function::Acquire | Function::Release);
        for (index, (column, name)) in self.header.columns.iter().zip(&self.header.names).enumerate() {
            let Some(text) = self.cells.get(index).and_then(Option::as_deref) else { continue };
            let is_unread = match column.filter(|column| self.header.index_of(*column) == Some(index)) {
                Some(Column::Key) => continue,
                Some(Column::Owner) => !is_of_lock,
                Some(Column::Value) => is_of_lock && self.header.index_of(Column::Output).is_some(),
                read => read.is_none(),
            };
            if name.is_empty() && is_unread {
                columns.cell(&format!("column-{}", index + 1), text);
            } else if is_unread || columns.declared.is_key(name) {
                columns.cell(name, text);
            }
        }
        self.others.iter().for_each(|(name, text)| columns.cell(name, text));
    }

    pub(super) fn operation(
        &self,
        function: Function,
        outcome: Outcome,
        times: &mut Times,
        clients: &mut Clients,
    ) -> Result<Operation, HistoryError> {
        let line = self.line;
        let who = self.get(Column::Client).unwrap_or_default();
        let client = match value(who) {
            Value::Number(number) => Edn::Scalar(number.into()),
            Value::Text(name) => Edn::Keyword(name.to_string()),
        };
        let end = self.end(&outcome);
        let client = if end.is_some() { clients.of(&client) } else { clients.of_unanswered(&client) };
        let op = Op::new(function, self.arguments(function, who)?);
        let op = op.expect("all arguments are there, of the right kinds");
        let start = self.get(Column::Start).unwrap_or_default();
        let operation = Operation::called(client, times.read(line, start)?, op);
        let operation = Operation { key: self.get(Column::Key).map(value), ..operation };
        Ok(match end {
            Some(end) => {
                let output = match outcome {
                    Outcome::AnsweredWith(output) => output,
                    _ => self.output(function),
                };
                operation.returned(times.read(line, end)?, output)
            }
            None => operation,
        })
    }

    /// Reads each argument from its column, or else from a fallback. `who` is the client, which is a lock's default owner.
    fn arguments(&self, function: Function, who: &str) -> Result<Arguments, HistoryError> {
        let mut arguments: Arguments = [None, None, None];
        for (argument, &(field, kind)) in arguments.iter_mut().zip(function.arguments()) {
            let column = Column::named(field).expect("every argument has a column");
            let read = |text: &str| if kind == Kind::Scalar { self.parse_value(text) } else { value(text) };
            let given = self.get(column).map(read).or_else(|| match function {
                function if function.counts() => self.get(Column::Value).map(value).or(Some(1.into())),
                Function::Acquire | Function::Release => Some(value(who)),
                // Some tables have one column for the expected value, and one for the value that any operation writes.
                Function::Cas if self.get(Column::From).is_some() => self.get(Column::Value).map(read),
                Function::Cas => {
                    let [from, to] = pair(self.get(Column::Value)?)?;
                    Some(self.parse_value(if field == "to" { &to } else { &from }))
                }
                _ => None,
            });
            let given = given.ok_or_else(|| self.lacks_argument(function, column, field))?;
            if !kind.admits(&given) {
                return Err(HistoryError::WrongType {
                    line: self.line,
                    function: function.name(),
                    field,
                    expected: kind.name(),
                    found: brief(&given),
                });
            }
            *argument = Some(given);
        }
        Ok(arguments)
    }

    fn lacks_argument(&self, function: Function, column: Column, field: &str) -> HistoryError {
        let name = function.name();
        let reason = match self.get(Column::Value).filter(|_| function == Function::Cas) {
            Some(found) => format!(
                "`{name}` has the value `{}`, and a swap has two: write them into the columns `from` and `to`, or as `1 -> 2`",
                brief(found)
            ),
            None if self.header.index_of(column).is_some() => format!(
                "`{name}` needs a value in the column `{field}`; an empty text is written \"\", and a text such as null in \
                 quotes, too"
            ),
            None => format!("`{name}` needs a value in the column `{field}`"),
        };
        HistoryError::NoOperation { line: self.line, reason }
    }

    /// Returns when it was answered, if it was.
    pub(super) fn end(&self, outcome: &Outcome) -> Option<&str> {
        self.get(Column::End).filter(|_| *outcome != Outcome::Unknown)
    }

    /// Returns the response of an answered row.
    fn output(&self, function: Function) -> Output {
        let has_column = self.header.index_of(Column::Output).is_some();
        let takes_value = function.arguments().iter().any(|(field, _)| *field == "value")
            || function.counts()
            || function == Function::Cas && self.get(Column::To).is_none();
        // Choose the column with the response. The value column serves only if there is no output column, and no argument occupies it.
        let answer = match () {
            () if Self::is_lookup(function) => self.found_in,
            () if has_column || takes_value || function == Function::Delete => Column::Output,
            () => Column::Value,
        };
        // A swap succeeded if its row says only that it went well, and so did a call on a lock.
        let succeeded = |cell| http::number(cell).is_some_and(|code| (200..=299).contains(&code));
        let has_success_status = || {
            let word = self.get(Column::Ok).or(self.get(Column::Status));
            word.or(self.get(Column::Code).filter(|cell| succeeded(cell))).is_some()
        };
        let returns_bool = matches!(
            function,
            Function::Cas
                | Function::Acquire
                | Function::Release
                | Function::CasIfVersion
                | Function::PutIfVersion
        );
        let went_well = || (returns_bool && has_success_status()).then_some("true");
        let answer = self.get(answer).or_else(went_well);
        if function == Function::GetVersioned
            && let Some(found) = answer
        {
            return Output::Array(
                [Some(found), self.get(Column::Version)].into_iter().flatten().map(value).collect(),
            );
        }
        // The number of a lock is its fence, and that of an addition may be the sum.
        let has_number = matches!(function, Function::Acquire | Function::Add);
        let as_bool = |answer: &str| {
            let returns_bool = function.admits(&Output::Bool(true)).is_ok();
            let is_done = (function == Function::PutIfVersion && is_acknowledgement(answer)).then_some(true);
            yes_or_no(answer)
                .or(is_done)
                .filter(|_| returns_bool && !(has_number && value(answer) != answer.into()))
        };
        let list = |answer: &str| {
            let is_list = function == Function::Read && self.values == Values::Listed;
            serde_json::from_str::<Json>(answer).ok().filter(|json| is_list && matches!(json, Json::Array(_)))
        };
        match answer {
            None => Output::Null,
            Some(answer) => match (as_bool(answer), list(answer)) {
                (Some(flag), _) => Output::Bool(flag),
                (_, Some(list)) => Output::from(list),
                _ if function.finds_values() => Output::Value(self.parse_value(answer)),
                _ => Output::Value(value(answer)),
            },
        }
    }
}

/// Parses a number if possible, and a string otherwise.
fn value(text: &str) -> Value {
    text.parse::<i64>().map_or_else(|_| text.into(), Value::Number)
}

/// Parses the words for true and false that databases and spreadsheets use.
fn yes_or_no(answer: &str) -> Option<bool> {
    match answer.trim().to_lowercase().as_str() {
        "1" | "true" | "yes" | "t" | "y" => Some(true),
        "0" | "false" | "no" | "f" | "n" => Some(false),
        _ => None,
    }
}

/// Both values of a swap in one cell: `[1,2]`, `[1 2]`, `1 -> 2`, `1,2`.
fn pair(cell: &str) -> Option<[String; 2]> {
    let cell = cell.trim();
    if let Ok(Json::Array(pair)) = serde_json::from_str(cell) {
        let pair = pair.iter().map(Value::characters).collect::<Vec<_>>();
        return pair.try_into().ok();
    }
    let within = |open, close| cell.strip_prefix(open).and_then(|cell| cell.strip_suffix(close));
    let bare = within('[', ']').or_else(|| within('(', ')')).unwrap_or(cell);
    let is_arrow = |separator: &&str| ["->", "=>", "→"].contains(separator);
    let separators = ["->", "=>", "→", ",", " "];
    let separator = separators.into_iter().find(|separator| bare.trim().contains(separator))?;
    let parts = bare.trim().split(separator).map(str::trim).filter(|part| !part.is_empty());
    let parts = parts.map(|part| part.trim_matches(['"', '\'']).to_owned()).collect::<Vec<_>>();
    // A text may have blanks and commas.
    let is_pair =
        is_arrow(&separator) || bare != cell || parts.iter().all(|part| part.parse::<i64>().is_ok());
    parts.try_into().ok().filter(|_| is_pair)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_swap_may_stand_in_one_cell() {
        let both = Some(["1".into(), "2".into()]);
        for cell in ["[1,2]", "[1, 2]", "[1 2]", "1 -> 2", "1->2", "1=>2", "(1, 2)", "1,2", "1 2"] {
            assert_eq!(pair(cell), both, "{cell}");
        }
        assert_eq!(pair(r#"["a b","c"]"#), Some(["a b".into(), "c".into()]));
        assert_eq!(pair("'a' -> 'b'"), Some(["a".into(), "b".into()]));
        for cell in ["1", "[1,2,3]", "1 2 3", "", "ab", "a b", "a, b"] {
            assert_eq!(pair(cell), None, "{cell}");
        }
    }
}
