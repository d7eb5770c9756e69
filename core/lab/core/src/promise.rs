//! A [`Promise`] is the consistency guarantee that an algorithm gives its clients, such as linearizability.
//!
//! A promise maps the calls of a run to a [`History`]. The check of that history ends in a [`Judged`]: kept,
//! broken or undecided.
use std::{
    collections::{BTreeMap, BTreeSet},
    io,
};

use serde_json::Value as Json;
use synod_linearizability::{
    self as lin, DataType, HistoryError, Op, Operation, Output,
    transactions::{self, Anomaly, Level, Model, Report, Transaction, TransactionHistory},
};
use synod_protocol::{ClientId, Node, Time};
use synod_simulator::ClientCall;

pub(crate) mod anomalies;
pub use anomalies::Anomalies;
mod large_values;
pub use large_values::LargeValues;
pub(crate) use large_values::Scale;

/// The checker needs some thousand steps for a run of a few thousand calls. This limit ends its search in a
/// history that is too hard.
pub(crate) const CHECKER_STEPS: u64 = 20_000_000;

/// The consistency guarantee that an algorithm gives its clients. Synod checks the history of every run
/// against it.
///
/// ```
/// # use synod_lab_core::{Op, Output, Promise};
/// # use synod_protocol::*;
/// # #[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
/// # enum Ask { Get, Put(i64) }
/// # fn promise<N: Node<Request = Ask, Response = Option<i64>>>() -> Promise<N> {
/// Promise::linearizable(|ask, answer: Option<&Option<i64>>| match ask {
///     Ask::Put(value) => (Op::Write((*value).into()), answer.map(|_| Output::Null)),
///     Ask::Get => (Op::Read, answer.map(|seen| seen.map(Into::into).into())),
/// })
/// # }
/// ```
pub struct Promise<N: Node> {
    pub(crate) kind: Kind<N>,
    /// The anomalies that are counted instead of failing the run.
    pub(crate) expected_anomalies: &'static [&'static str],
    pub(crate) large_values: Option<LargeValues<N>>,
    pub(crate) record_executions: Option<crate::executions::Record<N>>,
}

/// The checker of a promise.
pub(crate) enum Kind<N: Node> {
    Nothing,
    /// Linearizability. Without a `data_type`, the checker infers the type of the object from the operations.
    Objects {
        data_type: Option<DataType>,
        operation: Interpreter<N>,
    },
    /// The isolation level `model`.
    Transactions {
        model: Model,
        transaction: fn(&ClientCall<N>) -> Transaction,
    },
    /// A custom checker, `judge`. The function `line` formats a call for the history file.
    Own {
        name: &'static str,
        property: &'static str,
        judge: Judge<N>,
        line: fn(&ClientCall<N>) -> Json,
    },
}

/// Maps a request and its response, if any, to an operation on a standard object such as a register.
pub type Meaning<N> = fn(&<N as Node>::Request, Option<&<N as Node>::Response>) -> (Op, Option<Output>);

/// A custom checker, which receives all calls that may have taken effect.
pub type Judge<N> = fn(&[&ClientCall<N>]) -> Judged;

/// Maps a client's call to an operation for the linearizability checker.
pub(crate) enum Interpreter<N: Node> {
    /// All calls are about one object.
    Meaning(Meaning<N>),
    /// `None`: a call that is not about the objects.
    Operation(fn(&ClientCall<N>) -> Option<Operation>),
}

/// A derive would require `N: Copy`.
impl<N: Node> Clone for Promise<N> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<N: Node> Copy for Promise<N> {}
impl<N: Node> Clone for Kind<N> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<N: Node> Copy for Kind<N> {}
impl<N: Node> Clone for Interpreter<N> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<N: Node> Copy for Interpreter<N> {}

impl<N: Node> Interpreter<N> {
    pub(crate) fn operation(self, call: &ClientCall<N>) -> Option<Operation> {
        let mut operation = self.interpret(call)?;
        // An answer may leave open whether the call took effect, and its client calls again. A history allows
        // a client only one open operation, so this one gets a client of its own.
        if call.returned.is_some() && operation.returned.is_none() {
            operation.client = synthetic_client(call.client, call.number);
        }
        Some(operation)
    }

    fn interpret(self, call: &ClientCall<N>) -> Option<Operation> {
        match self {
            Interpreter::Operation(operation) => operation(call),
            Interpreter::Meaning(meaning) => {
                let returned = call.returned.as_ref();
                let (op, output) = meaning(&call.request, returned.map(|(_, response)| response));
                let operation = Operation::called(call.client.0.into(), call.called.0, op);
                Some(match returned.zip(output) {
                    Some(((at, _), output)) => operation.returned(at.0, output),
                    None => operation,
                })
            }
        }
    }
}

impl<N: Node> Promise<N> {
    /// Promises nothing, so the history is not checked.
    pub const fn nothing() -> Self {
        Promise::of(Kind::Nothing)
    }

    /// Promises linearizability: some order of all calls agrees with real time and explains every response
    /// (Herlihy & Wing 1990). `meaning` maps a request and its response to an operation on one object:
    /// [`Op::Read`] and [`Op::Write`] on a register, [`Op::Enq`] and [`Op::Deq`] on a queue, and so on.
    pub const fn linearizable(meaning: Meaning<N>) -> Self {
        Promise::of(Kind::Objects { data_type: None, operation: Interpreter::Meaning(meaning) })
    }

    /// Promises that many objects of one type are linearizable. `operation` names the object, or returns
    /// `None` for a call that touches none, such as a membership change. If a response leaves open whether
    /// the call took effect, leave the operation without a result.
    pub const fn objects(data_type: DataType, operation: fn(&ClientCall<N>) -> Option<Operation>) -> Self {
        Promise::of(Kind::Objects {
            data_type: Some(data_type),
            operation: Interpreter::Operation(operation),
        })
    }

    /// Promises the isolation level `model` for transactions that append to lists and read them.
    pub const fn serializable(model: Model, transaction: fn(&ClientCall<N>) -> Transaction) -> Self {
        Promise::of(Kind::Transactions { model, transaction })
    }

    /// Creates a promise with a custom checker. `name` appears in the table of verdicts, and `property` is
    /// violated if the promise is broken. `line` writes a call to the history's file.
    pub const fn own(
        name: &'static str,
        property: &'static str,
        judge: Judge<N>,
        line: fn(&ClientCall<N>) -> Json,
    ) -> Self {
        Promise::of(Kind::Own { name, property, judge, line })
    }

    /// Counts these anomalies instead of failing on them. Any other anomaly still breaks the promise.
    ///
    /// Anomalies of transactions have the names that `synod lin` prints, such as `G1a` or `lost-update`. The
    /// name of a cycle, such as `G-single`, also covers its `-process` and `-realtime` forms, and
    /// `G-single` covers `write-conflict`. Every other promise has one anomaly, which is named by its
    /// [`property`](Self::property) and counted once per run.
    ///
    /// For transactions, the checker removes one transaction for each anomaly until none is left, and counts
    /// those. A read of an element that later vanishes is both `G1a` and `incompatible-order`, so expect the
    /// two together. A promise that expects `incompatible-order` may miss a cycle through a list whose reads
    /// contradict each other.
    #[must_use]
    pub const fn expecting(self, anomalies: &'static [&'static str]) -> Self {
        Promise { expected_anomalies: anomalies, ..self }
    }

    /// Also promises progress with large values on slow links, which some seeds of a sweep then test.
    #[must_use]
    pub const fn with_large_values(self, large_values: LargeValues<N>) -> Self {
        Promise { large_values: Some(large_values), ..self }
    }

    const fn of(kind: Kind<N>) -> Self {
        Promise { kind, expected_anomalies: &[], large_values: None, record_executions: None }
    }

    /// Returns whether the call may change an object. Other promises do not tell reads from writes.
    pub(crate) fn is_write(&self, call: &ClientCall<N>) -> bool {
        let Kind::Objects { operation: interpreter, .. } = self.kind else { return false };
        interpreter.interpret(call).is_some_and(|operation| !operation.op.function().is_read())
    }

    pub(crate) fn is_nothing(&self) -> bool {
        matches!(self.kind, Kind::Nothing)
    }

    pub(crate) fn is_of_transactions(&self) -> bool {
        matches!(self.kind, Kind::Transactions { .. })
    }

    /// Returns whether strict serializability is promised, and the calls are only serializable.
    pub(crate) fn fails_only_strictness(&self, calls: &[ClientCall<N>]) -> bool {
        let Ok(History::Transactions(model, history)) = self.raw_history(calls) else { return false };
        is_only_serializable(model, &transactions::check(&history))
    }

    /// Returns the name of the promise, as reports print it beside the verdict.
    pub fn name(&self) -> &'static str {
        match &self.kind {
            Kind::Nothing => "clients",
            Kind::Objects { .. } => "linearizability",
            Kind::Transactions { .. } => "serializability",
            Kind::Own { name, .. } => name,
        }
    }

    /// Returns the name of the property that a run violates if it breaks this promise.
    pub fn property(&self) -> &'static str {
        match &self.kind {
            Kind::Nothing => "Clients",
            Kind::Objects { .. } => "Linearizability",
            Kind::Transactions { .. } => "Serializability",
            Kind::Own { property, .. } => property,
        }
    }

    /// Checks the calls. The verdict equals that of [`history`](Self::history), but the lines of the history
    /// file are not built.
    ///
    /// # Errors
    /// Fails if a client has two concurrent calls, which is a bug in the harness.
    pub(crate) fn judge(
        &self,
        calls: &[ClientCall<N>],
        max_search_steps: u64,
    ) -> Result<(Judged, Anomalies), String> {
        let history = match &self.kind {
            Kind::Own { judge, .. } => {
                History::Own(judge(&possibly_executed(calls).collect::<Vec<_>>()), Vec::new())
            }
            _ => self.raw_history(calls)?,
        };
        // This check counts the expected anomalies, and finds the promise broken only if there is another
        // one.
        Ok(anomalies::judge(&history, self.property(), self.expected_anomalies, max_search_steps))
    }

    /// Returns the clients' history, without the calls that no node got. If anomalies are
    /// [expected](Self::expecting), the history is checked at once, and is a `History::Own`.
    ///
    /// # Errors
    /// Fails if a client has two concurrent calls, which is a bug in the harness.
    pub fn history(&self, calls: &[ClientCall<N>]) -> Result<History, String> {
        let history = self.raw_history(calls)?;
        if self.expected_anomalies.is_empty() {
            return Ok(history);
        }
        let (verdict, _) =
            anomalies::judge(&history, self.property(), self.expected_anomalies, CHECKER_STEPS);
        // The history carries this verdict along, because `History::judge` does not know which anomalies are
        // expected.
        anomalies::with_verdict(&history, verdict)
    }

    /// Returns the history without regard to expected anomalies.
    pub(crate) fn raw_history(&self, calls: &[ClientCall<N>]) -> Result<History, String> {
        let possibly_executed = possibly_executed(calls);
        // A history allows one open call per client. An unanswered call stays open when its client calls
        // again, so it moves to a synthetic client.
        let abandoned_calls = abandoned_calls(
            &mut calls.iter().map(|call| (call.client, call.number, call.returned.is_some())),
        );
        let history_client = |call: &ClientCall<N>, default| {
            let synthetic = synthetic_client(call.client, call.number);
            if abandoned_calls.contains(&synthetic) { synthetic } else { default }
        };

        Ok(match &self.kind {
            Kind::Nothing => History::Nothing(possibly_executed.count()),
            Kind::Objects { data_type, operation: interpreter } => {
                let mut operations = Vec::new();
                for call in possibly_executed {
                    if let Some(operation) = interpreter.operation(call) {
                        operations
                            .push(Operation { client: history_client(call, operation.client), ..operation });
                    }
                }
                History::Objects(object_history(*data_type, &operations).map_err(invalid_history)?)
            }
            Kind::Transactions { model, transaction } => {
                let mut transactions = Vec::new();
                for call in possibly_executed {
                    let mapped = transaction(call);
                    transactions.push(Transaction { client: history_client(call, mapped.client), ..mapped });
                }
                History::Transactions(*model, TransactionHistory::new(transactions).map_err(invalid_history)?)
            }
            Kind::Own { judge, line, .. } => {
                let possibly_executed: Vec<_> = possibly_executed.collect();
                History::Own(judge(&possibly_executed), possibly_executed.into_iter().map(line).collect())
            }
        })
    }
}

/// Returns a unique client id for a call that stays open while its real client calls again. A history allows
/// one open call per client.
fn synthetic_client(client: ClientId, number: u64) -> u64 {
    number << 32 | u64::from(client.0)
}

/// Returns the synthetic client of each unanswered call whose client has called again. The input has each
/// call's client and number, and whether it was answered.
fn abandoned_calls(calls: &mut dyn Iterator<Item = (ClientId, u64, bool)>) -> BTreeSet<u64> {
    let mut open = BTreeMap::new();
    let mut abandoned_calls = BTreeSet::new();
    for (client, number, is_answered) in calls {
        let earlier = if is_answered { open.remove(&client) } else { open.insert(client, number) };
        abandoned_calls.extend(earlier.map(|number| synthetic_client(client, number)));
    }
    abandoned_calls
}

/// Returns the calls that a node may have carried out: those that were answered, or whose request reached a
/// node or still may.
fn possibly_executed<N: Node>(calls: &[ClientCall<N>]) -> impl Iterator<Item = &ClientCall<N>> {
    calls.iter().filter(|call| call.returned.is_some() || call.reached)
}

fn object_history(
    data_type: Option<DataType>,
    operations: &[Operation],
) -> Result<lin::History, HistoryError> {
    let build = |data_type: Option<DataType>| {
        let mut history = lin::HistoryBuilder::default();
        if let Some(data_type) = data_type {
            history = history.data_type(data_type);
        }
        for operation in operations {
            history.push(operation.clone())?;
        }
        history.finish()
    };
    match build(data_type) {
        // If clients only read, their calls do not show which object it is. A counter starts with 0, and a
        // register with nothing.
        Err(HistoryError::Ambiguous { .. }) => {
            build(Some(DataType::Counter)).or_else(|_| build(Some(DataType::Register)))
        }
        history => history,
    }
}

fn invalid_history(error: impl std::fmt::Display) -> String {
    format!("`promise()` maps the calls to an invalid history: {error}")
}

/// The type-erased history of the clients' calls.
#[derive(Clone, Debug)]
pub enum History {
    /// The number of calls, if nothing was promised.
    Nothing(usize),
    /// Operations on objects, to be checked for linearizability.
    Objects(lin::History),
    /// Transactions, to be checked against this isolation level.
    Transactions(Model, TransactionHistory),
    /// The verdict of a custom checker, and the lines of the history file.
    Own(Judged, Vec<Json>),
}

/// A verdict on a history, with its explanation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Judged {
    /// The history satisfies the promise.
    Kept(String),
    /// The history violates the promise.
    Broken(String),
    /// The checker reached no verdict.
    Undecided(String),
}

impl History {
    /// Checks the history. `max_search_steps` bounds the search.
    pub fn judge(&self, max_search_steps: u64) -> Judged {
        match self {
            History::Nothing(calls) => Judged::Kept(format!("nothing is promised; {calls} calls were made")),
            History::Objects(history) => {
                match lin::check(history, &lin::Options::default().steps(max_search_steps)) {
                    lin::Verdict::Linearizable { .. } => Judged::Kept(format!(
                        "an order of all {} operations explains every answer",
                        history.len()
                    )),
                    lin::Verdict::NotLinearizable(violation) => Judged::Broken(violation.to_string()),
                    lin::Verdict::Unknown { why, .. } => Judged::Undecided(why.to_string()),
                    other => Judged::Undecided(format!("{other:?}")),
                }
            }
            History::Transactions(model, history) => check_isolation(*model, history),
            History::Own(result, _) => result.clone(),
        }
    }

    /// Returns the starts of the few calls that together break the promise. It checks the history again, and
    /// finds none if the algorithm has a checker of its own.
    #[doc(hidden)]
    pub fn offending_calls(&self) -> Vec<Time> {
        match self {
            History::Objects(history) => {
                let verdict = lin::check(history, &lin::Options::default().steps(CHECKER_STEPS));
                let lin::Verdict::NotLinearizable(violation) = verdict else { return Vec::new() };
                let starts = Vec::from_iter(history.operations().map(|operation| Time(operation.call)));
                violation.counterexample.iter().map(|index| starts[*index]).collect()
            }
            History::Transactions(model, history) => {
                let report = transactions::check(history);
                let transactions::Verdict::Violated(kinds) = report.verdict(*model) else {
                    return Vec::new();
                };
                let anomaly = report.anomalies.iter().find(|anomaly| kinds.contains(&anomaly.kind));
                let indexes = anomaly.into_iter().flat_map(|anomaly| &anomaly.transactions);
                indexes.filter_map(|index| Some(Time(history.transactions().get(*index)?.call))).collect()
            }
            History::Nothing(_) | History::Own(..) => Vec::new(),
        }
    }

    /// Writes one call per line, in the format that `synod lin` reads.
    ///
    /// # Errors
    /// Fails if the sink fails.
    pub fn write(&self, sink: &mut dyn io::Write) -> io::Result<()> {
        match self {
            History::Nothing(_) => Ok(()),
            History::Objects(history) => history.write_jsonl(sink),
            History::Transactions(_, history) => history.write_jsonl(sink),
            History::Own(_, lines) => lines.iter().try_for_each(|line| writeln!(sink, "{line}")),
        }
    }
}

fn check_isolation(model: Model, history: &TransactionHistory) -> Judged {
    let report = transactions::check(history);
    let transactions = report.transactions;
    match report.verdict(model) {
        transactions::Verdict::Holds => {
            Judged::Kept(format!("{transactions} transactions took place, and are {model}"))
        }
        transactions::Verdict::NoAnomalyFound => {
            let gap = report.gap(model).map(|gap| gap.to_string());
            Judged::Undecided(format!("{model} is not decided: {}", gap.unwrap_or_default()))
        }
        transactions::Verdict::Violated(kinds) => {
            let anomaly = report.anomalies.iter().find(|anomaly| kinds.contains(&anomaly.kind));
            let but = if is_only_serializable(model, &report) { "serializable, but " } else { "" };
            Judged::Broken(format!("{but}not {model}: {}", anomaly.map(explain).unwrap_or_default()))
        }
    }
}

/// Returns whether the model is strict serializability, and only the order of real time violates it.
fn is_only_serializable(model: Model, report: &Report) -> bool {
    model == Model::STRICT_SERIALIZABLE
        && report.verdict(model).is_violated()
        && report.verdict(Level::Serializable.into()).holds()
}

fn explain(anomaly: &Anomaly) -> String {
    format!("{}: {}", anomaly.kind.name(), anomaly.explanation.join("; "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clients_who_only_read_break_no_promise() {
        let read = |client, output: Output| Operation::called(client, 0, Op::Read).returned(1, output);
        for output in [Output::Value(0.into()), Output::Null] {
            let history =
                object_history(None, &[read(1, output.clone()), read(2, output)]).expect("a history");
            assert!(matches!(History::Objects(history).judge(1_000), Judged::Kept(_)));
        }
    }
}
