//! Clients read and write a few registers (`--set load.keys=1`), which must be linearizable.
use std::ops::RangeInclusive;

use synod_kv::{Command, Output, Value, operation};
use synod_linearizability::DataType;
use synod_protocol::ClientId;
use synod_quorum::abd::Request;
use synod_simulator::{Draws, KnobError};

use super::AbdNode;
use crate::{key_value::short, load::WorkloadParams, promise::Promise};

/// The workload of the clients.
#[derive(Clone, Copy, Debug)]
pub(super) struct Mix {
    keys: u64,
    /// The percentage of calls that read.
    reads: u64,
    /// If this is n > 0, the first n clients only write and the others only read.
    writers: u64,
}

impl Mix {
    pub(super) const DEFAULT: Mix = Mix { keys: 2, reads: 60, writers: 0 };

    pub(super) fn read(words: &WorkloadParams) -> Result<Mix, KnobError> {
        let mut mix = Mix::DEFAULT;
        for (name, value) in words {
            match name.as_str() {
                "keys" => mix.keys = keys(value)?,
                "reads" => mix.reads = percent(name, value)?,
                "writers" => {
                    mix.writers = number(name, value, 0..=100, "a number of clients, from 0 to 100")?
                }
                _ => return Err(KnobError::Load { name: name.clone(), known: "keys, reads and writers" }),
            }
        }
        Ok(mix)
    }

    pub(super) fn request(self, client: ClientId, nth: u64, draws: &mut Draws) -> Request<i64> {
        let key = draws.below(self.keys);
        let reads = match self.writers {
            0 => draws.below(100) < self.reads,
            writers => u64::from(client.0) > writers,
        };
        if reads { Request::Read { key } } else { Request::Write { key, value: unique(client, nth) } }
    }
}

pub(crate) fn keys(value: &str) -> Result<u64, KnobError> {
    number("keys", value, 1..=1_000_000_000, "a number of keys from 1 to 1000000000")
}

pub(crate) fn percent(name: &str, value: &str) -> Result<u64, KnobError> {
    number(name, value.trim_end_matches('%'), 0..=100, "a percentage from 0 to 100")
}

/// Parses a numeric parameter. `expected` describes the valid values for the error message.
fn number(
    name: &str,
    value: &str,
    range: RangeInclusive<u64>,
    expected: &'static str,
) -> Result<u64, KnobError> {
    let number = value.parse().ok().filter(|number| range.contains(number));
    number.ok_or_else(|| KnobError::Value {
        name: format!("load.{name}"),
        value: value.to_owned(),
        due: expected,
    })
}

/// Draws the workload parameters. With few keys, calls conflict.
pub(crate) fn random_workload(draws: &mut Draws) -> WorkloadParams {
    let words = [("keys", ["1", "1", "3", "10"]), ("reads", ["30", "50", "50", "80"])];
    let pick =
        |(name, among): (&str, [&str; 4])| (name.to_owned(), among[draws.below(4) as usize].to_owned());
    words.into_iter().map(pick).collect()
}

/// Returns a value that no other call writes, so that a history shows which write a read saw. Cantor's
/// pairing keeps it short.
pub(crate) fn unique(client: ClientId, nth: u64) -> i64 {
    let client = i64::from(client.0) - 1;
    let nth = nth as i64 - 1;
    (client + nth).wrapping_mul(client + nth + 1) / 2 + nth + 1
}

/// Returns the consistency check: the calls must form a linearizable key–value history.
pub(super) fn promise() -> Promise<AbdNode> {
    Promise::objects(DataType::KeyValue, |call| {
        let output = call.returned.map(|(at, value)| match call.request {
            Request::Read { .. } => (at, Output::Value(value.map(Value::Number))),
            Request::Write { .. } => (at, Output::Done),
        });
        let returned = output.as_ref().map(|(at, output)| (*at, output));
        Some(operation(call.client, &command(&call.request), call.called, returned))
    })
}

fn command(request: &Request<i64>) -> Command {
    match *request {
        Request::Read { key } => Command::Get { key },
        Request::Write { key, value } => Command::Put { key, value: Value::Number(value) },
    }
}

/// Formats a request in the syntax of [`parse_request`].
pub(super) fn written(request: &Request<i64>) -> String {
    short::written(&command(request))
}

/// Parses a request from the debugger or a scenario. The error lists valid examples.
pub(super) fn parse_request(text: &str) -> Result<Request<i64>, String> {
    match short::parse_request(text) {
        Ok(Command::Get { key }) => Ok(Request::Read { key }),
        Ok(Command::Put { key, value: Value::Number(value) }) => Ok(Request::Write { key, value }),
        _ => Err("x=1, get x".to_owned()),
    }
}
