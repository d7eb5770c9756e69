//! Jepsen's histories of transactions, as Elle takes them: list appends, and reads and writes of registers.
//!
//! ```text
//! {:index 0 :type :invoke :process 0 :f :txn :value [[:append :x 1] [:r :y nil]]}
//! {:index 1 :type :ok     :process 0 :f :txn :value [[:append :x 1] [:r :y [2]]]}
//! ```
//!
//! `:f` may be missing, or say `:read` or `:write`. With `jepsen.independent` the transactions stand beside
//! the name of the group of keys that they are on; and several registers may be read or written as a map.
//! Real time is the order of events. `:fail` did not take effect, `:info` may have, and its process then
//! continues as a new client. A history may also have completions alone, with or without `:process`.
//!
//! The members of a call that the user has declared as keys become a prefix of the transaction's keys.
use super::{
    Operation, Status, Transaction, TransactionError, TransactionHistory,
    access::{Access, Found, Stores},
};
use crate::{
    Value,
    format::{
        edn::Edn,
        events::{Event, Events, Kind},
        fields::Unread,
        keys::{Columns, KeyColumns},
        recorder::{Clients, Clock},
        truncate::brief,
    },
    hash::FastMap,
};

/// How many events are looked at to see what they are.
const MAX_EVENTS: usize = 1_000;

/// Returns whether a text is a history of transactions, by the first event that shows what it is about.
pub(super) fn is_recognised(text: &str) -> bool {
    let Ok(mut events) = Events::in_lines(text) else { return false };
    events.unread = Unread::lenient();
    events.needs_process = false;
    for _ in 0..MAX_EVENTS {
        let Ok(Some(event)) = events.next_event() else { return false };
        let is_transaction = match (event.function.as_deref(), &event.value) {
            (Some("txn"), _) => Some(true),
            (_, value) if micro_operations(value).is_some() => Some(true),
            // This writes several registers at once. A read of a map could also be that of a bank.
            (Some("write"), Edn::Map(_)) => Some(true),
            (Some("read"), Edn::Nil | Edn::Map(_)) | (None, _) => None,
            _ => Some(false),
        };
        if let Some(is_transaction) = is_transaction {
            return is_transaction;
        }
    }
    false
}

/// Returns whether a history has any call. A malformed one counts as having some.
fn has_calls(text: &str) -> bool {
    let Ok(mut events) = Events::in_lines(text) else { return true };
    events.unread = Unread::lenient();
    events.needs_process = false;
    loop {
        match events.next_event() {
            Ok(Some(event)) if event.kind != Kind::Invoke => {}
            Ok(None) => return false,
            _ => return true,
        }
    }
}

pub(super) fn read(
    text: &str,
    declared: Option<KeyColumns>,
) -> Result<(TransactionHistory, Columns), TransactionError> {
    let mut events = Events::new(text)?;
    events.unread = Unread::new(declared.as_ref());
    let lacks_calls = !has_calls(text);
    events.needs_process = !lacks_calls;
    let mut recorder =
        Recorder { columns: Columns::new(declared.unwrap_or_default()), lacks_calls, ..Recorder::default() };
    let mut lacks_clients = false;
    while let Some(event) = events.next_event()? {
        lacks_clients |= lacks_calls && event.process == Edn::Nil;
        recorder.record(event)?;
    }

    let Recorder { mut transactions, clients, stores, columns, .. } = recorder;
    for (transaction, _) in &mut transactions {
        // Named and replaced processes get their final numbers only now, above the greatest number in the
        // file.
        transaction.client = clients.number(transaction.client);
    }
    let mut history = TransactionHistory::with_lines(transactions, stores.store(), &clients.names())?;
    history.lacks_calls = lacks_calls;
    history.lacks_clients = lacks_clients;
    Ok((history, columns))
}

fn bad(line: usize, reason: impl Into<String>) -> TransactionError {
    TransactionError::Event { line, reason: reason.into() }
}

/// Returns the operations of a transaction, and the group of keys that they are on, if there are groups.
fn micro_operations(value: &Edn) -> Option<(Option<&Edn>, &[Edn])> {
    let is_operation = |form: &Edn| {
        let name = form.elements().and_then(|parts| parts.first()).and_then(Edn::word);
        name.is_some_and(|name| ["append", "r", "w", "read", "write"].contains(&name))
    };
    let are_operations = |forms: &[Edn]| !forms.is_empty() && forms.iter().all(is_operation);

    let forms = value.elements()?;
    if are_operations(forms) {
        return Some((None, forms));
    }
    match forms {
        [group, operations] => {
            let operations = operations.elements().filter(|operations| are_operations(operations))?;
            Some((Some(group), operations))
        }
        _ => None,
    }
}

/// Returns the accesses of an event's transaction, or `None` if it has no value.
fn accesses(event: &Event) -> Result<Option<Vec<Access>>, TransactionError> {
    let line = event.line;
    let no_access = |form: &Edn| {
        let reason = "is neither [:append key value] nor [:r key list], nor [:w key value]";
        bad(line, format!("{} {reason}", brief(form)))
    };

    if let Some((group, forms)) = micro_operations(&event.value) {
        let access =
            |form: &Edn| Ok(access(form, event.kind).ok_or_else(|| no_access(form))?.in_group(group));
        return forms.iter().map(access).collect::<Result<_, _>>().map(Some);
    }

    match (&event.value, event.function.as_deref()) {
        (Edn::Nil, _) => Ok(None),
        // A vector of valid operations was handled above, so this one is empty or malformed.
        (Edn::Vector(forms), _) => match forms.first() {
            None => Ok(Some(Vec::new())),
            Some(form) => Err(no_access(form)),
        },
        // A read or write of several registers is a map from keys to values.
        (Edn::Map(entries), Some("read" | "write")) => {
            let is_write = event.function.as_deref() == Some("write");
            let access = |(key, value): &(Edn, Edn)| {
                let key = self::key(key)?;
                Some(match value.value() {
                    Some(value) if is_write => Access::Write { key, value },
                    None if is_write => return None,
                    Some(value) => Access::Read { key, found: Found::Value(value) },
                    None => Access::Read { key, found: found_nil(event.kind) },
                })
            };
            let accesses = entries.iter().map(access).collect::<Option<_>>();
            accesses.map(Some).ok_or_else(|| bad(line, "a register is written with nil; give a value"))
        }
        (other, _) => Err(bad(line, format!("`:value {}` is not a vector of operations", brief(other)))),
    }
}

/// Interprets a read of nil: it is empty if the transaction committed, and unknown otherwise.
fn found_nil(kind: Kind) -> Found {
    if kind == Kind::Ok { Found::Nothing } else { Found::Unknown }
}

/// `[:append key value]`, `[:w key value]`, `[:r key found]`, or `[:r key]` before it is known.
fn access(form: &Edn, kind: Kind) -> Option<Access> {
    let parts = form.elements()?;
    let function = parts.first()?.word()?;
    let key = key(parts.get(1)?)?;
    match (function, &parts[2..]) {
        ("append", [value]) => Some(Access::Append { key, value: scalar(value)? }),
        ("w" | "write", [value]) => Some(Access::Write { key, value: value.value()? }),
        ("r" | "read", [] | [Edn::Nil]) => Some(Access::Read { key, found: found_nil(kind) }),
        ("r" | "read", [Edn::Vector(forms)]) => {
            Some(Access::Read { key, found: Found::List(forms.iter().map(scalar).collect::<Option<_>>()?) })
        }
        ("r" | "read", [value]) => Some(Access::Read { key, found: Found::Value(value.value()?) }),
        _ => None,
    }
}

/// Converts a key. A keyword counts as its name: most histories write keys as keywords, and stores receive
/// them as texts.
fn key(form: &Edn) -> Option<Value> {
    match form {
        Edn::Keyword(name) => Some(name.as_str().into()),
        other => scalar(other),
    }
}

fn scalar(form: &Edn) -> Option<Value> {
    match form {
        Edn::Nil | Edn::Vector(_) | Edn::Map(_) => None,
        scalar => scalar.value(),
    }
}

/// Pairs calls with their ends, process by process.
#[derive(Default)]
struct Recorder {
    /// Numbers the events, unless they have times of their own.
    clock: Clock,
    clients: Clients,
    /// Converts accesses to operations, and finds out whether the keys hold lists or registers.
    stores: Stores,
    /// Each transaction, with the line of its call.
    transactions: Vec<(Transaction, usize)>,
    /// The index in `transactions` of each client's pending call.
    open: FastMap<u64, usize>,
    columns: Columns,
    /// The prefix that the declared key columns add to the keys of each client's last call.
    groups: FastMap<u64, Option<Edn>>,
    /// Whether each completion also stands for its call.
    lacks_calls: bool,
}

impl Recorder {
    fn record(&mut self, event: Event) -> Result<(), TransactionError> {
        let line = event.line;
        let kind = event.kind;
        // Equal times order only the transactions of one client.
        let now = if self.lacks_calls { 0 } else { self.clock.tick(event.at) };
        if self.lacks_calls && event.process == Edn::Nil {
            self.clients.replace(&event.process);
        }
        let client = self.clients.of(&event.process);

        let is_transaction = || {
            micro_operations(&event.value).is_some()
                || matches!(event.function.as_deref(), Some("txn" | "write")) && event.value != Edn::Nil
        };
        let begins = kind == Kind::Invoke || self.lacks_calls && (kind == Kind::Ok || is_transaction());
        let ends_nothing = kind == Kind::Info || self.lacks_calls;
        if !begins && ends_nothing && !self.open.contains_key(&client) {
            // The event ends no transaction: a process may report something else, such as a crash.
            return Ok(());
        }

        if let Some(other) = event.function.as_deref().filter(|f| !["txn", "read", "write"].contains(f))
            && kind != Kind::Info
        {
            return Err(bad(line, format!("`:f :{}` is not :txn", brief(other))));
        }
        if let Some(key) = &event.key {
            let reason = format!(
                "the `key` {} of a transaction is not understood; write it before its operations, as in [key [[:r :x nil]]], or remove it",
                brief(key)
            );
            return Err(bad(line, reason));
        }

        if begins {
            self.columns.begin_row();
            event.pass_unread(&mut self.columns);
            self.columns.add_operation();
            self.groups.insert(client, self.columns.key(None).map(Edn::Scalar));
        }

        let group = self.groups.get(&client).and_then(Option::as_ref);
        let operations = match accesses(&event)? {
            None => None,
            Some(accesses) => {
                let accesses = accesses.into_iter().map(|access| access.in_group(group));
                Some(self.stores.operations(line, accesses.collect())?)
            }
        };

        if kind == Kind::Invoke {
            return self.begin(&event, client, now, operations);
        }
        if begins {
            self.begin(&event, client, now, Some(Vec::new()))?;
        }
        self.end(&event, client, now, operations)
    }

    /// Opens a transaction for a call.
    fn begin(
        &mut self,
        event: &Event,
        client: u64,
        now: u64,
        operations: Option<Vec<Operation>>,
    ) -> Result<(), TransactionError> {
        let line = event.line;
        if let Some(&index) = self.open.get(&client) {
            let (_, other) = self.transactions[index];
            let error = |client| TransactionError::CalledTwice { line, client, other };
            return Err(TransactionError::of_client(brief(&event.process), error));
        }
        // A read of all registers need not name them.
        if operations.is_none() && event.function.as_deref() != Some("read") {
            return Err(bad(line, "the call has no :value"));
        }

        self.open.insert(client, self.transactions.len());
        self.transactions.push((Transaction::called(client, now, operations.unwrap_or_default()), line));
        Ok(())
    }

    /// Completes the open transaction of a client.
    fn end(
        &mut self,
        event: &Event,
        client: u64,
        now: u64,
        operations: Option<Vec<Operation>>,
    ) -> Result<(), TransactionError> {
        let Event { line, kind, .. } = *event;
        let Some(index) = self.open.remove(&client) else {
            let error = |client| TransactionError::ReturnWithoutCall { line, client };
            return Err(TransactionError::of_client(brief(&event.process), error));
        };

        let (transaction, called) = &mut self.transactions[index];
        // The completion repeats the operations with the results of the reads, and replaces those of the
        // call.
        if let Some(operations) = operations {
            if !transaction.operations.is_empty() && !is_same(&transaction.operations, &operations) {
                let process = brief(&event.process);
                let reason = format!(
                    "process {process} completes a different transaction from the one it called in line {called}"
                );
                return Err(bad(line, reason));
            }
            transaction.operations = operations;
        } else if kind == Kind::Ok {
            return Err(bad(line, "the transaction committed, but has no :value that says what it read"));
        }

        transaction.returned = Some(now);
        transaction.status = match kind {
            Kind::Ok => Status::Committed,
            Kind::Fail => Status::Aborted,
            Kind::Invoke | Kind::Info => Status::Unknown,
        };
        // The transaction may still take effect, so the process continues as a new client.
        if kind == Kind::Info {
            self.clients.replace(&event.process);
        }
        Ok(())
    }
}

/// Returns whether they differ at most in what was read.
fn is_same(called: &[Operation], ended: &[Operation]) -> bool {
    let without_list = |operation: &Operation| match operation {
        Operation::Read { key, .. } => Operation::Read { key: key.clone(), list: None },
        append => append.clone(),
    };
    called.iter().map(without_list).eq(ended.iter().map(without_list))
}
