//! The model checker's scopes for the three protocols, and the invariants that it checks at each step.
use std::collections::BTreeMap;

use synod_atomic_commit::{
    CommitEvent, Decision, Fact, Key, MicroOp, Protocol, Transaction, TxnId, invariants,
    paxos_commit::{self, PaxosCommit, Tally},
    three_phase::{self, ThreePhase},
    two_phase::{self, TwoPhase},
};
use synod_model_check::{Budget, Moment, Opening, Scope, Seen, Watch};
use synod_protocol::{Algorithm as _, NodeId, Violation};

use super::{Commit, CommitProtocol};
use crate::explore::Explored;

const ONE_CALL: Budget = Budget { crashes: 0, drops: 0, duplicates: 0, timers: 0, requests: 1, retries: 0 };

fn append(key: u64, value: i64) -> MicroOp {
    MicroOp::Append { key: Key(key), value }
}

/// Returns a scope whose only client has one transaction, with the first `participants` nodes. The client's
/// home is n2.
fn scope<P: CommitProtocol>(
    name: &'static str,
    about: &'static str,
    nodes: u32,
    participants: u64,
    budget: Budget,
) -> Scope<P> {
    let transaction = Transaction((0..participants).map(|key| append(key, key as i64 + 1)).collect());
    let scope = Scope::new(name, about, nodes, Commit::<P>::config(nodes), budget);
    Scope { scripts: vec![vec![transaction]], ..scope }
}

/// Two clients want the same keys, and each transaction needs a lock that the other one may have.
fn conflict<P: CommitProtocol>() -> Scope<P> {
    let read = |key| MicroOp::Read { key: Key(key) };
    let about = "two transactions contend for the same locks";
    Scope {
        scripts: vec![
            vec![Transaction(vec![append(0, 1), read(1)])],
            vec![Transaction(vec![append(1, 2), read(0)])],
        ],
        fires: |_| false,
        ..Scope::new("locks", about, 2, Commit::<P>::config(2), Budget { requests: 2, ..ONE_CALL })
    }
}

impl Explored for Commit<TwoPhase> {
    type Memory = Memory;

    fn scopes() -> Vec<Scope<TwoPhase>> {
        let fires: fn(&two_phase::Timer) -> bool = |timer| !matches!(timer, two_phase::Timer::Resend(_));
        let crash = Budget { crashes: 1, ..ONE_CALL };
        let about = "one transaction at two participants, one of which coordinates; timeouts, and a crash between their decisions";
        let small = scope("small", about, 2, 2, Budget { timers: 2, ..crash });
        let about = "one transaction at three participants; a crash and a timeout";
        let three = scope("three", about, 3, 3, Budget { timers: 1, ..crash });
        let about = "a call is retried after its coordinator crashed";
        let again = scope("again", about, 2, 2, Budget { retries: 1, ..crash });
        vec![small, Scope { fires, ..three }, again, conflict()]
    }
}

impl Explored for Commit<ThreePhase> {
    type Memory = Memory;

    fn scopes() -> Vec<Scope<ThreePhase>> {
        let fires: fn(&three_phase::Timer) -> bool = |timer| !matches!(timer, three_phase::Timer::Resend(_));
        let about =
            "a transaction at three participants in a synchronous network; one crashes, and may come back";
        let small = scope("small", about, 3, 3, Budget { crashes: 1, timers: 4, ..ONE_CALL });
        let about = "no crash, but timers fire at any time, which three-phase commit does not tolerate";
        let asynchronous = scope("asynchronous", about, 3, 2, Budget { timers: 4, ..ONE_CALL });
        vec![Scope { fires, due: Some(due), ..small }, Scope { fires, ..asynchronous }, conflict()]
    }
}

/// Orders the timers as in a synchronous network: the coordinator times out first, and then the participants,
/// one after the other.
fn due(node: NodeId, timer: &three_phase::Timer) -> u32 {
    match timer {
        three_phase::Timer::Doubt(_) => node.0,
        _ => 0,
    }
}

impl Explored for Commit<PaxosCommit> {
    type Memory = Memory;

    fn scopes() -> Vec<Scope<PaxosCommit>> {
        let about =
            "one participant and two acceptors, one of which leads; a crash, and another node may take over";
        let small = scope("small", about, 2, 1, Budget { crashes: 1, timers: 1, ..ONE_CALL });
        let about = "one participant and three acceptors in a synchronous network; one node crashes, and may come back";
        let crash = Scope {
            fires: |timer| !matches!(timer, paxos_commit::Timer::Resend(_)),
            due: Some(|_, _| 0),
            ..scope("crash", about, 3, 1, Budget { crashes: 1, timers: 2, ..ONE_CALL })
        };
        let about = "one transaction holds a lock that another needs; three acceptors";
        let mut locks = Scope {
            opening: vec![Opening::Call(0, NodeId(1)), Opening::Deliver("Prepare", NodeId(1))],
            fires: |_| false,
            ..scope("locks", about, 3, 1, ONE_CALL)
        };
        locks.scripts.push(vec![Transaction(vec![append(0, 2)])]);
        vec![small, crash, locks]
    }
}

/// The history variables of Paxos Commit. They stay empty for the other protocols. The history checker covers
/// the responses to clients.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Memory {
    /// The node that began each transaction, if that is not its client's home node.
    began: BTreeMap<TxnId, NodeId>,
    /// The votes that acceptors have accepted, from which the chosen ones follow.
    tally: Tally,
}

const COMMITTED: &str = "a transaction commits";
const ABORTED: &str = "a transaction aborts";
const REFUSED: &str = "a transaction is refused for a lock";
const DOUBT: &str = "a participant is in doubt";
const BLOCKED: &str = "all who are up are in doubt, and their coordinator is down";
const WITHOUT_COORDINATOR: &str = "those who are up commit without their coordinator";
const PRESUMED: &str = "an abort is presumed";
const TOLD: &str = "a participant is told by another";
const TOOK_OVER: &str = "a participant takes over";
const BALLOT: &str = "a later ballot is begun";
const CRASH_BETWEEN: &str = "a crash comes between the commits of two participants";

impl<P: CommitProtocol> Watch<P> for Memory {
    const ALWAYS: &'static [&'static str] =
        &["AC1 Agreement", "AC2 Unanimity", "AC4 Stability", "Exactly once", "Locks are kept"];
    const SOMETIMES: &'static [&'static str] = &[
        COMMITTED,
        ABORTED,
        REFUSED,
        DOUBT,
        BLOCKED,
        WITHOUT_COORDINATOR,
        PRESUMED,
        TOLD,
        TOOK_OVER,
        BALLOT,
        CRASH_BETWEEN,
    ];

    fn watch(&mut self, moment: &Moment<'_, P>, seen: &mut Seen) -> Result<(), Violation> {
        let after = moment.after;
        invariants::locks_are_kept(after)?;
        invariants::exactly_once(after)?;
        if let Some(before) = moment.before {
            invariants::stability(before, after)?;
        }

        for (_, other) in moment.others() {
            invariants::agreement(after, other)?;
            // A commit that a node has at its boot comes from its disk, so it preceded the crash.
            if moment.before.is_none() && has_committed_before(after, other) {
                seen.see(CRASH_BETWEEN);
            }
        }

        let is_up = |id| id == moment.node || moment.others().any(|(other, _)| other == id);
        // Count the votes that this node has accepted, and check that no participant has two chosen votes.
        self.tally.follow(moment.node, after, is_up)?;

        for fact in moment.effects.iter().filter_map(P::fact) {
            self.check_fact(moment, &fact, seen)?;
        }
        for event in moment.events() {
            self.on_event(moment, event, seen);
        }
        Ok(())
    }
}

/// Returns whether `one` has committed a transaction whose decision `other` still waits for.
fn has_committed_before<P: Protocol>(one: &P, other: &P) -> bool {
    let mut closed = one.branches().closed();
    closed.any(|(txn, close)| close.decision() == Decision::Commit && other.branches().branch(txn).is_some())
}

/// Returns the participants of a transaction. They are known as long as one of them is up that has voted yes
/// and does not know the decision.
fn participants_of<P: Protocol>(moment: &Moment<'_, P>, txn: TxnId) -> Vec<NodeId> {
    let knows = |node: &P| node.branches().branch(txn).map(|branch| branch.participants.to_vec());
    let own = moment.before.and_then(knows);
    own.or_else(|| moment.others().find_map(|(_, other)| knows(other))).unwrap_or_default()
}

impl Memory {
    /// Checks that a decision fits the state of every live node, and follows from the chosen votes.
    fn check_fact<P: Protocol>(
        &self,
        moment: &Moment<'_, P>,
        fact: &Fact,
        seen: &mut Seen,
    ) -> Result<(), Violation> {
        let participants = participants_of(moment, fact.txn());
        for (id, node) in moment.others().chain([(moment.node, moment.after)]) {
            invariants::decided_rightly(fact, participants.contains(&id), node)?;
        }
        if let Fact::Decided { txn, decision } = *fact {
            self.tally.decided(moment.after, txn, decision, &participants)?;
        }

        match *fact {
            Fact::Decided { decision: Decision::Commit, txn }
            | Fact::Closed { decision: Decision::Commit, txn } => {
                seen.see(COMMITTED);
                if self.is_coordinator_down(moment, txn) {
                    seen.see(WITHOUT_COORDINATOR);
                }
            }
            Fact::Decided { decision: Decision::Abort, .. } => seen.see(ABORTED),
            _ => {}
        }
        Ok(())
    }

    /// Tracks the coordinators, and marks the coverage goals that an event reaches.
    fn on_event<P: Protocol>(&mut self, moment: &Moment<'_, P>, event: &CommitEvent, seen: &mut Seen) {
        match event {
            CommitEvent::Began { txn, .. } => self.began(moment, *txn),
            CommitEvent::Refused { holder: Some(_), .. } => seen.see(REFUSED),
            CommitEvent::Presumed { .. } => seen.see(PRESUMED),
            CommitEvent::Told { to, .. } if *to != moment.node => seen.see(TOLD),
            CommitEvent::TookOver { .. } => seen.see(TOOK_OVER),
            CommitEvent::StartedBallot { .. } => seen.see(BALLOT),
            CommitEvent::InDoubt { txn } => {
                seen.see(DOUBT);
                let participants = participants_of(moment, *txn);
                let mut others = moment.others().filter(|(id, _)| participants.contains(id));
                if self.is_coordinator_down(moment, *txn)
                    && others.all(|(_, other)| other.branches().branch(*txn).is_some())
                {
                    seen.see(BLOCKED);
                }
            }
            _ => {}
        }
    }

    /// Records the stepping node as the coordinator of `txn`. The home node is the default, and needs no
    /// entry.
    fn began<P: Protocol>(&mut self, moment: &Moment<'_, P>, txn: TxnId) {
        if moment.node == moment.after.config().home(txn.client) {
            self.began.remove(&txn);
        } else {
            self.began.insert(txn, moment.node);
        }
    }

    /// Returns whether the node that began this transaction is down.
    fn is_coordinator_down<P: Protocol>(&self, moment: &Moment<'_, P>, txn: TxnId) -> bool {
        let home = moment.after.config().home(txn.client);
        let coordinator = self.began.get(&txn).copied().unwrap_or(home);
        moment.node != coordinator && moment.others().all(|(id, _)| id != coordinator)
    }
}
