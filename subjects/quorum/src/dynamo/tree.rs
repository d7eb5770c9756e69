//! Hash trees (§4.7), which are kept up to date with each change of a key.
//!
//! The root is branch 1, and the children of branch b are 8b to 8b + 7. The hash of a key picks its leaf. The
//! hash of a branch is the sum of those of the keys below it, so a change costs one addition on each level.
//!
//! Deviation: the paper has a tree for each range of the ring. Here a server has one for each other server,
//! over all keys of which both are homes. So two servers that agree exchange one hash, however many virtual
//! nodes they have.
use alloc::collections::BTreeMap;
use core::ops::Range;

use synod_protocol::NodeId;
use synod_quorum_hashing::hash;

use crate::Key;

/// A branch has 2³ children.
const BITS: u32 = 3;

/// The numbers of the branches of a deeper tree would not fit into 32 bits.
pub(super) const MAX_LEVELS: u32 = 10;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Trees {
    levels: u32,
    /// The hash of each key's versions, by leaf and key.
    keys: BTreeMap<(u32, Key), u64>,
    /// The hashes that are not 0, by home and branch.
    branches: BTreeMap<(NodeId, u32), u64>,
}

impl Trees {
    pub(super) const ROOT: u32 = 1;
    /// Even a tree of `MAX_LEVELS` has no such branch.
    pub(super) const BELOW_ALL_LEAVES: u32 = u32::MAX;

    pub(super) fn new(levels: u32) -> Trees {
        Trees { levels, keys: BTreeMap::new(), branches: BTreeMap::new() }
    }

    /// Notes the hash of a key's versions in the tree of each of its homes. `None` means that the key is
    /// gone.
    pub(super) fn set(&mut self, key: Key, versions: Option<u64>, homes: &[NodeId]) {
        let first_leaf = 1 << (BITS * self.levels);
        let leaf = first_leaf + hash(&key) as u32 % first_leaf;
        let before = match versions {
            Some(versions) => self.keys.insert((leaf, key), versions),
            None => self.keys.remove(&(leaf, key)),
        };
        let summand = |versions: Option<u64>| versions.map_or(0, |versions| hash(&(key, versions)));
        let change = summand(versions).wrapping_sub(summand(before));
        for &home in homes {
            for branch in (0..=self.levels).map(|level| leaf >> (BITS * level)) {
                match self.hash(home, branch).wrapping_add(change) {
                    0 => self.branches.remove(&(home, branch)),
                    sum => self.branches.insert((home, branch), sum),
                };
            }
        }
    }

    /// Returns the hash of a branch in the tree that is shared with this server.
    pub(super) fn hash(&self, other: NodeId, branch: u32) -> u64 {
        self.branches.get(&(other, branch)).copied().unwrap_or(0)
    }

    /// Returns the children of a branch, or `None` for a leaf.
    pub(super) fn children(&self, branch: u32) -> Option<Range<u32>> {
        (branch >> (BITS * self.levels) == 0).then(|| branch << BITS..(branch + 1) << BITS)
    }

    /// Returns whether a branch lies below the leaves, so that it belongs to a deeper tree.
    pub(super) fn is_too_deep(&self, branch: u32) -> bool {
        branch >> (BITS * self.levels) > 1
    }

    /// Returns the keys of a leaf, or all keys for the root, each with the hash of its versions.
    pub(super) fn keys(&self, leaf: u32) -> impl Iterator<Item = (Key, u64)> {
        let last = if leaf == Trees::ROOT { u32::MAX } else { leaf };
        self.keys.range((leaf, Key::MIN)..=(last, Key::MAX)).map(|((_, key), versions)| (*key, *versions))
    }
}
