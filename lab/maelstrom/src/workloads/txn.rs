//! `txn-list-append` and `txn-rw-register`: transactions satisfy the given consistency models.
use serde_json::{Value, json};
use synod_linearizability::transactions::{
    Anomaly, Operation, Transaction, TransactionHistory, Verdict, check_within,
};

use super::{Options, Requests, Workload, keys::Keys, lin_kv::datum, search_limits};
use crate::{Call, Findings, Outcome, Test};

/// A report shows at most so many transactions of a cycle.
const SHOWN: usize = 12;

pub(super) struct Txn {
    pub(super) has_lists: bool,
    pub(super) options: Options,
}

impl Workload for Txn {
    fn name(&self) -> &'static str {
        if self.has_lists { "txn-list-append" } else { "txn-rw-register" }
    }

    fn requests(&self, _: &Test) -> Requests {
        let Options { key_count, max_writes_per_key, max_txn_length, .. } = self.options;
        let mut keys = Keys::new(key_count.unwrap_or(10), max_writes_per_key);
        let write = if self.has_lists { "append" } else { "w" };
        Box::new(move |random| {
            let mut operations = Vec::new();
            for _ in 0..=random.below(max_txn_length) {
                operations.push(if random.below(2) == 0 {
                    json!(["r", keys.any(random), null])
                } else {
                    let (key, value) = keys.take(random);
                    json!([write, key, value])
                });
            }
            json!({"type": "txn", "txn": operations})
        })
    }

    fn reply_fields(&self, _: &str) -> Option<&'static [&'static str]> {
        Some(&["txn"])
    }

    fn check(&self, calls: &[Call], findings: &mut Findings) {
        let mut transactions = Vec::new();
        for (index, call) in calls.iter().enumerate() {
            let Some(transaction) = self.transaction(call) else {
                return findings
                    .malformed(index, "the operations of the request in `txn`, with each read's value");
            };
            transactions.push(transaction);
        }
        let history = match self.has_lists {
            true => TransactionHistory::new(transactions),
            false => TransactionHistory::of_registers(transactions),
        };
        let history = match history {
            Ok(history) => history,
            Err(error) => return findings.unknown.push(format!("the calls are no history: {error}")),
        };
        findings.for_lin = Some(history.to_jsonl());
        let report = check_within(&history, &search_limits());
        for &model in &self.options.models {
            match report.verdict(model) {
                Verdict::Violated(kinds) => {
                    let kind = format!("not {model}");
                    let anomaly = report.anomalies.iter().find(|anomaly| kinds.contains(&anomaly.kind));
                    let shown =
                        anomaly.map_or(&[][..], |it| &it.transactions[..it.transactions.len().min(SHOWN)]);
                    findings.violate(&kind, shown, &|| anomaly.map_or_else(|| kinds[0].name(), explain));
                }
                // Of lists, all that can be known is always found.
                Verdict::NoAnomalyFound if !self.has_lists => {
                    findings
                        .unknown
                        .push(format!("the search for an order of writes that is {model} passed its limits"));
                }
                Verdict::Holds | Verdict::NoAnomalyFound => {}
            }
        }
        let strongest = report.strongest().into_iter().map(|model| model.name());
        findings.figures.insert("strongest_models".into(), strongest.collect());
    }
}

impl Txn {
    /// Returns `None` if the reply does not repeat the request.
    fn transaction(&self, call: &Call) -> Option<Transaction> {
        let (asked, body) = (call.request["txn"].as_array()?, call.body());
        let is_ok = call.outcome == Outcome::Ok;
        let done = if is_ok { body["txn"].as_array().filter(|it| it.len() == asked.len())? } else { asked };
        let mut operations = Vec::new();
        for (asked, done) in asked.iter().zip(done) {
            let (key, value) = (datum(&done[1]), done.get(2)?);
            if done[0] != asked[0] || key != datum(&asked[1]) {
                return None;
            }
            operations.push(match value {
                _ if asked[0] != "r" => {
                    Operation::Append { key, value: Some(datum(value)).filter(|it| *it == datum(&asked[2]))? }
                }
                _ if !is_ok => Operation::Read { key, list: None },
                Value::Null => Operation::Read { key, list: Some(Vec::new()) },
                _ if self.has_lists => {
                    Operation::Read { key, list: Some(value.as_array()?.iter().map(datum).collect()) }
                }
                _ => Operation::Read { key, list: Some(vec![datum(value)]) },
            });
        }
        let transaction = Transaction::called(call.process, call.began.as_nanos() as u64, operations);
        Some(match call.outcome {
            Outcome::Ok => transaction.committed(call.ended.as_nanos() as u64),
            Outcome::Failed(_) => transaction.aborted(call.ended.as_nanos() as u64),
            Outcome::Unknown => transaction,
        })
    }
}

fn explain(anomaly: &Anomaly) -> String {
    let names: Vec<String> =
        anomaly.transactions.iter().take(SHOWN).map(|number| format!("T{number}")).collect();
    let sentences = anomaly.explanation[..anomaly.explanation.len().min(SHOWN)].join("\n");
    format!("{}\n{sentences}\nThese are {}:", anomaly.kind, names.join(", "))
}
