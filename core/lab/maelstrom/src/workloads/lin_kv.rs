//! Maelstrom's workload `lin-kv`: generates random reads, writes and compare-and-sets, and checks that their
//! history is linearizable.
use std::time::Duration;

use serde_json::{Value, json};
use synod_linearizability::{History, Op, Operation, Output, Verdict, check};

use super::{Options, Requests, Workload, integer, keys::Keys, search_limits};
use crate::{
    Call, Findings, Outcome, Test,
    error_code::{KEY_DOES_NOT_EXIST, PRECONDITION_FAILED},
};

/// A key is replaced by a fresh one after this many calls, which keeps the history of each key short.
const CALLS_PER_KEY: u64 = 100;

pub(super) struct LinKv(pub(super) Options);

impl Workload for LinKv {
    fn name(&self) -> &'static str {
        "lin-kv"
    }

    fn properties(&self) -> Vec<String> {
        vec!["Linearizability".into()]
    }

    fn requests(&self, test: &Test) -> Requests {
        let LinKv(options) = self;
        let concurrent_keys = options.key_count.unwrap_or(test.clients.div_ceil(2 * test.nodes.len()));
        let mut keys = Keys::new(concurrent_keys, CALLS_PER_KEY);
        Box::new(move |random| {
            let (key, _use_count) = keys.draw_and_count(random);
            let from = random.below(5);
            let to = random.below(5);
            match random.below(6) {
                0..3 => json!({"type": "read", "key": key}),
                3 => json!({"type": "write", "key": key, "value": to}),
                _ => json!({"type": "cas", "key": key, "from": from, "to": to}),
            }
        })
    }

    fn timeout(&self, test: &Test) -> Duration {
        Duration::from_secs(1).max(test.latency * 10)
    }

    /// Returns the fields of a successful reply to this type of request.
    fn reply_fields(&self, kind: &str) -> Option<&'static [&'static str]> {
        Some(if kind == "read" { &["value"] } else { &[] })
    }

    fn check(&self, calls: &[Call], findings: &mut Findings) {
        // The first pass leaves out each failed `cas`, because a counterexample without them is easier to
        // follow. The second also checks the values that such calls observed.
        for with_failed_cas in [false, true] {
            let mut call_indices = Vec::new();
            let mut operations = Vec::new();
            for (index, call) in calls.iter().enumerate() {
                if let Some(operation) = operation(call, with_failed_cas) {
                    call_indices.push(index);
                    operations.push(operation);
                }
            }
            let history = match History::new(operations) {
                Ok(history) => history,
                Err(error) => {
                    return findings.unknown.push(format!("the calls are not a valid history: {error}"));
                }
            };
            // The history is kept as an input for `synod lin`.
            findings.for_lin = Some(history.to_jsonl());
            match check(&history, &search_limits()) {
                Verdict::Linearizable { .. } => {}
                Verdict::NotLinearizable(violation) => {
                    let offending_calls: Vec<usize> =
                        violation.counterexample.iter().map(|it| call_indices[*it]).collect();
                    return findings
                        .violate("not linearizable", &offending_calls, &|| violation.reason.clone());
                }
                _ => {
                    let why = "the search for a linearization passed its limits; lower --concurrency";
                    return findings.give_up(why.into());
                }
            }
        }
    }
}

/// Converts a call to an operation for the checker, or returns `None` if its outcome does not constrain the
/// key's value.
fn operation(call: &Call, with_failed_cas: bool) -> Option<Operation> {
    let request = &call.request;
    let reply = || call.body();
    let cas = || Op::Cas { from: checker_value(&request["from"]), to: checker_value(&request["to"]) };
    let (op, output) = match (call.kind(), call.outcome) {
        ("read", Outcome::Ok) => match &reply()["value"] {
            Value::Null => (Op::Get, Some(Output::Null)),
            value => (Op::Get, Some(Output::Value(checker_value(value)))),
        },
        ("read", Outcome::Failed(KEY_DOES_NOT_EXIST)) => (Op::Get, Some(Output::Null)),
        ("write", Outcome::Ok) => (Op::Put(checker_value(&request["value"])), Some(Output::Null)),
        ("write", Outcome::Unknown) => (Op::Put(checker_value(&request["value"])), None),
        ("cas", Outcome::Ok) => (cas(), Some(Output::Bool(true))),
        ("cas", Outcome::Failed(KEY_DOES_NOT_EXIST)) if with_failed_cas => (Op::Get, Some(Output::Null)),
        ("cas", Outcome::Failed(PRECONDITION_FAILED)) if with_failed_cas => {
            (cas(), Some(Output::Bool(false)))
        }
        ("cas", Outcome::Unknown) => (cas(), None),
        _ => return None,
    };
    let operation =
        Operation::called(call.process, call.began.as_nanos() as u64, op).on(checker_value(&request["key"]));
    Some(match output {
        Some(output) => operation.returned(call.ended.as_nanos() as u64, output),
        None => operation,
    })
}

/// Any other JSON than an integer becomes its text, so the string "3" differs from the number 3.
pub(super) fn checker_value(value: &Value) -> synod_linearizability::Value {
    integer(value).map_or_else(|| value.to_string().as_str().into(), Into::into)
}
