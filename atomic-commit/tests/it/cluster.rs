//! A scripted cluster: nothing happens unless the test says so, and AC1 to AC4 are checked after each step.
//!
//! It wraps the generic `by_hand::Cluster`, which holds the nodes, their disks and the messages in flight.
//! AC1 to AC4 are agreement, unanimity, no arbitrary abort and stability. A client's "home" is the node that
//! coordinates its calls, and a "run" is one execution of a call, with its own `TxnId`.
use std::{
    collections::BTreeSet,
    mem,
    ops::{Deref, DerefMut},
};

use synod_atomic_commit::{
    CommitEvent, Config, Key, MicroOp, Protocol, Response, Run, Transaction, TxnId, Watch, invariants,
};
use synod_protocol::{
    Answer, Caller, ClientId, Effects, Message, NodeId, Nodes, Observer, Step, StepKind, Time, Violation,
    by_hand,
};

pub(crate) struct Cluster<P: Protocol> {
    pub(crate) config: Config,
    by_hand: by_hand::Cluster<P, Checks<P>>,
}

impl<P: Protocol> Deref for Cluster<P> {
    type Target = by_hand::Cluster<P, Checks<P>>;

    fn deref(&self) -> &Self::Target {
        &self.by_hand
    }
}

impl<P: Protocol> DerefMut for Cluster<P> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.by_hand
    }
}

impl<P: Protocol> Drop for Cluster<P> {
    fn drop(&mut self) {
        assert!(std::thread::panicking() || !self.clock_was_read(), "atomic commit needs no clock");
    }
}

/// Checks all properties, and collects the violations if the test expects any.
pub(crate) struct Checks<P> {
    watch: Watch<P>,
    expected: Option<Vec<Violation>>,
}

impl<P> Default for Checks<P> {
    fn default() -> Self {
        Checks { watch: Watch::default(), expected: None }
    }
}

impl<P: Protocol> Observer<P> for Checks<P> {
    fn observe(&mut self, step: &Step<'_, P>, nodes: Nodes<'_, P>) -> Result<(), Violation> {
        let found = self.watch.observe(step, nodes).and_then(|()| match step.what {
            StepKind::Sent { .. } | StepKind::Synced { .. } => Ok(()),
            _ => invariants::check(nodes),
        });
        let Some(expected) = &mut self.expected else { return found };
        expected.extend(found.err());
        Ok(())
    }
}

pub(crate) fn n(id: u32) -> NodeId {
    NodeId(id)
}

/// Returns the id of a client's call in this incarnation of its coordinator. Three-phase commit always uses
/// incarnation 0.
pub(crate) fn txn(client: u32, number: u64, incarnation: u32) -> TxnId {
    TxnId { client: ClientId(client), number, run: Run::in_life(incarnation) }
}

/// The id of call `number` of client `client` in Paxos Commit.
pub(crate) fn asked(client: u32, number: u64, ops: &[MicroOp]) -> TxnId {
    TxnId { client: ClientId(client), number, run: Run::asking(&Transaction(ops.to_vec())) }
}

/// Appends to k1 at n2 and to k2 at n3, in a cluster of three.
pub(crate) const BOTH: [MicroOp; 2] = [append(1, 7), append(2, 7)];

pub(crate) const fn append(key: u64, value: i64) -> MicroOp {
    MicroOp::Append { key: Key(key), value }
}

pub(crate) const fn read(key: u64) -> MicroOp {
    MicroOp::Read { key: Key(key) }
}

impl<P: Protocol> Cluster<P> {
    /// Node k mod n + 1 holds key k, and is the home of client k.
    pub(crate) fn new(nodes: u32) -> Self {
        let config = Config::new((1..=nodes).map(NodeId));
        Cluster { by_hand: by_hand::Cluster::with(config.clone(), nodes, |_| Ok(())), config }
    }

    /// Returns three nodes, of which n2 and n3 have prepared [`BOTH`] for client 3 at n1. Their votes are in
    /// flight.
    pub(crate) fn prepared() -> Self {
        let mut cluster = Cluster::new(3);
        cluster.call(1, 3, 1, &BOTH);
        cluster.deliver_kind("Prepare");
        cluster
    }

    /// From now on violations are collected, and do not end the test.
    pub(crate) fn expect_violations(&mut self) {
        self.observer().expected.get_or_insert_default();
    }

    pub(crate) fn take_violations(&mut self) -> Vec<Violation> {
        self.observer().expected.as_mut().map(mem::take).unwrap_or_default()
    }

    /// The list under a key, at the node that holds it.
    pub(crate) fn list(&self, key: u64) -> Vec<i64> {
        self.node(self.config.owner(Key(key)).0).branches().list(Key(key)).to_vec()
    }

    pub(crate) fn is_prepared(&self, id: u32, txn: TxnId) -> bool {
        self.node(id).branches().branch(txn).is_some()
    }

    /// A timer of this name and about this transaction.
    fn timer(&self, id: u32, name: &str, txn: TxnId) -> Option<P::Timer> {
        let mut armed = self.armed_timers(id);
        armed.find(|timer| P::txn_of_timer(*timer) == txn && format!("{timer:?}").starts_with(name))
    }

    pub(crate) fn is_armed(&self, id: u32, name: &str, txn: TxnId) -> bool {
        self.timer(id, name, txn).is_some()
    }

    /// The runs of a call that some timer is armed for.
    pub(crate) fn runs_of(&self, client: u32, number: u64) -> BTreeSet<TxnId> {
        let is_it = |txn: &TxnId| (txn.client, txn.number) == (ClientId(client), number);
        self.ids().flat_map(|id| self.armed_timers(id)).map(P::txn_of_timer).filter(is_it).collect()
    }

    /// The answers to a call so far.
    pub(crate) fn responses_to(&self, client: u32, number: u64) -> Vec<&Answer<Response>> {
        let is_it = |caller: &Caller| caller.client == ClientId(client) && caller.number == number;
        self.answers.iter().filter(|(caller, _)| is_it(caller)).map(|(_, answer)| answer).collect()
    }

    pub(crate) fn has_committed(&self, client: u32, number: u64) -> bool {
        let answers = self.responses_to(client, number);
        answers.iter().any(|answer| matches!(answer, Answer::Done(Response::Committed { .. })))
    }

    pub(crate) fn has_aborted(&self, client: u32, number: u64) -> bool {
        let answers = self.responses_to(client, number);
        answers.iter().any(|answer| matches!(answer, Answer::Done(Response::Aborted { .. })))
    }

    /// Returns whether this node has emitted the event.
    pub(crate) fn noted(&self, id: u32, event: &CommitEvent) -> bool {
        self.events().iter().any(|(node, noted)| *node == id && noted == event)
    }
}

/// Actions of a test.
impl<P: Protocol> Cluster<P> {
    /// Fires a timer by its name. At `Doubt` a participant stops waiting for the decision, at `Lead` a leader
    /// begins a new ballot, and `Patience` is the coordinator's timeout in three-phase commit.
    pub(crate) fn fire(&mut self, id: u32, name: &str, txn: TxnId) {
        let timer = self.timer(id, name, txn);
        let timer = timer.unwrap_or_else(|| panic!("{name} of n{id} for {txn} is not armed"));
        self.by_hand.fire(id, timer);
    }

    pub(crate) fn call(&mut self, via: u32, client: u32, number: u64, ops: &[MicroOp]) {
        self.by_hand.call(via, client, number, Transaction(ops.to_vec()));
    }

    pub(crate) fn fire_and_deliver(&mut self, id: u32, name: &str, txn: TxnId) {
        self.fire(id, name, txn);
        self.deliver();
    }

    pub(crate) fn call_and_deliver(&mut self, via: u32, client: u32, number: u64, ops: &[MicroOp]) {
        self.call(via, client, number, ops);
        self.deliver();
    }

    pub(crate) fn deliver_kind(&mut self, kind: &str) -> usize {
        self.deliver_if(|envelope| envelope.message.kind() == kind)
    }

    pub(crate) fn deliver_kind_to(&mut self, kind: &str, to: u32) -> usize {
        self.deliver_if(|envelope| envelope.message.kind() == kind && envelope.to == n(to))
    }

    /// Delivers the oldest message, or drops it if its receiver is down. Returns `false` if none is in
    /// flight.
    pub(crate) fn deliver_oldest(&mut self) -> bool {
        let is_any = !self.network.is_empty();
        if is_any {
            self.deliver_one(|_| true);
        }
        is_any
    }

    pub(crate) fn lose_kind_to(&mut self, kind: &str, to: u32) {
        self.drop_if(|envelope| envelope.message.kind() == kind && envelope.to == n(to));
    }

    /// Restarts the node. Recovery takes actions of its own, so its effects are checked like those of any
    /// other step.
    pub(crate) fn restart(&mut self, id: u32) {
        let mut out = Effects::default();
        let _: P = out.boot(Time::ZERO, n(id), &self.config, self.disk(id).clone());
        assert!(out.is_cut_clean(), "an action writes one record, before its outputs: {:?}", out.as_slice());
        self.by_hand.restart(id);
    }

    pub(crate) fn reboot(&mut self, id: u32) {
        self.crash(id);
        self.restart(id);
    }
}
