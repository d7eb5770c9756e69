//! Decides each model for transactions on lists.
//!
//! A model that proscribes no anomaly of the history holds, because any order that the dependencies allow
//! also orders the appends that nobody read. There are two exceptions. Snapshot isolation needs a search for
//! that order ([`schedule`]), and read uncommitted is a promise about committed transactions alone.
use super::{
    Anomaly, AnomalyKind, Level, Model, Operation, Order, Report, Status, Transaction, TransactionHistory,
    Verdict,
    cycles::cycles,
    graph::Graph,
    model::{violation, weakest_level},
    schedule::{self, Found},
    versions::Versions,
};
use crate::{Options, Value, hash::FastSet};

pub(super) fn check(history: &TransactionHistory, options: &Options) -> Report {
    let (versions, graph, mut anomalies) = analyse(history);
    let unordered: Vec<_> = versions.lists.iter().filter(|list| list.unread.len() > 1).collect();
    let is_violated =
        |anomalies: &[Anomaly], level, order| violation(anomalies, Model { level, order }).is_some();

    // A schedule, or a serial order, also serves for each weaker order.
    let mut undecided = Vec::new();
    let mut conflict = None;
    for order in Order::ALL.into_iter().rev() {
        if unordered.is_empty() || !is_violated(&anomalies, Level::Serializable, order) {
            break;
        }
        if is_violated(&anomalies, Level::SnapshotIsolation, order) {
            continue;
        }
        match schedule::find(&versions, &graph, order, options) {
            Found::Schedule => break,
            Found::Conflict(anomaly) => conflict = Some(anomaly),
            Found::Unknown => undecided.push(Model { level: Level::SnapshotIsolation, order }),
        }
    }
    anomalies.extend(conflict);

    // Without a single order of a list, a write cycle cannot be ruled out.
    let of_committed = anomalies_of_committed(history, &anomalies);
    if of_committed.iter().any(|anomaly| anomaly.kind == AnomalyKind::IncompatibleOrder) {
        undecided.extend(Order::ALL.map(|order| Model { level: Level::ReadUncommitted, order }));
    }

    let mut verdicts = Vec::new();
    for model in Model::all() {
        let evidence = if model.level == Level::ReadUncommitted { &of_committed } else { &anomalies };
        let otherwise = if undecided.contains(&model) { Verdict::NoAnomalyFound } else { Verdict::Holds };
        verdicts.push((model, violation(evidence, model).unwrap_or(otherwise)));
    }

    anomalies.extend(of_committed.into_iter().filter(|it| weakest_level(it.kind) == Level::ReadUncommitted));
    let mut report = Report::new(history, anomalies, versions.live().count(), verdicts);
    report.unordered_appends = unordered.iter().map(|list| list.unread_appends).sum();
    report.unordered_keys = unordered.len();
    report
}

fn analyse(history: &TransactionHistory) -> (Versions<'_>, Graph, Vec<Anomaly>) {
    let mut versions = Versions::of(history);
    let mut anomalies = versions.anomalies_of_reads();
    anomalies.extend(versions.lost_update());
    let graph = versions.dependencies();
    anomalies.extend(cycles(&versions, &graph));
    (versions, graph, anomalies)
}

/// Returns the anomalies that matter to read uncommitted. That level lets a read show appends that are rolled
/// back later, so these are taken out of the reads, and with them the transactions of unknown outcome.
fn anomalies_of_committed(history: &TransactionHistory, all: &[Anomaly]) -> Vec<Anomaly> {
    let matters = |anomaly: &Anomaly| {
        anomaly.kind == AnomalyKind::IncompatibleOrder
            || weakest_level(anomaly.kind) == Level::ReadUncommitted
    };
    if !all.iter().any(matters) {
        return Vec::new();
    }

    let mut dirty = FastSet::<(&Value, &Value)>::default();
    let others = history.transactions().iter().filter(|transaction| transaction.status != Status::Committed);
    for operation in others.flat_map(|transaction| &transaction.operations) {
        if let Operation::Append { key, value } = operation {
            dirty.insert((key, value));
        }
    }
    if dirty.is_empty() {
        return all.to_vec();
    }

    let mut transactions: Vec<Transaction> = history.transactions().to_vec();
    for operation in transactions.iter_mut().flat_map(|transaction| &mut transaction.operations) {
        let Operation::Read { key, list: Some(list) } = operation else { continue };
        // A duplicate is an anomaly whoever appended it, so such a read stays whole.
        let mut seen = FastSet::default();
        if list.iter().filter(|value| dirty.contains(&(key, value))).all(|value| seen.insert(value)) {
            list.retain(|value| !dirty.contains(&(key, value)));
        }
    }
    analyse(&TransactionHistory::new(transactions).expect("only reads have changed")).2
}
