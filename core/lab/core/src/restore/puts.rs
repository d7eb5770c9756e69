//! Converts a key–value store from a backup to the puts that rebuild it. Raft, Multi-Paxos and the chains
//! share this code.
//!
//! A backup is restored by writing these puts as the first log records of a new cluster. Keys of the
//! key–value store are numbers, and a key may also have a textual name, which counts towards the store's size
//! limit.
use std::hash::{Hash, Hasher};

use serde::Serialize;
use serde_json::Value as Json;
use synod_kv::{Command, Op, Snapshot, Store, Value};
use synod_protocol::{ClientId, Digest, NodeId, StateMachine, weight};
use synod_runtime_driver::{FirstRecords, SalvagedData};

/// The puts are the calls of this client. No cluster has a node 0, so no real call has this client.
pub const CLIENT: ClientId = ClientId::of_node(NodeId(0));
/// The size at which a record takes no further puts.
const RECORD_BYTES: usize = 1 << 20;

/// Puts with their numbers, which count from 1. A put's number is also its index in the new log.
pub type Batch = Vec<(u64, Command)>;

/// An algorithm's function that seeds the log of a new node. It takes the nodes' settings, the node's id and
/// the batches of puts, and writes them as that node's first records.
pub type WriteFirstRecords = fn(&Json, NodeId, &mut dyn Iterator<Item = Batch>, &mut FirstRecords<'_>);

/// Prepares the restore of a recovered store: the result has its size and digest, and a closure that passes
/// its puts to `write_records`. `log_position` tells an operator how far the old log went, as in
/// `term 3, entry 120`.
pub fn salvaged(
    store: &Store,
    log_position: String,
    term: u64,
    write_records: WriteFirstRecords,
) -> SalvagedData {
    // A store that was written by a version without key names may exceed the size limit. Named puts would
    // then be refused, so such a store is restored with plain puts.
    let snapshot = store.snapshot();
    let keeps_names = store.bytes() <= Store::MAX_BYTES;
    let mut digest = Digest::new(0);
    snapshot.hash(&mut digest);
    SalvagedData {
        keys: store.len() as u64,
        position: log_position,
        term,
        digest: digest.finish(),
        seed: Box::new(move |settings, id, records| {
            write_records(settings, id, &mut batches(puts(&snapshot, keeps_names)), records);
        }),
    }
}

/// Returns one put for each key. A snapshot lists key–value pairs, and has a named key twice: with its name,
/// and then with its value.
fn puts(snapshot: &Snapshot, keeps_names: bool) -> impl Iterator<Item = Command> {
    let mut pairs = snapshot.pairs().peekable();
    std::iter::from_fn(move || {
        let (key, first) = pairs.next()?;
        let second = pairs.next_if(|(next_key, _)| *next_key == key).map(|(_, value)| value);
        Some(match (first, second) {
            (Value::Text(name), Some(value)) if keeps_names => Command::named(name, Op::Put(value.clone())),
            _ => Command::Put { key, value: second.unwrap_or(first).clone() },
        })
    })
}

/// Numbers the puts, and groups them into batches of about `RECORD_BYTES`.
fn batches(puts: impl Iterator<Item = Command>) -> impl Iterator<Item = Batch> {
    let mut numbered = (1..).zip(puts);
    std::iter::from_fn(move || {
        let mut batch = Batch::new();
        let mut bytes = 0;
        while bytes < RECORD_BYTES
            && let Some((number, put)) = numbered.next()
        {
            let estimated_bytes = weight(&put);
            bytes += estimated_bytes;
            batch.push((number, put));
        }
        (!batch.is_empty()).then_some(batch)
    })
}

/// Returns the JSON of a request that reads an arbitrary key. A backup begins with such a read. `R` is the
/// algorithm's type of request.
pub fn read_request_json<R: From<Command> + Serialize>() -> String {
    serde_json::to_string(&R::from(Command::Get { key: 0 })).unwrap_or_default()
}
