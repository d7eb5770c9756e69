//! The stores and the timestamp oracle that nodes can use.
//!
//! These are Maelstrom's services: `lin-kv` is linearizable, `seq-kv` is sequentially consistent, `lww-kv`
//! has two last-write-wins replicas, and `lin-tso` hands out increasing timestamps.
//!
//! In `seq-kv`, a request that changes nothing may see any of the last 32 states that its node has not left
//! behind. The replicas of `lww-kv` merge now and then.
use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::{
    Random,
    error_code::{KEY_DOES_NOT_EXIST, MALFORMED_REQUEST, NOT_SUPPORTED, PRECONDITION_FAILED},
    random::purpose,
};

/// `seq-kv` may answer from this many of its latest states.
const STATES_KEPT: usize = 32;

/// The state of all services.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Services {
    random: Random,
    /// The stored versions, by the service's index and the key as JSON.
    keys: BTreeMap<(usize, String), Versions>,
    /// The number of changes to each service, which also serves as its current version number.
    changes: [usize; 4],
    /// For each node, the highest version number of `seq-kv` that it has seen. The node never reads an older
    /// state.
    seen: Vec<usize>,
}

/// Values with the number of the change that wrote them. `seq-kv` keeps recent ones in order, and `lww-kv`
/// one for each replica.
type Versions = Vec<(usize, Option<Value>)>;

impl Services {
    /// The names of the services, which [`Services::serve`] takes by their index.
    pub const NAMES: [&str; 4] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];

    /// Returns empty services for a cluster of this size.
    pub fn new(seed: u64, nodes: usize) -> Services {
        let random = Random::new(seed, &[purpose::SERVICES]);
        Services { random, keys: BTreeMap::new(), changes: [0; 4], seen: vec![0; nodes] }
    }

    /// Returns the body of the reply to a node's request.
    pub fn serve(&mut self, service: usize, node: usize, request: &Value) -> Value {
        let mut reply = self.answer(service, node, request);
        if let Some(id) = request.get("msg_id") {
            reply["in_reply_to"] = id.clone();
        }
        reply
    }

    fn answer(&mut self, service: usize, node: usize, request: &Value) -> Value {
        let name = Services::NAMES[service];
        let changes = &mut self.changes[service];
        let required_fields: &[&str] = match (name, request["type"].as_str().unwrap_or_default()) {
            ("lin-tso", "ts") => {
                *changes += 1;
                return json!({"type": "ts_ok", "ts": *changes - 1});
            }
            ("lin-tso", _) => return error(NOT_SUPPORTED, "lin-tso supports only ts"),
            (_, "read") => &["key"],
            (_, "write") => &["key", "value"],
            (_, "cas") => &["key", "from", "to"],
            _ => return error(NOT_SUPPORTED, &format!("{name} supports only read, write and cas")),
        };
        // Libraries for Go leave out a `from` that is nil, as one is with `create_if_not_exists`.
        if let Some(missing) = required_fields.iter().find(|it| **it != "from" && request.get(**it).is_none())
        {
            return error(MALFORMED_REQUEST, &format!("the request has no `{missing}`"));
        }
        let replicas = if name == "lww-kv" { 2 } else { 1 };
        let versions = self.keys.entry((service, request["key"].to_string()));
        let versions = versions.or_insert_with(|| vec![(0, None); replicas]);
        // The request uses the newest version, or in `lww-kv` that of a random replica.
        let mut slot = versions.len() - 1;
        if name == "lww-kv" {
            slot = self.random.below(2);
            let (own_version, _) = versions[slot];
            let (other_version, _) = versions[1 - slot];
            // The replica has heard from the other one since the last request in a third of the cases.
            if self.random.below(3) == 0 && other_version > own_version {
                versions[slot] = versions[1 - slot].clone();
            }
        } else if name == "seq-kv" {
            // A request that changes nothing may take effect in any state that its node has not yet left
            // behind.
            let oldest = self.seen[node].max(changes.saturating_sub(STATES_KEPT - 1));
            let read_version = oldest + self.random.below(*changes - oldest + 1);
            let value_at_version = versions
                .iter()
                .rfind(|(change, _)| *change <= read_version)
                .and_then(|(_, value)| value.as_ref());
            if let (reply, None) = apply(request, value_at_version) {
                self.seen[node] = read_version;
                return reply;
            }
        }
        let (_, current) = &versions[slot];
        let (reply, written) = apply(request, current.as_ref());
        // A blind write to `lww-kv` must win over the other replica, even if it changes nothing here.
        let is_blind = name == "lww-kv" && request["type"] == "write";
        if let Some(value) = written.or(is_blind.then(|| &request["value"])) {
            *changes += 1;
            let version = (*changes, Some(value.clone()));
            if name == "seq-kv" {
                versions.drain(..versions.len().saturating_sub(STATES_KEPT));
                versions.push(version);
            } else {
                versions[slot] = version;
            }
        }
        if name == "seq-kv" {
            self.seen[node] = *changes;
        }
        reply
    }
}

/// Returns the reply of a register that holds `current`, and its new value if that differs.
fn apply<'a>(request: &'a Value, current: Option<&Value>) -> (Value, Option<&'a Value>) {
    let changed = |value: &'a Value| Some(value).filter(|value| current != Some(value));
    match (request["type"].as_str(), current) {
        (Some("read"), Some(value)) => (json!({"type": "read_ok", "value": value}), None),
        (Some("write"), _) => (json!({"type": "write_ok"}), changed(&request["value"])),
        (Some("cas"), Some(value)) if *value != request["from"] => (
            error(PRECONDITION_FAILED, &format!("expected {}, but the key holds {value}", request["from"])),
            None,
        ),
        (Some("cas"), _) if current.is_some() || request["create_if_not_exists"] == true => {
            (json!({"type": "cas_ok"}), changed(&request["to"]))
        }
        _ => (error(KEY_DOES_NOT_EXIST, "key does not exist"), None),
    }
}

fn error(code: u64, text: &str) -> Value {
    json!({"type": "error", "code": code, "text": text})
}
