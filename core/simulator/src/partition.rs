//! Draws network partitions in Jepsen's shapes, each as a [`Cut`]: the directed links that fail. A `target`
//! is the node at which a partition is aimed, such as the leader.
use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, fault::Partition, majority};

use crate::draw::Draws;
use crate::stored::StoredCut;

/// A partition with the directed links that it cuts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "StoredCut", from = "StoredCut")]
pub(crate) struct Cut {
    pub(crate) links: Vec<(NodeId, NodeId)>,
    pub(crate) partition: Partition,
}

impl Cut {
    pub(crate) fn is_one_way(&self) -> bool {
        matches!(self.partition, Partition::OneWay { .. })
    }
}

/// How a partition divides the nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Shape {
    /// Two halves. The preferred target is in the smaller one.
    Halves,
    /// One node and the rest. The preferred target is alone, if there is one.
    One,
    /// Each node sees another majority.
    Ring,
    /// Two groups, and one node that sees both.
    Bridge,
}

impl Shape {
    /// All shapes. A ring needs four nodes and a bridge three; a smaller cluster is cut into halves instead.
    pub const ALL: [Shape; 4] = [Shape::Halves, Shape::One, Shape::Ring, Shape::Bridge];

    /// Returns the name that a scenario file uses.
    pub fn name(self) -> &'static str {
        match self {
            Shape::Halves => "halves",
            Shape::One => "one",
            Shape::Ring => "ring",
            Shape::Bridge => "bridge",
        }
    }
}

/// Draws a partition of any shape. The preferred target is on the small side.
pub(crate) fn two_way(nodes: u32, target: Option<NodeId>, draws: &mut Draws) -> Option<Cut> {
    let shape = match draws.below(4) {
        0 => Shape::Bridge,
        1 => Shape::Ring,
        2 => Shape::One,
        _ => Shape::Halves,
    };
    with_shape(shape, nodes, target, draws)
}

/// Returns a partition of this shape, or into halves where there are too few nodes for it.
pub(crate) fn with_shape(shape: Shape, nodes: u32, target: Option<NodeId>, draws: &mut Draws) -> Option<Cut> {
    let mut ids = shuffled(nodes, target, draws);
    if ids.len() < 2 {
        return None;
    }
    match shape {
        Shape::Bridge if ids.len() >= 3 => Some(bridge(&ids)),
        Shape::Ring if ids.len() >= 4 => Some(ring(&ids)),
        Shape::One => Some(between(&ids.split_off(1), &ids)),
        _ => Some(between(&ids.split_off(ids.len() / 2), &ids)),
    }
}

/// Separates these nodes from the rest.
pub(crate) fn isolate(nodes: u32, some: &[NodeId]) -> Cut {
    let others: Vec<NodeId> = (1..=nodes).map(NodeId).filter(|id| !some.contains(id)).collect();
    between(&others, some)
}

/// Draws a one-way cut: one node cannot send, or cannot receive, or a single link fails in one direction.
pub(crate) fn one_way(nodes: u32, target: Option<NodeId>, draws: &mut Draws) -> Option<Cut> {
    let shape = draws.below(3);
    let ids = shuffled(nodes, target, draws);
    let (&victim, others) = ids.split_first()?;
    let (&other, _) = others.split_first()?;
    Some(match shape {
        0 => directed(&[victim], others),
        1 => directed(others, &[victim]),
        _ => directed(&[victim], &[other]),
    })
}

/// Returns the nodes in a drawn order, in which the preferred target comes first.
fn shuffled(nodes: u32, target: Option<NodeId>, draws: &mut Draws) -> Vec<NodeId> {
    let mut ids: Vec<NodeId> = (1..=nodes).map(NodeId).collect();
    draws.shuffle(&mut ids);
    if let Some(index) = ids.iter().position(|id| Some(*id) == target) {
        ids.swap(0, index);
    }
    ids
}

pub(crate) fn between(some: &[NodeId], others: &[NodeId]) -> Cut {
    let partition = Partition::TwoWay { sides: [sorted(others), sorted(some)], bridge: None };
    Cut { links: both_ways(some, others), partition }
}

/// Returns a cut in which the last node sees all others, which fall into two groups.
fn bridge(ids: &[NodeId]) -> Cut {
    let (bridge, rest) = ids.split_last().expect("three nodes or more");
    let (some, others) = rest.split_at(rest.len() / 2);
    let partition = Partition::TwoWay { sides: [sorted(some), sorted(others)], bridge: Some(*bridge) };
    Cut { links: both_ways(some, others), partition }
}

/// Returns a cut in which each node sees itself and its neighbours on a circle. That is a majority, and a
/// different one for each.
fn ring(ids: &[NodeId]) -> Cut {
    let count = ids.len();
    // A node sees `reach` neighbours on each side. Together with itself, they are at least a majority.
    let reach = majority(count) / 2;
    let is_far = |a: usize, b: usize| {
        let separated = a.abs_diff(b);
        separated.min(count - separated) > reach
    };
    let positions = || 0..count;
    let links = positions()
        .flat_map(|a| positions().filter(move |&b| is_far(a, b)).map(move |b| (ids[a], ids[b])))
        .collect();
    Cut { links, partition: Partition::Ring(ids.to_vec()) }
}

pub(crate) fn directed(from: &[NodeId], to: &[NodeId]) -> Cut {
    let links = pairs(from, to).collect();
    Cut { links, partition: Partition::OneWay { from: sorted(from), to: sorted(to) } }
}

fn both_ways(some: &[NodeId], others: &[NodeId]) -> Vec<(NodeId, NodeId)> {
    pairs(some, others).chain(pairs(others, some)).collect()
}

fn pairs<'a>(from: &'a [NodeId], to: &'a [NodeId]) -> impl Iterator<Item = (NodeId, NodeId)> + 'a {
    from.iter().flat_map(move |&from| to.iter().map(move |&to| (from, to)))
}

fn sorted(ids: &[NodeId]) -> Vec<NodeId> {
    let mut sorted = ids.to_vec();
    sorted.sort_unstable();
    sorted
}
