//! Quorum systems and their intersection.
use alloc::{sync::Arc, vec::Vec};

use serde::{Deserialize, Serialize};

use crate::{Names, NodeId, Renamed};

/// Returns the smallest number of `n` nodes such that any two sets of that size share a node.
pub const fn majority(n: usize) -> usize {
    n / 2 + 1
}

/// A threshold quorum system: any `size` of the `members` form a quorum.
///
/// Two systems over the same members [intersect](Quorum::intersects) when their sizes add up to more than the
/// number of members. A majority system also intersects itself, which Flexible Paxos does not require.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Quorum {
    members: Arc<[NodeId]>,
    size: usize,
}

impl Quorum {
    /// Creates a majority quorum system. A node that is listed twice has one vote.
    pub fn majority_of(members: &[NodeId]) -> Quorum {
        let mut members = members.to_vec();
        members.sort_unstable();
        members.dedup();
        let size = majority(members.len());
        Quorum { members: members.into(), size }
    }

    /// Creates a system with quorums of `size`. Returns `None` if `size` is 0 or exceeds the number of
    /// members.
    pub fn of_size(size: usize, members: &[NodeId]) -> Option<Quorum> {
        let quorum = Quorum { size, ..Quorum::majority_of(members) };
        (1..=quorum.members.len()).contains(&size).then_some(quorum)
    }

    /// Returns the nodes that can be part of a quorum.
    pub fn members(&self) -> &[NodeId] {
        &self.members
    }

    /// Returns whether the node is a member. It scans all members, because clusters are small and an early
    /// exit would be mispredicted.
    #[inline]
    pub fn has(&self, node: NodeId) -> bool {
        self.members.iter().fold(false, |found, &member| found | (member == node))
    }

    /// Iterates over the members without borrowing, so that the quorum's owner can be mutated meanwhile.
    pub fn each(&self) -> impl Iterator<Item = NodeId> + use<> {
        let members = Arc::clone(&self.members);
        (0..members.len()).map(move |index| members[index])
    }

    /// Returns how many members form a quorum.
    pub fn size(&self) -> usize {
        self.size
    }

    /// Returns whether the members that satisfy `holds` form a quorum.
    pub fn reached(&self, mut holds: impl FnMut(NodeId) -> bool) -> bool {
        self.members.iter().filter(|&&member| holds(member)).count() >= self.size
    }

    /// Returns the greatest value that a whole quorum has reached, such as the highest replicated index.
    pub fn greatest_reached<T: Ord>(&self, mut value: impl FnMut(NodeId) -> T) -> Option<T> {
        // Leaders call this for each reply, so small clusters get a fast path.
        const FEW: usize = 8;
        let mut few = [const { None }; FEW];
        let mut many = Vec::new();
        let count = self.members.len();
        let values = if count <= FEW {
            &mut few[..count]
        } else {
            many.resize_with(count, || None);
            &mut many[..]
        };

        for (slot, &member) in values.iter_mut().zip(self.members.iter()) {
            *slot = Some(value(member));
        }
        // In descending order, the `size`-th value is the greatest that `size` members have reached.
        values.sort_unstable_by(|a, b| b.cmp(a));
        values.get_mut(self.size.checked_sub(1)?)?.take()
    }

    /// Returns whether every quorum of this system intersects every quorum of the other. Two disjoint quorums
    /// exist exactly when they fit together into the union of the members.
    pub fn intersects(&self, other: &Quorum) -> bool {
        let theirs = other.members.iter().filter(|member| !self.members.contains(member)).count();
        self.size + other.size > self.members.len() + theirs
    }
}

impl Renamed for Quorum {
    fn renamed(&self, names: &Names) -> Self {
        let mut members: Vec<_> = self.members.iter().map(|&member| names.of(member)).collect();
        members.sort_unstable();
        // Mostly the members only swap their names, and then the list can be shared.
        let is_same = *members == *self.members;
        Quorum { members: if is_same { Arc::clone(&self.members) } else { members.into() }, size: self.size }
    }
}
