//! The state that survives a crash.
//!
//! The paper counts a crashed replica among the f faulty ones. Here all replicas may crash, so each persists
//! what it signs before it sends it. A replica that forgot a vote could cast a second one, and would be a
//! Byzantine node.
use alloc::{collections::BTreeMap, string::String, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{Durable, Shared, StateMachine};

use super::{
    Batch, Certificate, Certified, NewView, Signed, Vote, message::seq_of, view_change::carried_over,
};
use crate::merkle::Hash;

/// One atomic change of a replica's [`Disk`]. The gateway writes none.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Record<S: StateMachine> {
    /// The replica has made or accepted this pre-prepare.
    Accepted(Signed<Vote>, Batch<S>),
    /// The accepted batch of this number is prepared.
    Prepared(Certificate),
    /// The replica has a batch with a quorum of commits, which fixes that batch's number for good.
    Committed(Certified<S>),
    /// The state after this number, as pieces of JSON.
    Checkpointed(u64, Shared<Vec<String>>),
    /// A quorum has signed a checkpoint, so the low water mark rises and the log is cut there.
    Stable(Certificate),
    /// The replica has asked for this view, and takes no further part in earlier ones.
    LeftFor(u64),
    /// The replica begins this view, and accepts its checkpoint and its pre-prepares in the same step.
    Entered(Shared<Signed<NewView<S>>>),
}

/// A replica needs these records after a crash to rebuild its state, and never to contradict its own votes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Disk<S: StateMachine> {
    /// The latest view that the replica has entered or asked for. The first view is 0.
    pub view: u64,
    /// The replica has asked for `view`, and has not entered it.
    pub is_changing: bool,
    /// The message by which the replica last entered a view.
    pub new_view: Option<Shared<Signed<NewView<S>>>>,
    /// The latest stable checkpoint, whose number is the low water mark. The replica may still lack its
    /// state.
    pub stable: Option<Certificate>,
    /// The replica's states from the low water mark on, or else its latest one.
    pub checkpoints: BTreeMap<u64, Shared<Vec<String>>>,
    /// The numbers above the low water mark.
    pub log: BTreeMap<u64, Slot<S>>,
}

/// A replica's durable state for one sequence number.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Slot<S: StateMachine> {
    /// The pre-prepare of the highest view.
    pub accepted: Option<(Signed<Vote>, Batch<S>)>,
    /// The prepares of the highest view in which the number was prepared. That view may be lower than the one
    /// of `accepted`.
    pub prepared: Option<Certified<S>>,
    /// The batch with a quorum of commits from any view. It may differ from the accepted one.
    pub committed: Option<Certified<S>>,
}

impl<S: StateMachine> Durable for Disk<S> {
    type Record = Record<S>;

    fn apply(&mut self, record: &Record<S>) {
        match record {
            Record::Accepted(vote, batch) => self.accept(vote, batch),
            Record::Prepared(certificate) => {
                if let Some(slot) = self.log.get_mut(&certificate.vote.seq)
                    && let Some((_, batch)) = &slot.accepted
                {
                    slot.prepared =
                        Some(Certified { certificate: certificate.clone(), batch: batch.clone() });
                }
            }
            Record::Committed(decided) => {
                self.log.entry(decided.certificate.vote.seq).or_default().committed = Some(decided.clone());
            }
            Record::Checkpointed(seq, pieces) => {
                self.checkpoints.insert(*seq, pieces.clone());
                self.collect_garbage();
            }
            Record::Stable(certificate) => self.raise_low_mark(certificate),
            Record::LeftFor(view) => {
                self.view = *view;
                self.is_changing = true;
            }
            Record::Entered(new_view) => {
                self.view = new_view.body.view;
                self.is_changing = false;
                self.new_view = Some(new_view.clone());
                let (stable, batches) = carried_over(&new_view.body.view_changes);
                // Without this, a lying primary could propose again for a number that the checkpoint covers.
                if let Some(certificate) = stable {
                    self.raise_low_mark(certificate);
                }
                for (vote, (_, batch)) in new_view.body.pre_prepares.iter().zip(&batches) {
                    self.accept(vote, batch);
                }
            }
        }
    }
}

impl<S: StateMachine> Disk<S> {
    /// Returns h, the number of the latest stable checkpoint.
    pub fn low_mark(&self) -> u64 {
        seq_of(self.stable.as_ref())
    }

    fn accept(&mut self, vote: &Signed<Vote>, batch: &Batch<S>) {
        if vote.body.seq > self.low_mark() {
            self.log.entry(vote.body.seq).or_default().accepted = Some((vote.clone(), batch.clone()));
        }
    }

    fn raise_low_mark(&mut self, certificate: &Certificate) {
        if certificate.vote.seq > self.low_mark() {
            self.stable = Some(certificate.clone());
            self.collect_garbage();
        }
    }

    fn collect_garbage(&mut self) {
        let low = self.low_mark();
        let latest = self.checkpoints.keys().next_back().copied();
        self.log.retain(|seq, _| *seq > low);
        self.checkpoints.retain(|seq, _| *seq >= low || Some(*seq) == latest);
    }
}

impl<S: StateMachine> Slot<S> {
    /// Returns the pre-prepare of this view.
    pub(super) fn accepted_in(&self, view: u64) -> Option<&(Signed<Vote>, Batch<S>)> {
        self.accepted.as_ref().filter(|(vote, _)| vote.body.view == view)
    }

    pub(super) fn committed_digest(&self) -> Option<Hash> {
        self.committed.as_ref().map(|decided| decided.certificate.vote.digest)
    }

    pub(super) fn is_prepared_in(&self, view: u64) -> bool {
        self.prepared.as_ref().is_some_and(|prepared| prepared.certificate.vote.view == view)
    }
}

impl<S: StateMachine> Default for Slot<S> {
    fn default() -> Self {
        Slot { accepted: None, prepared: None, committed: None }
    }
}

impl<S: StateMachine> Default for Disk<S> {
    fn default() -> Self {
        let checkpoints = BTreeMap::new();
        let log = BTreeMap::new();
        Disk { view: 0, is_changing: false, new_view: None, stable: None, checkpoints, log }
    }
}
