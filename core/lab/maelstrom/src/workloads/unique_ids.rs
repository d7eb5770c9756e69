//! Maelstrom's `unique-ids` workload: clients ask nodes to generate ids, and no id may be returned twice.
use std::collections::HashMap;

use serde::Deserialize;
use serde_json::{Value, json, value::RawValue};

use super::{Requests, Workload};
use crate::{Call, Findings, Test};

pub(super) struct UniqueIds;

impl Workload for UniqueIds {
    fn name(&self) -> &'static str {
        "unique-ids"
    }

    fn properties(&self) -> Vec<String> {
        vec!["Unique Ids".into()]
    }

    fn requests(&self, _: &Test) -> Requests {
        Box::new(|_random| json!({"type": "generate"}))
    }

    /// Lists the fields of a successful reply.
    fn reply_fields(&self, _request_type: &str) -> Option<&'static [&'static str]> {
        Some(&["id"])
    }

    fn check(&self, calls: &[Call], findings: &mut Findings) {
        let mut call_by_id = HashMap::new();
        for (index, call) in calls.iter().enumerate().filter(|(_, call)| call.is_ok("generate")) {
            let id = id_text(call);
            if let Some(earlier) = call_by_id.insert(id.clone(), index) {
                findings.violate("duplicate id", &[earlier, index], &|| {
                    format!("the id {id} was generated twice")
                });
            }
        }
    }
}

#[derive(Deserialize)]
struct Reply<'a> {
    #[serde(borrow)]
    id: &'a RawValue,
}

/// Returns the id in the call's reply as text. Parsing would round a number of more than 64 bits to a float,
/// so an id with one is taken from the reply's raw text.
fn id_text(call: &Call) -> String {
    let id = call.body()["id"].take();
    let raw_reply = call.reply.as_deref().filter(|_| contains_float(&id));
    let raw_reply = raw_reply.and_then(|text| serde_json::from_str::<Reply<'_>>(text).ok());
    raw_reply.map_or_else(|| id.to_string(), |reply| reply.id.get().to_owned())
}

fn contains_float(value: &Value) -> bool {
    match value {
        Value::Array(parts) => parts.iter().any(contains_float),
        Value::Object(parts) => parts.values().any(contains_float),
        _ => value.is_f64(),
    }
}
