//! A manager's durable state, and the records that change it.
use alloc::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use synod_protocol::{Data, Durable, Node, NodeId};

use super::{VoteOf, votes::Votes};
use crate::TxnId;

/// A manager's durable state. Start from `default()`, and [`apply`](Durable::apply) each record of the log.
/// The result can also replace those records, as a checkpoint. Name the type as [`PersistentOf`].
///
/// A checkpoint needs a format such as postcard. JSON cannot write its maps, whose keys are [`TxnId`]s.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Persistent<D, V> {
    pub(super) protocol: D,
    pub(super) votes: Votes<V>,
    pub(super) deferred_commits: BTreeSet<TxnId>,
}

/// The durable state of a manager of the protocol `P` and the resource `R`.
pub type PersistentOf<P, R> = Persistent<<P as Node>::Durable, VoteOf<R>>;

/// One atomic change of [`Persistent`]. Name the type as [`RecordOf`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Record<E, V>(pub(super) Change<E, V>);

/// The records of a manager of the protocol `P` and the resource `R`.
pub type RecordOf<P, R> = Record<<P as Node>::Record, VoteOf<R>>;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Change<E, V> {
    Protocol(E),
    /// The protocol stores votes or a response, which must not survive a crash without their outputs.
    WithVotes {
        record: E,
        txn: TxnId,
        votes: BTreeMap<NodeId, V>,
    },
    /// The transaction commits, and the resource has not confirmed that.
    DeferredCommit(TxnId),
    /// The resource has done all deferred commits.
    Recovered,
}

/// The coordinator's crate reads its old logs with these functions.
#[doc(hidden)]
impl<D, V> Persistent<D, V> {
    pub fn protocol(&self) -> &D {
        &self.protocol
    }

    pub fn deferred_commits(&self) -> &BTreeSet<TxnId> {
        &self.deferred_commits
    }
}

impl<D: Default, V> Default for Persistent<D, V> {
    fn default() -> Self {
        Persistent { protocol: D::default(), votes: Votes::default(), deferred_commits: BTreeSet::new() }
    }
}

impl<D: Durable, V: Data> Durable for Persistent<D, V> {
    type Record = Record<D::Record, V>;

    fn apply(&mut self, record: &Self::Record) {
        match &record.0 {
            Change::Protocol(record) => self.protocol.apply(record),
            Change::WithVotes { record, txn, votes } => {
                self.protocol.apply(record);
                self.votes.add(*txn, votes.clone());
            }
            Change::DeferredCommit(txn) => {
                self.deferred_commits.insert(*txn);
            }
            Change::Recovered => self.deferred_commits.clear(),
        }
    }
}
