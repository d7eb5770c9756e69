//! Clients' transactions and their responses.
use alloc::{format, string::String, sync::Arc, vec::Vec};
use core::{fmt, ops::RangeInclusive};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, Effects, Node, flow::Limits, weight};

use crate::Run;

/// Names a list. Keys are numbered from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Key(pub u64);

/// The elements under a key, in the order in which they were appended.
pub type List = Arc<Vec<i64>>;

/// One operation of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MicroOp {
    /// Adds a value at the end of a list, under an exclusive lock.
    Append {
        /// Names the list, and determines the participant that holds it.
        key: Key,
        /// The new last element.
        value: i64,
    },
    /// Returns a whole list, under a shared lock.
    Read {
        /// Names the list, and determines the participant that holds it.
        key: Key,
    },
}

impl MicroOp {
    /// Returns the key that the operation locks.
    pub fn key(&self) -> Key {
        match self {
            MicroOp::Append { key, .. } | MicroOp::Read { key } => *key,
        }
    }

    /// Returns whether the operation changes nothing, so that a shared lock suffices.
    pub fn is_read(&self) -> bool {
        matches!(self, MicroOp::Read { .. })
    }
}

/// Operations that take effect atomically.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Transaction(pub Vec<MicroOp>);

impl Transaction {
    /// Returns whether a coordinator may begin this beside its `count` undecided ones. While other nodes are
    /// down it may decide none, and must not fill its memory.
    pub(crate) fn fits_beside<'a, N: Node>(
        &self,
        count: usize,
        undecided: impl Iterator<Item = &'a Transaction>,
        out: &Effects<N>,
    ) -> bool {
        Limits::of(out).admits(weight(self), count, undecided.map(weight))
    }
}

/// One run of a client's call. A call that is tried again after its coordinator crashed may be another run.
///
/// A client numbers its calls in order, and has one open at a time: a node that has finished one can ignore
/// those with a lower number that it never heard of. Two ids with the same number are ordered only if their
/// runs are incarnation numbers; see [`TxnId::outdates`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct TxnId {
    /// The client that made the call.
    pub client: ClientId,
    /// The client's number for the call.
    pub number: u64,
    /// Distinguishes executions of the same call: the coordinator's incarnation number (its "life") in
    /// two-phase commit, a constant in three-phase commit, and a digest of the operations in Paxos Commit.
    pub run: Run,
}

impl TxnId {
    /// Returns the whole id as text, such as `1-7-3`, for a database or a file name. The text has at most 42
    /// digits and hyphens, and is the same in every release. `Display` is shorter, and may print the same
    /// text for different ids.
    pub fn to_name(self) -> String {
        format!("{}-{}-{}", self.client.0, self.number, self.run.0)
    }

    /// Reads what [`to_name`](Self::to_name) wrote, and returns `None` for any other text.
    pub fn from_name(name: &str) -> Option<TxnId> {
        let (client, rest) = name.split_once('-')?;
        let (number, run) = rest.split_once('-')?;
        let client = ClientId(client.parse().ok()?);
        let txn = TxnId { client, number: number.parse().ok()?, run: Run(run.parse().ok()?) };
        (txn.to_name() == name).then_some(txn)
    }

    /// Returns whether `other` is an earlier call of the same client, or a run in an earlier life. A
    /// participant that has ended `self` will not vote on `other`.
    pub fn outdates(self, other: TxnId) -> bool {
        self.client == other.client
            && (self.number > other.number || self.number == other.number && self.run.outdates(other.run))
    }

    /// Returns whether `other` is another transaction under the same number: a second run of the call, or
    /// different operations for which the client reused the number.
    pub fn is_rival_of(self, other: TxnId) -> bool {
        (self.client, self.number) == (other.client, other.number) && self.run != other.run
    }

    /// Returns the range of all ids with this client and number.
    pub(crate) fn of_call(self) -> RangeInclusive<TxnId> {
        TxnId { run: Run::MIN, ..self }..=TxnId { run: Run::MAX, ..self }
    }

    /// Returns the range of all ids with this client.
    pub(crate) fn of_client(self) -> RangeInclusive<TxnId> {
        let first = TxnId { number: 0, ..self };
        let last = TxnId { number: u64::MAX, ..self };
        *first.of_call().start()..=*last.of_call().end()
    }
}

/// The outcome of a transaction. It is final, and the same at all nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Decision {
    /// The transaction takes effect at every participant.
    Commit,
    /// The transaction takes effect nowhere.
    Abort,
}

/// Why a transaction took no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Why {
    /// A participant voted no, or was not heard in time.
    NotUnanimous,
    /// The transaction names a key that no node holds.
    UnknownKey,
}

/// The response to a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Response {
    /// The transaction took effect. `reads` is what each `Read` saw, in their order.
    Committed {
        /// The list that each read saw, in the order of the operations.
        reads: Vec<List>,
    },
    /// The transaction took no effect and never will.
    Aborted {
        /// What prevented the commit.
        why: Why,
    },
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "k{}", self.0)
    }
}

/// `append k1 7`, `read k2`
impl fmt::Display for MicroOp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MicroOp::Append { key, value } => write!(f, "append {key} {value}"),
            MicroOp::Read { key } => write!(f, "read {key}"),
        }
    }
}

/// `append k1 7, read k2`
impl fmt::Display for Transaction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, op) in self.0.iter().enumerate() {
            write!(f, "{}{op}", if index == 0 { "" } else { ", " })?;
        }
        Ok(())
    }
}

/// `c1.7`, and `c1.7/3` in the third life of its coordinator. A run that is a digest is left out, since it
/// means nothing to a reader.
impl fmt::Display for TxnId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.client, self.number)?;
        match self.run.life() {
            None | Some(0 | 1) => Ok(()),
            Some(incarnation) => write!(f, "/{incarnation}"),
        }
    }
}

/// `Debug` prints an id as `Display` does, because timers are printed with `Debug` and have to fit into a
/// line.
impl fmt::Debug for TxnId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl fmt::Display for Decision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Decision::Commit => "commit",
            Decision::Abort => "abort",
        })
    }
}
