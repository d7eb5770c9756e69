//! Turns the log of one node into the first records of the nodes of a new cluster, for `synod admin restore`.
//!
//! The log is replayed, and only the clients' data is kept.
//!
//! A restore applies all entries of Raft's log, and all updates of a chain's server. For Multi-Paxos it
//! applies the chosen slots, and then the votes up to the first hole or the first higher ballot.
use serde_json::Value as Json;
use synod_protocol::{Data, Node, NodeId};
use synod_runtime_log::{Replay, codec, frame};

use crate::{Recency, Setup, encoding::Named, setup::Replaying};

/// How the key–value store of an algorithm is backed up and restored.
#[derive(Clone, Copy, Debug)]
pub struct Restorable {
    /// Makes a read of the store, in JSON. A node that has answered one has all acknowledged writes in its
    /// log.
    pub read: fn() -> String,
    /// Creates the reader that recovers the store from a node's records.
    pub salvage: fn() -> Box<dyn Salvage>,
    /// This node holds the data in a cluster of two with the default settings. A backup has its first records.
    pub server: NodeId,
}

/// A log that is being read for the data in it. No node boots from this log.
pub trait Salvage: Replay {
    /// # Errors
    /// The log holds no data of clients.
    fn finish(self: Box<Self>) -> Result<SalvagedData, String>;

    /// Says how new the log of this node is.
    fn recency(&self, node: NodeId) -> Recency;
}

/// The data of a cluster, without its members, votes and sessions.
pub struct SalvagedData {
    /// The number of keys that were found, for the operator to see.
    pub keys: u64,
    /// Says how far the log went, so that an operator can compare two folders: `term 3, entry 120`.
    pub position: String,
    /// The highest term, round of a ballot, or epoch in the log.
    pub term: u64,
    /// Equal data has equal digests, and gives equal first records.
    pub digest: u64,
    /// The function that holds the data. A restore calls it once for each new node.
    pub seed: Seed,
}

/// Writes the first records of one node of a new cluster that has these settings.
pub type Seed = Box<dyn Fn(&Json, NodeId, &mut FirstRecords<'_>)>;

/// The log of a new node.
pub struct FirstRecords<'a> {
    /// The log must begin in this term, round or epoch.
    pub term: u64,
    records: u64,
    commit: &'a mut dyn FnMut(&[u8], u64),
}

impl<'a> FirstRecords<'a> {
    /// `commit` gets the frame of each record, and the number of all records so far.
    pub fn new(term: u64, commit: &'a mut dyn FnMut(&[u8], u64)) -> Self {
        FirstRecords { term, records: 0, commit }
    }

    /// Writes a record of a built-in algorithm, without the names of its fields.
    pub fn write(&mut self, record: &impl Data) {
        self.append(&|bytes| codec::write_compact(bytes, record));
    }

    /// Writes a record with a user's values, with the names of its fields. A record that cannot be encoded is
    /// replaced by the reason. A node refuses to start from such a log, so check the values before.
    #[doc(hidden)]
    pub fn write_named(&mut self, record: &impl Data) {
        self.append(&|bytes| {
            codec::write_exactly(bytes, record).unwrap_or_else(|why| codec::write_unwritable(bytes, &why))
        });
    }

    fn append(&mut self, encode: &dyn Fn(&mut Vec<u8>)) {
        let mut bytes = Vec::new();
        frame::append(&mut bytes, self.records, encode);
        self.records += 1;
        (self.commit)(&bytes, self.records);
    }
}

/// Reads a log as a node with this config would, and passes its durable state to `finish`.
pub fn salvage<N: Node>(config: N::Config, finish: Finish<N>, recency: RecencyOf<N>) -> Box<dyn Salvage> {
    // No node boots, so the test for leadership, the tracer and the deployment are placeholders.
    let setup = Setup::<N> { config, leads: |_| false, tracer: None };
    let deployment = Default::default();
    Box::new(Salvaging { log: setup.replaying(deployment), finish, recency })
}

type Finish<N> = fn(<N as Node>::Durable) -> Result<SalvagedData, String>;
type RecencyOf<N> = fn(&<N as Node>::Durable, NodeId) -> Recency;

struct Salvaging<N: Node> {
    /// The durable state so far. `Named` is the encoding that identifies fields by name.
    log: Replaying<N, Named>,
    finish: Finish<N>,
    recency: RecencyOf<N>,
}

impl<N: Node> Replay for Salvaging<N> {
    fn snapshot(&mut self, content: &[u8]) -> Result<(), String> {
        self.log.snapshot(content)
    }

    fn record(&mut self, content: &[u8]) -> Result<(), String> {
        self.log.record(content)
    }

    fn verify(&mut self) -> Result<(), String> {
        self.log.verify()
    }
}

impl<N: Node> Salvage for Salvaging<N> {
    fn finish(self: Box<Self>) -> Result<SalvagedData, String> {
        (self.finish)(self.log.durable)
    }

    fn recency(&self, node: NodeId) -> Recency {
        (self.recency)(&self.log.durable, node)
    }
}
