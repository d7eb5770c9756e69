//! The durable state, and the records that change it.
use alloc::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};
use synod_protocol::{Durable, NodeId};

use crate::{Branches, Response, Sessions, TxnId, Why, store::BranchRecord};

/// A node's durable state, of both its roles.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Persistent {
    /// The node's incarnation number, which counts its boots. It makes transaction ids unique, so a run from
    /// before a restart is never mistaken for a retry of the same call.
    pub life: u32,
    /// As a coordinator: committed transactions with their participants, until all of these are known to have
    /// the commit on disk. There is no such table of aborts, nor of transactions under way: what is not here
    /// was aborted (presumed abort).
    pub committed: BTreeMap<TxnId, Arc<[NodeId]>>,
    /// As a coordinator: the client sessions.
    pub sessions: Sessions,
    /// As a participant: its lists, and its prepared branches.
    pub branches: Branches,
}

/// One atomic change of [`Persistent`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Record {
    /// The node started, which raises its incarnation number.
    Booted,
    /// The commit point: with this record the transaction is committed, and without it it never will be.
    Committed {
        /// The transaction concerned.
        txn: TxnId,
        /// All nodes that hold a key of the transaction.
        participants: Arc<[NodeId]>,
        /// The client's response to a commit, with the results of its reads.
        response: Response,
    },
    /// An abort. Participants do not need this record, but the client's session does: the client is told that
    /// nothing was done, so a delayed duplicate of its request must not run.
    Aborted {
        /// The transaction concerned.
        txn: TxnId,
    },
    /// Every participant has the commit on disk.
    Forgotten {
        /// The transaction concerned.
        txn: TxnId,
    },
    /// A change that the node makes as a participant.
    Branch(BranchRecord),
}

impl Durable for Persistent {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Booted => self.life = self.life.saturating_add(1),
            Record::Committed { txn, participants, response } => {
                self.committed.insert(*txn, Arc::clone(participants));
                self.sessions.decided(txn.client, txn.number, response);
            }
            Record::Aborted { txn } => {
                let response = Response::Aborted { why: Why::NotUnanimous };
                self.sessions.decided(txn.client, txn.number, &response);
            }
            Record::Forgotten { txn } => {
                self.committed.remove(txn);
            }
            Record::Branch(record) => self.branches.apply(record),
        }
    }
}
