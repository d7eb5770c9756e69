//! The Maelstrom workloads `txn-list-append` and `txn-rw-register`: draws random transactions, and checks
//! their history against the given consistency models.
//!
//! The checker knows only lists, so a register's write becomes an append, and its value a list of one.
use serde_json::{Value, json};
use synod_linearizability::transactions::{
    Anomaly, Operation, Transaction, TransactionHistory, Verdict, check_within,
};

use super::{
    Options, Requests, Workload, keys::Keys, lin_kv::checker_value, models::ModelBounds, search_limits,
};
use crate::{Call, Findings, Outcome, Test, finding_kind};

/// A report shows at most this many transactions of a cycle.
const MAX_LISTED: usize = 12;

/// The positions in an operation, which is a JSON array such as `["append", 5, 1]`.
const KIND: usize = 0;
const KEY: usize = 1;
const VALUE: usize = 2;

pub(super) struct Txn {
    pub(super) has_lists: bool,
    pub(super) options: Options,
}

impl Workload for Txn {
    fn name(&self) -> &'static str {
        if self.has_lists { "txn-list-append" } else { "txn-rw-register" }
    }

    fn properties(&self) -> Vec<String> {
        self.options.models.iter().map(|model| model.name.clone()).collect()
    }

    fn requests(&self, _: &Test) -> Requests {
        let Options { key_count, max_writes_per_key, max_txn_length, .. } = self.options;
        let mut keys = Keys::new(key_count.unwrap_or(10), max_writes_per_key);
        let write_kind = self.write_kind();
        Box::new(move |random| {
            let mut operations = Vec::new();
            for _ in 0..=random.below(max_txn_length) {
                operations.push(if random.below(2) == 0 {
                    json!(["r", keys.draw(random), null])
                } else {
                    // The value counts the writes to its key, so it is unique for that key.
                    let (key, value) = keys.draw_and_count(random);
                    json!([write_kind, key, value])
                });
            }
            json!({"type": "txn", "txn": operations})
        })
    }

    /// Lists the fields of a successful reply.
    fn reply_fields(&self, _: &str) -> Option<&'static [&'static str]> {
        Some(&["txn"])
    }

    fn check(&self, calls: &[Call], findings: &mut Findings) {
        let mut transactions = Vec::new();
        for (index, call) in calls.iter().enumerate() {
            let is_known =
                |it: &Value| (it[KIND] == "r" || it[KIND] == self.write_kind()) && it.get(VALUE).is_some();
            if !call.request["txn"].as_array().is_some_and(|requested| requested.iter().all(is_known)) {
                return findings
                    .unknown
                    .push(format!("the plan has a transaction of another kind: {}", call.request));
            }
            let Some(transaction) = self.transaction(call) else {
                return findings
                    .malformed(index, "the operations of the request in `txn`, with each read's value");
            };
            transactions.push(transaction);
            if call.body()["txn"].as_array().into_iter().flatten().any(|it| it.get(3).is_some()) {
                findings.warn_of_schema(index, "an operation of more than three parts");
            }
        }
        check_reads(&transactions, findings);
        let history = match self.has_lists {
            true => TransactionHistory::new(transactions),
            false => TransactionHistory::of_registers(transactions),
        };
        let history = match history {
            Ok(history) => history,
            Err(error) => {
                return findings.unknown.push(format!("the calls are not a valid history: {error}"));
            }
        };
        // `synod lin` can check the history again in this format.
        findings.for_lin = Some(history.to_jsonl());
        let report = check_within(&history, &search_limits());
        // The checker may lack the requested model itself. That model is violated if a weaker one is, and
        // holds if a stronger one does.
        for ModelBounds { name: model, weaker, stronger } in &self.options.models {
            let weaker_violation = weaker.map(|it| report.verdict(it)).filter(Verdict::is_violated);
            let is_weaker_violated = weaker_violation.is_some();
            match weaker_violation.unwrap_or_else(|| report.verdict(*stronger)) {
                Verdict::Violated(_) if !is_weaker_violated => findings.give_up(format!(
                    "{model} is not checked: Synod knows that it holds only if {stronger} does, which is violated; name another model"
                )),
                Verdict::Violated(kinds) => {
                    let kind = finding_kind::violation_of(model);
                    let anomaly = report.anomalies.iter().find(|anomaly| kinds.contains(&anomaly.kind));
                    let shown =
                        anomaly.map_or(&[][..], |it| &it.transactions[..it.transactions.len().min(MAX_LISTED)]);
                    findings.violate(&kind, shown, &|| anomaly.map_or_else(|| kinds[0].name(), explain));
                }
                Verdict::Holds | Verdict::NoAnomalyFound => {
                    if let Some(gap) = report.gap(*stronger) {
                        findings.give_up(format!("{stronger} is not decided: {gap}; make fewer requests, or name another model"));
                    }
                }
            }
        }
        let strongest = report.strongest().into_iter().map(|model| model.name());
        findings.figures.insert("strongest_models".into(), strongest.collect());
    }
}

impl Txn {
    fn write_kind(&self) -> &'static str {
        if self.has_lists { "append" } else { "w" }
    }

    /// Converts a call from JSON to the checker's types (`checker_value`). Returns `None` if the reply does
    /// not repeat the request.
    fn transaction(&self, call: &Call) -> Option<Transaction> {
        let requested = call.request["txn"].as_array()?;
        let body = call.body();
        let is_ok = call.outcome == Outcome::Ok;
        let replied =
            if is_ok { body["txn"].as_array().filter(|it| it.len() == requested.len())? } else { requested };
        let mut operations = Vec::new();
        for (requested, replied) in requested.iter().zip(replied) {
            let key = checker_value(&replied[KEY]);
            let value = replied.get(VALUE)?;
            if replied[KIND] != requested[KIND] || key != checker_value(&requested[KEY]) {
                return None;
            }
            operations.push(match value {
                _ if requested[KIND] != "r" => Operation::Append {
                    key,
                    value: Some(checker_value(value)).filter(|it| *it == checker_value(&requested[VALUE]))?,
                },
                _ if !is_ok => Operation::Read { key, list: None },
                Value::Null => Operation::Read { key, list: Some(Vec::new()) },
                _ if self.has_lists => {
                    Operation::Read { key, list: Some(value.as_array()?.iter().map(checker_value).collect()) }
                }
                _ => Operation::Read { key, list: Some(vec![checker_value(value)]) },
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

/// Reports two cases that the weak models would pass: no transaction reads another's write, or one misses its
/// own.
fn check_reads(transactions: &[Transaction], findings: &mut Findings) {
    let mut has_seen_another = false;
    for (index, Transaction { operations, .. }) in transactions.iter().enumerate() {
        for (position, read) in operations.iter().enumerate() {
            let Operation::Read { key, list: Some(found) } = read else { continue };
            let own_write = operations[..position].iter().rev().find_map(|earlier| match earlier {
                Operation::Append { key: written, value } if written == key => Some(value),
                _ => None,
            });
            // The read shows a foreign write if it returns anything besides this transaction's latest own
            // write.
            has_seen_another |= found.len() > usize::from(own_write.is_some())
                || found.last().is_some_and(|it| Some(it) != own_write);
            if own_write.is_some() && found.is_empty() {
                findings.violate("own write unseen", &[index], &|| {
                    "a transaction finds nothing in a key that it has written".into()
                });
            }
        }
    }
    if !has_seen_another {
        findings
            .unknown
            .push("no transaction read what another one wrote, so more requests are needed".into());
    }
}

fn explain(anomaly: &Anomaly) -> String {
    let names: Vec<String> =
        anomaly.transactions.iter().take(MAX_LISTED).map(|number| format!("T{number}")).collect();
    let sentences = anomaly.explanation[..anomaly.explanation.len().min(MAX_LISTED)].join("\n");
    format!("{}\n{sentences}\nThese are {}:", anomaly.kind, names.join(", "))
}
