//! Fault events: what a harness reports when it injects a fault, ends one, or moves a run to its next phase.
//!
//! An observer gets the event of a step from [`Step::fault_event`]. The `Display` of an event is for people,
//! and its wording may change.
//!
//! ```
//! use synod_protocol::fault::{FaultEvent, Fault};
//! use synod_protocol::{Node, Nodes, Observer, Step, Violation};
//!
//! /// Counts the partitions of a run.
//! struct PartitionCount(u32);
//!
//! impl<N: Node> Observer<N> for PartitionCount {
//!     fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
//!         if let Some(FaultEvent::Began(fault)) = step.fault_event(nodes) {
//!             if fault.kind == Fault::Partition {
//!                 self.0 += 1;
//!             }
//!         }
//!         Ok(())
//!     }
//! }
//! ```
use alloc::{string::String, vec, vec::Vec};

use serde::{Deserialize, Serialize};

use crate::{
    Node, NodeId, Nodes, Step, StepKind,
    liars::{Mutation, Split},
};

mod kinds;
pub use kinds::{Fault, Target, Timing};
/// The name of [`Fault`] as the [`kind`](InjectedFault::kind) of an injected fault.
pub type FaultKind = Fault;
mod display;
pub(crate) use display::names;

/// A change in the faults of a run. Trace files store it under the key `fault_event`.
///
/// Faults have no ids, so the event for an end repeats the fault that began. A new phase ends all faults, and
/// so does `all_ended`. After `all_ended`, an observer may still see the end of a single fault, such as a
/// pause, that it has already counted as over.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum FaultEvent {
    /// A fault was injected.
    Began(InjectedFault),
    /// A fault has ended. It equals the one that began. If faults of one kind overlap at a node, they may
    /// have a single end.
    Ended(InjectedFault),
    /// All faults have ended, and the run stays in its phase.
    AllEnded,
    /// Fault injection is over, and the run enters this phase.
    Phase(Phase),
    /// A node is Byzantine for the whole run.
    Byzantine(ByzantineFault),
    /// The step has only this text, which Synod cannot interpret.
    Other(String),
}

/// One fault with its victims.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct InjectedFault {
    /// The kind of the fault.
    pub kind: Fault,
    /// The victims. A partition or a fault of the whole network has none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<NodeId>,
    /// How the network is divided, if the fault cuts links.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partition: Option<Partition>,
    /// The kind of message that a filter drops.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message_kind: Option<String>,
    /// The size of a clock jump or of a delay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount_ms: Option<u64>,
}

/// The links that a fault cuts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Partition {
    /// Two groups cannot reach each other.
    TwoWay {
        /// The groups.
        sides: [Vec<NodeId>; 2],
        /// A node that is in neither group, and reaches both.
        bridge: Option<NodeId>,
    },
    /// Messages are lost in one direction.
    OneWay {
        /// The senders of the lost messages.
        from: Vec<NodeId>,
        /// Their receivers.
        to: Vec<NodeId>,
    },
    /// The nodes form a ring in this order. Each reaches only as many neighbours as it needs for a majority.
    Ring(Vec<NodeId>),
}

/// A phase of a run after fault injection.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Phase {
    /// As many nodes as the algorithm needs are healed, and must serve calls.
    #[non_exhaustive]
    Liveness {
        /// The nodes that are up and connected from now on.
        healed: Vec<NodeId>,
        /// The nodes that reach no other node from now on. Some of them may be down.
        cut_off: Vec<NodeId>,
        /// Whether the Byzantine nodes stay connected.
        byzantine_active: bool,
    },
    /// The remaining nodes are healed too, and all must converge. If no node remains, a run does not report
    /// this phase.
    #[non_exhaustive]
    Convergence {
        /// The nodes that were cut off until now, except those that have failed permanently.
        healed: Vec<NodeId>,
    },
}

/// A part of the [plan](crate::liars::Liars) for Byzantine nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ByzantineFault {
    /// A second node runs with the identity and keys of another.
    Twin {
        /// The second node.
        twin: NodeId,
        /// The node whose identity it has.
        original: NodeId,
    },
    /// Some nodes talk to the twins, and the others to the originals.
    Split(Split),
    /// A node changes its messages.
    Mutation(Mutation),
}

impl<N: Node> Step<'_, N> {
    /// Returns the event of a [`StepKind::Fault`], in an observer that was given these nodes with the step.
    #[inline]
    pub fn fault_event(&self, _: Nodes<'_, N>) -> Option<&FaultEvent> {
        self.what.fault_event()
    }
}

impl<N: Node> StepKind<'_, N> {
    /// Returns the event of a [`StepKind::Fault`].
    #[inline]
    pub fn fault_event(&self) -> Option<&FaultEvent> {
        match self {
            StepKind::Fault { event, .. } => Some(event),
            _ => None,
        }
    }
}

impl FaultEvent {
    /// Returns the fault that begins or ends.
    pub fn fault(&self) -> Option<&InjectedFault> {
        match self {
            FaultEvent::Began(fault) | FaultEvent::Ended(fault) => Some(fault),
            _ => None,
        }
    }

    /// Returns whether the event only precedes the [`StepKind::Crashed`] steps of its victims.
    pub fn is_crash(&self) -> bool {
        matches!(self, FaultEvent::Began(fault) if fault.kind == Fault::Crash)
    }

    /// Returns the nodes that the event affects.
    pub fn nodes(&self) -> Vec<NodeId> {
        match self {
            FaultEvent::Began(fault) | FaultEvent::Ended(fault) => {
                fault.partition.as_ref().map_or_else(|| fault.nodes.clone(), Partition::nodes)
            }
            FaultEvent::Phase(Phase::Liveness { healed, cut_off, .. }) => [&healed[..], cut_off].concat(),
            FaultEvent::Phase(Phase::Convergence { healed }) => healed.clone(),
            FaultEvent::Byzantine(ByzantineFault::Twin { twin, original }) => vec![*twin, *original],
            FaultEvent::Byzantine(ByzantineFault::Split(split)) => split.side.clone(),
            FaultEvent::Byzantine(ByzantineFault::Mutation(rule)) => [&[rule.liar][..], &rule.to].concat(),
            FaultEvent::AllEnded | FaultEvent::Other(_) => Vec::new(),
        }
    }
}

impl InjectedFault {
    /// Creates a fault that hits these nodes.
    pub fn new(kind: Fault, nodes: &[NodeId]) -> InjectedFault {
        InjectedFault { kind, nodes: nodes.to_vec(), partition: None, message_kind: None, amount_ms: None }
    }

    /// Creates a fault that cuts links.
    pub fn cutting(kind: Fault, partition: Partition) -> InjectedFault {
        InjectedFault { partition: Some(partition), ..InjectedFault::new(kind, &[]) }
    }

    /// Sets the size of a clock jump or of a delay.
    #[must_use]
    pub fn with_amount_ms(self, amount_ms: u64) -> InjectedFault {
        InjectedFault { amount_ms: Some(amount_ms), ..self }
    }
}

/// Makes a fault of the kind `partition` or `one-way`.
impl From<Partition> for InjectedFault {
    fn from(partition: Partition) -> InjectedFault {
        let kind = match partition {
            Partition::OneWay { .. } => Fault::OneWay,
            Partition::TwoWay { .. } | Partition::Ring(_) => Fault::Partition,
        };
        InjectedFault::cutting(kind, partition)
    }
}

impl Partition {
    fn nodes(&self) -> Vec<NodeId> {
        match self {
            Partition::TwoWay { sides: [one, other], bridge } => {
                [&one[..], other, bridge.as_slice()].concat()
            }
            Partition::OneWay { from, to } => [&from[..], to].concat(),
            Partition::Ring(ring) => ring.clone(),
        }
    }

    /// Removes the nodes that a cluster of this size lacks.
    pub fn shrink_to(&mut self, size: u32) {
        let exists = |id: &NodeId| id.0 <= size;
        match self {
            Partition::TwoWay { sides, bridge } => {
                for side in sides {
                    side.retain(exists);
                }
                *bridge = bridge.filter(exists);
            }
            Partition::OneWay { from, to } => {
                from.retain(exists);
                to.retain(exists);
            }
            Partition::Ring(ring) => ring.retain(exists),
        }
    }
}

impl Phase {
    /// Creates a [`Phase::Liveness`].
    pub fn liveness(healed: Vec<NodeId>, cut_off: Vec<NodeId>, byzantine_active: bool) -> Phase {
        Phase::Liveness { healed, cut_off, byzantine_active }
    }

    /// Creates a [`Phase::Convergence`].
    pub fn convergence(healed: Vec<NodeId>) -> Phase {
        Phase::Convergence { healed }
    }
}
