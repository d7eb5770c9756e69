//! Clients get, put and find keys, and occasionally tell a node to leave or to join. Gets and puts are
//! linearizable.
use std::ops::RangeInclusive;

use synod_dht::{Request, Response};
use synod_kv::{Command, Output, Value, operation};
use synod_linearizability::DataType;
use synod_protocol::{ClientId, NodeId};
use synod_simulator::{Draws, KnobError};

use super::ChordNode;
use crate::{key_value::short, load::WorkloadParams, promise::Promise};

/// The workload of the clients.
#[derive(Clone, Copy, Debug)]
pub(super) struct Mix {
    keys: u64,
    /// The percentage of calls that tell one of n3 to n7 to leave or to join.
    churn: u64,
}

impl Mix {
    pub(super) const DEFAULT: Mix = Mix { keys: 20, churn: 2 };

    pub(super) fn read(words: &WorkloadParams) -> Result<Mix, KnobError> {
        let mut mix = Mix::DEFAULT;
        for (name, value) in words {
            let number = |range: RangeInclusive<u64>, expected| {
                let number = value.parse().ok().filter(|number| range.contains(number));
                number.ok_or_else(|| KnobError::Value {
                    name: format!("load.{name}"),
                    value: value.clone(),
                    due: expected,
                })
            };
            match name.as_str() {
                "keys" => mix.keys = number(1..=1_000_000_000, "a number of keys from 1 to 1000000000")?,
                "churn" => {
                    mix.churn = number(0..=90, "the percentage of calls that are leaves or joins, up to 90")?
                }
                _ => return Err(KnobError::Load { name: name.clone(), known: "keys and churn" }),
            }
        }
        Ok(mix)
    }

    /// Generates a client's `nth` request. A put's value is the Cantor pairing of the two numbers, so a
    /// history shows which put a get saw.
    pub(super) fn request(self, client: ClientId, nth: u64, draws: &mut Draws) -> Request {
        if draws.below(100) < self.churn {
            let node = NodeId(3 + draws.below(5) as u32);
            return if draws.below(3) == 0 { Request::Leave { node } } else { Request::Join { node } };
        }
        let key = draws.below(self.keys);
        let sum = u64::from(client.0) + nth;
        match draws.below(10) {
            0 => Request::Find { key },
            1..=5 => Request::Get { key },
            _ => Request::Put { key, value: (sum.wrapping_mul(sum + 1) / 2 + nth) as i64 },
        }
    }
}

/// Picks random workload parameters for one seed.
pub(super) fn random_workload(draws: &mut Draws) -> WorkloadParams {
    let words = [("keys", ["1", "3", "10", "30"]), ("churn", ["0", "5", "15", "30"])];
    let pick =
        |(name, among): (&str, [&str; 4])| (name.to_owned(), among[draws.below(4) as usize].to_owned());
    words.into_iter().map(pick).collect()
}

/// Returns the consistency check: gets and puts must form a linearizable key–value history. Other calls are
/// ignored.
pub(super) fn promise() -> Promise<ChordNode> {
    Promise::objects(DataType::KeyValue, |call| {
        let command = match call.request {
            Request::Get { key } => Command::Get { key },
            Request::Put { key, value } => Command::Put { key, value: Value::Number(value) },
            _ => return None,
        };
        let output = call.returned.map(|(at, response)| match response {
            Response::Value(value) => (at, Output::Value(value.map(Value::Number))),
            _ => (at, Output::Done),
        });
        Some(operation(call.client, &command, call.called, output.as_ref().map(|(at, output)| (*at, output))))
    })
}

/// Parses a request from the debugger or a scenario, such as `x=1` or `leave n3`.
pub(super) fn parse_request(text: &str) -> Option<Request> {
    let node = |name: &str| name.strip_prefix('n')?.parse().ok().map(NodeId);
    Some(match text.split_whitespace().collect::<Vec<_>>()[..] {
        ["find", key] => Request::Find { key: short::key(key)? },
        ["leave", name] => Request::Leave { node: node(name)? },
        ["join", name] => Request::Join { node: node(name)? },
        _ => match short::parse_request(text).ok()? {
            Command::Get { key } => Request::Get { key },
            Command::Put { key, value: Value::Number(value) } => Request::Put { key, value },
            _ => return None,
        },
    })
}
