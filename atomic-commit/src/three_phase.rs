//! Three-phase commit (Skeen 1981; Bernstein, Hadzilacos & Goodman 1987, §7.5): no crash blocks it, **if the
//! network is synchronous**.
//!
//! ```text
//!   coordinator                     participant
//!  writes "begun"
//!        │ ── Prepare ─────────────▶ │  takes its locks, writes "prepared": uncertain
//!        │ ◀──────────── VoteYes ── │
//!  writes "all voted yes"            │
//!        │ ── PreCommit ───────────▶ │  writes "pre-committed": no longer uncertain
//!        │ ◀───────────── PreAck ── │
//!  writes "committed", when all have acknowledged or failed
//!        │ ── Commit ──────────────▶ │  appends, lets its locks go
//! ```
//!
//! The middle phase ensures that **no node has committed while any node that is up is uncertain**. So the
//! surviving nodes can finish without the coordinator. When it is silent for too long, the first of them
//! takes over and asks the others for their states. If one knows the decision, it adopts that. If one is
//! pre-committed, it pre-commits all and then commits. Otherwise it aborts.
//!
//! # The assumption
//!
//! The protocol assumes that a node that does not reply in time has crashed. This requires links that lose
//! nothing between nodes that are up, and a bound on how long a message and an fsync take, well below
//! [`Config::patience`](crate::Config::patience). **A partition breaks it**: each side considers the other
//! dead. A side with a pre-committed node commits, while a side where all are uncertain aborts.
//! `tests/dialogues/d09_a_partition.txt` shows it, and `synod sweep 3pc --faults partition` finds it.
//!
//! # Recovery
//!
//! A restarted node may have missed messages, and counts as failed in the transactions that it took part in
//! before. It does not take over, and only asks for the decision. The exception is a total failure: if *all*
//! nodes of the transaction were down and have restarted, their replies show everything that any node knows.
//! Then a transaction that is pre-committed anywhere commits, and any other aborts.
//!
//! Refines `TCommit`: `rmState` as in two-phase commit; a pre-committed participant is "prepared".
use alloc::collections::{BTreeMap, BTreeSet};
use core::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Effect, Effects, Node, NodeId, Stable};

use crate::{
    Branches, CommitEvent, Config, Fact, Locks, Protocol, Response, Transaction, TxnId, View,
    reminders::HeldBack, transaction::Decision,
};

mod message;
pub use message::{Body, Standing, ThreePhaseMessage};

mod record;
pub use record::{Begun, Persistent, Record};

mod coordinator;
use coordinator::Leading;
mod participant;

mod termination;
use termination::Asking;

/// A node: it coordinates the transactions of its clients, and holds a part of the keys.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ThreePhase {
    pub(crate) id: NodeId,
    pub(crate) config: Config,
    pub(crate) persistent: Stable<Persistent>,
    /// As a coordinator: the undecided transactions that were begun since the last boot.
    pub(crate) leading: BTreeMap<TxnId, Leading>,
    /// As a coordinator: the clients that wait for an answer.
    pub(crate) callers: BTreeMap<TxnId, Caller>,
    /// As a coordinator: the participants that have not yet acknowledged a decision.
    pub(crate) unacknowledged: BTreeMap<TxnId, BTreeSet<NodeId>>,
    /// As a coordinator: the decisions whose retransmission to an unresponsive participant is deferred.
    pub(crate) held_back: HeldBack,
    /// The answers of other nodes about transactions that this node took over, or asks about after a crash.
    pub(crate) asking: BTreeMap<TxnId, Asking>,
    /// The undecided transactions from before the last boot. In these, this node counts as failed.
    pub(crate) recovered: BTreeSet<TxnId>,
    /// As a participant: the locks of its prepared transactions.
    pub(crate) locks: Locks,
}

/// A node's timers. Each runs for one transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// The coordinator times out, and considers participants failed that have not voted, or not acknowledged
    /// the pre-commit.
    Patience(TxnId),
    /// The coordinator resends a decision to the participants for which it is the earliest unacknowledged
    /// one.
    Resend(TxnId),
    /// A participant that voted yes has heard nothing for too long, and takes over. At a restarted node, the
    /// timer makes it ask the others for the decision.
    Doubt(TxnId),
    /// A node that asked for the others' states times out, and considers the silent ones failed.
    Conclude(TxnId),
}

impl Node for ThreePhase {
    type Config = Config;
    type Message = ThreePhaseMessage;
    type Timer = Timer;
    type Request = Transaction;
    type Response = Response;
    type Event = CommitEvent;
    type Record = Record;
    type Durable = Persistent;
    type View = View;

    /// Recovers from the disk. A transaction that is undecided here is left to its nodes that stayed up. If
    /// none did, it is decided when all its nodes have restarted.
    ///
    /// Spec: ThreePhase!Restart, ThreePhase!Crash
    fn boot(id: NodeId, config: &Config, durable: Persistent, out: &mut Effects<Self>) -> Self {
        config.must_admit(id);
        // Three-phase commit never runs a call twice, so it needs no incarnation number, and reports 0.
        out.note(CommitEvent::Restarted { life: 0 });

        // The transactions that this node began as a coordinator, with and without a decision on disk.
        let begun = durable.begun.iter().map(|(txn, begun)| (*txn, begun));
        let (decided, undecided): (BTreeMap<TxnId, &Begun>, BTreeMap<TxnId, &Begun>) =
            begun.partition(|(_, begun)| begun.decision.is_some());

        // The others may have decided while this node was down. So it asks about each transaction that it
        // left undecided as a coordinator, or prepared as a participant.
        let prepared = durable.branches.prepared().map(|(txn, _)| txn);
        let recovered: BTreeSet<TxnId> = undecided.into_keys().chain(prepared).collect();
        for txn in &recovered {
            out.set_timer(Timer::Doubt(*txn), Duration::ZERO..config.patience);
        }

        // Acknowledgements are not durable, so each decision goes to all its participants again.
        let mut unacknowledged = BTreeMap::new();
        for (txn, begun) in decided {
            out.set_timer(Timer::Resend(txn), Duration::ZERO..config.resend);
            unacknowledged.insert(txn, begun.participants.iter().copied().collect());
        }

        ThreePhase {
            id,
            config: config.clone(),
            locks: Locks::of(&durable.branches),
            leading: BTreeMap::new(),
            callers: BTreeMap::new(),
            unacknowledged,
            held_back: HeldBack::default(),
            asking: BTreeMap::new(),
            recovered,
            persistent: Stable::recovered(durable),
        }
    }

    fn on_message(&mut self, from: NodeId, message: &ThreePhaseMessage, out: &mut Effects<Self>) {
        if !self.config.members.contains(&from) {
            return out.note(CommitEvent::IgnoredNonsense { from });
        }

        let txn = message.txn;
        match &message.body {
            Body::Prepare(branch) => self.on_prepare(from, txn, branch, out),
            Body::VoteYes { reads } => self.on_vote(from, txn, Some(reads), out),
            Body::VoteNo => self.on_vote(from, txn, None, out),
            Body::PreCommit => self.on_pre_commit(from, txn, out),
            Body::PreAck => self.on_pre_ack(from, txn, out),
            Body::Commit => self.on_commit(from, txn, out),
            Body::Abort => self.on_decision(txn, Decision::Abort, out),
            Body::Ack => self.on_ack(from, txn, out),
            Body::AskState { was_down } => self.on_ask_state(from, txn, *was_down, out),
            Body::State { standing, was_down } => self.on_state(from, txn, *standing, *was_down, out),
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match timer {
            Timer::Patience(txn) => self.on_vote_or_ack_timeout(txn, out),
            Timer::Resend(txn) => self.send_again(txn, out),
            Timer::Doubt(txn) => self.take_over(txn, out),
            Timer::Conclude(txn) => self.conclude(txn, out),
        }
    }

    fn on_request(&mut self, from: Caller, transaction: &Transaction, out: &mut Effects<Self>) {
        self.on_transaction(from, transaction, out);
    }

    fn view(&self) -> View {
        View {
            // Only two-phase commit counts its boots.
            life: 0,
            open: self.leading.len() as u32,
            unacknowledged: self.unacknowledged.len() as u32,
            prepared: self.persistent.branches.prepared().len() as u32,
            locks: self.locks.len() as u32,
        }
    }
}

impl Protocol for ThreePhase {
    const NAME: &'static str = "3pc";

    fn fact(effect: &Effect<Self>) -> Option<Fact> {
        match effect {
            Effect::Persist(Record::Branch(record)) => Some(Fact::of_branch(record)),
            Effect::Persist(Record::Decided { txn, decision }) => {
                Some(Fact::Decided { txn: *txn, decision: *decision })
            }
            Effect::Event(CommitEvent::GotVote { txn, from, yes }) => {
                Some(Fact::GotVote { txn: *txn, from: *from, yes: *yes })
            }
            _ => None,
        }
    }

    fn txn_of(message: &ThreePhaseMessage) -> TxnId {
        message.txn
    }

    fn txn_of_timer(timer: Timer) -> TxnId {
        let (Timer::Patience(txn) | Timer::Resend(txn) | Timer::Doubt(txn) | Timer::Conclude(txn)) = timer;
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

/// The node's state, as tests and checkers read it.
impl ThreePhase {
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
impl ThreePhase {
    pub(crate) fn coordinates(&self, txn: TxnId) -> bool {
        self.config.home(txn.client) == self.id
    }

    pub(crate) fn send(&self, to: NodeId, txn: TxnId, body: Body, out: &mut Effects<Self>) {
        out.send(to, ThreePhaseMessage { txn, body });
    }
}
