//! Builds a history from single operations.
//!
//! The builder interns values as symbols, and narrows down the data type with each operation. The
//! crate-private methods serve the file readers.
use std::sync::Arc;

use super::{Answer, Class, History, Packed, Start};
use crate::{
    DataType, HistoryError, Legend, Op, Operation, Output, Return, Value,
    data_type::DataTypes,
    format::{
        answers,
        keys::{Columns, KeyColumns},
        outcomes::{Ending, Evidence, Glossary},
        recorder::{Clients, name_of},
        times::Times,
        truncate::brief,
    },
    function::Function,
    hash::FastMap,
    sort,
    symbol::{Interner, Symbol},
};

/// Builds a [`History`] one operation at a time, in any order.
#[derive(Clone, Debug)]
pub struct HistoryBuilder {
    #[doc(hidden)]
    pub history: History,
    /// Each client's index in `history.clients`.
    numbers: FastMap<u64, u32>,
    /// The data type that the caller named, if any.
    pub(crate) chosen: Option<DataType>,
    /// The data types that support all operations so far.
    #[doc(hidden)]
    pub types: DataTypes,
    /// Like `types`, but with numbers that are written as texts read as numbers.
    types_of_numbers: DataTypes,
    /// Whether the responses come from a user's file, and may need interpreting.
    pub(super) is_from_file: bool,
    /// The default initial value of a register or key.
    pub(super) absent: Option<Value>,
    /// The file's name for the field with the responses, if writes may have more than null there.
    pub(super) answer_field: Option<String>,
    /// The user's meanings for status words, such as `ACK=ok`.
    pub(crate) glossary: Glossary,
    pub(crate) legend: Legend,
}

impl Default for HistoryBuilder {
    fn default() -> Self {
        HistoryBuilder {
            history: History::default(),
            numbers: FastMap::default(),
            chosen: None,
            types: DataTypes::ALL,
            types_of_numbers: DataTypes::ALL,
            is_from_file: false,
            absent: None,
            answer_field: None,
            glossary: Glossary::default(),
            legend: Legend::default(),
        }
    }
}

impl HistoryBuilder {
    /// Sets the data type, which is otherwise inferred from the operations.
    pub fn data_type(mut self, data_type: DataType) -> Self {
        self.chosen = Some(data_type);
        self
    }

    /// Sets the initial value of a register or key (default: none), of each account of a bank (default: 10),
    /// or of a counter (default: 0).
    pub fn initial(mut self, initial: Value) -> Self {
        self.history.initial = Some(initial);
        self
    }

    /// Creates a builder that starts with the operations of a history.
    #[doc(hidden)]
    pub fn of(history: &History) -> Self {
        HistoryBuilder { history: history.clone(), chosen: Some(history.data_type), ..Self::default() }
    }

    /// Adds an operation, and checks what can be checked of it alone.
    pub fn push(&mut self, operation: Operation) -> Result<(), HistoryError> {
        let line = self.history.len() + 1;
        self.push_at(line, operation)
    }

    /// Adds the operation of this line of a file.
    pub fn push_at(&mut self, line: usize, operation: Operation) -> Result<(), HistoryError> {
        self.push_of(line, operation, &Clients::default())
    }

    /// Like `push_at`, for a file that may have names for its clients.
    pub(crate) fn push_of(
        &mut self,
        line: usize,
        operation: Operation,
        clients: &Clients,
    ) -> Result<(), HistoryError> {
        let Operation { client, key, op, call, mut returned } = operation;
        let key = self.whole_key(key);
        let function = op.function();
        if function.needs_key() && key.is_none() {
            return Err(HistoryError::MissingField { line, function: function.name(), field: "key" });
        }

        // A write's response may be the old value. It is set aside here so that the checks below pass, and
        // interpreted in `finish`.
        let reported = match &mut returned {
            Some(end) => self.take_write_response(line, function, &mut end.output)?,
            None => None,
        };
        if let Some(Return { at, output }) = &returned {
            function.admits(output).map_err(|expected| HistoryError::WrongOutput {
                line,
                function: function.name(),
                expected,
                found: brief(output),
            })?;
            if *at < call {
                let returned = *at;
                let error = |client| HistoryError::ReturnBeforeCall { line, client, call, returned };
                return Err(HistoryError::of_client(clients.name(client), error));
            }
        }
        self.check_type(line, &op, returned.as_ref().map(|end| &end.output))?;

        let client = self.client(client);
        let interner = Arc::make_mut(&mut self.history.interner);
        let mut symbol = |value: Option<Value>| value.map_or(Symbol::NONE, |value| interner.symbol(&value));
        let key = symbol(key);
        let arguments = op.arguments().map(symbol);
        let (returned, answer) = match returned {
            None => (u64::MAX, Answer::Open),
            Some(Return { at, output }) => (at, pack(interner, &reported.unwrap_or(output))),
        };

        let class = Class { function, arguments, answer };
        self.history.operations.push(Packed { call, returned, client, key, line: line as u32, class });
        if let Some(columns) = self.columns() {
            columns.add_operation();
        }
        Ok(())
    }

    /// Makes room for this many operations, because a list that grows needs its memory twice.
    pub(crate) fn reserve(&mut self, count: usize) {
        self.history.operations.reserve_exact(count);
    }

    /// Marks the operations as coming from a user's file, where a response may spell a value differently from
    /// its write.
    pub(crate) fn of_file(mut self) -> Self {
        self.is_from_file = true;
        self
    }

    pub(crate) fn with_columns(mut self, declared: KeyColumns) -> Self {
        self.history.columns = Some(Box::new(Columns::new(declared)));
        self
    }

    /// Returns the unread columns, if the caller wants them.
    pub(crate) fn columns(&mut self) -> Option<&mut Columns> {
        self.history.columns.as_deref_mut()
    }

    pub(crate) fn declared(&self) -> Option<&KeyColumns> {
        self.history.columns.as_ref().map(|columns| &columns.declared)
    }

    /// Returns the key of the current row, with the columns that the user has declared as keys.
    pub(super) fn whole_key(&self, own: Option<Value>) -> Option<Value> {
        match &self.history.columns {
            Some(columns) => columns.key(own),
            None => own,
        }
    }

    /// Sets the value that is read from a register or a key to which nothing was written, in files that have
    /// no null for it.
    pub(crate) fn absent(mut self, absent: Value) -> Self {
        self.absent = Some(absent);
        self
    }

    pub(crate) fn has_initial(&self) -> bool {
        self.history.initial.is_some()
    }

    /// Removes the initial value that was given, and returns it.
    pub(crate) fn take_initial(mut self) -> (Self, Option<Value>) {
        let initial = self.history.initial.take();
        (self, initial)
    }

    /// Lets objects start with whatever explains the responses: a bank, or objects that are only read.
    #[doc(hidden)]
    pub fn open_start(mut self) -> Self {
        self.history.start = Start::Open;
        self.history.is_start_inferred = true;
        self
    }

    pub(crate) fn note_overlapped_drain(&mut self) {
        self.history.has_overlapped_drain = true;
    }

    /// Sets the initial balances of a bank.
    pub(crate) fn balances(mut self, balances: Vec<i64>) -> Self {
        self.history.start = Start::Balances(balances.into());
        self
    }

    /// Gives the clients their numbers, all different, and the names that the file has for them.
    pub(crate) fn name_clients(&mut self, clients: &Clients) {
        for client in &mut self.history.clients {
            *client = clients.number(*client);
        }
        Arc::make_mut(&mut self.history.names).clients = clients.names();
    }

    /// Records how the file spells its times.
    pub(crate) fn name_times(&mut self, times: Times) {
        let names = Arc::make_mut(&mut self.history.names);
        names.ticks = Some(times.ticks());
        names.times = times.written;
    }

    /// Adds a remark on an interpretation, unless it is a duplicate.
    pub(crate) fn remark(&mut self, remark: String) {
        if !self.history.remarks.contains(&remark) {
            Arc::make_mut(&mut self.history.remarks).push(remark);
        }
    }

    /// Adds an operation of the file to the tally. A reader must do this for all operations, or for none.
    pub(crate) fn count(&mut self, line: usize, ending: Ending, evidence: Evidence<'_>) {
        Arc::make_mut(&mut self.history.tally).add(line, ending, evidence);
    }

    /// Counts a line of the file that is not an operation.
    pub(crate) fn leave_out(&mut self) {
        self.history.left_out += 1;
    }

    /// Splits the single client of a file that records no clients. If its operations overlap, each operation
    /// gets a client of its own.
    pub(crate) fn part_clients(&mut self) {
        if self.check_clients().is_err() {
            for (client, operation) in (0..).zip(&mut self.history.operations) {
                operation.client = client;
            }
            self.history.clients = (0..self.history.len() as u64).collect();
            Arc::make_mut(&mut self.history.names).clients.clear();
        }
    }

    /// Turns the responses of increments into bare acknowledgements.
    pub(crate) fn forget_sums(&mut self) {
        for operation in &mut self.history.operations {
            if operation.class.function.counts() && !operation.is_open() {
                operation.class.answer = Answer::Value(Symbol::NONE);
            }
        }
    }

    /// Sets the names of the accounts, in the order of their numbers.
    pub(crate) fn name_accounts(mut self, accounts: Vec<String>) -> Self {
        Arc::make_mut(&mut self.history.names).accounts = accounts;
        self
    }

    /// Puts the operations into the order of their calls.
    pub(crate) fn sort_by_call(&mut self) {
        if let Some(columns) = &mut self.history.columns {
            columns.sort_by(self.history.operations.iter().map(|operation| operation.call));
        }
        sort::by_number(&mut self.history.operations, |operation| operation.call);
    }

    /// Returns the history, if every client had one operation at a time and all operations are of one type.
    pub fn finish(mut self) -> Result<History, HistoryError> {
        let has_ties = self.check_clients();
        self.history.has_ties = has_ties.map_err(|error| error.dated(&self.history.names.times))?;

        // Writes that answer with the old value become `get-and-set`.
        self.interpret_writes()?;
        self.history.data_type = match self.chosen {
            Some(chosen) => chosen,
            None => self.guess()?,
        };

        if self.history.data_type.is_register() {
            self.interpret_initial();
            self.history.initial = self.history.initial.or_else(|| self.absent.clone());
        }
        self.check_initial()?;
        self.interpret_answers()?;

        match self.history.data_type {
            DataType::Bank => {
                self.history.accounts = self.count_accounts()?;
                // Use the initial balances that were given. If the start is open, infer them from the first
                // reads.
                self.take_balances()?;
                self.find_balances();
            }
            DataType::Set => self.read_sets(),
            DataType::Counter => self.convert_adds_to_increments(),
            _ => {}
        }

        self.history.operations.shrink_to_fit();
        Ok(self.history)
    }

    /// Narrows the possible data types by one operation. Fails if the operation does not fit the chosen type,
    /// or no type is left.
    fn check_type(&mut self, line: usize, op: &Op, output: Option<&Output>) -> Result<(), HistoryError> {
        // A file may quote its numbers, so the types that fit under that reading are tracked as well.
        let types = op.types(output);
        let numbers = if self.is_from_file { output.and_then(answers::as_numbers) } else { None };
        let types_of_numbers = numbers.map_or(types, |numbers| op.types(Some(&numbers)));
        let operation = || match output {
            Some(output) => brief(format_args!("`{op}` → {output}")),
            None => brief(format_args!("`{op}`")),
        };
        let is_possible = |chosen: &DataType| types.contains(*chosen) || types_of_numbers.contains(*chosen);
        if let Some(data_type) = self.chosen.filter(|chosen| !is_possible(chosen)) {
            return Err(HistoryError::NotOfType { line, operation: operation(), data_type });
        }

        self.types = self.types.intersection(types);
        self.types_of_numbers = self.types_of_numbers.intersection(types_of_numbers);
        // If no type fits the texts as they are, read them as numbers.
        if self.types.is_empty() {
            self.types = self.types_of_numbers;
        }
        if !self.types.is_empty() || self.chosen.is_some() {
            return Ok(());
        }

        // No type is left. Find an earlier operation that shares no type with this one, for the error.
        let clashes = |number: &usize| {
            let other = self.history.operation(*number);
            let output = other.returned.map(|end| end.output);
            types.intersection(other.op.types(output.as_ref())).is_empty()
        };
        let other = (0..self.history.len()).find(clashes).unwrap_or(0);
        Err(HistoryError::MixedTypes { line, operation: operation(), other: self.history.line(other) })
    }

    /// Infers the data type: the narrowest that supports all operations. Fails if the choice could change the
    /// verdict.
    fn guess(&self) -> Result<DataType, HistoryError> {
        use DataType::*;
        let candidates = self.types.iter().collect::<Vec<_>>();
        let is_keyed = || self.history.operations.iter().any(|operation| operation.key != Symbol::NONE);
        match candidates[..] {
            [KeyValue, AppendLog] => Ok(if is_keyed() { KeyValue } else { AppendLog }),
            [Set, AppendLog] => Ok(AppendLog),
            [KeyValue, Counter] => Ok(Counter),
            // If there are only reads, all types give the same verdict.
            [first, ..] if self.history.start == Start::Open => Ok(first),
            [Register, CasRegister, KeyValue, Counter] | [Set, Bank, AppendLog] => {
                let names: Vec<&str> = candidates.iter().map(|candidate| candidate.name()).collect();
                Err(HistoryError::Ambiguous { candidates: names.join(", ") })
            }
            [first, ..] => Ok(first),
            [] => {
                let store = DataType::OF_STORES.into_iter().find(|store| self.types.contains(*store));
                Ok(store.expect("operations of no type were refused one by one"))
            }
        }
    }

    fn check_initial(&self) -> Result<(), HistoryError> {
        use DataType::*;
        let data_type = self.history.data_type;
        let initial = self.history.initial.as_ref();
        let expected = match (data_type, initial) {
            // A map of accounts, which are counted first.
            (Bank, Some(Value::Text(text))) if text.starts_with('{') => return Ok(()),
            (_, None)
            | (Register | CasRegister | KeyValue | VersionedKeyValue, _)
            | (Bank, Some(Value::Number(0..)))
            | (Counter, Some(Value::Number(_))) => {
                return Ok(());
            }
            (Counter, _) => "a whole number",
            (Bank, _) => "a natural number, or a map such as \"{0 100, 1 0}\"",
            _ => "none",
        };
        Err(HistoryError::Initial { data_type, initial: initial.expect("one was given").clone(), expected })
    }

    /// Converts a counter's additions to increments.
    fn convert_adds_to_increments(&mut self) {
        for operation in &mut self.history.operations {
            if operation.class.function == Function::Add {
                operation.class.function = Function::Inc;
            }
        }
    }

    fn client(&mut self, id: u64) -> u32 {
        *self.numbers.entry(id).or_insert_with(|| {
            self.history.clients.push(id);
            self.history.clients.len() as u32 - 1
        })
    }

    /// Checks that each client has one operation at a time. Returns whether some client called at the very
    /// time of its last response.
    fn check_clients(&self) -> Result<bool, HistoryError> {
        let operations = &self.history.operations;
        let mut in_time = (0..operations.len() as u32).collect::<Vec<_>>();
        let moment = |&number: &u32| {
            let operation = &operations[number as usize];
            (operation.call, operation.returned, operation.is_open(), number)
        };
        if !in_time.is_sorted_by_key(moment) {
            in_time.sort_unstable_by_key(moment);
        }

        let mut latest: Vec<Option<&Packed>> = vec![None; self.history.clients.len()];
        let mut has_ties = false;
        for number in in_time {
            let next = &operations[number as usize];
            if let Some(last) = latest[next.client as usize].replace(next) {
                self.check_no_overlap(last, next)?;
                has_ties |= last.returned == next.call;
            }
        }
        Ok(has_ties)
    }

    fn check_no_overlap(&self, last: &Packed, next: &Packed) -> Result<(), HistoryError> {
        let line = next.line as usize;
        let other = last.line as usize;
        let client = || name_of(self.history.clients[next.client as usize], &self.history.names.clients);
        if last.is_open() {
            let error = |client| HistoryError::CallAfterGivingUp { line, client, call: next.call, other };
            return Err(HistoryError::of_client(client(), error));
        }
        if last.returned > next.call {
            let until = last.returned;
            let error = |client| HistoryError::Overlap { line, client, call: next.call, other, until };
            return Err(HistoryError::of_client(client(), error));
        }
        Ok(())
    }
}

fn pack(interner: &mut Interner, output: &Output) -> Answer {
    match output {
        Output::Null => Answer::Value(Symbol::NONE),
        Output::Bool(answer) => Answer::Bool(*answer),
        Output::Value(value) => Answer::Value(interner.symbol(value)),
        Output::Array(values) => Answer::Array(interner.array(values)),
    }
}
