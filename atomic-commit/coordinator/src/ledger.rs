//! A [`Ledger`] holds what the log proves about the transactions of one resource.
//!
//! Presumed abort forgets a commit when no resource lists it any more, and aborts whatever it does not know.
//! That is wrong if the list came from another database, or if the log is an old copy. So a ledger presumes
//! nothing:
//!
//! 1. A transaction is in the ledger before the resource prepares it. A copy of the log therefore knows none
//!    that began after the copy.
//! 2. A decision is in the ledger before the resource hears it, and never changes. An entry without one was
//!    never committed.
//! 3. No reply from a resource removes an entry. Only newer entries evict older ones, and a resource gets no
//!    new entries while it is down.
//! 4. A transaction without an entry stays prepared. Forgetting may therefore cost an operator's time, but
//!    never atomicity.
//! 5. A resource that does not list a commit may have finished it, or lost it. So a commit counts as finished
//!    only if the resource has acknowledged it, or finds it in its data.
use std::collections::VecDeque;

use serde::{Deserialize, Serialize};
use synod_atomic_commit::{Decision, TxnId};

/// A ledger keeps this many transactions. Only a wrong address or a lagging standby needs more than the
/// latest.
const CAPACITY: usize = 1000;

#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Ledger {
    /// The oldest entry is the first.
    entries: VecDeque<Entry>,
    /// The latest commit, which recovery expects to find at the resource. A database loses its latest commits
    /// first, so checking this one covers all earlier ones.
    pub(crate) last_commit: Option<TxnId>,
    /// Whether the log lacks the resource's word that it has finished `last_commit`. Release 0.1.3 recorded
    /// no acknowledgements, so its commits count as acknowledged.
    #[serde(default)]
    pub(crate) is_unconfirmed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Entry {
    pub(crate) txn: TxnId,
    pub(crate) decision: Option<Decision>,
}

impl Ledger {
    pub(crate) fn of(entries: impl IntoIterator<Item = Entry>) -> Self {
        Ledger { entries: entries.into_iter().collect(), ..Ledger::default() }
    }

    pub(crate) fn begin(&mut self, txn: TxnId) {
        if self.entries.len() >= CAPACITY {
            self.entries.pop_front();
        }
        self.entries.push_back(Entry { txn, decision: None });
    }

    /// Records the decision on the running transaction, if the resource takes part in it.
    pub(crate) fn decide(&mut self, txn: TxnId, decision: Decision) {
        let Some(entry) = self.entries.back_mut().filter(|entry| entry.txn == txn) else { return };
        entry.decision = Some(decision);
        if decision == Decision::Commit {
            self.last_commit = Some(txn);
        }
    }

    pub(crate) fn find(&self, txn: TxnId) -> Option<Entry> {
        self.entries.iter().copied().rfind(|entry| entry.txn == txn)
    }
}
