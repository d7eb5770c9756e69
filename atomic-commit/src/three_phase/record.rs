//! The durable state, and the records that change it.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    vec::Vec,
};

use serde::{Deserialize, Serialize};
use synod_protocol::{Durable, NodeId};

use crate::{Branches, Decision, Response, Sessions, TxnId, Why, store::BranchRecord};

/// A node's durable state, of both its roles.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Persistent {
    /// As a coordinator: transactions that it began, until all participants are known to have the decision.
    /// Unlike in two-phase commit with presumed abort, a missing entry implies nothing: the participants can
    /// commit without their coordinator.
    pub begun: BTreeMap<TxnId, Begun>,
    /// As a coordinator: the client sessions.
    pub sessions: Sessions,
    /// As a participant: its lists, and its prepared branches.
    pub branches: Branches,
    /// As a participant: the prepared transactions of which it knows that all voted yes.
    pub pre_committed: BTreeSet<TxnId>,
}

/// A transaction at its coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Begun {
    /// All nodes that hold a key of the transaction.
    pub participants: Arc<[NodeId]>,
    /// Set when all participants voted yes: the client's response if the transaction commits.
    pub response: Option<Response>,
    /// The outcome, or `None` until the coordinator decides or learns it.
    pub decision: Option<Decision>,
}

/// One atomic change of [`Persistent`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Record {
    /// The coordinator accepted a transaction. This is durable before any `Prepare` leaves.
    Began {
        /// The transaction concerned.
        txn: TxnId,
        /// All nodes that hold a key of the transaction.
        participants: Arc<[NodeId]>,
    },
    /// The coordinator has a yes from every participant, and enters the pre-commit phase.
    AllVotedYes {
        /// The transaction concerned.
        txn: TxnId,
        /// The client's response to a commit, with the results of its reads.
        response: Response,
    },
    /// The coordinator decided, or learned what was decided without it.
    Decided {
        /// The transaction concerned.
        txn: TxnId,
        /// Whether it commits or aborts.
        decision: Decision,
    },
    /// Every participant has the decision on disk, so the coordinator drops the transaction.
    Forgotten {
        /// The transaction concerned.
        txn: TxnId,
    },
    /// The participant knows that all voted yes.
    PreCommitted {
        /// The transaction concerned.
        txn: TxnId,
    },
    /// A change that the node makes as a participant.
    Branch(BranchRecord),
}

impl Persistent {
    /// Returns a transaction of the same client, earlier or later, that is begun and not decided.
    pub(crate) fn undecided(&self, txn: TxnId) -> Option<TxnId> {
        let mut begun = self.begun.range(txn.of_client());
        begun.find(|(_, begun)| begun.decision.is_none()).map(|(open, _)| *open)
    }
}

impl Durable for Persistent {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Began { txn, participants } => {
                let participants = Arc::clone(participants);
                self.begun.insert(*txn, Begun { participants, response: None, decision: None });
            }
            Record::AllVotedYes { txn, response } => {
                if let Some(begun) = self.begun.get_mut(txn) {
                    begun.response = Some(response.clone());
                }
            }
            Record::Decided { txn, decision } => {
                let Some(begun) = self.begun.get_mut(txn) else { return };
                begun.decision = Some(*decision);
                let response = match decision {
                    Decision::Commit => begun.response.clone(),
                    Decision::Abort => Some(Response::Aborted { why: Why::NotUnanimous }),
                };
                let response = response.unwrap_or(Response::Committed { reads: Vec::new() });
                self.sessions.decided(txn.client, txn.number, &response);
            }
            Record::Forgotten { txn } => {
                self.begun.remove(txn);
            }
            Record::PreCommitted { txn } => {
                self.pre_committed.insert(*txn);
            }
            Record::Branch(record) => {
                self.branches.apply(record);
                if let BranchRecord::Closed { txn, .. } = record {
                    self.pre_committed.remove(txn);
                }
            }
        }
    }
}
