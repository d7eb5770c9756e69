//! Clients append to lists and read them, which must be strictly serializable.
use synod_linearizability::transactions::{Model, Operation, Transaction};
use synod_protocol::{ClientCall, ClientId};
use synod_simulator::{Draws, KnobError};
use synod_transactions::spanner::{Key, Request, Response, Timestamp, Value};

use super::SpannerNode;
use crate::{key_value::short, load::WorkloadParams, promise::Promise};

/// The workload of the clients.
#[derive(Clone, Copy, Debug)]
pub(super) struct Mix {
    /// How many keys are in use at a time.
    keys: u64,
    /// The percentage of calls that only read.
    reads: u64,
    /// The maximum number of reads, and of appends, in one call.
    size: u64,
    /// If this is not 0, this many clients append to each key in turn, and the others read all keys.
    writers: u64,
}

/// A client moves on to fresh keys after this many calls, so that lists stay short.
const CALLS_PER_KEYS: u64 = 25;

/// A client that replaces one that gave up counts its calls from the start. So later clients also begin with
/// fresh keys, in groups of this size.
const CLIENTS_PER_KEYS: u32 = 64;

impl Mix {
    pub(super) const USUAL: Mix = Mix { keys: 12, reads: 50, size: 2, writers: 0 };

    pub(super) fn read(words: &WorkloadParams) -> Result<Mix, KnobError> {
        let mut mix = Mix::USUAL;
        for (name, value) in words {
            let (field, range, expected) = match name.as_str() {
                "keys" => (&mut mix.keys, 1..=10_000, "a number of keys from 1 to 10000"),
                "reads" => (&mut mix.reads, 0..=100, "a percentage from 0 to 100"),
                "size" => (&mut mix.size, 1..=100, "a number of keys from 1 to 100"),
                "writers" => (&mut mix.writers, 0..=100, "a number of clients from 0 to 100"),
                _ => {
                    return Err(KnobError::Load {
                        name: name.clone(),
                        known: "keys, reads, size and writers",
                    });
                }
            };
            let number = value.trim_end_matches('%').parse().ok().filter(|number| range.contains(number));
            *field = number.ok_or_else(|| KnobError::Value {
                name: format!("load.{name}"),
                value: value.clone(),
                due: expected,
            })?;
        }
        Ok(mix)
    }

    pub(super) fn request(self, client: ClientId, nth: u64, draws: &mut Draws) -> Request {
        let generation = nth / CALLS_PER_KEYS + u64::from(client.0 / CLIENTS_PER_KEYS);
        let first = generation * self.keys;
        // Each call appends its own value, so that a history shows which write a read saw.
        let value = Value::from(client.0) * 1_000 + (nth % 1_000) as Value;
        let mut some_keys = |min: u64| {
            let mut keys: Vec<Key> =
                (0..min + draws.below(self.size + 1 - min)).map(|_| first + draws.below(self.keys)).collect();
            keys.sort_unstable();
            keys.dedup();
            keys
        };
        let nonempty_keys = some_keys(1);
        let extra_keys = some_keys(0);
        let (reads, appends) = match u64::from(client.0) {
            client if client <= self.writers => (Vec::new(), vec![first + nth.saturating_sub(1) % self.keys]),
            _ if self.writers > 0 => ((first..first + self.keys.min(100)).collect(), Vec::new()),
            _ if draws.below(100) >= self.reads => (extra_keys, nonempty_keys),
            // The timestamp is a placeholder, which the lab replaces with that of an earlier answer.
            _ if draws.chance(0.1) => return Request::Snapshot { reads: nonempty_keys, at: Timestamp(0) },
            _ => (nonempty_keys, Vec::new()),
        };
        Request::Transaction { reads, appends: appends.into_iter().map(|key| (key, value)).collect() }
    }
}

/// Draws the workload parameters. With few keys, calls conflict.
pub(super) fn random_workload(draws: &mut Draws) -> WorkloadParams {
    let mut word =
        |name: &str, among: [u64; 3]| (name.to_owned(), among[draws.below(3) as usize].to_string());
    WorkloadParams::from([word("keys", [2, 5, 12]), word("reads", [20, 50, 70]), word("size", [1, 2, 3])])
}

pub(super) fn promise() -> Promise<SpannerNode> {
    Promise::serializable(Model::STRICT_SERIALIZABLE, transaction)
}

/// A snapshot read is in the past on purpose, so the history has none of its reads. The invariant Snapshots
/// Are Final checks them.
fn transaction(call: &ClientCall<SpannerNode>) -> Transaction {
    let name = |key: &Key| i64::try_from(*key).unwrap_or(i64::MAX).into();
    let mut operations = Vec::new();
    if let Request::Transaction { reads, appends } = &call.request {
        let list = |index: usize| match &call.returned {
            Some((_, Response::Done { lists, .. })) => {
                Some(lists.get(index)?.iter().map(|value| (*value).into()).collect())
            }
            _ => None,
        };
        operations.extend(
            reads
                .iter()
                .enumerate()
                .map(|(index, key)| Operation::Read { key: name(key), list: list(index) }),
        );
        operations.extend(
            appends.iter().map(|(key, value)| Operation::Append { key: name(key), value: (*value).into() }),
        );
    }
    let transaction = Transaction::called(call.client.0.into(), call.called.0, operations);
    match &call.returned {
        Some((at, Response::Done { .. })) => transaction.committed(at.0),
        Some((at, Response::Refused(_))) => transaction.aborted(at.0),
        None => transaction,
    }
}

/// Parses a request as it is displayed: `x y+=2`, or `x @12.5` for a snapshot at 12.5 ms.
pub(super) fn parse_request(text: &str) -> Option<Request> {
    let mut reads = Vec::new();
    let mut appends = Vec::new();
    let mut at = None;
    for word in text.split_whitespace() {
        if let Some(time) = word.strip_prefix('@') {
            let (millis, micros) = time.split_once('.').unwrap_or((time, ""));
            at = Some(Timestamp(
                format!("{millis}{micros:0<3}")
                    .parse()
                    .ok()
                    .filter(|_| micros.len() <= 3 && !millis.is_empty())?,
            ));
        } else if let Some((key, value)) = word.split_once("+=") {
            appends.push((short::key(key)?, value.parse().ok()?));
        } else {
            reads.push(short::key(word)?);
        }
    }
    match at {
        _ if reads.is_empty() && appends.is_empty() => None,
        Some(at) => appends.is_empty().then_some(Request::Snapshot { reads, at }),
        None => Some(Request::Transaction { reads, appends }),
    }
}

/// Replaces the values that a request writes.
pub(super) fn renumber(request: &mut Request, number: &mut dyn FnMut(i64) -> i64) {
    if let Request::Transaction { appends, .. } = request {
        for (_, value) in appends {
            *value = number(*value);
        }
    }
}
