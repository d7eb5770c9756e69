//! Converts a table row to an operation: its request and response.
//!
//! The table is a recorded history, such as a CSV file. Messages call a compare-and-set a swap.
use super::{
    answers::NO_VALUE,
    columns::{Column, Header},
    csv::is_null,
    edn::Edn,
    fields::{self, Unread, is_acknowledgement, is_blank, yes_or_no},
    http::Outcome,
    json::Json,
    keys::Columns,
    legend::{Legend, flag},
    recorder::Clients,
    sheet::Record,
    times::Times,
    truncate::brief,
};
use crate::{
    HistoryError, Op, Operation, Output, Value,
    function::{Arguments, Function, Kind},
};

pub(super) struct Row<'a> {
    pub(super) line: usize,
    pub(super) header: &'a Header,
    pub(super) legend: &'a Legend,
    pub(super) record: &'a mut Record,
    pub(super) function: Function,
    pub(super) values: Values,
    /// The column with the results of reads.
    pub(super) found_in: Column,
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

impl<'a> Row<'a> {
    /// Returns the rows of a table, if each names a known operation and has the cells that all operations
    /// need.
    pub(super) fn all(
        header: &'a Header,
        legend: &'a Legend,
        records: &'a mut [Record],
    ) -> Result<Vec<Self>, HistoryError> {
        let mut rows = Vec::with_capacity(records.len());
        for record in records {
            rows.push(Self::new(header, legend, record)?);
        }
        Ok(rows)
    }

    fn new(header: &'a Header, legend: &'a Legend, record: &'a mut Record) -> Result<Self, HistoryError> {
        let mut row = Row {
            line: record.line,
            header,
            legend,
            record,
            function: Function::Read,
            values: Values::Whole,
            found_in: Column::Output,
        };
        row.check_complete()?;
        row.function = Function::named(row.known_name()).ok_or_else(|| row.unknown_function())?;

        // An HTTP log has the same method for a write with a condition as for one without.
        let has_condition = header.declared.contains(&Column::From)
            && row.get(Column::From).is_some_and(|cell| !is_null(cell));
        if has_condition && matches!(row.function, Function::Put | Function::Write) {
            row.function = Function::Cas;
        }
        Ok(row)
    }

    /// Returns the cell of a column, or `None` if it is empty.
    pub(super) fn get(&self, column: Column) -> Option<&str> {
        self.record.get(self.header.index_of(column)?)
    }

    pub(super) fn set(&mut self, column: Column, text: Option<&str>) {
        if let Some(index) = self.header.index_of(column) {
            self.record.set(index, text, false);
        }
    }

    pub(super) fn is_quoted(&self, column: Column) -> bool {
        self.header.index_of(column).is_some_and(|index| self.record.is_quoted(index))
    }

    /// Returns a cell with its type. Quotes make a string in JSON, but not in CSV, where programs may quote
    /// every cell.
    fn value(&self, column: Column) -> Option<Value> {
        let is_string = self.header.line.is_none() && self.is_quoted(column);
        self.get(column).map(|text| if is_string { text.into() } else { Value::parse(text) })
    }

    /// Returns a cell as a value that is stored.
    fn stored(&self, column: Column) -> Option<Value> {
        match self.function {
            _ if self.values == Values::Texts => self.get(column).map(Value::from),
            // Priorities are compared as numbers.
            Function::Insert | Function::DeleteMin => self.get(column).map(Value::parse),
            _ => self.value(column),
        }
    }

    /// Returns the name of the operation, as the legend translates it.
    pub(super) fn known_name(&self) -> &str {
        self.get(Column::Op).and_then(|name| self.legend.function(name)).unwrap_or_default()
    }

    fn unknown_function(&self) -> HistoryError {
        let line = self.line;
        let function = brief(self.known_name());
        if !function.contains(' ') || self.header.has(Column::Key) {
            return HistoryError::UnknownFunction { line, function };
        }

        let column = self.header.name(Column::Op);
        let words = [(0, "op"), (1, "key"), (2, "value")]
            .map(|(index, role)| flag("column", &format!("{column}.{index}"), role));
        let reason = format!(
            "unknown operation `{function}`; if the cell also has arguments, give its words their roles, as in {}; otherwise pass {}",
            words.join(" "),
            flag("operation", &function, "OPERATION")
        );
        HistoryError::NeedsOption { line, reason }
    }

    fn check_complete(&self) -> Result<(), HistoryError> {
        let needed =
            [Column::Client, Column::Op, Column::Start].into_iter().skip(usize::from(self.legend.no_clients));
        let lacks = needed.filter(|column| self.get(*column).is_none());
        let lacks =
            lacks.map(|column| format!("no `{}`", brief(self.header.name(column)))).collect::<Vec<_>>();
        if lacks.is_empty() {
            return Ok(());
        }
        let reason = format!("this row has {}; complete it", lacks.join(" and "));
        Err(HistoryError::NoOperation { line: self.line, reason })
    }

    /// Returns whether an operation is given one value.
    pub(super) fn takes_value(function: Function) -> bool {
        function.arguments().iter().any(|(field, _)| *field == "value")
    }

    /// Returns whether an operation finds a value, and is given none.
    pub(super) fn is_lookup(function: Function) -> bool {
        function.arguments().is_empty() && function != Function::Delete
    }

    /// Refuses a row with an unread cell that may change the verdict.
    pub(super) fn check_unread(&self, outcome: &Outcome, unread: &mut Unread) -> Result<(), HistoryError> {
        let function = self.function;
        let is_taken = |column: Column| {
            function.arguments().iter().any(|(field, _)| Column::named(field) == Some(column))
                || column == Column::To && Self::takes_value(function) && self.get(Column::Value).is_none()
                || column == Column::Version && function == Function::GetVersioned
        };
        let is_read = |index: usize| match self.header.columns[index] {
            Some(column @ (Column::From | Column::To | Column::Amount | Column::Version)) => is_taken(column),
            Some(Column::Value) if function == Function::Delete => self.legend.ignore_write_results,
            _ => true,
        };

        // A field cannot cast more doubt on an operation of unknown outcome, and a failed read changed
        // nothing.
        let is_irrelevant = |name: &str| {
            *outcome == Outcome::Unknown && (function.is_read() || !fields::qualifies_write(name))
        };

        let indices = (0..self.header.columns.len()).filter(|index| !is_read(*index));
        let cells = indices.filter_map(|index| Some((&*self.header.names[index], self.record.get(index)?)));
        let operation = [Column::Op, Column::Key].map(|column| self.get(column).unwrap_or_default());
        for (name, text) in cells.chain(self.record.others.iter().map(|(name, text)| (&**name, text.trim())))
        {
            // A second column that only repeats the output or the value is harmless.
            let is_copy = |column| self.get(column) == Some(text) && Column::named(name) == Some(column);
            if !(is_irrelevant(name)
                || is_copy(Column::Output)
                || is_copy(Column::Value) && function != Function::Delete)
            {
                unread.check(self.line, operation, name, text)?;
            }
        }

        self.refuse_two_results(outcome)
    }

    /// Refuses a read whose value and output differ, unless the user has said which of them is its result.
    fn refuse_two_results(&self, outcome: &Outcome) -> Result<(), HistoryError> {
        let function = self.function;
        let has_other_value = self
            .get(Column::Value)
            .is_some_and(|value| !is_blank(value) && self.get(Column::Output) != Some(value));
        let is_guessed = self.found_in == Column::Output && !self.header.declared.contains(&Column::Output);
        if Self::is_lookup(function) && is_guessed && has_other_value && *outcome == Outcome::Answered {
            let [value, output] =
                [Column::Value, Column::Output].map(|column| brief(self.header.name(column)));
            let [result, status, ignore] =
                ["output", "status", "ignore"].map(|role| flag("column", &output, role));
            let reason = format!(
                "`{value}` and `{output}` of this `{}` differ; pass {result} if reads have their results in `{output}`, and otherwise \
                 {status} or {ignore}",
                function.name()
            );
            return Err(HistoryError::NeedsOption { line: self.line, reason });
        }
        Ok(())
    }

    /// Passes on the cells that may name the object: those that no operation reads, and those of declared
    /// keys.
    pub(super) fn pass_unread(&self, columns: &mut Columns) {
        columns.begin_row();
        let is_of_lock = matches!(self.function, Function::Acquire | Function::Release);

        for (index, (column, name)) in self.header.columns.iter().zip(&self.header.names).enumerate() {
            let Some(text) = self.record.get(index) else { continue };
            let is_unread = match column {
                Some(Column::Key) => continue,
                // Only lock operations read the owner. They do not read the value if there is an output
                // column.
                Some(Column::Owner) => !is_of_lock,
                Some(Column::Value) => is_of_lock && self.header.index_of(Column::Output).is_some(),
                read => read.is_none(),
            };
            if is_unread || columns.declared.is_key(name) {
                columns.cell(name, text);
            }
        }

        for (name, text) in &self.record.others {
            if !is_null(text) || columns.declared.is_key(name) {
                columns.cell(name, text);
            }
        }
    }

    pub(super) fn operation(
        &self,
        outcome: Outcome,
        times: &mut Times,
        clients: &mut Clients,
    ) -> Result<Operation, HistoryError> {
        let line = self.line;
        let who = self.get(Column::Client).unwrap_or("?");
        let client = match Value::parse(who) {
            Value::Number(number) => Edn::Scalar(number.into()),
            Value::Text(name) => Edn::Keyword(name.to_string()),
        };
        let end = self.end(&outcome);
        // An unanswered operation stays open forever, so its client cannot be used again. If the table has no
        // clients, each operation gets its own.
        let client = if end.is_some() && !self.legend.no_clients {
            clients.of(&client)
        } else {
            clients.of_unanswered(&client)
        };

        let op = Op::new(self.function, self.arguments(who)?);
        let op = op.expect("all arguments are there, of the right kinds");
        let start = self.get(Column::Start).unwrap_or_default();
        let operation = Operation::called(client, times.read(line, start)?, op);
        let operation = Operation { key: self.value(Column::Key), ..operation };

        Ok(match end {
            Some(end) => {
                let output = match outcome {
                    Outcome::AnsweredWith(output) => output,
                    _ => self.output(),
                };
                operation.returned(times.read(line, end)?, output)
            }
            None => operation,
        })
    }

    /// Reads each argument from its column, or else from a fallback. `who` is the client, which is a lock's
    /// default owner.
    fn arguments(&self, who: &str) -> Result<Arguments, HistoryError> {
        let function = self.function;
        let mut arguments: Arguments = [None, None, None];
        for (argument, &(field, kind)) in arguments.iter_mut().zip(function.arguments()) {
            let column = Column::named(field).expect("every argument has a column");
            let read = |column| {
                if kind == Kind::Scalar { self.stored(column) } else { self.get(column).map(number) }
            };
            let given = read(column).or_else(|| match function {
                function if function.counts() => read(Column::Value).or(Some(1.into())),
                Function::Acquire | Function::Release => Some(Value::parse(who)),
                Function::Cas => self.swapped(column),
                // The user has declared the only column of values to hold results, too.
                _ if column == Column::Value
                    && Column::named(self.header.name(Column::Output)) == Some(column) =>
                {
                    read(Column::Output)
                }
                // Some tables have one column for the value that any operation writes.
                _ if column == Column::Value => {
                    let is_empty_declared = || self.legend.is_absent("").is_some();
                    read(Column::To).or_else(|| is_empty_declared().then(|| "".into()))
                }
                _ => None,
            });

            let given = given.ok_or_else(|| self.lacks_argument(column, field))?;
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

    /// Returns the expected or the new value of a swap, whose own cell is empty.
    fn swapped(&self, column: Column) -> Option<Value> {
        if self.header.has(Column::From) || Function::expects_no_value(self.known_name()) {
            return if column == Column::From { Some(NO_VALUE.into()) } else { self.stored(Column::Value) };
        }
        if self.get(Column::To).is_some() && self.header.declared.contains(&Column::Value) {
            return self.stored(Column::Value);
        }

        let [from, to] = pair(self.get(Column::Value)?)?;
        let value = if column == Column::From { from } else { to };
        Some(if self.values == Values::Texts {
            value.characters().into()
        } else if self.header.line.is_some() {
            // The cells of CSV have no types.
            Value::parse(&value.characters())
        } else {
            value
        })
    }

    fn lacks_argument(&self, column: Column, field: &str) -> HistoryError {
        let name = self.get(Column::Op).unwrap_or_default();
        // Propose the first few unread columns for the missing argument.
        let mut flags: Vec<String> =
            self.record.others.iter().take(8).map(|(other, _)| flag("column", other, field)).collect();
        // A compare-and-set has two arguments, so an unread column may also be its new value.
        if self.function == Function::Cas && !self.header.has(Column::To) {
            let role = if self.header.has(Column::Value) && column != Column::To { "to" } else { "value" };
            flags.extend(self.record.others.iter().take(8).map(|(other, _)| flag("column", other, role)));
        }
        if flags.is_empty() {
            flags.push(flag("column", "NAME", field));
        }

        let mut reason = format!(
            "this `{}` has no `{field}`; if another column has it, pass {}; if it is another operation, pass {}",
            brief(name),
            flags.join(" or "),
            flag("operation", name, if self.function == Function::Remove { "delete" } else { "OPERATION" })
        );
        // The column exists and its cell is empty, which the user may have meant.
        if column == Column::Value && self.header.has(column) {
            reason += "; if it writes the empty text, pass --value \"=literal\", and if it clears the key, --value \"=absent\"";
        }
        HistoryError::NeedsOption { line: self.line, reason }
    }

    /// Returns when it was answered, if it was.
    pub(super) fn end(&self, outcome: &Outcome) -> Option<&str> {
        if *outcome == Outcome::Unknown { None } else { self.get(Column::End) }
    }

    /// Returns the column with the response. The value column serves only if there is no output column, and
    /// no argument occupies it.
    fn response_column(&self) -> Column {
        let function = self.function;
        // A compare-and-set leaves the value column free only if `from` and `to` have both its arguments.
        let is_occupied = Self::takes_value(function)
            || function.counts()
            || function == Function::Cas
                && !(self.header.has(Column::From) && self.get(Column::To).is_some());
        if Self::is_lookup(function) {
            self.found_in
        } else if self.header.has(Column::Output) || is_occupied || function == Function::Delete {
            Column::Output
        } else {
            Column::Value
        }
    }

    pub(super) fn response(&self) -> Option<&str> {
        self.get(self.response_column())
    }

    /// Returns the response of an answered row.
    fn output(&self) -> Output {
        let function = self.function;
        // A swap succeeded if its row says only that it went well, and so did a call on a lock.
        let has_success_status = || {
            [Column::Ok, Column::Status, Column::Code, Column::Type]
                .into_iter()
                .any(|column| self.get(column).is_some())
                || self.header.has(Column::Error)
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
        let answer = self.response().or_else(went_well);
        let found = self.stored(self.response_column());

        if function == Function::GetVersioned && found.is_some() {
            return Output::Array(found.into_iter().chain(self.get(Column::Version).map(number)).collect());
        }
        let Some(answer) = answer else { return Output::Null };

        // The number of a lock is its fence, and that of an addition may be the sum.
        let is_number =
            matches!(function, Function::Acquire | Function::Add) && number(answer) != answer.into();
        if function.admits(&Output::Bool(true)).is_ok() && !is_number {
            if let Some(flag) = yes_or_no(answer) {
                return Output::Bool(flag);
            }
            if returns_bool && is_acknowledgement(answer) {
                return Output::Bool(true);
            }
        }

        if function == Function::Read
            && self.values == Values::Listed
            && let Ok(Json::Array(list)) = serde_json::from_str(answer)
        {
            if self.header.line.is_none() {
                return Output::Array(list);
            }
            // The cells that were added have no types in CSV, so the elements have none either.
            return Output::Array(list.iter().map(|element| Value::parse(&element.characters())).collect());
        }

        if function.finds_values() || matches!(function, Function::Put | Function::Write) {
            Output::from(found)
        } else {
            Output::Value(number(answer))
        }
    }
}

/// Parses an amount, a sum or a version, which is a number however it is spelled. Any other text stays a
/// text.
fn number(text: &str) -> Value {
    text.trim().trim_end_matches(".0").parse::<i64>().map_or_else(|_| text.into(), Value::Number)
}

/// Both values of a swap in one cell: `[1,2]`, `[1 2]`, `1 -> 2`, `1,2`.
fn pair(cell: &str) -> Option<[Value; 2]> {
    let cell = cell.trim();
    match serde_json::from_str::<[Json; 2]>(cell) {
        Ok([Json::Scalar(from), Json::Scalar(to)]) => return Some([from, to]),
        Ok([Json::Null, Json::Scalar(to)]) => return Some([NO_VALUE.into(), to]),
        _ => {}
    }

    let within = |open, close| cell.strip_prefix(open).and_then(|cell| cell.strip_suffix(close));
    let bare = within('[', ']').or_else(|| within('(', ')')).unwrap_or(cell);
    let is_arrow = |separator: &&str| ["->", "=>", "→"].contains(separator);
    let separators = ["->", "=>", "→", ",", " "];
    let separator = separators.into_iter().find(|separator| bare.trim().contains(separator))?;
    let parts = bare.trim().split(separator).map(str::trim).filter(|part| !part.is_empty());
    let parts = parts.map(|part| part.trim_matches(['"', '\'']).to_owned()).collect::<Vec<_>>();

    // A plain text may have blanks and commas too, so the cell is a pair only with an arrow, brackets or
    // numbers.
    let is_pair =
        is_arrow(&separator) || bare != cell || parts.iter().all(|part| part.parse::<i64>().is_ok());
    if !is_pair {
        return None;
    }
    parts.iter().map(|part| Value::parse(part)).collect::<Vec<_>>().try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_swap_may_stand_in_one_cell() {
        let both = Some([1.into(), 2.into()]);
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
