//! Describes an algorithm's Byzantine faults, and hides the Byzantine nodes from its invariants.
//!
//! A Byzantine node runs the algorithm's code, but the simulator may replace its
//! messages.
use synod_protocol::{Node, NodeId, Nodes, Observer, Place, Signature, Step, Violation};
use synod_simulator::Draws;

/// The Byzantine faults that an algorithm tolerates. By default, it tolerates none.
///
/// In a run, each Byzantine node takes the place of a damaged disk, and no disk is wiped by default.
/// Shrinking keeps the size of the cluster. Coverage goals see twins too, and can ask `nodes.is_liar(place)`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Byzantine {
    /// The algorithm is safe and live with this many Byzantine nodes. With more, a run checks only safety.
    pub tolerated: u32,
    /// These nodes are trusted, as a gateway for clients is. Nodes that [never
    /// fail](synod_simulator::Tolerance::spared) are trusted too.
    pub never_lie: Vec<NodeId>,
}

/// Returns the message that a Byzantine node sends in place of [`Parts::original`]; `None` sends the
/// original.
pub type Compose<M> = fn(Parts<'_, M>) -> Option<M>;

/// The material from which a Byzantine node composes a message.
#[non_exhaustive]
pub struct Parts<'a, M> {
    /// The identity of the Byzantine node.
    pub liar: NodeId,
    /// The message that the algorithm's own code is about to send.
    pub original: &'a M,
    /// Every message that the Byzantine node has sent or received, oldest first.
    pub seen: &'a [M],
    /// Signs a statement in the Byzantine node's name.
    pub sign: &'a dyn Fn(&[u8]) -> Signature,
    /// These draws are the same for each message of the run, so that a Byzantine node can keep to one
    /// strategy.
    pub strategy: Draws,
    /// These draws depend on the content of `original`.
    pub draws: Draws,
}

/// Shows an observer only the steps and the states of correct nodes.
#[derive(Clone)]
pub(crate) struct CorrectNodesOnly<O>(pub(crate) O);

impl<N: Node, O: Observer<N>> Observer<N> for CorrectNodesOnly<O> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        if nodes.has_liars() && matches!(step.place, Place::Node(id) if nodes.is_liar(id)) {
            return Ok(());
        }
        self.0.observe(step, nodes.correct())
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        self.0.not_checked(property)
    }
}
