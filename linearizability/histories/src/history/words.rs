//! Operations in the words of their file, which may have names for clients and accounts, and dates, where an
//! [`Operation`](crate::Operation) has numbers.
use crate::{
    History, Op, Output, Value,
    format::{edn::shortened, times::Ticks},
    hash::FastMap,
};

#[derive(Clone, Debug, Default)]
pub(super) struct Names {
    /// Of clients whose numbers are not what the file calls them.
    pub(super) clients: FastMap<u64, String>,
    /// Of a bank's accounts, in the order of their numbers; none if they are called by their numbers.
    pub(super) accounts: Vec<String>,
    /// Of times that the file writes in another way: as dates, or with a fraction.
    pub(super) times: FastMap<u64, Box<str>>,
    /// How long a time is, of a table.
    pub(super) ticks: Option<Ticks>,
}

impl History {
    /// Operation `number` in words: as it is displayed, but with the names that its file has for clients and accounts, and
    /// with its times as they stand there.
    ///
    /// ```
    /// use synod_linearizability_histories::{History, ReadOptions};
    ///
    /// let line = r#"{"client":"c7","call":1,"return":5,"op":{"f":"get","key":"x"},"output":3}"#;
    /// let history = History::read(line, &ReadOptions::default())?;
    /// assert_eq!(history.describe(0), "client c7: get of \"x\" → 3 [1, 5]");
    /// # Ok::<(), synod_linearizability_histories::HistoryError>(())
    /// ```
    pub fn describe(&self, number: usize) -> String {
        let operation = self.operation(number);
        let client = self.client_name(operation.client);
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
        operation.sentence(&client, &asked, answered.as_deref(), |time| self.written_time(time))
    }

    /// A time as it stands in the file.
    #[doc(hidden)]
    pub fn written_time(&self, time: u64) -> String {
        self.names.times.get(&time).map_or_else(|| time.to_string(), ToString::to_string)
    }

    /// What is known of the unit of its times.
    #[doc(hidden)]
    pub fn ticks(&self) -> Ticks {
        self.names.ticks.unwrap_or(Ticks { per_unit: 1, per_second: None })
    }

    /// What the file calls a client.
    #[doc(hidden)]
    pub fn client_name(&self, client: u64) -> String {
        self.names.clients.get(&client).map_or_else(|| client.to_string(), Clone::clone)
    }

    /// The same for a sentence: without the middle of what is long.
    #[doc(hidden)]
    pub fn shown(&self, number: usize) -> String {
        shortened(&self.describe(number))
    }

    /// What an object may hold, as its model describes it, with the names of accounts.
    #[doc(hidden)]
    pub fn state_in_words(&self, state: &str) -> String {
        let balances = state.strip_prefix('[').and_then(|state| state.strip_suffix(']'));
        let balances = balances.filter(|_| !self.names.accounts.is_empty());
        let balances = balances.map(|balances| balances.split(", ").map(Value::from).collect::<Vec<_>>());
        balances.map_or_else(|| state.to_owned(), |balances| self.balances(&balances))
    }

    fn account(&self, number: usize) -> &str {
        self.names.accounts.get(number).map_or("?", String::as_str)
    }

    fn balances(&self, balances: &[Value]) -> String {
        let one = |(number, balance): (usize, &Value)| {
            let balance = match balance {
                Value::Text(text) => text.to_string(),
                Value::Number(number) => number.to_string(),
            };
            format!("{}: {balance}", self.account(number))
        };
        format!("{{{}}}", balances.iter().enumerate().map(one).collect::<Vec<_>>().join(", "))
    }
}
