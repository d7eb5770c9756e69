//! The crate's own store of lists, as a resource.
use alloc::{sync::Arc, vec::Vec};
use core::convert::Infallible;

use serde::{Deserialize, Serialize};

use super::{Resource, Vote, VoteOf};
use crate::{Branch, BranchRecord, Branches, Decision, Key, List, Locks, MicroOp, TxnId};

/// Lists of integers in memory, under strict two-phase locking. A refusal names the transaction that holds a
/// lock.
///
/// A node without a [`Manager`](super::Manager) has the same store, and keeps it in its own log. One record
/// then serves both the protocol and the store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Lists(Branches);

impl Lists {
    /// Returns the committed values of a key, oldest first.
    pub fn list(&self, key: Key) -> &[i64] {
        self.0.list(key)
    }
}

impl Resource for Lists {
    type Work = Vec<MicroOp>;
    type Output = Vec<List>;
    type Refusal = TxnId;
    type Error = Infallible;

    fn prepare(&mut self, txn: TxnId, ops: &Vec<MicroOp>) -> Result<VoteOf<Self>, Infallible> {
        if let Some(holder) = Locks::of(&self.0).conflict(ops) {
            return Ok(Vote::No(holder));
        }
        // A resource knows no other participant.
        let branch = Arc::new(Branch { participants: Arc::default(), ops: ops.clone() });
        let reads = self.0.reads(&branch);
        self.0.apply(&BranchRecord::Prepared { txn, branch });
        Ok(Vote::Yes(reads))
    }

    fn commit(&mut self, txn: TxnId) -> Result<(), Infallible> {
        self.0.apply(&BranchRecord::Closed { txn, decision: Decision::Commit });
        Ok(())
    }

    fn abort(&mut self, txn: TxnId) -> Result<(), Infallible> {
        self.0.apply(&BranchRecord::Closed { txn, decision: Decision::Abort });
        Ok(())
    }

    fn in_doubt(&mut self) -> Result<Vec<TxnId>, Infallible> {
        Ok(self.0.prepared().map(|(txn, _)| txn).collect())
    }
}
