//! The durable state, and the records that change it.
//!
//! An acceptor gets rid of a transaction in three stages:
//!
//! 1. It is *over* when every participant has the decision. Despite its name, [`Record::Forgotten`] records
//!    this stage: the votes stay, because the client may still retry the call.
//! 2. It is *forgotten* when the acceptor also knows a later call of that client. Only the call's number
//!    remains.
//! 3. Every call up to that number without state is then *outdated*: the acceptor cannot tell whether it has
//!    ever heard of it.
use alloc::{collections::BTreeMap, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, Durable, NodeId};

use crate::{
    Ballot, Branches, TxnId,
    paxos_commit::{Vote, Votes},
    store::BranchRecord,
};

/// A node's durable state, as a participant and as an acceptor. A leader needs no durable state of its own,
/// because as an acceptor it has promised every ballot that it began.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Persistent {
    /// As a participant: its data, and the transactions that it has voted on.
    pub branches: Branches,
    /// As an acceptor: what it has promised and accepted for each transaction.
    pub ballots: BTreeMap<TxnId, Ballots>,
    /// As an acceptor: the highest number of a forgotten call of each client. A transaction that is not in
    /// `ballots` and has no higher number was forgotten, or was never heard of here: it is
    /// [outdated](Self::is_outdated).
    pub forgotten: BTreeMap<ClientId, u64>,
    /// As an acceptor: how often it has created state for an outdated transaction, because a prepared
    /// participant said that the transaction is not over.
    pub taken_up: u64,
}

/// An acceptor's promise and accepted votes for the instances of one transaction.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Ballots {
    /// The acceptor accepts nothing in an earlier ballot.
    pub promised: Ballot,
    /// The latest vote that was accepted for each participant, with its ballot.
    pub accepted: BTreeMap<NodeId, (Ballot, Vote)>,
    /// Every participant has the decision on disk. The transaction is kept for as long as its client may ask
    /// again.
    pub is_over: bool,
}

/// One atomic change of [`Persistent`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Record {
    /// A change that the node makes as a participant.
    Branch(BranchRecord),
    /// The acceptor takes no part in earlier ballots from now on (phase 1b).
    Promised {
        /// The transaction concerned.
        txn: TxnId,
        /// The lowest ballot that it still takes part in.
        ballot: Ballot,
    },
    /// The acceptor accepted these votes (phase 2b).
    Accepted {
        /// The transaction concerned.
        txn: TxnId,
        /// The ballot in which the votes were proposed.
        ballot: Ballot,
        /// The value of each participant's instance of Paxos.
        votes: Votes,
    },
    /// Marks a transaction as *over*, which is the stage before it is forgotten. Its promise and votes are
    /// dropped only once the acceptor knows a later call of the client.
    Forgotten {
        /// The transaction concerned.
        txn: TxnId,
    },
}

impl Durable for Persistent {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Branch(record) => self.branches.apply(record),
            Record::Promised { txn, ballot } => {
                self.take_part(*txn).promised = *ballot;
                self.forget_earlier(*txn);
            }
            Record::Accepted { txn, ballot, votes } => {
                // Accepting in a ballot implies a promise of that ballot.
                let ballots = self.take_part(*txn);
                ballots.promised = *ballot;
                let votes = votes.iter().map(|(of, vote)| (*of, (*ballot, vote.clone())));
                ballots.accepted.extend(votes);
                self.forget_earlier(*txn);
            }
            Record::Forgotten { txn } => {
                self.take_part(*txn).is_over = true;
                // If a later call of the client is already here, this transaction is forgotten at once.
                let latest = self.of_client(*txn).next_back().map_or(*txn, |(latest, _)| *latest);
                self.forget_earlier(latest);
            }
        }
    }
}

impl Persistent {
    /// Returns whether the client has made later calls, and this acceptor has no state for this one: it has
    /// forgotten the transaction, or never heard of it.
    pub fn is_outdated(&self, txn: TxnId) -> bool {
        !self.ballots.contains_key(&txn)
            && self.forgotten.get(&txn.client).is_some_and(|up_to| txn.number <= *up_to)
    }

    /// Returns the acceptor's state for a transaction, and creates it if needed. Creating state for an
    /// outdated transaction increments `taken_up`.
    fn take_part(&mut self, txn: TxnId) -> &mut Ballots {
        if self.is_outdated(txn) {
            self.taken_up += 1;
        }
        self.ballots.entry(txn).or_default()
    }

    fn of_client(&self, txn: TxnId) -> impl DoubleEndedIterator<Item = (&TxnId, &Ballots)> {
        self.ballots.range(txn.of_client())
    }

    /// Forgets the client's earlier calls that are over, since it will not ask for them again. Rivals, which
    /// have the same call number as `txn`, are kept: a node that had forgotten one would begin it again on a
    /// retry.
    ///
    /// Spec: PaxosCommitForgets!GoOn
    fn forget_earlier(&mut self, txn: TxnId) {
        let is_earlier_and_over =
            |(other, ballots): &(&TxnId, &Ballots)| other.number < txn.number && ballots.is_over;
        let over: Vec<TxnId> =
            self.of_client(txn).filter(is_earlier_and_over).map(|(other, _)| *other).collect();
        for earlier in over {
            self.ballots.remove(&earlier);
            let forgotten = self.forgotten.entry(txn.client).or_default();
            *forgotten = earlier.number.max(*forgotten);
        }
    }
}
