//! Checks a history against a consistency guarantee (a `Promise`) that [expects some
//! anomalies](crate::Promise::expecting), as that of a saga does. Expected anomalies are counted, and any
//! other one fails the run.
//!
//! The isolation checker reports one anomaly of each kind. To count them, this module removes a transaction
//! of the reported anomaly from the history and checks again, until no anomaly is left. That also uncovers
//! anomalies which an expected one had hidden, unless they need a removed transaction.
//!
//! Anomalies have Adya's names: G0 is a write cycle, and G1a is a read of an aborted write.
use std::collections::{BTreeMap, HashSet};

use synod_linearizability::transactions::{
    self, Anomaly, AnomalyKind, Model, Operation, Status, Transaction, TransactionHistory, Verdict,
};
use synod_simulator::Tally;

use crate::{
    meter::Readings,
    promise::{History, Judged},
};

/// A history of at most this many transactions is not split further.
const MAX_UNSPLIT: usize = 16;

/// The expected anomalies of one run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Anomalies {
    /// How often each expected anomaly occurred.
    pub counts: BTreeMap<&'static str, u64>,
    /// How many transactions committed; `None` if the promise is not about transactions.
    pub commits: Option<u64>,
}

impl Anomalies {
    /// Adds the counts to the coverage goals of a run or a sweep, as `anomaly_G1a` and so on.
    pub(crate) fn tally(&self, coverage: &mut Tally) {
        for (name, count) in &self.counts {
            let name = format!("anomaly_{name}");
            for _ in 0..*count {
                coverage.reach(&name);
            }
        }
    }

    /// Adds the columns of `synod measure`. Anomalies are per 1,000 answered calls.
    pub(crate) fn report(&self, calls: usize, readings: &mut Readings) {
        if let Some(commits) = self.commits {
            readings.sample("commits", commits as f64);
        } else if self.counts.is_empty() {
            return;
        }
        let total = ("anomalies", self.counts.values().sum());
        for (name, count) in [total].into_iter().chain(self.counts.clone()) {
            readings.ratio(name, count as f64, calls as f64 / 1e3);
        }
    }

    fn counts_as_text(&self) -> String {
        let found = self.counts.iter().filter(|(_, count)| **count > 0);
        found.map(|(name, count)| format!("{count} × {name}")).collect::<Vec<_>>().join(", ")
    }
}

/// Checks a history. The promise is kept if all anomalies are `expected`. Unless the history has
/// transactions, the only anomaly is a violation of `property`.
pub(crate) fn judge(
    history: &History,
    property: &str,
    expected: &[&'static str],
    max_search_steps: u64,
) -> (Judged, Anomalies) {
    let mut found = Anomalies { counts: expected.iter().map(|name| (*name, 0)).collect(), commits: None };
    if let History::Transactions(_, all) = history {
        let committed =
            all.transactions().iter().filter(|transaction| transaction.status == Status::Committed);
        found.commits = Some(committed.count() as u64);
    }

    let result = history.judge(max_search_steps);
    if expected.is_empty() || !matches!(result, Judged::Broken(_)) {
        return (result, found);
    }

    let result = match (history, found.counts.get_mut(property)) {
        (History::Transactions(model, all), _) => {
            let mut counter = AnomalyCounter { model: *model, counts: &mut found.counts };
            match counter.count_and_find_unexpected(all) {
                Some(message) => Judged::Broken(format!("not {model}: {message}")),
                None => Judged::Kept(format!(
                    "not {model}, with only expected anomalies: {}",
                    found.counts_as_text()
                )),
            }
        }
        // Without transactions, an expected violation counts once for the run.
        (_, Some(count)) => {
            *count = 1;
            Judged::Kept(format!("only expected anomalies: {}", found.counts_as_text()))
        }
        (_, None) => result,
    };
    (result, found)
}

/// Turns a checked history into one that carries its verdict, for callers that know only [`History::judge`].
pub(crate) fn with_verdict(history: &History, result: Judged) -> Result<History, String> {
    let mut file = Vec::new();
    history.write(&mut file).map_err(|error| error.to_string())?;
    let lines = serde_json::Deserializer::from_slice(&file).into_iter().collect::<Result<_, _>>();
    Ok(History::Own(result, lines.map_err(|error| error.to_string())?))
}

/// Counts the anomalies that an isolation model forbids. The keys of `counts` are the names of the expected
/// ones.
struct AnomalyCounter<'a> {
    model: Model,
    counts: &'a mut BTreeMap<&'static str, u64>,
}

/// Transactions with their numbers in the whole history.
type SubHistory = Vec<(usize, Transaction)>;

impl AnomalyCounter<'_> {
    /// Counts the expected anomalies, and describes the first other one.
    fn count_and_find_unexpected(&mut self, history: &TransactionHistory) -> Option<String> {
        let mut all: SubHistory = history.transactions().iter().cloned().enumerate().collect();
        // An aborted read can hide the order of its list, and so any cycle through that list. Those cycles
        // are sought before the counting, which may remove one of their transactions for another anomaly.
        let without_aborted = || restricted_to(&all, &|number| all[number].1.status != Status::Aborted);
        let message = self
            .first_unexpected(&all, history.len())
            .or_else(|| self.first_unexpected(&without_aborted(), history.len()));
        if message.is_some() {
            return message;
        }

        self.remove_expected(&mut all);
        self.first_unexpected(&all, history.len())
    }

    /// Describes the first anomaly that is not expected in this part of a history of `history_len`
    /// transactions.
    fn first_unexpected(&self, part: &SubHistory, history_len: usize) -> Option<String> {
        let anomaly =
            self.anomalies(part).into_iter().find(|anomaly| self.expected_name(anomaly.kind).is_none())?;
        // The checker's explanation numbers transactions within the part, so it can be quoted only if the
        // part is the whole history.
        if part.len() == history_len {
            return Some(format!("{}: {}", anomaly.kind, anomaly.explanation.join("; ")));
        }

        let numbers: Vec<_> =
            anomaly.transactions.iter().map(|index| format!("T{}", part[*index].0)).collect();
        Some(format!("{} among {}, behind expected anomalies", anomaly.kind, numbers.join(", ")))
    }

    /// Removes and counts one transaction for each expected anomaly. Each half is cleaned first, so that only
    /// the few anomalies across the middle cost a check of the whole part.
    fn remove_expected(&mut self, part: &mut SubHistory) {
        if part.len() > MAX_UNSPLIT {
            let (middle, _) = part[part.len() / 2];
            let mut kept = HashSet::new();
            for is_first in [true, false] {
                let mut half = restricted_to(part, &|number| (number < middle) == is_first);
                self.remove_expected(&mut half);
                kept.extend(half.iter().map(|(number, _)| *number));
            }
            if kept.len() < part.len() {
                *part = restricted_to(part, &|number| kept.contains(&number));
            }
        }

        while let Some((name, index)) = self.next_expected(part) {
            *self.counts.entry(name).or_default() += 1;
            let (removed, _) = part[index];
            *part = restricted_to(part, &|number| number != removed);
        }
    }

    /// Returns an expected anomaly and the index of the transaction to remove. Aborted reads come first, and
    /// their writer is removed, because an element that vanishes also looks like other anomalies.
    fn next_expected(&self, part: &SubHistory) -> Option<(&'static str, usize)> {
        let mut anomalies = self.anomalies(part);
        anomalies.sort_by_key(|anomaly| anomaly.kind != AnomalyKind::G1a);
        // An aborted read lists its writer second. For any other anomaly, the first transaction is removed.
        anomalies.iter().find_map(|Anomaly { kind, transactions, .. }| {
            let position_to_remove = match kind {
                AnomalyKind::G1a => 1,
                _ => 0,
            };
            Some((self.expected_name(*kind)?, *transactions.get(position_to_remove)?))
        })
    }

    /// Returns the anomalies that the model forbids, one of each kind.
    fn anomalies(&self, part: &SubHistory) -> Vec<Anomaly> {
        let history = TransactionHistory::new(part.iter().map(|(_, transaction)| transaction.clone()));
        let report = transactions::check(&history.expect("a part of a history is a history"));
        let Verdict::Violated(kinds) = report.verdict(self.model) else { return Vec::new() };
        report.anomalies.into_iter().filter(|anomaly| kinds.contains(&anomaly.kind)).collect()
    }

    /// Returns the name under which a kind is expected. `G0` also stands for `G0-process` and `G0-realtime`.
    fn expected_name(&self, kind: AnomalyKind) -> Option<&'static str> {
        let full = kind.name();
        let short = full.trim_end_matches("-process").trim_end_matches("-realtime");
        // A write conflict is a cycle that snapshot isolation forbids, in whichever order its appends were.
        let cycle = if let AnomalyKind::WriteConflict(_) = kind { "G-single" } else { short };
        [&*full, short, cycle].into_iter().find_map(|name| Some(*self.counts.get_key_value(name)?.0))
    }
}

/// Returns the history in which only some transactions took place: no read has the elements of the others.
fn restricted_to(part: &SubHistory, is_kept: &dyn Fn(usize) -> bool) -> SubHistory {
    let others = part.iter().filter(|(number, _)| !is_kept(*number));
    let mut removed_appends = HashSet::new();
    for operation in others.flat_map(|(_, transaction)| &transaction.operations) {
        if let Operation::Append { key, value } = operation {
            removed_appends.insert((key, value));
        }
    }

    // A read that still had a removed element would show a value that no transaction wrote, which is an
    // anomaly of its own.
    let keys: HashSet<_> = removed_appends.iter().map(|(key, _)| *key).collect();
    let mut kept: SubHistory = part.iter().filter(|(number, _)| is_kept(*number)).cloned().collect();
    for operation in kept.iter_mut().flat_map(|(_, transaction)| &mut transaction.operations) {
        if let Operation::Read { key, list: Some(list) } = operation
            && keys.contains(&*key)
        {
            *list =
                list.iter().filter(|value| !removed_appends.contains(&(&*key, *value))).cloned().collect();
        }
    }
    kept
}
