//! Paxos Commit (Gray & Lamport, *Consensus on Transaction Commit*, 2006), which no single crash blocks.
//!
//! In two-phase commit one node knows the decision, and all others wait for it. Here no single node's memory
//! is needed: **each participant's vote is a separate consensus**, an instance of Paxos among 2F+1 acceptors.
//! The transaction commits if and only if every instance chooses "prepared". Any node that can reach a
//! majority of the acceptors can learn or force the outcome of any transaction.
//!
//! ```text
//!   leader            participants           acceptors (all nodes, of which F may fail)
//!     │ ── Prepare ──────▶ │                     │
//!     │                    │ ── 2a, ballot 0 ──▶ │   each participant proposes its own vote; no phase 1,
//!     │ ◀──────────────────┼──────────────── 2b ─│   as no other node proposes in ballot 0
//!     │ ── Commit ───────▶ │                         every instance has a majority for "prepared"
//!     │ ◀───────────── Ack │
//!     │ ── Forget ─────────┼───────────────────▶ │
//! ```
//!
//! If a vote or the leader is missing for too long, a participant in doubt, or a node at which the client
//! retries, leads its own ballot. It asks the acceptors what they accepted (1a, 1b), and proposes for each
//! instance the reported vote with the highest ballot. If no vote is reported, none was or will be chosen in
//! an earlier ballot, so it is free to propose "aborted". A dead participant therefore blocks nothing either.
//!
//! **Exactly once, at any node.** A call needs no fixed coordinator, because the acceptors remember it. Its
//! transaction has one id, made of its client, its number and its operations ([`Run`]), so a node that gets a
//! retry leads the same transaction to the same outcome. For this, acceptors keep each client's latest
//! transaction even when every participant has the decision. They drop only earlier ones.
//!
//! **Reused call numbers.** Different operations under the same call number are another transaction (a
//! *rival*), with its own id. A node that knows the first transaction does not begin the rival, and votes no
//! on it.
//!
//! Refines `TCommit`, as two-phase commit does. With F = 0 it *is* two-phase commit: one acceptor, the
//! coordinator's disk.
//!
//! Section numbers in the source refer to Gray & Lamport (2006).
use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Effect, Effects, Node, NodeId, Quorum, Stable};

use crate::{
    Branches, CommitEvent, Config, Fact, Locks, Protocol, Response, Run, Transaction, TxnId, View,
    reminders::HeldBack, store::Past, transaction::Decision,
};

mod message;
pub use message::{Body, PaxosCommitMessage, Vote, Votes};

mod record;
pub use record::{Ballots, Persistent, Record};

mod leader;
use leader::Leading;
mod acceptor;
mod participant;

pub(crate) mod tally;
pub use tally::Tally;

/// A node: it leads transactions, holds a part of the keys, and is an acceptor.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct PaxosCommit {
    pub(crate) id: NodeId,
    pub(crate) config: Config,
    /// The majorities of the acceptors.
    pub(crate) quorum: Quorum,
    pub(crate) persistent: Stable<Persistent>,
    /// As a leader: the transactions that it leads. A crash loses this state. Other nodes then finish the
    /// transactions, or this node leads them again in a later ballot, since it has promised the earlier ones.
    pub(crate) leading: BTreeMap<TxnId, Leading>,
    /// As a leader: the decisions whose retransmission to an unresponsive participant is deferred.
    pub(crate) held_back: HeldBack,
    /// As a participant: the locks of its prepared transactions.
    pub(crate) locks: Locks,
}

/// A node's timers. Each runs for one transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// A leader has not reached a decision in time, and begins a later ballot.
    Lead(TxnId),
    /// A leader resends a decision to the participants for which it is the earliest unacknowledged one.
    Resend(TxnId),
    /// A participant that voted yes has heard nothing for too long, and leads the transaction itself.
    Doubt(TxnId),
}

impl Node for PaxosCommit {
    type Config = Config;
    type Message = PaxosCommitMessage;
    type Timer = Timer;
    type Request = Transaction;
    type Response = Response;
    type Event = CommitEvent;
    type Record = Record;
    type Durable = Persistent;
    type View = View;

    /// Recovers from the disk. Prepared transactions are in doubt, and keep their locks. The node does not
    /// resume the transactions that it led: their prepared participants time out and take over.
    ///
    /// Spec: PaxosCommit!Restart
    fn boot(id: NodeId, config: &Config, durable: Persistent, out: &mut Effects<Self>) -> Self {
        config.must_admit(id);
        out.note(CommitEvent::Restarted { life: 0 });
        for (txn, _) in durable.branches.prepared() {
            out.set_timer(Timer::Doubt(txn), config.doubt.clone());
        }

        PaxosCommit {
            id,
            config: config.clone(),
            quorum: Quorum::majority_of(&config.members),
            locks: Locks::of(&durable.branches),
            leading: BTreeMap::new(),
            held_back: HeldBack::default(),
            persistent: Stable::recovered(durable),
        }
    }

    fn on_message(&mut self, from: NodeId, message: &PaxosCommitMessage, out: &mut Effects<Self>) {
        if !self.config.members.contains(&from) {
            return out.note(CommitEvent::IgnoredNonsense { from });
        }

        let txn = message.txn;
        match &message.body {
            Body::Prepare(branch) if self.config.is_part_of(self.id, branch) => {
                self.on_prepare(from, txn, branch, || true, out);
            }
            Body::Prepare(_) => out.note(CommitEvent::IgnoredNonsense { from }),
            Body::Phase1a { ballot, not_over } => self.on_phase_1a(from, txn, *ballot, *not_over, out),
            Body::Phase1b { ballot, accepted } => self.on_phase_1b(from, txn, *ballot, accepted, out),
            Body::Phase2a { ballot, votes, leader } => {
                self.on_phase_2a(from, txn, *ballot, votes, *leader, out);
            }
            Body::Phase2b { ballot, votes } => self.on_phase_2b(from, txn, *ballot, votes, out),
            Body::Promised { ballot } => self.on_promised(from, txn, *ballot, out),
            Body::Outdated { taken_up } => self.on_outdated(from, txn, *taken_up, out),
            Body::Commit => self.on_decision(from, txn, Decision::Commit, out),
            Body::Abort => self.on_decision(from, txn, Decision::Abort, out),
            Body::Ack => self.on_ack(from, txn, out),
            Body::Forget => self.on_forget(txn, out),
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match timer {
            Timer::Lead(txn) => self.start_ballot(txn, out),
            Timer::Resend(txn) => self.send_again(txn, out),
            Timer::Doubt(txn) => self.take_over(txn, out),
        }
    }

    fn on_request(&mut self, from: Caller, transaction: &Transaction, out: &mut Effects<Self>) {
        let participants = self.config.participants(transaction);
        self.on_transaction(from, Run::asking(transaction), transaction, participants, out);
    }

    fn view(&self) -> View {
        let decided = self.leading.values().filter(|leading| leading.is_decided()).count();
        View {
            life: 0,
            open: (self.leading.len() - decided) as u32,
            unacknowledged: decided as u32,
            prepared: self.persistent.branches.prepared().len() as u32,
            locks: self.locks.len() as u32,
        }
    }
}

impl Protocol for PaxosCommit {
    const NAME: &'static str = "paxos-commit";

    fn fact(effect: &Effect<Self>) -> Option<Fact> {
        match effect {
            Effect::Persist(Record::Branch(record)) => Some(Fact::of_branch(record)),
            Effect::Event(CommitEvent::Decided { txn, decision }) => {
                Some(Fact::Decided { txn: *txn, decision: *decision })
            }
            Effect::Event(CommitEvent::GotVote { txn, from, yes }) => {
                Some(Fact::GotVote { txn: *txn, from: *from, yes: *yes })
            }
            _ => None,
        }
    }

    fn txn_of(message: &PaxosCommitMessage) -> TxnId {
        message.txn
    }

    fn txn_of_timer(timer: Timer) -> TxnId {
        let (Timer::Lead(txn) | Timer::Resend(txn) | Timer::Doubt(txn)) = timer;
        txn
    }

    fn config(&self) -> &Config {
        &self.config
    }

    fn branches(&self) -> &Branches {
        &self.persistent.branches
    }

    fn locks(&self) -> &Locks {
        &self.locks
    }

    fn acceptor(&self) -> Option<&Persistent> {
        Some(&self.persistent)
    }
}

/// The node's state, as tests and checkers read it.
impl PaxosCommit {
    /// Returns the id that this node was booted with.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Returns the state that survives a crash, including records that still wait for fsync.
    pub fn persistent(&self) -> &Persistent {
        &self.persistent
    }

    /// Returns whether this node leads a transaction, in whichever ballot.
    pub fn leads(&self, txn: TxnId) -> bool {
        self.leading.contains_key(&txn)
    }
}

/// Helpers for all handlers.
impl PaxosCommit {
    /// Returns whether this node knows the transaction, as an acceptor or a participant.
    pub(crate) fn knows(&self, txn: TxnId) -> bool {
        let Persistent { branches, ballots, .. } = &*self.persistent;
        ballots.contains_key(&txn) || branches.branch(txn).is_some() || branches.past(txn) != Past::Never
    }

    /// Returns whether this node knows, in any role, another transaction of the client under the same number.
    pub(crate) fn knows_rival(&self, txn: TxnId) -> bool {
        let is_rival = |other: &TxnId| other.is_rival_of(txn);
        let Persistent { branches, ballots, .. } = &*self.persistent;
        self.leading.range(txn.of_call()).any(|(other, _)| is_rival(other))
            || ballots.range(txn.of_call()).any(|(other, _)| is_rival(other))
            || branches.knows_rival(txn)
    }

    pub(crate) fn send(&self, to: NodeId, txn: TxnId, body: Body, out: &mut Effects<Self>) {
        out.send(to, PaxosCommitMessage { txn, body });
    }

    pub(crate) fn to_acceptors(&self, txn: TxnId, body: &Body, out: &mut Effects<Self>) {
        for acceptor in self.quorum.each() {
            self.send(acceptor, txn, body.clone(), out);
        }
    }
}
