//! The workload: transactions that append to lists and read them. The guarantee is strict serializability:
//! transactions appear to run one after the other, in an order that agrees with real time.
use std::collections::BTreeSet;

use synod_atomic_commit::{Key, MicroOp, Response, Transaction};
use synod_linearizability::transactions::{self as lin, Model};
use synod_protocol::ClientId;
use synod_simulator::{ClientCall, Draws, KnobError};

use super::CommitProtocol;
use crate::{
    key_value::short,
    load::{Load, WorkloadParams},
    promise::Promise,
};

/// With `load.appends = "x z"`, every transaction appends to just these keys. A lecture uses this to choose
/// the participants.
const APPENDS: &str = "appends";

/// Builds the workload from a run's `load.*` parameters. Without any, transactions are random.
pub(super) fn load<P: CommitProtocol>(params: &WorkloadParams) -> Result<Load<P>, KnobError> {
    if let Some(name) = params.keys().find(|name| *name != APPENDS) {
        return Err(KnobError::Load { name: name.clone(), known: APPENDS });
    }
    let Some(names) = params.get(APPENDS) else { return Ok(Load::new(request)) };

    let keys: Option<BTreeSet<u64>> = names.split_whitespace().map(short::key).collect();
    let keys = keys.filter(|keys| !keys.is_empty()).ok_or_else(|| KnobError::Value {
        name: format!("load.{APPENDS}"),
        value: names.clone(),
        due: "keys with spaces between them, such as \"x z k3\"",
    })?;

    Ok(Load::new(move |client, nth, _| {
        // The first client appends 1, 2, 3, and no value is appended to a key twice.
        let value = (i64::from(client.0) - 1) * 1_000_000 + nth as i64;
        Transaction(keys.iter().map(|key| MicroOp::Append { key: Key(*key), value }).collect())
    }))
}

/// Each read returns a whole list, and a cluster has a fixed set of keys. So after this many calls a client
/// reads ever more rarely, or the history would grow with the square of the run. A later read still shows the
/// order of all appends before it.
const CALLS_WITH_ALL_READS: u64 = 400;

/// Draws one to four operations, half of them appends of unique values. A few hot keys are in most
/// transactions, so locks are contended. One operation in 64 uses a key that no node holds.
pub(super) fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Transaction {
    // Each client has its own million values, and each of its calls ten of them.
    let first = i64::from(client.0) * 1_000_000 + nth as i64 * 10;
    let length = 1 + draws.below(4) as i64;
    Transaction((0..length).map(|position| random_operation(nth, first + position, draws)).collect())
}

/// Draws a read, or an append of `value`, for a client's `nth` call.
fn random_operation(nth: u64, value: i64, draws: &mut Draws) -> MicroOp {
    // The key is drawn from all twelve keys, the first six, or the first three.
    let among = draws.pick(&[12, 6, 3]).copied().unwrap_or(12);
    // Key 12 is the first beyond the default `Config::keys`, so no node holds it.
    let key = Key(if draws.below(64) == 0 { 12 } else { draws.below(among) });
    let is_read =
        draws.below(2) == 1 && (nth <= CALLS_WITH_ALL_READS || draws.below(nth) < CALLS_WITH_ALL_READS);
    if is_read { MicroOp::Read { key } } else { MicroOp::Append { key, value } }
}

/// Replaces the values that a request writes.
pub(super) fn renumber(request: &mut Transaction, number: &mut dyn FnMut(i64) -> i64) {
    for op in &mut request.0 {
        if let MicroOp::Append { value, .. } = op {
            *value = number(*value);
        }
    }
}

/// Returns the consistency model that the clients' history is checked against.
pub(super) fn promise<P: CommitProtocol>() -> Promise<P> {
    Promise::serializable(Model::STRICT_SERIALIZABLE, transaction)
}

/// Converts a call for the transaction checker.
fn transaction<P: CommitProtocol>(call: &ClientCall<P>) -> lin::Transaction {
    let reads = match &call.returned {
        Some((_, Response::Committed { reads })) => &reads[..],
        _ => &[],
    };
    let mut reads = reads.iter();

    let mut operations = Vec::with_capacity(call.request.0.len());
    for op in &call.request.0 {
        let key = i64::try_from(op.key().0).unwrap_or(i64::MAX).into();
        operations.push(match op {
            MicroOp::Append { value, .. } => lin::Operation::Append { key, value: (*value).into() },
            MicroOp::Read { .. } => {
                let list = reads.next().map(|list| list.iter().map(|value| (*value).into()).collect());
                lin::Operation::Read { key, list }
            }
        });
    }

    let transaction = lin::Transaction::called(call.client.0.into(), call.called.0, operations);
    match &call.returned {
        Some((at, Response::Committed { .. })) => transaction.committed(at.0),
        Some((at, Response::Aborted { .. })) => transaction.aborted(at.0),
        None => transaction,
    }
}
