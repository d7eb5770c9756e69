//! What observers of a run remember, and what a crash makes them forget again.
use alloc::collections::{BTreeMap, VecDeque};

use synod_protocol::{Effect, Node, NodeId, PacketId, Step, What};

use crate::Ballot;

/// What a node said or did, which counts once its records are durable.
///
/// A node acts in memory before its disk has acted. When a crash takes its latest records back, what it did
/// on top of them was seen by nobody (rule 1 of the contract): it has not happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Fact<T> {
    pub(crate) what: T,
    /// The node on whose records the fact depends, and how many it had written by then; `None` once another node has
    /// confirmed the fact.
    pub(crate) owner: Option<(NodeId, u64)>,
}

impl<T> Fact<T> {
    /// Whether the fact outlives a crash of this node that left this many records.
    pub(crate) fn survives(&self, node: NodeId, records: u64) -> bool {
        self.owner.is_none_or(|(owner, written)| owner != node || written <= records)
    }

    /// This node says the same. If it is not the owner, the fact no longer depends on the owner's records.
    pub(crate) fn heard_from(&mut self, node: NodeId) {
        if self.owner.is_some_and(|(owner, _)| owner != node) {
            self.owner = None;
        }
    }
}

/// What to look at when a node crashes: the facts that it owns and that may not be durable, oldest first, each by its key and the number of
/// records behind which it stands. All others outlive the crash, and a long run has many.
#[derive(Clone, Debug)]
pub(crate) struct Unsynced<K>(BTreeMap<NodeId, VecDeque<(u64, K)>>);

/// Not derived: that would ask for `K: Default`.
impl<K> Default for Unsynced<K> {
    fn default() -> Self {
        Unsynced(BTreeMap::new())
    }
}

impl<K> Unsynced<K> {
    pub(crate) fn wrote(&mut self, node: NodeId, written: u64, key: K) {
        self.0.entry(node).or_default().push_back((written, key));
    }

    /// So many records of the node are durable.
    pub(crate) fn synced(&mut self, node: NodeId, records: u64) {
        let facts = self.0.entry(node).or_default();
        while facts.pop_front_if(|(written, _)| *written <= records).is_some() {}
    }

    /// The node crashed, with so many records on its disk. Gives the keys of what it may have lost.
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

    /// The effects of the node's next step, each with the number of records up to it.
    pub(crate) fn numbered<'a, N: Node>(
        &self,
        node: NodeId,
        effects: &'a [Effect<N>],
    ) -> impl Iterator<Item = (u64, &'a Effect<N>)> + use<'a, N> {
        let mut written = self.0.get(&node).copied().unwrap_or(0);
        effects.iter().map(move |effect| {
            written += u64::from(matches!(effect, Effect::Persist(_)));
            (written, effect)
        })
    }

    /// Counts the records of a step, and gives how many there are now.
    pub(crate) fn count<N: Node>(&mut self, node: NodeId, effects: &[Effect<N>]) -> u64 {
        let written = self.0.entry(node).or_insert(0);
        *written += effects.iter().filter(|effect| matches!(effect, Effect::Persist(_))).count() as u64;
        *written
    }
}

/// The promises that each acceptor let out. Only these bind it: nobody relies on one that a crash kept in.
#[derive(Clone, Debug, Default)]
pub(crate) struct Promises {
    given: BTreeMap<NodeId, Ballot>,
    /// Those that wait for their records, by the step that made them and the place among its effects.
    held: BTreeMap<(u64, u32), (NodeId, Ballot)>,
}

impl Promises {
    pub(crate) fn made(&mut self, step: u64, effect: usize, node: NodeId, ballot: Ballot) {
        self.held.insert((step, effect as u32), (node, ballot));
    }

    pub(crate) fn see<N: Node>(&mut self, step: &Step<'_, N>) {
        if let What::Sent { cause, effect, packet: PacketId(_), .. } = &step.what
            && let Some((node, ballot)) = self.held.remove(&(*cause, *effect))
        {
            let given = self.given.entry(node).or_default();
            *given = ballot.max(*given);
        }
    }

    pub(crate) fn crashed(&mut self, crashed: NodeId) {
        self.held.retain(|_, (node, _)| *node != crashed);
    }

    pub(crate) fn of(&self, node: NodeId) -> Ballot {
        self.given.get(&node).copied().unwrap_or_default()
    }
}
