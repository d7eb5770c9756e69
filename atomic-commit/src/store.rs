//! A participant's data: its lists, their locks, and its prepared branches.
//!
//! Strict two-phase locking: a branch takes all its locks when it prepares and keeps them until its
//! transaction is decided. At the moment of the decision all locks of all branches are held, so transactions
//! seem to happen one after the other, each at its decision, which lies between its call and its answer: they
//! are strictly serializable.
//!
//! **No-wait**: a branch that cannot get a lock votes no at once. No transaction waits for a lock, so there
//! are no deadlocks. The loser's client gets an abort, and may retry.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    vec::Vec,
};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, NodeId};

use crate::{Decision, Key, List, MicroOp, TxnId};

/// One participant's operations in a transaction, and the list of all participants.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Branch {
    /// All participants of the transaction, in ascending order: one that is in doubt can ask the others.
    pub participants: Arc<[NodeId]>,
    /// The operations on this participant's keys, in the transaction's order.
    pub ops: Vec<MicroOp>,
}

/// A participant's durable state: its lists, its prepared branches, and each client's latest outcome.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Branches {
    lists: BTreeMap<Key, List>,
    /// The transactions on which it voted yes, and whose decision it does not know.
    prepared: BTreeMap<TxnId, Arc<Branch>>,
    /// The latest transaction of each client that ended here. The participant no longer prepares the client's
    /// earlier transactions, so a duplicated `Prepare` prepares nothing twice.
    closed: BTreeMap<ClientId, (TxnId, Close)>,
    /// Other transactions that ended here under the same number as the latest one, because the client reused
    /// the number for different operations. They are dropped when a later one ends.
    rivals: BTreeMap<TxnId, Close>,
}

/// How a transaction ended at a participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Close {
    /// Prepared, and then applied.
    Committed,
    /// Prepared, and then discarded.
    Aborted,
    /// Aborted without ever being prepared.
    Refused,
}

impl Close {
    /// Returns the outcome of the transaction. A refusal counts as an abort.
    pub fn decision(self) -> Decision {
        match self {
            Close::Committed => Decision::Commit,
            Close::Aborted | Close::Refused => Decision::Abort,
        }
    }
}

/// One atomic change of [`Branches`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BranchRecord {
    /// The participant promised to commit. From now on only the common decision releases it.
    Prepared {
        /// The transaction concerned.
        txn: TxnId,
        /// The operations to apply on a commit. Recovery rebuilds the locks from them.
        branch: Arc<Branch>,
    },
    /// The participant voted no, and will never promise to commit.
    Refused {
        /// The transaction concerned.
        txn: TxnId,
    },
    /// The participant learned the decision on a prepared transaction, and applied or discarded its branch.
    Closed {
        /// The transaction concerned.
        txn: TxnId,
        /// Whether it commits or aborts.
        decision: Decision,
    },
}

impl Branches {
    /// Applies a record. One that does not fit the state changes nothing.
    pub fn apply(&mut self, record: &BranchRecord) {
        match record {
            BranchRecord::Prepared { txn, branch } => {
                self.prepared.insert(*txn, Arc::clone(branch));
            }
            BranchRecord::Refused { txn } => self.close(*txn, Close::Refused),
            BranchRecord::Closed { txn, decision } => {
                let Some(branch) = self.prepared.remove(txn) else { return };
                if *decision == Decision::Commit {
                    self.append(&branch.ops);
                    self.close(*txn, Close::Committed);
                } else {
                    self.close(*txn, Close::Aborted);
                }
            }
        }
    }

    fn append(&mut self, ops: &[MicroOp]) {
        for op in ops {
            if let MicroOp::Append { key, value } = op {
                Arc::make_mut(self.lists.entry(*key).or_default()).push(*value);
            }
        }
    }

    /// Records how a transaction ended, unless a later one of its client has already ended here.
    fn close(&mut self, txn: TxnId, close: Close) {
        let (latest, latest_close) = self.closed.entry(txn.client).or_insert((txn, close));
        if *latest == txn {
            *latest_close = close;
        } else if txn.outdates(*latest) {
            // A later call or run replaces all outcomes that are kept for this client.
            *latest = txn;
            *latest_close = close;
            let gone: Vec<TxnId> = self.rivals.range(txn.of_client()).map(|(rival, _)| *rival).collect();
            for rival in gone {
                self.rivals.remove(&rival);
            }
        } else if latest.is_rival_of(txn) && !latest.outdates(txn) {
            // Both have the same call number and neither outdates the other, so both outcomes are kept.
            self.rivals.insert(txn, close);
        }
    }

    /// Returns the committed values of a key, oldest first. A key that was never written has none.
    pub fn list(&self, key: Key) -> &[i64] {
        self.lists.get(&key).map_or(&[], |list| list.as_slice())
    }

    /// Returns each written key with its committed values, in the order of the keys.
    pub fn lists(&self) -> impl Iterator<Item = (Key, &[i64])> {
        self.lists.iter().map(|(key, list)| (*key, list.as_slice()))
    }

    /// Returns the transactions that this participant has prepared, and whose decision it awaits.
    pub fn prepared(&self) -> impl ExactSizeIterator<Item = (TxnId, &Arc<Branch>)> {
        self.prepared.iter().map(|(txn, branch)| (*txn, branch))
    }

    /// Returns this participant's part of a transaction, if that is prepared and awaits its decision.
    pub fn branch(&self, txn: TxnId) -> Option<&Arc<Branch>> {
        self.prepared.get(&txn)
    }

    /// Returns the latest transaction of each client that ended here, and how it ended. There are several if
    /// the client reused a call number for different operations.
    pub fn closed(&self) -> impl Iterator<Item = (TxnId, Close)> {
        self.closed.values().copied().chain(self.rivals.iter().map(|(txn, close)| (*txn, *close)))
    }

    /// Returns whether this participant has voted on another transaction under the same number.
    pub(crate) fn knows_rival(&self, txn: TxnId) -> bool {
        self.prepared.range(txn.of_call()).any(|(other, _)| other.is_rival_of(txn))
            || self.closed.get(&txn.client).is_some_and(|(latest, _)| latest.is_rival_of(txn))
    }

    /// Returns what is known of a transaction that is not prepared here.
    pub fn past(&self, txn: TxnId) -> Past {
        match self.closed.get(&txn.client) {
            Some((latest, close)) if *latest == txn => Past::Closed(*close),
            Some((latest, _)) if latest.outdates(txn) => Past::Forgotten,
            Some(_) => self.rivals.get(&txn).map_or(Past::Never, |close| Past::Closed(*close)),
            None => Past::Never,
        }
    }

    /// Returns the results of a branch's reads. Each sees the committed list and the branch's own earlier
    /// appends.
    pub fn reads(&self, branch: &Branch) -> Vec<List> {
        let mut seen = Vec::new();
        for (index, op) in branch.ops.iter().enumerate() {
            let MicroOp::Read { key } = op else { continue };
            let mut list = self.lists.get(key).cloned().unwrap_or_default();

            // A read sees the earlier appends of its own transaction, which are not in the store yet.
            for earlier in &branch.ops[..index] {
                if let MicroOp::Append { key: to, value } = earlier
                    && to == key
                {
                    Arc::make_mut(&mut list).push(*value);
                }
            }
            seen.push(list);
        }
        seen
    }
}

/// What a participant knows of a transaction that is not prepared there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Past {
    /// The participant has not voted on the transaction, and still may.
    Never,
    /// The transaction has ended here, in this way.
    Closed(Close),
    /// A later transaction of the same client has ended here. This one was closed, or will never be voted on.
    Forgotten,
}

/// The lock table. Locks are not on disk: after a crash, they are taken again for the prepared branches.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Locks(BTreeMap<Key, Lock>);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Lock {
    Shared(BTreeSet<TxnId>),
    Exclusive(TxnId),
}

impl Locks {
    /// Returns the locks of all prepared branches.
    pub fn of(branches: &Branches) -> Locks {
        let mut locks = Locks::default();
        for (txn, branch) in branches.prepared() {
            locks.take(txn, &branch.ops);
        }
        locks
    }

    /// Returns a transaction that holds a lock which conflicts with these operations.
    pub fn conflict(&self, ops: &[MicroOp]) -> Option<TxnId> {
        ops.iter().find_map(|op| match self.0.get(&op.key())? {
            Lock::Shared(_) if op.is_read() => None,
            Lock::Shared(readers) => readers.first().copied(),
            Lock::Exclusive(holder) => Some(*holder),
        })
    }

    /// Takes the locks, for which [`conflict`](Locks::conflict) must have found no conflict.
    pub fn take(&mut self, txn: TxnId, ops: &[MicroOp]) {
        for op in ops {
            let lock = self.0.entry(op.key()).or_insert_with(|| Lock::Shared(BTreeSet::new()));
            // A write upgrades the lock. A read leaves an exclusive lock as it is.
            if !op.is_read() {
                *lock = Lock::Exclusive(txn);
            } else if let Lock::Shared(readers) = lock {
                readers.insert(txn);
            }
        }
    }

    /// Gives up the locks that the transaction took for these operations. Other readers keep their shared
    /// locks.
    pub fn release(&mut self, txn: TxnId, ops: &[MicroOp]) {
        for op in ops {
            let is_free = match self.0.get_mut(&op.key()) {
                Some(Lock::Shared(readers)) => {
                    readers.remove(&txn);
                    readers.is_empty()
                }
                Some(Lock::Exclusive(holder)) => *holder == txn,
                None => false,
            };
            if is_free {
                self.0.remove(&op.key());
            }
        }
    }

    /// Returns how many lists are locked.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns whether no key is locked.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}
