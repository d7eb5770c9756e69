//! The outputs and reasons of the votes that a node has heard, from which it answers clients.
//!
//! The protocols see only yes and no. A vote's output or refusal is attached to each message and record that
//! carries the vote, so a node that can decide also has every output. A participant's vote is durable before
//! it leaves, so all copies are equal.
use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

use super::{Outcome, Vote};
use crate::{Decision, TxnId};

/// The votes on each client's latest transaction. A client waits for no earlier one.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Votes<V>(BTreeMap<TxnId, BTreeMap<NodeId, V>>);

impl<V> Default for Votes<V> {
    fn default() -> Self {
        Votes(BTreeMap::new())
    }
}

impl<V: Clone> Votes<V> {
    pub(super) fn add(&mut self, txn: TxnId, votes: impl IntoIterator<Item = (NodeId, V)>) {
        if self.later_than(txn).is_some() {
            return;
        }

        // Drop the client's earlier transactions. `extract_if` is lazy, so the empty loop has to drive it.
        for _ in self.0.extract_if(txn.of_client(), |other, _| txn.outdates(*other)) {}
        self.0.entry(txn).or_default().extend(votes);
    }

    /// Returns the votes that go with a message or a record about `txn`.
    ///
    /// If a later transaction of the client has replaced these votes, the result names that transaction
    /// instead. The receiver then drops its own votes on `txn`, and so never builds a response from an
    /// incomplete set.
    pub(super) fn on(&self, txn: TxnId) -> (TxnId, BTreeMap<NodeId, V>) {
        match self.later_than(txn) {
            Some(later) => (later, BTreeMap::new()),
            None => (txn, self.0.get(&txn).cloned().unwrap_or_default()),
        }
    }

    fn later_than(&self, txn: TxnId) -> Option<TxnId> {
        self.0.range(txn.of_client()).map(|(other, _)| *other).find(|other| other.outdates(txn))
    }
}

impl<O: Clone, F: Clone> Votes<Vote<O, F>> {
    /// Builds the response to a decided transaction. Returns `None` if its client has gone on to a later
    /// call.
    pub(super) fn outcome(&self, txn: TxnId, decision: Decision) -> Option<Outcome<O, F>> {
        // A restarted coordinator of two-phase commit answers a retry with the outcome of an earlier run.
        let (_, votes) = self.0.range(txn.of_call()).find(|(run, _)| **run == txn || txn.outdates(**run))?;

        let mut outputs = BTreeMap::new();
        let mut refusals = BTreeMap::new();
        for (node, vote) in votes.clone() {
            match vote {
                Vote::Yes(output) => {
                    outputs.insert(node, output);
                }
                Vote::No(refusal) => {
                    refusals.insert(node, refusal);
                }
            }
        }

        Some(match decision {
            Decision::Commit => Outcome::Committed(outputs),
            Decision::Abort => Outcome::Aborted(refusals),
        })
    }
}
