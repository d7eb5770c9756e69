//! The history that checkers keep of a run, and the parts of it that a crash undoes.
use alloc::collections::{BTreeMap, VecDeque};

use synod_protocol::{Effect, Node, NodeId, PacketId, Step, StepKind};

use crate::Ballot;

/// A proposal or a decision of a node, which is permanent only once the node's records are durable.
///
/// A node acts in memory before its records are durable. If a crash loses its latest records, no other node
/// has seen what depended on them (outputs wait for fsync), so that counts as never having happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Fact<T> {
    pub(crate) what: T,
    /// The node on whose records the fact depends, and how many it had written by then; `None` once another
    /// node has confirmed the fact.
    pub(crate) owner: Option<(NodeId, u64)>,
}

impl<T> Fact<T> {
    /// Returns whether the fact outlives a crash of this node that left this many records.
    pub(crate) fn survives(&self, node: NodeId, records: u64) -> bool {
        self.owner.is_none_or(|(owner, written)| owner != node || written <= records)
    }

    /// Records that this node confirms the fact. If it is not the owner, the fact no longer depends on the
    /// owner's records.
    pub(crate) fn heard_from(&mut self, node: NodeId) {
        if self.owner.is_some_and(|(owner, _)| owner != node) {
            self.owner = None;
        }
    }
}

/// For each node, the facts that it owns and that may not be durable, oldest first. Each has its key and the
/// number of records that it needs. A crash only has to examine these: all others survive, and a long run has
/// many.
#[derive(Clone, Debug)]
pub(crate) struct Unsynced<K>(BTreeMap<NodeId, VecDeque<(u64, K)>>);

/// A derive would require `K: Default`.
impl<K> Default for Unsynced<K> {
    fn default() -> Self {
        Unsynced(BTreeMap::new())
    }
}

impl<K> Unsynced<K> {
    pub(crate) fn wrote(&mut self, node: NodeId, written: u64, key: K) {
        self.0.entry(node).or_default().push_back((written, key));
    }

    /// Notes that this many records of the node are durable.
    pub(crate) fn synced(&mut self, node: NodeId, records: u64) {
        let facts = self.0.entry(node).or_default();
        while facts.pop_front_if(|(written, _)| *written <= records).is_some() {}
    }

    /// Notes a crash that left this many records. Returns the keys of the facts that may be lost.
    pub(crate) fn crashed(&mut self, node: NodeId, records: u64) -> impl Iterator<Item = K> + use<K> {
        self.synced(node, records);
        self.0.remove(&node).unwrap_or_default().into_iter().map(|(_, key)| key)
    }
}

/// How many records each node has written.
#[derive(Clone, Debug, Default)]
pub(crate) struct Written(BTreeMap<NodeId, u64>);

impl Written {
    pub(crate) fn booted(&mut self, node: NodeId, records: u64) {
        self.0.insert(node, records);
    }

    /// Returns the effects of the node's next step, each with the number of records up to it.
    pub(crate) fn numbered<'a, N: Node>(
        &self,
        node: NodeId,
        effects: &'a [Effect<N>],
    ) -> impl Iterator<Item = (u64, &'a Effect<N>)> + use<'a, N> {
        let mut written = self.0.get(&node).copied().unwrap_or(0);
        effects.iter().map(move |effect| {
            if matches!(effect, Effect::Persist(_)) {
                written += 1;
            }
            (written, effect)
        })
    }

    /// Counts the records of a step, and returns the new total.
    pub(crate) fn count<N: Node>(&mut self, node: NodeId, effects: &[Effect<N>]) -> u64 {
        let written = self.0.entry(node).or_insert(0);
        *written += effects.iter().filter(|effect| matches!(effect, Effect::Persist(_))).count() as u64;
        *written
    }
}

/// The promises that each acceptor has sent. Only these bind it: no node relies on one that a crash kept from
/// being sent.
#[derive(Clone, Debug, Default)]
pub(crate) struct Promises {
    given: BTreeMap<NodeId, Ballot>,
    /// The promises that wait for an fsync, by their step and their position among its effects.
    held: BTreeMap<(u64, u32), (NodeId, Ballot)>,
}

impl Promises {
    /// Registers a promise that is effect number `effect` of this step. It binds the node only once it is
    /// sent.
    pub(crate) fn made(&mut self, step: u64, effect: usize, node: NodeId, ballot: Ballot) {
        self.held.insert((step, effect as u32), (node, ballot));
    }

    /// Marks a registered promise as given, if this step sends it.
    pub(crate) fn see<N: Node>(&mut self, step: &Step<'_, N>) {
        if let StepKind::Sent { cause, effect, packet: PacketId(_), .. } = &step.what
            && let Some((node, ballot)) = self.held.remove(&(*cause, *effect))
        {
            let given = self.given.entry(node).or_default();
            *given = ballot.max(*given);
        }
    }

    pub(crate) fn crashed(&mut self, crashed: NodeId) {
        self.held.retain(|_, (node, _)| *node != crashed);
    }

    /// Returns the highest ballot that the node has promised in a sent message.
    pub(crate) fn of(&self, node: NodeId) -> Ballot {
        self.given.get(&node).copied().unwrap_or_default()
    }
}
