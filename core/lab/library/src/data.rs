//! The messages, timers, requests, events and disk records of the simulated node that wraps a third-party
//! library.
//!
//! One node type serves four kinds of library: replicated logs, membership protocols, replicated data types,
//! and services with requests of their own. The library's messages and writes are opaque bytes. Traces and
//! replay files store these types, so their names are fixed.
use std::{
    collections::BTreeSet,
    fmt,
    sync::{Arc, Mutex, PoisonError},
};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error as _};
use synod_kv::{Command, Output};
use synod_lab_core::protocol::{self, ClientId, Durable, Violation};

use crate::cluster::cluster_under_test;

/// A message or a record of the library. Files hold it in hexadecimal.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Bytes(pub(crate) Arc<[u8]>);

impl Serialize for Bytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut text = String::with_capacity(2 * self.0.len());
        for byte in self.0.iter() {
            text.push(char::from(b"0123456789abcdef"[usize::from(byte >> 4)]));
            text.push(char::from(b"0123456789abcdef"[usize::from(byte & 15)]));
        }
        serializer.serialize_str(&text)
    }
}

impl<'de> Deserialize<'de> for Bytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Bytes, D::Error> {
        let text = String::deserialize(deserializer)?;
        let digit = |digit: &u8| char::from(*digit).to_digit(16);
        let byte = |pair: &[u8]| Some((digit(&pair[0])? << 4 | digit(pair.get(1)?)?) as u8);
        let bytes: Option<_> = text.as_bytes().chunks(2).map(byte).collect();
        bytes.map(Bytes).ok_or_else(|| D::Error::custom("bytes are written as pairs of hexadecimal digits"))
    }
}

/// The kind of a message, as the adapter named it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Name(pub(crate) &'static str);

/// `Message::kind` is static, so each name that a file holds is leaked once.
impl<'de> Deserialize<'de> for Name {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Name, D::Error> {
        static KNOWN: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
        let name = String::deserialize(deserializer)?;
        let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
        let name = known.get(&*name).copied().unwrap_or_else(|| name.leak());
        known.insert(name);
        Ok(Name(name))
    }
}

/// A message of the library, or a notification for the node that wraps it.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Message {
    Library {
        kind: Name,
        bytes: Bytes,
    },
    /// A node sends this to itself. Messages wait for earlier writes, so its arrival proves that the `nth`
    /// sync is complete. `life` numbers the boot of the node in which that sync began.
    Synced {
        life: u64,
        nth: u64,
    },
    /// The harness delivers this to both ends of a connection that is back.
    Reconnected,
}

impl protocol::Message for Message {
    fn kind(&self) -> &'static str {
        match self {
            Message::Library { kind, .. } => kind.0,
            Message::Synced { .. } => "Synced",
            Message::Reconnected => "Reconnected",
        }
    }
}

/// Reports show a message by its label, because its bytes tell a reader nothing.
impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Library { kind, bytes: Bytes(bytes) } => match &cluster_under_test().label {
                Some(label) => write!(f, "{} {}", kind.0, label(bytes)),
                None => write!(f, "{} of {} bytes, #{:04x}", kind.0, bytes.len(), digest(bytes) as u16),
            },
            Message::Synced { nth, .. } => write!(f, "sync {nth} is complete"),
            Message::Reconnected => f.write_str("the connection is back"),
        }
    }
}

pub(crate) fn digest(value: &impl std::hash::Hash) -> u64 {
    let mut digest = protocol::Digest::new(0);
    value.hash(&mut digest);
    std::hash::Hasher::finish(&digest)
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Timer {
    /// The library's periodic `tick` is due.
    Tick,
    /// The library hands over the writes and messages that it has queued.
    Flush,
    /// A periodic action of an operator is due. The number is an index into the cluster's list `chores`.
    Chore(usize),
}

impl fmt::Debug for Timer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Timer::Tick => f.write_str("Tick"),
            Timer::Flush => f.write_str("Flush"),
            Timer::Chore(index) => f.write_str(cluster_under_test().chores.get(*index).unwrap_or(&"Chore")),
        }
    }
}

/// A client's request. Each kind of library gets one of the variants.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Request {
    /// A command for the key–value store that runs on a replicated log.
    Store(Command),
    /// Asks a membership library for the nodes that it believes to be alive.
    Members,
    /// Edits a replicated data type. The random number chooses the edit.
    Edit(u64),
    /// The JSON of a request to a [`Service`](crate::Service).
    Own(String),
}

impl From<Command> for Request {
    fn from(command: Command) -> Request {
        Request::Store(command)
    }
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Request::Store(command) => write!(f, "{command}"),
            Request::Members => f.write_str("members"),
            Request::Edit(random_number) => write!(f, "edit {random_number}"),
            Request::Own(json) => f.write_str(json),
        }
    }
}

/// A node's answer to a client.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Response {
    Store(Output),
    /// The members, the value after an edit, or the JSON of a service's reply.
    Shows(String),
    /// An edit left the value as it was, which does not count as progress.
    Unchanged,
    /// An edit led to this value, and raised these counters of the [version](crate::DataType::version) to
    /// these counts.
    Edited {
        value: String,
        node: u64,
        raised: Vec<(u64, u64)>,
    },
}

impl fmt::Debug for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Response::Store(output) => write!(f, "{output:?}"),
            Response::Shows(text) | Response::Edited { value: text, .. } => f.write_str(text),
            Response::Unchanged => f.write_str("the edit did not change the value"),
        }
    }
}

/// A change that the node reports to the checks and to timelines.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Event {
    /// The node applied the log entry at `index`. `call` is `None` for an entry of the library's own.
    /// `state` is a digest of all calls that took effect so far.
    Applied {
        index: u64,
        call: Option<(ClientId, u64)>,
        state: u64,
    },
    /// The node installed a snapshot.
    Restored {
        index: u64,
        state: u64,
    },
    /// The node became the leader, and reports no term.
    Leads,
    LeadsTerm(u64),
    Resigns,
    /// The members or the value changed to this.
    Shows(String),
    /// A check within the node failed.
    Violated(Violation),
}

impl protocol::Event for Event {
    fn name(&self) -> &'static str {
        match self {
            Event::Applied { .. } => "applied",
            Event::Restored { .. } => "restored",
            Event::Leads | Event::LeadsTerm(_) => "leads",
            Event::Resigns => "resigns",
            Event::Shows(_) => "shows",
            Event::Violated(_) => "violated",
        }
    }

    fn action(&self) -> Option<&'static str> {
        None
    }
}

/// A write to the simulated disk. `Boot` counts the node's incarnations, and `Write` has the library's bytes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Record {
    Boot,
    Write(Bytes),
    /// The library saved a clone of its in-memory storage. That need not be serialisable, so this record only
    /// counts it, and the clone stays in [`Clones`](crate::disk::Clones).
    Clone,
}

/// The durable state of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Records {
    pub(crate) boots: u64,
    pub(crate) writes: Vec<Bytes>,
    /// The number of durable `Record::Clone`s, which selects the saved storage that survives a crash.
    pub(crate) clones: u64,
}

impl Durable for Records {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Boot => self.boots += 1,
            Record::Write(bytes) => self.writes.push(bytes.clone()),
            Record::Clone => self.clones += 1,
        }
    }
}

/// The part of a node's state that checks and timelines see, by the kind of library.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum View {
    Log { role: Role, applied: u64 },
    Membership { members: Vec<u64> },
    DataType { value: Arc<str> },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Role {
    Follower,
    Leader,
}

/// Spells out a list of nodes: `n1 n3`.
pub(crate) fn node_names(nodes: &[u64]) -> String {
    nodes.iter().map(|id| format!("n{id}")).collect::<Vec<_>>().join(" ")
}
