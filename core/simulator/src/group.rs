//! Fault tolerance for each group of nodes, for clusters such as a sharded store, in which every group needs
//! a quorum of its own.
//!
//! After fault injection, the liveness phase heals only as many nodes as the cluster needs, and checks that
//! they make progress.
use synod_protocol::{NodeId, majority};

use crate::Config;
use crate::draw::{Draws, Site};

/// A set of nodes that needs its own quorum for the cluster to serve.
///
/// Groups add to the [`Tolerance`](crate::Tolerance) of the whole cluster, and faults keep to both. Groups
/// may overlap.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    /// The nodes of the group, each listed once.
    pub members: Vec<NodeId>,
    /// The number of members whose disks stay intact, and that the liveness phase heals. Crashes may take
    /// down more for a while.
    pub needed: u32,
}

impl Group {
    /// Creates a group that needs a majority of its members, as one that runs Raft does.
    pub fn majority_of(members: impl IntoIterator<Item = NodeId>) -> Group {
        let members: Vec<NodeId> = members.into_iter().collect();
        Group { needed: majority(members.len()) as u32, members }
    }

    /// Creates a group in which any member can do the work of all.
    pub fn any_of(members: impl IntoIterator<Item = NodeId>) -> Group {
        Group { members: members.into_iter().collect(), needed: 1 }
    }

    /// Returns whether the group can do without `node` when it has already lost the nodes in `lost`.
    pub fn can_spare(&self, node: NodeId, lost: &[NodeId]) -> bool {
        let left = self.members.iter().filter(|id| **id != node && !lost.contains(id));
        !self.members.contains(&node) || left.count() >= self.needed as usize
    }

    /// Returns whether `node` is a member, and too few members are among `healed`.
    fn still_needs(&self, node: NodeId, healed: &[NodeId]) -> bool {
        let present = self.members.iter().filter(|id| healed.contains(id));
        self.members.contains(&node) && present.count() < self.needed as usize
    }
}

/// Chooses the nodes that the liveness phase heals, and returns them and the others. Correct nodes that never
/// fail (`spared`), or never permanently, are always healed. Byzantine nodes and the `lost` ones, whose state
/// is gone, are chosen last.
pub(crate) fn choose_healed_nodes(
    config: &Config,
    groups: &[Group],
    always_restarts: fn(NodeId) -> bool,
    lost: &[NodeId],
) -> (Vec<NodeId>, Vec<NodeId>) {
    let mut nodes: Vec<NodeId> = (1..=config.nodes).map(NodeId).collect();
    // This choice has its own random stream, so the order depends only on the seed.
    Draws::new(config.seed, Site::Core, 0, 0).shuffle(&mut nodes);
    let is_byzantine = |id: &NodeId| config.liars.plan.is_liar(*id);
    let is_always_healed =
        |id: &NodeId| (config.tolerance.spared.contains(id) || always_restarts(*id)) && !is_byzantine(id);
    // `false` sorts first, so the order is: always healed, intact, Byzantine, lost. The sort is stable, and
    // keeps the shuffled order within each class.
    nodes.sort_by_key(|id| (!is_always_healed(id), lost.contains(id), is_byzantine(id)));

    let mut healed = Vec::new();
    let mut others = Vec::new();
    for id in nodes {
        if is_always_healed(&id) || groups.iter().any(|group| group.still_needs(id, &healed)) {
            healed.push(id);
        } else {
            others.push(id);
        }
    }

    // The cluster as a whole needs a quorum too, which is a majority by default.
    let missing = config.nodes_needed().saturating_sub(healed.len());
    healed.extend(others.drain(..missing));
    healed.sort_unstable();
    others.sort_unstable();
    (healed, others)
}
