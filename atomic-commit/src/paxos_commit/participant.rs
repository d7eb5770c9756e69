//! The participant proposes its own vote to the acceptors, and takes over transactions whose leader is
//! silent.
use alloc::{collections::BTreeMap, sync::Arc};

use synod_protocol::{Effects, NodeId};

use crate::{
    Ballot, Branch, Close, CommitEvent, TxnId,
    paxos_commit::{Body, PaxosCommit, Record, Timer, Vote},
    store::{BranchRecord, Past},
    transaction::Decision,
};

impl PaxosCommit {
    /// Votes, or repeats its vote. The participant is the only proposer of its instance in ballot 0, so it
    /// must never propose two different votes there. A yes and a no are therefore both durable before they
    /// are sent.
    /// `prepare_resource` returns the vote of the node's [`Resource`](crate::resource::Resource), or `true`
    /// if it has none.
    ///
    /// Spec: PaxosCommit!Prepare, PaxosCommit!Refuse · §4
    pub(crate) fn on_prepare(
        &mut self,
        from: NodeId,
        txn: TxnId,
        branch: &Arc<Branch>,
        prepare_resource: impl FnOnce() -> bool,
        out: &mut Effects<Self>,
    ) {
        let branches = &self.persistent.branches;
        if let Some(ours) = branches.branch(txn) {
            // A repeated `Prepare` must carry the branch that was prepared. Otherwise the client has reused
            // its call number.
            if ours != branch {
                return out.note(CommitEvent::IgnoredNonsense { from });
            }
            let reads = Arc::new(branches.reads(branch));
            return self.vote(from, txn, Vote::Prepared { reads }, out);
        }

        match branches.past(txn) {
            Past::Closed(Close::Refused) => return self.vote(from, txn, Vote::Aborted, out),
            // This node can no longer repeat its vote of ballot 0, so a leader must get it from the
            // acceptors.
            Past::Closed(Close::Committed | Close::Aborted) | Past::Forgotten => {
                return out.note(CommitEvent::IgnoredStale { txn });
            }
            // The transaction ended without this node, so no correct node asks it to take part.
            Past::Never if self.is_over(txn) => return out.note(CommitEvent::IgnoredNonsense { from }),
            // The client has made later calls, and no longer waits for this one.
            Past::Never if self.persistent.is_outdated(txn) => {
                return out.note(CommitEvent::IgnoredStale { txn });
            }
            Past::Never => {}
        }

        // Vote no if another transaction holds a lock, if this node knows a different transaction (a rival)
        // under the same call number, or if the resource refuses.
        let holder = self.locks.conflict(&branch.ops);
        if holder.is_some() || self.knows_rival(txn) || !prepare_resource() {
            out.note(CommitEvent::Refused { txn, holder });
            self.persistent.write(Record::Branch(BranchRecord::Refused { txn }), out);
            return self.vote(from, txn, Vote::Aborted, out);
        }

        out.note(CommitEvent::Prepared { txn });
        let record = BranchRecord::Prepared { txn, branch: Arc::clone(branch) };
        self.persistent.write(Record::Branch(record), out);
        self.locks.take(txn, &branch.ops);

        let reads = Arc::new(self.persistent.branches.reads(branch));
        self.vote(from, txn, Vote::Prepared { reads }, out);
        out.set_timer(Timer::Doubt(txn), self.config.doubt.clone());
    }

    /// Sends the acceptors this participant's vote, as phase 2a of ballot 0.
    fn vote(&self, leader: NodeId, txn: TxnId, vote: Vote, out: &mut Effects<Self>) {
        let votes = BTreeMap::from([(self.id, vote)]);
        self.to_acceptors(txn, &Body::Phase2a { ballot: Ballot::ZERO, votes, leader }, out);
    }

    /// Commits and aborts are both acknowledged: acceptors remember the transaction until all participants
    /// have the decision. A participant that has not voted yet refuses forever, so that a late request cannot
    /// prepare a branch that no leader would end.
    ///
    /// Spec: PaxosCommit!Learn, PaxosCommit!Refuse
    pub(crate) fn on_decision(
        &mut self,
        from: NodeId,
        txn: TxnId,
        decision: Decision,
        out: &mut Effects<Self>,
    ) {
        if !self.end_branch(txn, decision, out) && self.persistent.branches.past(txn) == Past::Never {
            // A commit needs this participant's yes, which it has never given.
            if decision == Decision::Commit {
                return out.note(CommitEvent::IgnoredNonsense { from });
            }
            out.note(CommitEvent::Refused { txn, holder: None });
            self.persistent.write(Record::Branch(BranchRecord::Refused { txn }), out);
        }
        self.send(from, txn, Body::Ack, out);
    }

    /// Applies the decision on a prepared branch. Returns `false` if this participant is not prepared.
    ///
    /// Spec: PaxosCommit!Learn
    pub(crate) fn end_branch(&mut self, txn: TxnId, decision: Decision, out: &mut Effects<Self>) -> bool {
        let Some(branch) = self.persistent.branches.branch(txn).cloned() else { return false };
        out.note(CommitEvent::Learned { txn, decision });
        self.persistent.write(Record::Branch(BranchRecord::Closed { txn, decision }), out);
        self.locks.release(txn, &branch.ops);
        out.cancel_timer(Timer::Doubt(txn));
        true
    }
}
