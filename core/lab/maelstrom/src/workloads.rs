//! Maelstrom's workloads. A `Workload` generates the clients' requests, and checks their history (`Call`s),
//! adding errors to `Findings`.
//!
//! Each workload's module has its rules. The verdict is unknown if a type of request never succeeded, a final
//! read failed, a node had no client, a fault never struck, or no request reached a node that `kill` had
//! restarted.
//!
//! # Differences from Maelstrom
//!
//! This comparison comes from Maelstrom's documentation and source.
//!
//! | case | Maelstrom | Synod |
//! |---|---|---|
//! | One node's final read lacks a value | invalid only if it is the very last | invalid |
//! | A wrong error 20 or 22 in `lin-kv` | ignored | invalid |
//! | A first poll begins after the requested offset | valid | invalid |
//! | A node answers no final read; no transaction reads another's write | may be valid | unknown |
//! | Anomalies of registers | tries a few inferred orders | searches all orders of the writes |
//! | A rightful error 20 or 22 | unavailable | served |
//! | A reply has an extra field, `3.0` for an integer, or null for `msgs` | refused | warning |
//! | A missing register is read as 0, or a counter is out of range | valid | invalid |
//! | A commit is lost or invented, or an element of a set is invented | valid | invalid |
//!
//! As in Maelstrom, `read-committed` allows nodes that never exchange their writes.
mod echo;
mod unique_ids;
mod set;
mod counter;
mod keys;
mod kafka;
mod lin_kv;
mod models;
mod txn;

use std::{rc::Rc, time::Duration};

use clap::ValueEnum;
use serde_json::Value;

pub use self::models::ModelBounds;
use crate::{Call, Findings, Random, Test};

/// Draws one operation after another.
pub type Requests = Box<dyn FnMut(&mut Random) -> Value>;

/// Requests with their checker.
#[allow(unused_variables, reason = "the documentation shows the names")]
pub trait Workload {
    /// Returns the name that `-w` takes.
    fn name(&self) -> &'static str;

    /// Returns the names of the properties that [`check`](Workload::check) checks. Reports give each a
    /// verdict.
    fn properties(&self) -> Vec<String> {
        vec![self.name().to_owned()]
    }

    /// Returns a request that each node gets after each `init`.
    fn setup(&self, test: &Test) -> Option<Value> {
        None
    }

    /// Returns the source of operations. Any of them may be left out, by a busy client or by the shrinker.
    fn requests(&self, test: &Test) -> Requests;

    /// Returns the state of a new client.
    fn session(&self) -> Box<dyn Session> {
        Box::new(Stateless)
    }

    /// Returns how long a client waits for a reply.
    fn timeout(&self, test: &Test) -> Duration {
        Duration::from_secs(5)
    }

    /// Says whether a timeout is a violation, unless a fault has stopped the node.
    fn needs_every_reply(&self) -> bool {
        false
    }

    /// Says whether the nodes get 10 s without faults at the end, followed by [final
    /// reads](Workload::final_read).
    fn has_final_reads(&self) -> bool {
        false
    }

    /// Returns the last operation of one of the `clients`.
    fn final_read(&self, client: usize, clients: usize, calls: &[Call]) -> Option<Value> {
        Some(serde_json::json!({"type": "read"}))
    }

    /// Returns the fields that a successful reply to this type of request has, or `None` if it may have any.
    fn reply_fields(&self, kind: &str) -> Option<&'static [&'static str]>;

    /// Checks the calls, whose replies have the right types and fields.
    fn check(&self, calls: &[Call], findings: &mut Findings);
}

/// The state of a client whose requests depend on earlier replies.
#[allow(unused_variables, reason = "the documentation shows the names")]
pub trait Session {
    /// Returns the request for an operation of the plan.
    fn request(&mut self, operation: &Value) -> Value {
        operation.clone()
    }

    /// Sees a call that has a reply, and may return a request that follows at once. Such a chain must end.
    fn follow_up(&mut self, call: &Call) -> Option<Value> {
        None
    }

    /// Returns a request that repeats the final read, if that still lacks something. A free client is asked
    /// four times a second, for 10 s.
    fn retry(&mut self) -> Option<Value> {
        None
    }
}

struct Stateless;

impl Session for Stateless {}

/// The workloads of Maelstrom.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Name {
    /// Send back a payload
    Echo,
    /// Generate ids, none twice
    UniqueIds,
    /// Spread values to all nodes
    Broadcast,
    /// A replicated set that only grows
    GSet,
    /// A replicated counter that only grows
    GCounter,
    /// A replicated counter that grows and shrinks
    PnCounter,
    /// Append-only logs with offsets
    Kafka,
    /// A linearizable key–value store
    LinKv,
    /// Transactions that read and write registers
    TxnRwRegister,
    /// Transactions that read and append to lists
    TxnListAppend,
}

/// The settings of the workloads that have keys.
#[derive(Clone, Debug)]
pub struct Options {
    /// The number of keys that are in use at a time, or `None` for the workload's default.
    pub key_count: Option<usize>,
    /// The number of writes after which a log or a key of a transaction is replaced by a new one.
    pub max_writes_per_key: u64,
    /// The maximum number of operations in a transaction.
    pub max_txn_length: usize,
    /// The consistency models, such as serializability, that transactions must satisfy.
    pub models: Vec<ModelBounds>,
}

impl Default for Options {
    fn default() -> Options {
        let models = vec!["strict-serializable".parse().expect("the checker has this model")];
        Options { key_count: None, max_writes_per_key: 16, max_txn_length: 4, models }
    }
}

impl Name {
    /// Returns the workload.
    pub fn with(self, options: Options) -> Rc<dyn Workload> {
        match self {
            Name::Echo => Rc::new(echo::Echo),
            Name::UniqueIds => Rc::new(unique_ids::UniqueIds),
            Name::Broadcast => Rc::new(set::BROADCAST),
            Name::GSet => Rc::new(set::G_SET),
            Name::GCounter => Rc::new(counter::Counter { min_delta: 0 }),
            Name::PnCounter => Rc::new(counter::Counter { min_delta: -5 }),
            Name::Kafka => Rc::new(kafka::Kafka(options)),
            Name::LinKv => Rc::new(lin_kv::LinKv(options)),
            Name::TxnRwRegister => Rc::new(txn::Txn { has_lists: false, options }),
            Name::TxnListAppend => Rc::new(txn::Txn { has_lists: true, options }),
        }
    }
}

/// The limits of a search for an order of calls.
fn search_limits() -> synod_linearizability::Options {
    synod_linearizability::Options::default().timeout(Duration::from_secs(60))
}

/// Reads an integer. Some languages print `3` as `3.0`.
pub(crate) fn integer(value: &Value) -> Option<i64> {
    let is_whole = |number: &f64| number.fract() == 0.0 && number.abs() < 9e15;
    value.as_i64().or_else(|| value.as_f64().filter(is_whole).map(|number| number as i64))
}

/// Reports a node whose state the final reads did not show.
fn check_final_reads(calls: &[Call], findings: &mut Findings) {
    let finals = || calls.iter().filter(|call| call.is_final);
    for Call { node, node_name, .. } in finals().filter(|call| !call.is_ok("read")) {
        let reason = format!("{node_name} answered no final read, so the nodes may differ; see its log");
        let is_read = finals().any(|other| other.node == *node && other.is_ok("read"));
        if !is_read && !findings.unknown.contains(&reason) {
            findings.unknown.push(reason);
        }
    }
}
