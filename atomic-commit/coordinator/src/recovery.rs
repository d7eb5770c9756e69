//! Brings a resource in line with its ledger, after a start and after each error.
//!
//! | the resource has prepared a transaction | recovery |
//! |---|---|
//! | of another log | ignores it |
//! | with a decision in the ledger | repeats the decision |
//! | that the ledger has without a decision | aborts it, unless another resource has committed it |
//! | that the ledger does not have | leaves it prepared, and reports it |
use std::collections::BTreeSet;

use synod_atomic_commit::Decision;

use crate::{Coordinator, Error, Resource, TxnId, store::Change};

impl<R: Resource> Coordinator<R> {
    /// Finishes what a resource has prepared, and checks that it has lost no commit. A resource that is
    /// already recovered is not called.
    pub(crate) fn recover_member(&mut self, index: usize) -> Result<(), Error<R::Error>> {
        if self.members[index].is_recovered {
            return Ok(());
        }
        let name = self.members[index].name.clone();

        // Finish the prepared transactions of this log. One that the ledger lacks is left to an operator.
        let mut prepared = BTreeSet::from_iter(self.members[index].call(R::in_doubt)?);
        prepared.retain(|txn| self.store.may_have_named(*txn));
        let mut unknown = Vec::new();
        for txn in prepared {
            let Some(decision) = self.proven_decision(index, txn) else {
                unknown.push(txn);
                continue;
            };
            // A database that has not finished this transaction has missed the later ones. The log must say
            // so first, because finishing the transaction removes the evidence.
            let last_commit = self.store.state.last_commit(&name);
            if last_commit.is_some_and(|last| last != txn && last.number >= txn.number) {
                self.store.write(vec![Change::Unconfirmed(name.clone())])?;
            }
            self.finish(index, txn, decision)?;
        }
        if !unknown.is_empty() {
            return Err(Error::InDoubt { name, txns: unknown });
        }

        // A failover or a wrong address may have led to a database without the latest commit.
        if let Some(txn) = self.store.state.last_commit(&name) {
            match self.members[index].call(|resource| resource.has_committed(txn))? {
                Some(false) => return Err(Error::LostCommit { name, txn }),
                None if self.store.state.ledgers[&name].is_unconfirmed => {
                    return Err(Error::UnconfirmedCommit { name, txn });
                }
                _ => {}
            }
        }
        self.members[index].is_recovered = true;
        Ok(())
    }

    /// Sends a decision to a resource that has the transaction prepared.
    pub(crate) fn finish(
        &mut self,
        index: usize,
        txn: TxnId,
        decision: Decision,
    ) -> Result<(), Error<R::Error>> {
        let member = &mut self.members[index];
        if decision == Decision::Abort {
            return member.call(|resource| resource.abort(txn));
        }
        member.call(|resource| resource.commit(txn))?;

        // An acknowledgement costs an fsync, so the log keeps it only if recovery cannot ask the resource.
        if !member.knows_its_commits && self.store.state.last_commit(&member.name) == Some(txn) {
            self.store.write(vec![Change::Confirmed(member.name.clone())])?;
            let has_committed = member.call(|resource| resource.has_committed(txn))?;
            member.knows_its_commits = has_committed.is_some();
            member.is_recovered &= has_committed != Some(false);
        }
        Ok(())
    }

    /// Returns the decision that is safe to send to the resource, or `None` if the log cannot tell.
    fn proven_decision(&mut self, index: usize, txn: TxnId) -> Option<Decision> {
        let entry = self.store.state.entry(&self.members[index].name, txn)?;
        // A commit is logged before any resource is told, so a transaction without a decision can be aborted,
        // unless the log is an old copy, and another resource has committed it.
        if entry.decision.is_none() && !self.is_committed_elsewhere(index, txn) {
            return Some(Decision::Abort);
        }
        entry.decision
    }

    /// Detects a log that was copied between the beginning of `txn` and its decision, which looks just like a
    /// log after a crash.
    ///
    /// A participant that is down is skipped, because the others would otherwise keep their locks after every
    /// such crash.
    fn is_committed_elsewhere(&mut self, index: usize, txn: TxnId) -> bool {
        for (other, member) in self.members.iter_mut().enumerate() {
            if other == index || self.store.state.entry(&member.name, txn).is_none() {
                continue;
            }

            // `in_doubt` may reconnect. At a recovered resource, that would hide a failover from the check
            // for lost commits.
            if !member.is_recovered && member.call(R::in_doubt).is_err() {
                continue;
            }
            let answer = member.call(|resource| resource.has_committed(txn));
            if matches!(answer, Ok(Some(true))) {
                return true;
            }
        }
        false
    }
}
