//! The settings of a ring, and the order of its nodes.
use alloc::{collections::BTreeMap, format, string::String, vec::Vec};
use core::{iter, ops::Range, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, mix64};

use crate::{Point, circle::between};

/// All nodes have the same settings.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Config {
    /// The identifiers of n1, n2, and so on.
    pub ids: Vec<Point>,
    /// The length of a successor list: Zave's r.
    pub successors: usize,
    /// The nodes n1 to n`base` form the first ring, and never leave. All others join it.
    pub base: u32,
    /// The pause between two rounds of stabilization, and between the refreshes of two fingers.
    pub period: Range<Duration>,
    /// The longest round trip. A node that is silent for this long counts as dead.
    pub timeout: Duration,
}

impl Config {
    /// Returns settings with hashed identifiers, and with the smallest base that lists of this length allow.
    pub fn new(nodes: u32, successors: u32) -> Config {
        Config {
            ids: (1..=nodes).map(|node| mix64(!u64::from(node))).collect(),
            successors: successors as usize,
            base: successors.saturating_add(1),
            period: Duration::from_millis(400)..Duration::from_millis(600),
            timeout: Duration::from_millis(400),
        }
    }

    /// # Errors
    /// Explains which setting cannot work, and why.
    pub fn validate(&self) -> Result<(), String> {
        let Config { ids, successors, base, period, timeout } = self;
        let mut owners = BTreeMap::new();
        for (id, node) in ids.iter().zip(1..) {
            if let Some(other) = owners.insert(id, node) {
                return Err(format!("n{other} and n{node} both have the identifier {id}: ids must differ"));
            }
        }

        let problem = if *successors == 0 {
            "successors is 0: a node without a successor is in no ring; give 1 or more".into()
        } else if *base as usize <= *successors {
            format!(
                "base is {base} and successors is {successors}: base must be larger, or a list would name a node twice; \
                 set base to {}",
                successors.saturating_add(1)
            )
        } else if *base as usize > ids.len() {
            format!("base is {base}, but only {} nodes have ids: add nodes, or lower base", ids.len())
        } else if timeout.is_zero() {
            "timeout is 0: every node would count as dead; give the longest round trip, such as 400ms".into()
        } else if period.start > period.end {
            format!("period is {period:?}: it must not end before it begins, as in 400ms..600ms")
        } else if period.start < *timeout {
            format!(
                "period is {period:?}, which is shorter than a round trip (timeout is {timeout:?}): \
                 a round would begin before the last one is answered; raise period, or lower timeout"
            )
        } else {
            return Ok(());
        };
        Err(problem)
    }

    /// Returns whether the node has an entry in `ids`. It need not be a member now.
    pub fn knows(&self, node: NodeId) -> bool {
        (1..=self.ids.len()).contains(&(node.0 as usize))
    }

    /// Returns whether the node is in the first ring, and so may never leave.
    pub fn is_base(&self, node: NodeId) -> bool {
        (1..=self.base).contains(&node.0)
    }

    /// Returns the nodes of the first ring, ordered by number and not by identifier.
    pub fn base_members(&self) -> impl Iterator<Item = NodeId> + use<> {
        (1..=self.base).map(NodeId)
    }

    /// Returns the identifier of a node that the settings [know](Config::knows).
    pub fn id(&self, node: NodeId) -> Point {
        self.ids[node.0 as usize - 1]
    }

    /// Returns whether `node` lies strictly between two others, clockwise. Equal ends stand for the whole
    /// circle.
    pub fn between(&self, from: NodeId, node: NodeId, to: NodeId) -> bool {
        between(self.id(from), self.id(node), self.id(to))
    }

    /// Returns the clockwise distance. A node is farthest from itself.
    pub(crate) fn distance(&self, from: NodeId, to: NodeId) -> u64 {
        self.id(to).wrapping_sub(self.id(from)).wrapping_sub(1)
    }

    /// Returns the members of the base in the order in which they follow `node`, around and around.
    pub(crate) fn base_after(&self, node: NodeId) -> impl Iterator<Item = NodeId> {
        let next = |node: &NodeId| self.base_members().min_by_key(|base| self.distance(*node, *base));
        iter::successors(Some(node), next).skip(1)
    }

    pub(crate) fn base_before(&self, node: NodeId) -> NodeId {
        self.base_members().min_by_key(|base| self.distance(*base, node)).unwrap_or(node)
    }
}
