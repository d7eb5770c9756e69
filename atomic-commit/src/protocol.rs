//! The interface that the three protocols offer to observers.
use alloc::sync::Arc;

use synod_protocol::{Effect, Node, NodeId};

use crate::{
    Branches, CommitEvent, Config, Locks, Response, Transaction, TxnId, View, paxos_commit,
    store::BranchRecord, transaction::Decision,
};

/// A protocol for atomic commit, seen from outside.
pub trait Protocol:
    Node<Config = Config, Request = Transaction, Response = Response, Event = CommitEvent, View = View>
{
    /// The name of the protocol on a command line.
    const NAME: &'static str;
    /// The kinds of its messages.
    const KINDS: &'static [&'static str] = <Self::Message as synod_protocol::Message>::KINDS;

    /// Returns the fact that this effect states, for checkers.
    fn fact(effect: &Effect<Self>) -> Option<Fact>;

    /// Returns the transaction that a message is about.
    fn txn_of(message: &Self::Message) -> TxnId;

    /// Returns the transaction that a timer is about.
    fn txn_of_timer(timer: Self::Timer) -> TxnId;

    /// Returns the configuration that the node was booted with.
    fn config(&self) -> &Config;
    /// Returns the node's durable state as a participant.
    fn branches(&self) -> &Branches;
    /// Returns the locks that prepared transactions hold at this node.
    fn locks(&self) -> &Locks;

    /// Returns the node's state as an acceptor, in a protocol that has acceptors.
    fn acceptor(&self) -> Option<&paxos_commit::Persistent> {
        None
    }
}

/// A fact that the properties are about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fact {
    /// A participant voted yes on a transaction that has these participants.
    VotedYes {
        /// The transaction concerned.
        txn: TxnId,
        /// All nodes that hold a key of the transaction.
        participants: Arc<[NodeId]>,
    },
    /// A participant decided: it refused, or applied a decision that it received.
    Closed {
        /// The transaction concerned.
        txn: TxnId,
        /// Whether it commits or aborts.
        decision: Decision,
    },
    /// A coordinator, or a node that took its place, decided.
    Decided {
        /// The transaction concerned.
        txn: TxnId,
        /// Whether it commits or aborts.
        decision: Decision,
    },
    /// A coordinator knows of a vote.
    GotVote {
        /// The transaction concerned.
        txn: TxnId,
        /// The participant that voted.
        from: NodeId,
        /// Whether the participant is prepared to commit.
        yes: bool,
    },
}

impl Fact {
    /// Returns the transaction that this fact is about.
    pub fn txn(&self) -> TxnId {
        match self {
            Fact::VotedYes { txn, .. }
            | Fact::Closed { txn, .. }
            | Fact::Decided { txn, .. }
            | Fact::GotVote { txn, .. } => *txn,
        }
    }

    pub(crate) fn of_branch(record: &BranchRecord) -> Fact {
        match record {
            BranchRecord::Prepared { txn, branch } => {
                Fact::VotedYes { txn: *txn, participants: Arc::clone(&branch.participants) }
            }
            BranchRecord::Refused { txn } => Fact::Closed { txn: *txn, decision: Decision::Abort },
            BranchRecord::Closed { txn, decision } => Fact::Closed { txn: *txn, decision: *decision },
        }
    }
}
