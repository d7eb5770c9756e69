//! The workload. Its appends and reads are drawn like those of two-phase commit, so that the anomalies can be
//! compared.
use synod_linearizability::transactions::{Model, Operation, Transaction};
use synod_protocol::ClientId;
use synod_simulator::{ClientCall, Draws, KnobError};
use synod_transactions::saga::{Plan, Response, Server, Step};

use crate::{
    key_value::short,
    load::{Load, WorkloadParams},
    promise::Promise,
};

pub(super) const EXAMPLE: &str = "take x 1, append y 7, read z; give y 1";

/// Sagas give no isolation, so these anomalies (named as by Adya and Elle) are only counted. A value that was
/// never appended, a duplicate value, and a read of the future still fail a run.
const EXPECTED: &[&str] = &[
    "G0",
    "G1a",
    "G1b",
    "G1c",
    "G-single",
    "G-nonadjacent",
    "G2",
    "lost-update",
    "internal",
    "incompatible-order",
];

/// A client moves on to twelve fresh keys after this many calls. Each read returns a whole list, so lists
/// must not grow with the run.
const CALLS_PER_KEYS: u64 = 150;

/// A client that replaces one that gave up counts its calls from the start. So later clients also begin with
/// fresh keys, in groups of this size.
const CLIENTS_PER_KEYS: u32 = 64;

/// Draws one to four appends and reads, mostly on a few hot keys. One saga of four also moves stock, which
/// may be refused.
pub(super) fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Plan {
    let generation = nth / CALLS_PER_KEYS + u64::from(client.0 / CLIENTS_PER_KEYS);
    let key = |draws: &mut Draws| {
        let among = [12, 6, 3][draws.below(3) as usize];
        generation * 12 + draws.below(among)
    };
    let mut steps = Vec::new();
    for index in 0..1 + draws.below(4) as usize {
        let key = key(draws);
        let value = value(client, nth, index);
        steps.push(if draws.chance(0.5) { Step::Append { key, value } } else { Step::Read { key } });
    }
    if !draws.chance(0.25) {
        return Plan { pivot: draws.below(steps.len() as u64) as u8, steps };
    }
    // The stock is given after the pivot, so no compensation has to take it back.
    let take = draws.below(steps.len() as u64 + 1);
    let amount = 1 + draws.below(12) as u32;
    steps.insert(take as usize, Step::Take { key: key(draws), amount });
    let pivot = take + draws.below(steps.len() as u64 - take);
    steps.push(Step::Give { key: key(draws), amount });
    Plan { steps, pivot: pivot as u8 }
}

/// Replaces the values that a request writes.
pub(super) fn renumber(request: &mut Plan, number: &mut dyn FnMut(i64) -> i64) {
    for step in &mut request.steps {
        if let Step::Append { value, .. } = step {
            *value = number(*value);
        }
    }
}

/// The isolation checker needs every appended value to be unique.
fn value(client: ClientId, nth: u64, index: usize) -> i64 {
    (i64::from(client.0) * 1_000_000 + nth as i64) * 100 + index as i64
}

/// With `load.saga = "append x, read y"`, every call has these steps. `load.first` is for the first call of
/// the first client. Appended values are replaced by unique ones.
pub(super) fn load(words: &WorkloadParams) -> Result<Load<Server>, KnobError> {
    if let Some(name) = words.keys().find(|name| !["saga", "first"].contains(&name.as_str())) {
        return Err(KnobError::Load { name: name.clone(), known: "saga, first" });
    }
    let is_valid_and_balanced =
        |plan: &Plan| plan.validate().is_ok() && plan.steps.iter().map(|step| step.gain()).sum::<i64>() == 0;
    let read = |name: &str| {
        let plan = words.get(name).map(|text| parse_request(text).filter(is_valid_and_balanced).ok_or(text));
        plan.transpose().map_err(|text| KnobError::Value {
            name: format!("load.{name}"),
            value: text.clone(),
            due: "steps such as \"take x 1, append y, read z; give y 1\" that give as much as they take, with no take after the semicolon",
        })
    };
    let every = read("saga")?;
    let first = read("first")?;
    Ok(Load::new(move |client, nth, draws| {
        let given = first.as_ref().filter(|_| client == ClientId(1) && nth == 1).or(every.as_ref());
        let Some(mut plan) = given.cloned() else { return request(client, nth, draws) };
        for (index, step) in plan.steps.iter_mut().enumerate() {
            if let Step::Append { value: appended, .. } = step {
                *appended = value(client, nth, index);
            }
        }
        plan
    }))
}

/// Reads a plan like [`EXAMPLE`]. The pivot is the step before the semicolon, or else the last one.
pub(super) fn parse_request(text: &str) -> Option<Plan> {
    let step = |text: &str| {
        Some(match text.split_whitespace().collect::<Vec<_>>()[..] {
            ["read", key] => Step::Read { key: short::key(key)? },
            ["append", key] => Step::Append { key: short::key(key)?, value: 0 },
            ["append", key, value] => Step::Append { key: short::key(key)?, value: value.parse().ok()? },
            ["take", key, amount] => Step::Take { key: short::key(key)?, amount: amount.parse().ok()? },
            ["give", key, amount] => Step::Give { key: short::key(key)?, amount: amount.parse().ok()? },
            _ => return None,
        })
    };
    let steps = text.splitn(2, ';').flat_map(|part| part.split(',')).map(step).collect::<Option<_>>()?;
    Some(Plan { steps, pivot: text.split(';').next()?.matches(',').count().try_into().ok()? })
}

pub(super) fn promise() -> Promise<Server> {
    Promise::serializable(Model::STRICT_SERIALIZABLE, transaction).expecting(EXPECTED)
}

/// A compensated saga counts as an aborted transaction. The checker does not see stocks.
fn transaction(call: &ClientCall<Server>) -> Transaction {
    let mut reads = match &call.returned {
        Some((_, Response::Completed { reads })) => reads.iter(),
        _ => [].iter(),
    };
    let operations = call.request.steps.iter().filter_map(|step| {
        let key = step.key().cast_signed().into();
        match *step {
            Step::Append { value, .. } => Some(Operation::Append { key, value: value.into() }),
            Step::Read { .. } => {
                let list = reads.next().map(|list| list.iter().map(|value| (*value).into()).collect());
                Some(Operation::Read { key, list })
            }
            Step::Take { .. } | Step::Give { .. } => None,
        }
    });
    let transaction = Transaction::called(call.client.0.into(), call.called.0, operations);
    match &call.returned {
        Some((at, Response::Completed { .. })) => transaction.committed(at.0),
        Some((at, Response::Compensated | Response::Invalid(_))) => transaction.aborted(at.0),
        None => transaction,
    }
}
