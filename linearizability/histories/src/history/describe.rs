//! Formats operations as their file has them. A file may have dates, and names for clients and accounts,
//! where an [`Operation`] has numbers.
use crate::{
    History, Op, Operation, Output, Value,
    format::{times::Ticks, truncate::shortened},
    hash::FastMap,
};

#[derive(Clone, Debug, Default)]
pub(super) struct Names {
    /// The names of clients that the file does not call by their numbers.
    pub(super) clients: FastMap<u64, String>,
    /// The names of a bank's accounts, in the order of their numbers; none if they are called by their
    /// numbers.
    pub(super) accounts: Vec<String>,
    /// The original text of times that the file writes as dates, or with a fraction.
    pub(super) times: FastMap<u64, Box<str>>,
    /// The resolution of a table's times.
    pub(super) ticks: Option<Ticks>,
}

impl History {
    /// Formats operation `number` like its `Display`, but with the file's own client names, account names and
    /// times.
    ///
    /// ```
    /// # use synod_linearizability_histories as synod_linearizability;
    /// use synod_linearizability::{History, ReadOptions};
    ///
    /// let line = r#"{"client":"c7","call":1,"return":5,"op":{"f":"get","key":"x"},"output":3}"#;
    /// let history = History::read(line, &ReadOptions::default())?;
    /// assert_eq!(history.describe(0), "client c7: get of \"x\" → 3 [1, 5]");
    /// # Ok::<(), synod_linearizability::HistoryError>(())
    /// ```
    pub fn describe(&self, number: usize) -> String {
        let operation = self.operation(number);
        let (asked, answered) = self.request_and_response(&operation);
        let client = self.client_name(operation.client);
        operation.sentence(&client, &asked, answered.as_deref(), |time| self.written_time(time))
    }

    /// Returns the clause that begins a violation: `line 4: client 2 [15, 20]: read returned null`.
    #[doc(hidden)]
    pub fn blamed(&self, number: usize) -> String {
        let operation = self.operation(number);
        let line = self.line(number);
        let (Some(end), (asked, Some(answered))) =
            (&operation.returned, self.request_and_response(&operation))
        else {
            return format!("line {line}: {}", self.shown(number));
        };
        let client = self.client_name(operation.client);
        let [call, end] = [operation.call, end.at].map(|time| self.written_time(time));
        let key = operation.key.map(|key| format!(" of {key}")).unwrap_or_default();
        shortened(&format!("line {line}: client {client} [{call}, {end}]: {asked}{key} returned {answered}"))
    }

    fn request_and_response(&self, operation: &Operation) -> (String, Option<String>) {
        let asked = match operation.op {
            Op::Transfer { from, to, amount } if !self.names.accounts.is_empty() => {
                format!("transfer({}, {}, {amount})", self.account(from as usize), self.account(to as usize))
            }
            ref op => op.to_string(),
        };
        let answered = operation.returned.as_ref().map(|end| match &end.output {
            Output::Array(balances) if !self.names.accounts.is_empty() => self.balances(balances),
            output => output.to_string(),
        });
        (asked, answered)
    }

    /// Returns a time as it appears in the file.
    #[doc(hidden)]
    pub fn written_time(&self, time: u64) -> String {
        self.names.times.get(&time).map_or_else(|| time.to_string(), ToString::to_string)
    }

    /// Returns the resolution of its times, as far as it is known.
    #[doc(hidden)]
    pub fn ticks(&self) -> Ticks {
        self.names.ticks.unwrap_or(Ticks { per_unit: 1, per_second: None })
    }

    /// Returns a client's name in the file.
    #[doc(hidden)]
    pub fn client_name(&self, client: u64) -> String {
        self.names.clients.get(&client).map_or_else(|| client.to_string(), Clone::clone)
    }

    /// Describes an operation, and elides the middle of a long description.
    #[doc(hidden)]
    pub fn shown(&self, number: usize) -> String {
        shortened(&self.describe(number))
    }

    /// Adds account names to a model's description of a state.
    #[doc(hidden)]
    pub fn state_in_words(&self, state: &str) -> String {
        if self.names.accounts.is_empty() {
            return state.to_owned();
        }
        let Some(balances) = state.strip_prefix('[').and_then(|state| state.strip_suffix(']')) else {
            return state.to_owned();
        };
        self.balances(&balances.split(", ").map(Value::from).collect::<Vec<_>>())
    }

    fn account(&self, number: usize) -> &str {
        self.names.accounts.get(number).map_or("?", String::as_str)
    }

    fn balances(&self, balances: &[Value]) -> String {
        let entry = |(number, balance): (usize, &Value)| {
            format!("{}: {}", self.account(number), balance.characters())
        };
        format!("{{{}}}", balances.iter().enumerate().map(entry).collect::<Vec<_>>().join(", "))
    }
}
