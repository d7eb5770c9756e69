//! A history of transactions, validated for everything that the analysis relies on.
use super::{Held, Name, Operation, Status, Transaction, TransactionError, access::Store};
#[cfg(feature = "read")]
use super::{edn, jsonl};
use crate::{
    Value,
    format::{
        keys::{Columns, KeyColumns},
        recorder::name_of,
        truncate::brief,
    },
    hash::FastMap,
};

/// Transactions, by their numbers: the order in which they were given, from 0.
///
/// 1. A transaction returns after its call, and has a return if its outcome is known.
/// 2. A client has one transaction at a time, and none after one of unknown outcome.
/// 3. No value is appended to a key twice; a register may be written with the same value again.
/// 4. A committed transaction says what it read.
#[derive(Clone, Debug, Default)]
pub struct TransactionHistory {
    transactions: Vec<Transaction>,
    lines: Vec<u32>,
    store: Store,
    /// The initial value of the registers, if any.
    initial: Option<Value>,
    /// The file's names of the clients that have no number there.
    names: FastMap<u64, String>,
    /// Whether the file has only completions. All times are then 0.
    pub(super) lacks_calls: bool,
    /// Whether a completion does not name its process, and so has a client of its own.
    pub(super) lacks_clients: bool,
}

/// The maximum number of transactions or operations of a history. Their numbers must fit 32 bits, with room
/// for flags.
const MAX_COUNT: usize = 1 << 30;

impl TransactionHistory {
    /// Creates a history of these transactions, in any order.
    ///
    /// # Errors
    /// Fails with the first broken rule of [`TransactionHistory`], and its line.
    pub fn new(transactions: impl IntoIterator<Item = Transaction>) -> Result<Self, TransactionError> {
        Self::with_lines(transactions.into_iter().zip(1..), Store::Lists, &FastMap::default())
    }

    /// Creates a history of transactions on registers: each append overwrites what was there, and a read
    /// finds one value, or none.
    ///
    /// # Errors
    /// Fails with the first broken rule of [`TransactionHistory`], and its line.
    pub fn of_registers(
        transactions: impl IntoIterator<Item = Transaction>,
    ) -> Result<Self, TransactionError> {
        Self::with_lines(transactions.into_iter().zip(1..), Store::Registers, &FastMap::default())
    }

    /// Sets the initial value of the registers (default: none).
    #[must_use]
    pub fn starting_with(self, initial: impl Into<Value>) -> Self {
        TransactionHistory { initial: Some(initial.into()), ..self }
    }

    #[doc(hidden)]
    pub fn initial(&self) -> Option<&Value> {
        self.initial.as_ref()
    }

    /// Returns whether its keys are registers, and not lists.
    pub fn has_registers(&self) -> bool {
        self.store == Store::Registers
    }

    /// Returns whether the history says when its transactions began, and so shows real time.
    pub fn has_calls(&self) -> bool {
        !self.lacks_calls
    }

    /// Returns whether the history says who called each transaction, and so shows sessions.
    pub fn has_clients(&self) -> bool {
        !self.lacks_clients
    }

    /// Returns a client's name in the file, or else its number.
    pub fn client_name(&self, client: u64) -> String {
        name_of(client, &self.names)
    }

    /// Returns whether a text looks like a history of transactions and not of single operations.
    #[cfg(feature = "read")]
    pub fn is_recognised(text: &str) -> bool {
        let text = text.trim_start_matches('\u{feff}');
        jsonl::is_recognised(text) || edn::is_recognised(text)
    }

    /// Reads JSON lines, or a Jepsen history, of transactions on lists or on registers.
    ///
    /// ```text
    /// {"client":1,"call":0,"return":5,"txn":[["append","x",1],["r","y",[2,3]]],"ok":true}
    /// {"client":1,"call":0,"return":5,"txn":[["w","x",1],["r","y",3]],"ok":true}
    /// {:process 1, :type :ok, :f :txn, :value [[:append :x 1] [:r :y [2 3]]]}
    /// ```
    ///
    /// `ok` is true for a transaction that committed, false for one that aborted, and null where that is
    /// unknown. Jepsen's `:ok`, `:fail` and `:info` say the same; its real time is the order of the events.
    ///
    /// # Errors
    /// Fails on malformed input, and gives its line. Also fails if a member that is not read may name the keys.
    #[cfg(feature = "read")]
    pub fn read(text: &str) -> Result<Self, TransactionError> {
        let (history, columns) = Self::read_with_columns(text, None)?;
        columns.refuse_keys(|parts| history.split(parts).is_some())?;
        Ok(history)
    }

    /// Reads a history with these key columns, and returns the unread members of its calls.
    #[doc(hidden)]
    #[cfg(feature = "read")]
    pub fn read_with_columns(
        text: &str,
        declared: Option<KeyColumns>,
    ) -> Result<(Self, Columns), TransactionError> {
        let text = text.trim_start_matches('\u{feff}');
        crate::format::json::refuse_cut_array(text)?;
        let (history, columns) = if !jsonl::is_recognised(text) && edn::is_recognised(text) {
            edn::read(text, declared)?
        } else {
            let history = jsonl::read(text)?;
            let mut columns = Columns::new(declared.unwrap_or_default());
            for _ in &history.transactions {
                columns.add_operation();
            }
            (history, columns)
        };

        // Transactions have no ordinary `key` column that could stand for a declared one.
        let has_keys = false;
        columns.check_found(has_keys)?;
        Ok((history, columns))
    }

    /// Returns a copy in which transactions of different parts have different keys, which are numbers.
    /// Returns `None` if the parts split no key.
    #[doc(hidden)]
    pub fn split(&self, parts: &[u64]) -> Option<Self> {
        let mut history = self.clone();
        let mut numbers = FastMap::default();
        for (transaction, part) in history.transactions.iter_mut().zip(parts) {
            for Operation::Append { key, .. } | Operation::Read { key, .. } in &mut transaction.operations {
                let next = numbers.len() as i64;
                *key = Value::Number(*numbers.entry((key.clone(), *part)).or_insert(next));
            }
        }
        (numbers.len() > self.keys()).then_some(history)
    }

    /// Validates transactions, each given with its line. `names` has the file's names of clients, for error
    /// messages.
    pub(super) fn with_lines(
        transactions: impl IntoIterator<Item = (Transaction, usize)>,
        store: Store,
        names: &FastMap<u64, String>,
    ) -> Result<Self, TransactionError> {
        let mut history = TransactionHistory { store, names: names.clone(), ..TransactionHistory::default() };
        for (transaction, line) in transactions {
            check_alone(&transaction, line, names)?;
            history.transactions.push(transaction);
            history.lines.push(u32::try_from(line).map_err(|_| TransactionError::TooLong)?);
        }

        let operations: usize =
            history.transactions.iter().map(|transaction| transaction.operations.len()).sum();
        if history.len().max(operations) > MAX_COUNT {
            return Err(TransactionError::TooLong);
        }
        history.check_clients(names)?;
        if store == Store::Lists {
            history.check_appends()?;
        }
        Ok(history)
    }

    /// Returns all transactions.
    pub fn transactions(&self) -> &[Transaction] {
        &self.transactions
    }

    /// Returns the number of transactions.
    pub fn len(&self) -> usize {
        self.transactions.len()
    }

    /// Returns whether there are no transactions.
    pub fn is_empty(&self) -> bool {
        self.transactions.is_empty()
    }

    /// Returns the line of the file that a transaction was read from, its call in a Jepsen history; or its
    /// number + 1.
    pub fn line(&self, number: usize) -> usize {
        self.lines[number] as usize
    }

    /// Formats a transaction: `append x 1, read x [1]`, or for registers `write x 1, read x 1`.
    pub fn describe(&self, number: usize) -> String {
        let transaction = &self.transactions[number];
        if self.store == Store::Lists || transaction.operations.is_empty() {
            return transaction.to_string();
        }

        let steps = transaction.operations.iter().map(|operation| match operation {
            Operation::Append { key, value } => format!("write {} {}", Name(key), brief(value)),
            Operation::Read { key, list: None } => format!("read {}", Name(key)),
            Operation::Read { key, list: Some(found) } => {
                format!("read {} {}", Name(key), Held(found.last()))
            }
        });
        steps.collect::<Vec<_>>().join(", ")
    }

    /// Returns how many different keys there are.
    pub fn keys(&self) -> usize {
        let operations = self.transactions.iter().flat_map(|transaction| &transaction.operations);
        operations.map(|operation| (operation.key(), ())).collect::<FastMap<_, _>>().len()
    }

    fn check_clients(&self, names: &FastMap<u64, String>) -> Result<(), TransactionError> {
        for pair in self.by_client().windows(2) {
            let [other, next] = [pair[0], pair[1]].map(|number| &self.transactions[number as usize]);
            let [other_line, line] = [pair[0], pair[1]].map(|number| self.line(number as usize));
            let client = next.client;
            let call = next.call;
            if other.client != client {
                continue;
            }

            let client = || name_of(client, names);
            match (other.status, other.returned) {
                (Status::Unknown, _) | (_, None) => {
                    let error = |client| TransactionError::CallAfterGivingUp {
                        line,
                        client,
                        call,
                        other: other_line,
                    };
                    return Err(TransactionError::of_client(client(), error));
                }
                (_, Some(until)) if until > call => {
                    let error =
                        |client| TransactionError::Overlap { line, client, call, other: other_line, until };
                    return Err(TransactionError::of_client(client(), error));
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Returns the transactions grouped by client, each group in session order.
    #[doc(hidden)]
    pub fn by_client(&self) -> Vec<u32> {
        let mut numbers = (0..self.len() as u32).collect::<Vec<_>>();
        let moment = |&number: &u32| {
            let Transaction { client, call, returned, status, .. } = &self.transactions[number as usize];
            let is_open = *status == Status::Unknown;
            let end = if is_open { u64::MAX } else { returned.unwrap_or(u64::MAX) };
            (*client, *call, end, is_open, number)
        };
        numbers.sort_unstable_by_key(moment);
        numbers
    }

    fn check_appends(&self) -> Result<(), TransactionError> {
        let mut seen = FastMap::<(&Value, &Value), u32>::default();
        for (number, transaction) in self.transactions.iter().enumerate() {
            for operation in &transaction.operations {
                let Operation::Append { key, value } = operation else { continue };
                if let Some(other) = seen.insert((key, value), number as u32) {
                    let line = self.line(number);
                    let other = self.line(other as usize);
                    let key = key.clone();
                    let value = value.clone();
                    return Err(TransactionError::AppendedTwice { line, key, value, other });
                }
            }
        }
        Ok(())
    }
}

fn check_alone(
    transaction: &Transaction,
    line: usize,
    names: &FastMap<u64, String>,
) -> Result<(), TransactionError> {
    let Transaction { client, call, returned, status, ref operations } = *transaction;
    match returned {
        Some(returned) if returned < call => {
            let error = |client| TransactionError::ReturnBeforeCall { line, client, call, returned };
            return Err(TransactionError::of_client(name_of(client, names), error));
        }
        None if status != Status::Unknown => return Err(TransactionError::OutcomeWithoutReturn { line }),
        _ => {}
    }

    let without_list =
        operations.iter().find(|operation| matches!(operation, Operation::Read { list: None, .. }));
    match (status, without_list) {
        (Status::Committed, Some(read)) => {
            Err(TransactionError::ReadWithoutList { line, key: read.key().clone() })
        }
        _ => Ok(()),
    }
}
