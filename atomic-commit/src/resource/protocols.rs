//! Connects a manager to the handlers of two-phase commit and Paxos Commit. Their lists stay empty, because
//! the work goes to the resource.
use alloc::{sync::Arc, vec::Vec};
use core::{fmt::Display, hash::Hash};

use synod_protocol::{Caller, Digest, Effects, NodeId};

use crate::{
    Branch, BranchRecord, Protocol, Run, Transaction, TxnId,
    paxos_commit::{self, PaxosCommit},
    two_phase::{self, TwoPhase},
};

/// A protocol that a [`Manager`](super::Manager) can run: [`TwoPhase`] or [`PaxosCommit`].
///
/// Three-phase commit is left out, because it is unsafe when a resource is slow.
pub trait ResourceProtocol: Protocol<Message: Display> + Handlers {}

impl ResourceProtocol for TwoPhase {}
impl ResourceProtocol for PaxosCommit {}

/// Other crates cannot name this trait, so it may change.
pub trait Handlers: Protocol {
    /// Returns the run that this node gives a call with this work.
    fn run_of(&self, work: &impl Hash) -> Run;

    /// Handles a client's call. `participants` is `None` if one of them is no member.
    fn begin(&mut self, from: Caller, run: Run, participants: Option<Vec<NodeId>>, out: &mut Effects<Self>);

    /// Handles a `Prepare`, and calls `prepare_resource` if the node is still free to vote yes.
    fn prepare(
        &mut self,
        from: NodeId,
        txn: TxnId,
        branch: &Arc<Branch>,
        prepare_resource: impl FnOnce() -> bool,
        out: &mut Effects<Self>,
    );

    /// Returns the branch of a `Prepare`.
    fn branch_in(message: &Self::Message) -> Option<&Arc<Branch>>;

    /// Returns whether a message tells how participants have voted.
    fn reports_votes(message: &Self::Message) -> bool;

    /// Returns a transaction if this record lets the node send its votes or its response after a restart. The
    /// manager must then store the votes' outputs with the record.
    fn stores_votes(record: &Self::Record) -> Option<TxnId>;
}

impl Handlers for TwoPhase {
    fn run_of(&self, _: &impl Hash) -> Run {
        Run::in_life(self.persistent.life)
    }

    fn begin(&mut self, from: Caller, _: Run, participants: Option<Vec<NodeId>>, out: &mut Effects<Self>) {
        self.on_transaction(from, &Transaction(Vec::new()), participants, out);
    }

    fn prepare(
        &mut self,
        from: NodeId,
        txn: TxnId,
        branch: &Arc<Branch>,
        prepare_resource: impl FnOnce() -> bool,
        out: &mut Effects<Self>,
    ) {
        self.on_prepare(from, txn, branch, prepare_resource, out);
    }

    fn branch_in(message: &Self::Message) -> Option<&Arc<Branch>> {
        let two_phase::Body::Prepare(branch) = &message.body else { return None };
        Some(branch)
    }

    fn reports_votes(message: &Self::Message) -> bool {
        matches!(message.body, two_phase::Body::VoteYes { .. } | two_phase::Body::VoteNo)
    }

    fn stores_votes(record: &Self::Record) -> Option<TxnId> {
        match record {
            two_phase::Record::Committed { txn, .. } | two_phase::Record::Aborted { txn } => Some(*txn),
            _ => None,
        }
    }
}

impl Handlers for PaxosCommit {
    fn run_of(&self, work: &impl Hash) -> Run {
        let mut digest = Digest::new(0);
        work.hash(&mut digest);
        Run::of_digest(&digest)
    }

    fn begin(&mut self, from: Caller, run: Run, participants: Option<Vec<NodeId>>, out: &mut Effects<Self>) {
        self.on_transaction(from, run, &Transaction(Vec::new()), participants, out);
    }

    fn prepare(
        &mut self,
        from: NodeId,
        txn: TxnId,
        branch: &Arc<Branch>,
        prepare_resource: impl FnOnce() -> bool,
        out: &mut Effects<Self>,
    ) {
        self.on_prepare(from, txn, branch, prepare_resource, out);
    }

    fn branch_in(message: &Self::Message) -> Option<&Arc<Branch>> {
        let paxos_commit::Body::Prepare(branch) = &message.body else { return None };
        Some(branch)
    }

    fn reports_votes(message: &Self::Message) -> bool {
        use paxos_commit::Body::{Phase1b, Phase2a, Phase2b};
        matches!(message.body, Phase1b { .. } | Phase2a { .. } | Phase2b { .. })
    }

    fn stores_votes(record: &Self::Record) -> Option<TxnId> {
        use paxos_commit::Record::{Accepted, Branch};
        match record {
            Accepted { txn, .. }
            | Branch(BranchRecord::Prepared { txn, .. } | BranchRecord::Refused { txn }) => Some(*txn),
            _ => None,
        }
    }
}
