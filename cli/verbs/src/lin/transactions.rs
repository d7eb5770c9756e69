//! Checks histories of transactions: which isolation levels hold, and which anomalies rule out the others.
use std::{collections::BTreeSet, fmt::Write as _};

use serde_json::{Map, Value, json};
use synod_lab_core::styles;
use synod_linearizability::{
    Format, KeyColumns, Options, Value as Datum,
    outcomes::{Ending, Evidence, Tally},
    transactions::{
        Anomaly, Gap, Level, Model, Operation, Order, Report, Status, TransactionHistory, Verdict,
        check_within,
    },
};

use super::{
    keys::KeySplits,
    operations::{NOTHING_ANSWERED, NOTHING_RECORDED},
    refusal::Refusal,
};
use crate::exit::Exit;

/// The result of checking a history of transactions.
#[derive(Debug)]
pub(crate) struct Judgement {
    /// The requested isolation level.
    model: Model,
    history: TransactionHistory,
    report: Report,
    pub(super) tally: Tally,
    /// Notes for the user about members of events that were ignored.
    pub(super) remarks: Vec<String>,
}

impl Judgement {
    /// Checks one model, strict serializability by default as in Elle, and also reports which others hold. Registers start with
    /// `initial`, if that is given.
    ///
    /// # Errors
    /// The text is not a history, or its verdict depends on a member that is not read.
    pub(crate) fn of(
        text: &str,
        model: Option<Model>,
        initial: Option<Datum>,
        declared: KeyColumns,
        options: &Options,
    ) -> Result<Self, Refusal> {
        let read = TransactionHistory::read_with_columns(text, Some(declared));
        let (mut history, columns) = read.map_err(Refusal::MalformedTransactions)?;
        if let Some(initial) = initial {
            history = history.starting_with(initial);
        }
        let model = model.unwrap_or(Model::STRICT_SERIALIZABLE);
        let check_split = |parts: &[u64], options: &Options| {
            let split = history.split(parts)?;
            Some(exit(&split, &check_within(&split, options).doubting_tied_times(&split), model))
        };
        let splits = KeySplits::of(&columns, options, &check_split);
        let report = check_within(&history, options).doubting_tied_times(&history);
        let remarks = splits.compare(exit(&history, &report, model), &model.name())?;
        Ok(Judgement { model, tally: tally(text, &history), history, report, remarks })
    }

    /// Returns a line that ends with the models, and the anomalies in lines of their own.
    pub(crate) fn text(&self) -> String {
        if let Some(why) = reason_not_checked(&self.history, &self.report) {
            return format!("? not checked: {why}");
        }
        let what = if self.history.has_registers() { "register" } else { "key" };
        let count = styles::count(self.history.len() as u64, "transaction");
        let keys = styles::count(self.history.keys() as u64, what);
        let mut text = format!("{count} on {keys}: {}", self.verdict());
        for anomaly in &self.report.anomalies {
            // Writing to a string cannot fail.
            let _ = self.write_anomaly(anomaly, &mut text);
        }
        text
    }

    /// Formats the verdict on the requested model, and then the strongest other models that hold.
    fn verdict(&self) -> String {
        let model = self.model;
        let verdict = self.report.verdict(model);
        let mut text = match &verdict {
            Verdict::Holds => format!("✓ {model}"),
            Verdict::NoAnomalyFound => format!("? not decided: {model}: {}", self.gap().unwrap_or_default()),
            Verdict::Violated(kinds) => {
                let kinds: Vec<String> = kinds.iter().map(|kind| kind.name()).collect();
                format!("✗ not {model}: {}", kinds.join(", "))
            }
        };

        let mut others = self.report.strongest();
        others.retain(|&other| other != model);
        let weakest = Model::from(Level::ReadUncommitted);
        if !others.is_empty() {
            text += &format!("; {} {}", if verdict.holds() { "and" } else { "still" }, names(&others));
        } else if model != weakest && self.report.verdict(weakest).is_violated() {
            text += "; not even read-uncommitted";
        }
        text
    }

    /// Returns why the requested model is not decided, and what to do about it.
    fn gap(&self) -> Option<String> {
        let gap = self.report.gap(self.model)?;
        let order = if self.history.has_clients() { Order::Session } else { Order::Data };
        Some(match gap {
            Gap::NoCalls | Gap::NoClients => {
                format!("{gap}; pass --consistency {}", Model { order, ..self.model })
            }
            Gap::TiedTimes => {
                format!(
                    "{gap}; log microseconds or nanoseconds, or pass --consistency {}",
                    Model { order, ..self.model }
                )
            }
            Gap::NoOrder => format!("{gap}; --consistency read-committed forbids that"),
            _ => format!("{gap}; try a shorter history with unique values"),
        })
    }

    /// Returns the names of the clients whose transactions have a known outcome.
    pub(super) fn clients(&self) -> BTreeSet<String> {
        let answered = self.history.transactions().iter().filter(|it| it.status != Status::Unknown);
        let numbers: BTreeSet<u64> = answered.map(|transaction| transaction.client).collect();
        numbers.into_iter().map(|client| self.history.client_name(client)).collect()
    }

    fn write_anomaly(&self, anomaly: &Anomaly, text: &mut String) -> std::fmt::Result {
        write!(text, "\n  {}", anomaly.kind)?;
        if !anomaly.cycle.is_empty() {
            let shown = anomaly.transactions.iter().take(MAX_LISTED);
            let around: Vec<String> = shown.map(|number| format!("T{number}")).collect();
            let hidden = if anomaly.cycle.len() > MAX_LISTED { " → …" } else { "" };
            write!(text, ": {}{hidden} → {}", around.join(" → "), around[0])?;
        }
        if !anomaly.is_shortest {
            write!(text, " (there may be a shorter one)")?;
        }

        for sentence in anomaly.explanation.iter().take(MAX_LISTED) {
            write!(text, "\n    {sentence}")?;
        }
        let hidden = anomaly.explanation.len().saturating_sub(MAX_LISTED);
        if hidden > 0 {
            return write!(text, "\n    … and {hidden} more; --json has them all");
        }

        for &number in &anomaly.transactions {
            let line = self.history.line(number);
            let transaction = self.history.describe(number);
            write!(text, "\n    T{number}, line {line}: {transaction}")?;
        }
        Ok(())
    }

    /// Returns the members of the file's object, besides its name. Transactions are numbers, counted from 0.
    pub(crate) fn json(&self) -> Value {
        if let Some(why) = reason_not_checked(&self.history, &self.report) {
            return json!({ "transactions": self.history.len(), "verdict": "unknown", "unknown": { "why": why } });
        }
        let word = |model| match self.report.verdict(model) {
            Verdict::Holds => "holds",
            Verdict::NoAnomalyFound => "no_anomaly_found",
            Verdict::Violated(_) => "violated",
        };
        let models: Map<String, Value> =
            Model::all().map(|model| (model.name(), word(model).into())).collect();
        let mut members = json!({
            "model": if self.history.has_registers() { "rw-register" } else { "list-append" },
            "transactions": self.history.len(),
            "consistency": self.model.name(),
            "verdict": word(self.model),
            "models": models,
            "anomalies": self.report.anomalies.iter().map(|anomaly| self.anomaly(anomaly)).collect::<Vec<_>>(),
            "unordered": { "appends": self.report.unordered_appends, "keys": self.report.unordered_keys },
        });
        if let Some(why) = self.gap() {
            members["unknown"] = json!({ "why": why });
        }
        members
    }

    fn anomaly(&self, anomaly: &Anomaly) -> Value {
        let line = |&number: &usize| self.history.line(number);
        let dependencies = anomaly.cycle.iter().map(|edge| edge.dependency.name());
        json!({
            "kind": anomaly.kind.name(),
            "transactions": anomaly.transactions,
            "lines": anomaly.transactions.iter().map(line).collect::<Vec<_>>(),
            "explanation": anomaly.explanation,
            "dependencies": dependencies.collect::<Vec<_>>(),
            "shortest": anomaly.is_shortest,
        })
    }

    pub(crate) fn exit(&self) -> Exit {
        exit(&self.history, &self.report, self.model)
    }
}

fn exit(history: &TransactionHistory, report: &Report, model: Model) -> Exit {
    match report.verdict(model) {
        _ if reason_not_checked(history, report).is_some() => Exit::Inconclusive,
        Verdict::Holds => Exit::Holds,
        Verdict::Violated(_) => Exit::Violated,
        Verdict::NoAnomalyFound => Exit::Inconclusive,
    }
}

/// Returns the reason if there is nothing to check. A recorder that failed must not pass for a good store.
fn reason_not_checked(history: &TransactionHistory, report: &Report) -> Option<&'static str> {
    let all = history.transactions();
    let committed = || all.iter().filter(|transaction| transaction.status == Status::Committed);
    let is_read = |operation: &Operation| matches!(operation, Operation::Read { list: Some(_), .. });
    if all.is_empty() {
        Some(NOTHING_RECORDED)
    } else if all.iter().all(|transaction| transaction.status == Status::Unknown) {
        Some(NOTHING_ANSWERED)
    } else if !report.anomalies.is_empty() || committed().flat_map(|it| &it.operations).any(is_read) {
        None
    } else if committed().next().is_none() {
        Some("no response could have been wrong, because no transaction committed")
    } else {
        Some("no response could have been wrong, because no committed transaction read anything")
    }
}

fn tally(text: &str, history: &TransactionHistory) -> Tally {
    let is_own_format = Format::of(text) == Format::Jsonl;
    let mut tally = Tally::default();
    for (number, transaction) in history.transactions().iter().enumerate() {
        let (ending, own, of_jepsen) = match transaction.status {
            Status::Committed => (Ending::Succeeded, "true", ":ok"),
            Status::Aborted => (Ending::Failed, "false", ":fail"),
            Status::Unknown => (Ending::Unknown, "null", ":info"),
        };
        let word = Evidence::Word(if is_own_format { own } else { of_jepsen });
        tally.add(history.line(number), ending, transaction.returned.map_or(Evidence::Response, |_| word));
    }
    tally
}

/// A longer cycle is cut after this many transactions, and its explanation after this many sentences.
const MAX_LISTED: usize = 12;

fn names(models: &[Model]) -> String {
    models.iter().map(|model| model.name()).collect::<Vec<_>>().join(", ")
}
