//! The participant prepares, learns that all others did, and applies the decision.
//!
//! The coordinator is the client's home node, and may be a participant too.
use alloc::sync::Arc;
use core::{ops::Range, time::Duration};

use synod_protocol::{Effects, NodeId};

use crate::{
    Branch, CommitEvent, TxnId,
    store::{BranchRecord, Past},
    three_phase::{Body, Record, ThreePhase, Timer},
    transaction::Decision,
};

impl ThreePhase {
    /// Votes yes if the branch gets its locks, and no otherwise. The vote is written before it is sent.
    ///
    /// Spec: ThreePhase!Prepare, ThreePhase!Refuse
    pub(crate) fn on_prepare(
        &mut self,
        from: NodeId,
        txn: TxnId,
        branch: &Arc<Branch>,
        out: &mut Effects<Self>,
    ) {
        if from != self.config.home(txn.client) || !self.config.is_part_of(self.id, branch) {
            return out.note(CommitEvent::IgnoredNonsense { from });
        }
        let branches = &self.persistent.branches;
        if branches.branch(txn).is_some() || branches.past(txn) != Past::Never {
            return out.note(CommitEvent::IgnoredStale { txn });
        }

        let holder = self.locks.conflict(&branch.ops);
        // Vote no on a lock conflict, or if this node began the transaction before it restarted. It then
        // counts as failed in this transaction, and must not prepare.
        if holder.is_some() || self.recovered.contains(&txn) {
            self.refuse(txn, holder, out);
            return self.send(from, txn, Body::VoteNo, out);
        }

        out.note(CommitEvent::Prepared { txn });
        let record = BranchRecord::Prepared { txn, branch: Arc::clone(branch) };
        self.persistent.write(Record::Branch(record), out);
        self.locks.take(txn, &branch.ops);

        let reads = self.persistent.branches.reads(branch);
        self.send(from, txn, Body::VoteYes { reads }, out);
        out.set_timer(Timer::Doubt(txn), self.doubt(branch));
    }

    /// Spec: ThreePhase!Refuse
    pub(crate) fn refuse(&mut self, txn: TxnId, holder: Option<TxnId>, out: &mut Effects<Self>) {
        out.note(CommitEvent::Refused { txn, holder });
        self.persistent.write(Record::Branch(BranchRecord::Refused { txn }), out);
    }

    /// Returns whether this node is a participant of the transaction. The coordinator looks it up in its
    /// record. Without a record it returns `false`, because all participants already have the decision. Any
    /// other node is asked only about transactions in which it takes part.
    pub(crate) fn takes_part(&self, txn: TxnId) -> bool {
        let begun = self.persistent.begun.get(&txn);
        begun.map_or(!self.coordinates(txn), |begun| begun.participants.contains(&self.id))
    }

    /// Returns how long to wait in doubt: participants take over one after the other.
    pub(crate) fn doubt(&self, branch: &Branch) -> Range<Duration> {
        let rank = branch.participants.iter().position(|node| *node == self.id).unwrap_or_default();
        self.config.doubt_of_rank(rank)
    }

    /// Learns that all participants voted yes. A repeated pre-commit is acknowledged again.
    ///
    /// Spec: ThreePhase!PreCommit
    pub(crate) fn on_pre_commit(&mut self, from: NodeId, txn: TxnId, out: &mut Effects<Self>) {
        let Some(branch) = self.persistent.branches.branch(txn).cloned() else {
            return out.note(CommitEvent::IgnoredStale { txn });
        };

        if !self.persistent.pre_committed.contains(&txn) {
            out.note(CommitEvent::PreCommitted { txn });
            self.persistent.write(Record::PreCommitted { txn }, out);
        }
        self.send(from, txn, Body::PreAck, out);

        // The sender is still driving the transaction, so postpone this node's takeover, unless it has
        // already begun.
        if !self.asking.contains_key(&txn) {
            out.set_timer(Timer::Doubt(txn), self.doubt(&branch));
        }
    }

    /// Applies a commit, unless no correct node can have sent it. A commit is impossible before this
    /// participant has voted. It is also impossible before this coordinator has logged that all voted yes,
    /// because every pre-commit follows that record.
    pub(crate) fn on_commit(&mut self, from: NodeId, txn: TxnId, out: &mut Effects<Self>) {
        let begun = self.persistent.begun.get(&txn);
        let is_too_soon = begun.is_some_and(|begun| begun.response.is_none());
        let branches = &self.persistent.branches;
        let never_voted = branches.branch(txn).is_none() && branches.past(txn) == Past::Never;
        if is_too_soon || (self.takes_part(txn) && never_voted) {
            return out.note(CommitEvent::IgnoredNonsense { from });
        }
        self.on_decision(txn, Decision::Commit, out);
    }

    /// Applies a decision of the coordinator, or of a node that took its place. In the second case this node
    /// may be the coordinator, which was down, and adopts the decision.
    ///
    /// Spec: ThreePhase!Learn, ThreePhase!Refuse
    pub(crate) fn on_decision(&mut self, txn: TxnId, decision: Decision, out: &mut Effects<Self>) {
        self.learn(txn, decision, out);
        // This has an effect only at the coordinator, and only if it has not decided yet.
        self.decide(txn, decision, out);
        self.asking.remove(&txn);
        self.recovered.remove(&txn);
        out.cancel_timer(Timer::Doubt(txn));
        out.cancel_timer(Timer::Conclude(txn));
    }

    /// Applies the decision as a participant, and acknowledges it. An abort that overtakes its `Prepare` is
    /// recorded as a refusal.
    ///
    /// Spec: ThreePhase!Learn, ThreePhase!Refuse
    pub(crate) fn learn(&mut self, txn: TxnId, decision: Decision, out: &mut Effects<Self>) {
        let branches = &self.persistent.branches;
        if let Some(branch) = branches.branch(txn).cloned() {
            out.note(CommitEvent::Learned { txn, decision });
            self.persistent.write(Record::Branch(BranchRecord::Closed { txn, decision }), out);
            self.locks.release(txn, &branch.ops);
        } else if branches.past(txn) == Past::Never {
            // This node is the coordinator, and no longer has a record of the transaction.
            if !self.takes_part(txn) && !self.persistent.begun.contains_key(&txn) {
                return out.note(CommitEvent::IgnoredStale { txn });
            }
            // A coordinator that is no participant has nothing to acknowledge, and a node that never voted
            // has no branch to commit.
            if !self.takes_part(txn) || decision == Decision::Commit {
                return;
            }
            self.refuse(txn, None, out);
        }
        self.send(self.config.home(txn.client), txn, Body::Ack, out);
    }
}
