//! Turns a log of release 0.1.1c into ledgers. Such a log has the records of one `Manager` for each
//! resource.
//!
//! All those logs generated the same sequence of transaction ids. So a ledger gets only the transactions that
//! its resource may still have prepared: if a resource lists the id of a finished one, that id more likely
//! comes from another log.
use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use synod_atomic_commit::{
    ClientId, Decision, Durable, NodeId, Run, TxnId,
    resource::{self, Vote},
    two_phase,
};
use synod_protocol::Data;

use crate::ledger::{Entry, Ledger};

/// The client in every transaction id of an old log. New logs never use it.
pub(crate) const CLIENT: ClientId = ClientId(0);
/// The manager that was the coordinator in an old log, and so holds the decisions.
const HOME: NodeId = NodeId(0);

pub(crate) type Record<O, F> = resource::Record<two_phase::Record, Vote<O, F>>;

#[derive(Debug, PartialEq, Deserialize)]
#[serde(transparent)]
pub(crate) struct Managers<O, F> {
    states: BTreeMap<NodeId, resource::Persistent<two_phase::Persistent, Vote<O, F>>>,
    /// The aborts that each resource may have missed.
    #[serde(skip)]
    aborts: BTreeMap<NodeId, BTreeSet<TxnId>>,
}

impl<O, F> Default for Managers<O, F> {
    fn default() -> Self {
        Managers { states: BTreeMap::new(), aborts: BTreeMap::new() }
    }
}

impl<O: Data, F: Data> Managers<O, F> {
    pub(crate) fn is_empty(&self) -> bool {
        self.states.is_empty()
    }

    pub(crate) fn apply(&mut self, id: NodeId, record: &Record<O, F>) {
        self.note_latest_abort(id);
        let state = self.states.entry(id).or_default();
        state.apply(record);

        // A manager prepared a transaction only when its resource had finished all earlier ones.
        if state.protocol().branches.prepared().next().is_some() {
            self.aborts.remove(&id);
        }
    }

    /// Notes that the coordinator has stopped. Any resource may have prepared its next transaction, which has
    /// not committed, so each resource gets an abort for it.
    pub(crate) fn note_stop(&mut self, next_number: u64) {
        let Some(home) = self.states.get(&HOME) else { return };
        let txn = TxnId { client: CLIENT, number: next_number, run: Run::in_life(home.protocol().life) };
        for &id in self.states.keys() {
            self.aborts.entry(id).or_default().insert(txn);
        }
    }

    pub(crate) fn into_ledgers(mut self, names: &[String], next_number: u64) -> BTreeMap<String, Ledger> {
        self.note_stop(next_number);

        let mut ledgers = BTreeMap::new();
        for (id, name) in (0..).map(NodeId).zip(names) {
            self.note_latest_abort(id);
            let aborts = self.aborts.remove(&id).unwrap_or_default();
            let aborts = aborts.into_iter().map(|txn| Entry { txn, decision: Some(Decision::Abort) });
            let commits = self.commits(id).map(|txn| Entry { txn, decision: Some(Decision::Commit) });
            ledgers.insert(name.clone(), Ledger::of(aborts.chain(commits)));
        }
        ledgers
    }

    fn note_latest_abort(&mut self, id: NodeId) {
        let Some(state) = self.states.get(&id) else { return };
        let branches = &state.protocol().branches;
        for (txn, close) in branches.closed() {
            if close.decision() == Decision::Abort && branches.prepared().next().is_none() {
                self.aborts.entry(id).or_default().insert(txn);
            }
        }
    }

    /// Returns the commits that a resource has not confirmed.
    fn commits(&self, id: NodeId) -> impl Iterator<Item = TxnId> {
        let deferred = self.states.get(&id).into_iter().flat_map(|state| state.deferred_commits());
        let decided = self.states.get(&HOME).into_iter().flat_map(|home| &home.protocol().committed);
        let own = decided.filter(move |(_, participants)| participants.contains(&id));
        deferred.chain(own.map(|(txn, _)| txn)).copied()
    }
}
