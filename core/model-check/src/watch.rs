//! The trait [`Watch`]: a monitor with which an algorithm states its invariants and coverage goals to the
//! model checker.
//!
//! The checker shows it each step of a node as a [`Moment`], and it marks the goals that the step reached in
//! [`Seen`].
//!
//! A counterexample to `Watch::settled` cannot be replayed, and one with a synchronous network (`Scope::due`)
//! is not shrunk.
//!
//! A watch must be a pure function of its memory and the step, because the checker memoises steps.
use synod_protocol::{Effect, Input, Node, NodeId, Shared, Value, Violation, liars::Liars};

use crate::{Budget, Call, GoalResult, server::Server};

/// A monitor for an algorithm's invariants. It is part of the model's state, so keep it small and canonical.
///
/// It sees each step of a node and checks what changed. For example, "at most one leader *can be elected* in
/// a term" must remember past leaders. A monitor that remembers nothing adds no states.
pub trait Watch<N: Node>: Value + Default {
    /// The names of the invariants, as they appear in violations.
    const ALWAYS: &'static [&'static str];
    /// The coverage goals. A check that does not reach them proves little.
    const SOMETIMES: &'static [&'static str];

    /// Returns the invariants that an algorithm with this configuration has to keep. By default, these are
    /// all of them.
    fn always(_config: &N::Config) -> Vec<&'static str> {
        Self::ALWAYS.to_vec()
    }

    /// # Errors
    /// Returns the invariant that this step violated.
    fn watch(&mut self, moment: &Moment<'_, N>, seen: &mut Seen) -> Result<(), Violation>;

    /// Notes that this node has crashed and lost its whole disk. A watch that counts the copies of a write
    /// needs to know.
    fn disk_lost(&mut self, _node: NodeId) {}

    /// Checks what must hold when all nodes are up, nothing is in flight, and the network has lost nothing,
    /// so that every message was received. A crash may still have kept outputs from leaving. To explore that,
    /// use [`CrashModel::Both`](crate::CrashModel::Both).
    /// The checker also calls this without nodes, to see whether it needs them. A violation cannot be
    /// replayed, because no crash of a replay drops an output while later records survive.
    ///
    /// # Errors
    /// Returns the property that this state violates.
    fn settled(&self, _nodes: &mut dyn Iterator<Item = &N>) -> Result<(), Violation> {
        Ok(())
    }

    /// Explains why a complete search has not checked one of the invariants on all paths, or has found
    /// nothing to check.
    fn not_checked(_property: &str, _search: &Search<'_>) -> Option<&'static str> {
        None
    }

    /// Whether the checker calls [`quiet`](Watch::quiet).
    const JUDGES_QUIET_STATES: bool = false;

    /// Checks a state in which all nodes are up and nothing is in flight, even if the network has lost
    /// messages. `calls` is the clients' history. A watch can run the nodes on from here, to see whether they
    /// recover.
    ///
    /// # Errors
    /// Returns the property that this state violates.
    fn quiet(&self, _nodes: &mut dyn Iterator<Item = &N>, _calls: &[Call<'_, N>]) -> Result<(), Violation> {
        Ok(())
    }
}

/// The facts about a complete search from which [`Watch::not_checked`] decides.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Search<'a> {
    /// The faults and inputs that the search allowed.
    pub budget: Budget,
    /// Whether the search came to a state for which it called [`Watch::settled`].
    pub has_settled: bool,
    sometimes: &'a [GoalResult],
}

impl<'a> Search<'a> {
    #[doc(hidden)]
    pub fn new(budget: Budget, has_settled: bool, sometimes: &'a [GoalResult]) -> Self {
        Search { budget, has_settled, sometimes }
    }

    /// Returns whether some path reached this coverage goal.
    pub fn reached(&self, goal: &str) -> bool {
        self.sometimes.iter().any(|&GoalResult { name, did: was_reached, .. }| name == goal && was_reached)
    }
}

/// The empty monitor. The nodes' assertions and the clients' history are still checked.
impl<N: Node> Watch<N> for () {
    const ALWAYS: &'static [&'static str] = &[];
    const SOMETIMES: &'static [&'static str] = &[];
    fn watch(&mut self, _: &Moment<'_, N>, _: &mut Seen) -> Result<(), Violation> {
        Ok(())
    }
}

/// One step of one node, or its boot.
#[derive(Debug)]
pub struct Moment<'a, N: Node> {
    /// The node that took the step. A watch sees no step of a Byzantine node.
    pub node: NodeId,
    /// The input, or `None` for a boot.
    pub input: Option<&'a Input<N>>,
    /// The node before the step, or `None` for a boot.
    pub before: Option<&'a N>,
    /// The node after the step. A crash may still lose the records behind this state.
    pub after: &'a N,
    /// The step's effects, in the order in which the node asked for them.
    pub effects: &'a [Effect<N>],
    /// All nodes with their disks, in the order of the ids.
    pub(crate) servers: &'a [Shared<Server<N>>],
    /// Says which nodes are Byzantine.
    pub(crate) liars: &'a Liars,
}

impl<'a, N: Node> Moment<'a, N> {
    /// Returns the other correct nodes that are up.
    pub fn others(&self) -> impl Iterator<Item = (NodeId, &'a N)> {
        let me = self.node;
        let liars = self.liars;
        let all = (1..).map(NodeId).zip(self.servers);
        all.filter(move |(id, _)| *id != me && !liars.is_liar(*id))
            .filter_map(|(id, server)| Some((id, server.node()?)))
    }

    /// Returns the events that the step emitted.
    pub fn events(&self) -> impl Iterator<Item = &'a N::Event> {
        self.effects.iter().filter_map(|effect| match effect {
            Effect::Event(event) => Some(event),
            _ => None,
        })
    }
}

/// The coverage goals that a step reached. A watch has at most 57, or 56 if disks are lost, because the
/// checker's own goals take the rest of the 64 bits.
#[derive(Clone, Copy, Debug, Default)]
pub struct Seen {
    pub(crate) names: &'static [&'static str],
    /// The bit of the first name. The lower bits are for the checker's own goals.
    pub(crate) from: u32,
    pub(crate) bits: u64,
}

impl Seen {
    /// Marks a goal as reached. The name must be in [`Watch::SOMETIMES`].
    pub fn see(&mut self, name: &str) {
        let index = self.names.iter().position(|known| *known == name);
        let index = index.unwrap_or_else(|| panic!("{name:?} must be among the watch's SOMETIMES"));
        self.bits |= 1 << (self.from + index as u32);
    }
}
