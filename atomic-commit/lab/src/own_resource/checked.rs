//! Compares each answer of a resource with what its earlier calls imply.
//!
//! If every resource is serializable in the order of its commits, then atomic commit makes the whole history
//! serializable (commitment ordering, Raz 1992). So each resource is checked alone, and no search over the
//! clients' history is needed.
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use synod_atomic_commit::{
    Decision, TxnId,
    resource::{Resource, Vote, VoteOf},
};
use synod_protocol::{ClientId, NodeId};

use super::Workload;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Property {
    Promises,
    Serializability,
}

type Promise<R> = (<R as Resource>::Work, <R as Resource>::Output);

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub(super) struct Checked<R: Workload> {
    pub(super) resource: R,
    /// This copy runs only the committed work, one transaction at a time, and never crashes.
    serial: R,
    /// A transaction has `None` if its `prepare` took effect and then failed.
    prepared: BTreeMap<TxnId, Option<Promise<R>>>,
    /// This transaction's `prepare` has failed, and the next `in_doubt` tells whether it took effect.
    failed: Option<TxnId>,
    /// The highest id of each client that the resource has seen. A resource may refuse an id that comes
    /// again.
    highest: BTreeMap<ClientId, TxnId>,
    violation: Option<(Property, String)>,
}

impl<R: Workload> Checked<R> {
    pub(super) fn new(node: NodeId) -> Self {
        // A node without a resource gets a copy of the last one, and no work for it.
        let resource = R::initial(node.min(NodeId(R::RESOURCES)));
        let mut serial = resource.clone();
        // `Resource` promises that `in_doubt` is the first call, so the serial copy gets it too. Only the
        // result of `resource` is checked.
        let _ = serial.in_doubt();
        Checked {
            resource,
            serial,
            prepared: BTreeMap::new(),
            failed: None,
            highest: BTreeMap::new(),
            violation: None,
        }
    }

    /// Returns `None` if the resource returns an error.
    pub(super) fn prepare(&mut self, txn: TxnId, work: &R::Work) -> Option<VoteOf<R>> {
        let is_new = self.highest.get(&txn.client).is_none_or(|highest| *highest < txn);
        if is_new {
            self.highest.insert(txn.client, txn);
        }

        let vote = self.resource.prepare(txn, work);
        self.failed = vote.is_err().then_some(txn);

        if let Ok(Vote::Yes(output)) = &vote {
            self.prepared.insert(txn, Some((work.clone(), output.clone())));
        } else if R::IS_SERIALIZABLE
            && is_new
            && self.prepared.is_empty()
            && matches!(self.serial.clone().prepare(txn, work), Ok(Vote::Yes(_)))
        {
            // Neither a lock nor a repeated id explains the missing yes, so the resource's state differs from
            // the result of the committed work.
            let why = format!(
                "`prepare` of {work:?} returns {vote:?} while nothing is prepared, but a copy that ran only the committed work votes yes"
            );
            self.violate(Property::Serializability, why);
        }
        vote.ok()
    }

    pub(super) fn finish(&mut self, txn: TxnId, decision: Decision) {
        let promise = self.prepared.remove(&txn).expect("a manager ends only prepared transactions");
        // A resource that has lost the transaction may panic, and the panic would hide the cause.
        if self.violation.is_some() {
            return;
        }

        let result = match decision {
            Decision::Commit => self.resource.commit(txn),
            Decision::Abort => self.resource.abort(txn),
        };
        if let Err(error) = result {
            self.violate(
                Property::Promises,
                format!("{txn} is prepared, but `{decision}` fails with {error:?}"),
            );
        }

        if decision == Decision::Commit && R::IS_SERIALIZABLE {
            let (work, output) = promise.expect("a commit needs a yes");
            self.run_serially(txn, &work, &output);
        }
        self.compare_data();
    }

    /// Compares the resource's data with the serial copy's, if nothing is prepared. Outputs alone would not
    /// show a lost update of work that reads nothing.
    fn compare_data(&mut self) {
        if R::IS_SERIALIZABLE && self.prepared.is_empty() && self.resource.data() != self.serial.data() {
            let why = format!(
                "the data is {:?}, but a copy that ran the committed work one by one has {:?}",
                self.resource.data(),
                self.serial.data()
            );
            self.violate(Property::Serializability, why);
        }
    }

    fn run_serially(&mut self, txn: TxnId, work: &R::Work, output: &R::Output) {
        match self.serial.prepare(txn, work) {
            Ok(Vote::Yes(expected)) if expected == *output => {
                if let Err(error) = self.serial.commit(txn) {
                    self.violate(
                        Property::Promises,
                        format!("`commit` of {work:?} fails with {error:?} when it runs alone"),
                    );
                }
            }
            expected => {
                let why = format!(
                    "{txn} commits {work:?} with the output {output:?}, but a copy that ran the committed work one by one returns {expected:?}"
                );
                self.violate(Property::Serializability, why);
            }
        }
    }

    /// Checks the resource's `in_doubt`, and returns the expected list even if the resource's differs. A
    /// wrong list is thus reported here, instead of causing a later failure in the manager.
    pub(super) fn in_doubt(&mut self) -> Vec<TxnId> {
        let listed = self.resource.in_doubt();
        if let Some(txn) = self.failed.take()
            && listed.as_ref().is_ok_and(|listed| listed.contains(&txn))
        {
            self.prepared.insert(txn, None);
        }

        let expected = Vec::from_iter(self.prepared.keys().copied());
        if !listed.as_ref().is_ok_and(|listed| BTreeSet::from_iter(listed).into_iter().eq(&expected)) {
            let why =
                format!("`in_doubt` returns {listed:?}, but the prepared transactions are {expected:?}");
            self.violate(Property::Promises, why);
        }
        self.compare_data();
        expected
    }

    pub(super) fn first_prepared(&self) -> Option<TxnId> {
        self.prepared.keys().next().copied()
    }

    pub(super) fn verdict(&self, property: Property) -> Result<(), &str> {
        match &self.violation {
            Some((violated, why)) if *violated == property => Err(why),
            _ => Ok(()),
        }
    }

    fn violate(&mut self, property: Property, why: String) {
        self.violation.get_or_insert((property, why));
    }
}
