//! Two-phase commit (Gray 1978; Lampson & Sturgis 1979) with **presumed abort** (Mohan, Lindsay & Obermarck
//! 1986).
//!
//! ```text
//!   coordinator                      participant
//!        │ ── Prepare ──────────────▶ │  takes its locks, writes "prepared"
//!        │ ◀───────────── VoteYes ── │  from here on it is in doubt: it may do nothing alone
//!  writes "committed"                 │
//!        │ ── Commit ───────────────▶ │  writes, appends, lets its locks go
//!        │ ◀───────────────── Ack ── │
//!  forgets, when all have acknowledged
//! ```
//!
//! Before the commit record, a no, a timeout or a crash of the coordinator means abort, and needs no memory:
//! a coordinator that is asked about an unknown transaction replies "abort". That is correct because a
//! *committed* transaction is never unknown while it matters. Its record is durable before the commit is
//! sent, and stays until every participant has the commit on its own disk.
//!
//! A participant in doubt asks its coordinator and the other participants (**cooperative termination**): one
//! may know the decision, and one that has not voted yet can vote no. If all reachable nodes are in doubt
//! too, it waits, with its locks: two-phase commit **blocks**, and `tests/dialogues/d04_blocking.txt` shows
//! it.
//!
//! Refines `TCommit`: a participant's `rmState` for a transaction is "prepared" while its branch is in
//! [`Branches::prepared`](crate::Branches::prepared), "committed" and "aborted" as the branch was closed, and
//! "working" before; the coordinator's `tmState` is "committed" from its commit record on.
use alloc::collections::{BTreeMap, BTreeSet};
use core::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Effect, Effects, Node, NodeId, Stable};

use crate::{
    Branches, CommitEvent, Config, Fact, Locks, Protocol, Response, Run, Transaction, TxnId, View,
    transaction::Decision,
};

mod message;
pub use message::{Body, TwoPhaseMessage};

mod record;
pub use record::{Persistent, Record};

mod coordinator;
use coordinator::Voting;
mod participant;

/// A node: it coordinates the transactions of its clients, and holds a part of the keys.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TwoPhase {
    pub(crate) id: NodeId,
    pub(crate) config: Config,
    pub(crate) persistent: Stable<Persistent>,
    /// As a coordinator: the transactions that wait for votes. A crash loses them, and so aborts them.
    pub(crate) voting: BTreeMap<TxnId, Voting>,
    /// As a coordinator: the participants that have not yet acknowledged a commit.
    pub(crate) unacknowledged: BTreeMap<TxnId, BTreeSet<NodeId>>,
    /// As a participant: the locks of its prepared transactions.
    pub(crate) locks: Locks,
}

/// A node's timers. Each runs for one transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// The coordinator's timeout for votes.
    Votes(TxnId),
    /// The coordinator sends a commit again to those who have not acknowledged it.
    Resend(TxnId),
    /// A participant that voted yes has heard nothing for too long, and asks.
    Doubt(TxnId),
}

impl Node for TwoPhase {
    type Config = Config;
    type Message = TwoPhaseMessage;
    type Timer = Timer;
    type Request = Transaction;
    type Response = Response;
    type Event = CommitEvent;
    type Record = Record;
    type Durable = Persistent;
    type View = View;

    /// Recovers from the disk. Logged commits are resent, and prepared transactions are in doubt and keep
    /// their locks. Transactions that were still collecting votes are aborted.
    ///
    /// Spec: PresumedAbort!Restart
    fn boot(id: NodeId, config: &Config, durable: Persistent, out: &mut Effects<Self>) -> Self {
        config.must_admit(id);
        assert!(
            durable.life < Run::LAST_LIFE,
            "Exactly once: no two incarnations of {id} have the same number"
        );

        let mut node = TwoPhase {
            id,
            config: config.clone(),
            locks: Locks::of(&durable.branches),
            unacknowledged: durable
                .committed
                .iter()
                .map(|(txn, participants)| (*txn, participants.iter().copied().collect()))
                .collect(),
            voting: BTreeMap::new(),
            persistent: Stable::recovered(durable),
        };

        out.note(CommitEvent::Restarted { life: node.persistent.life.saturating_add(1) });
        // The new incarnation number gives a retried call a different id than its run before the crash.
        node.persistent.write(Record::Booted, out);

        for (txn, _) in node.persistent.branches.prepared() {
            out.set_timer(Timer::Doubt(txn), config.doubt.clone());
        }
        for txn in node.unacknowledged.keys() {
            out.set_timer(Timer::Resend(*txn), Duration::ZERO..config.resend);
        }
        node
    }

    fn on_message(&mut self, from: NodeId, message: &TwoPhaseMessage, out: &mut Effects<Self>) {
        if !self.config.members.contains(&from) {
            return out.note(CommitEvent::IgnoredNonsense { from });
        }

        let txn = message.txn;
        match &message.body {
            Body::Prepare(branch) if self.config.is_part_of(self.id, branch) => {
                self.on_prepare(from, txn, branch, || true, out);
            }
            Body::Prepare(_) => out.note(CommitEvent::IgnoredNonsense { from }),
            Body::VoteYes { reads } => self.on_vote(from, txn, Some(reads), out),
            Body::VoteNo => self.on_vote(from, txn, None, out),
            Body::Commit => self.on_decision(from, txn, Decision::Commit, out),
            Body::Abort => self.on_decision(from, txn, Decision::Abort, out),
            Body::Ack => self.on_ack(from, txn, out),
            Body::Inquire if self.coordinates(txn) => self.on_inquire_coordinator(from, txn, out),
            Body::Inquire => self.on_inquire_participant(from, txn, out),
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match timer {
            Timer::Votes(txn) => self.on_vote_timeout(txn, out),
            Timer::Resend(txn) => self.send_again(txn, out),
            Timer::Doubt(txn) => self.ask(txn, out),
        }
    }

    fn on_request(&mut self, from: Caller, transaction: &Transaction, out: &mut Effects<Self>) {
        self.on_transaction(from, transaction, self.config.participants(transaction), out);
    }

    fn view(&self) -> View {
        View {
            life: self.persistent.life,
            open: self.voting.len() as u32,
            unacknowledged: self.unacknowledged.len() as u32,
            prepared: self.persistent.branches.prepared().len() as u32,
            locks: self.locks.len() as u32,
        }
    }
}

/// The node's state, as tests and checkers read it.
impl TwoPhase {
    /// Returns the id that this node was booted with.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Returns the state that survives a crash, including records that still wait for fsync.
    pub fn persistent(&self) -> &Persistent {
        &self.persistent
    }
}

/// Helpers for all handlers.
impl TwoPhase {
    pub(crate) fn coordinates(&self, txn: TxnId) -> bool {
        self.config.home(txn.client) == self.id
    }

    pub(crate) fn send(&self, to: NodeId, txn: TxnId, body: Body, out: &mut Effects<Self>) {
        out.send(to, TwoPhaseMessage { txn, body });
    }
}

impl Protocol for TwoPhase {
    const NAME: &'static str = "2pc";

    fn fact(effect: &Effect<Self>) -> Option<Fact> {
        match effect {
            Effect::Persist(Record::Branch(record)) => Some(Fact::of_branch(record)),
            Effect::Persist(Record::Committed { txn, .. }) => {
                Some(Fact::Decided { txn: *txn, decision: Decision::Commit })
            }
            Effect::Persist(Record::Aborted { txn }) => {
                Some(Fact::Decided { txn: *txn, decision: Decision::Abort })
            }
            Effect::Event(CommitEvent::GotVote { txn, from, yes }) => {
                Some(Fact::GotVote { txn: *txn, from: *from, yes: *yes })
            }
            _ => None,
        }
    }

    fn txn_of(message: &TwoPhaseMessage) -> TxnId {
        message.txn
    }

    fn txn_of_timer(timer: Timer) -> TxnId {
        let (Timer::Votes(txn) | Timer::Resend(txn) | Timer::Doubt(txn)) = timer;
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
}
