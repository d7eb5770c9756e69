//! Permutations of node ids, for symmetry reduction.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};

use crate::{Caller, ClientId, Never, NodeId, Stable};

/// A value whose node ids can be permuted.
///
/// 1. A collection that is sorted by node id must be sorted by the new ids afterwards.
/// 2. Values without node ids, such as requests, results and clients, stay unchanged.
///
/// If an algorithm treats all nodes alike, renaming commutes with each step. Do not implement this trait for
/// an algorithm that breaks ties by node id.
pub trait Renamed {
    /// Returns a copy with every node id permuted, for the model checker's symmetry reduction.
    fn renamed(&self, names: &Names) -> Self;
}

/// A permutation of the nodes 1 … n.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Names(Vec<NodeId>);

impl Names {
    /// Returns all n! permutations, starting with the identity.
    pub fn all(nodes: u32) -> Vec<Names> {
        let mut all = Vec::from([Names(Vec::new())]);
        for id in (1..=nodes).map(NodeId) {
            let mut longer = Vec::new();
            for names in &all {
                // Inserting at the last position first keeps the identity in front.
                for position in (0..=names.0.len()).rev() {
                    let mut names = names.clone();
                    names.0.insert(position, id);
                    longer.push(names);
                }
            }
            all = longer;
        }
        all
    }

    /// Returns the node's new id. Ids outside the permutation are unchanged.
    pub fn of(&self, id: NodeId) -> NodeId {
        let index = (id.0 as usize).checked_sub(1);
        index.and_then(|index| self.0.get(index)).copied().unwrap_or(id)
    }
}

impl Renamed for NodeId {
    fn renamed(&self, names: &Names) -> Self {
        names.of(*self)
    }
}

impl Renamed for ClientId {
    fn renamed(&self, _: &Names) -> Self {
        *self
    }
}

impl Renamed for Caller {
    fn renamed(&self, names: &Names) -> Self {
        Caller { via: names.of(self.via), ..*self }
    }
}

impl Renamed for () {
    fn renamed(&self, _: &Names) -> Self {}
}

impl Renamed for Never {
    fn renamed(&self, _: &Names) -> Self {
        match *self {}
    }
}

impl<T: Renamed> Renamed for Option<T> {
    fn renamed(&self, names: &Names) -> Self {
        self.as_ref().map(|value| value.renamed(names))
    }
}

impl<T: Renamed> Renamed for Vec<T> {
    fn renamed(&self, names: &Names) -> Self {
        self.iter().map(|value| value.renamed(names)).collect()
    }
}

impl<T: Renamed + Ord> Renamed for BTreeSet<T> {
    fn renamed(&self, names: &Names) -> Self {
        self.iter().map(|value| value.renamed(names)).collect()
    }
}

impl<K: Renamed + Ord, V: Renamed> Renamed for BTreeMap<K, V> {
    fn renamed(&self, names: &Names) -> Self {
        self.iter().map(|(key, value)| (key.renamed(names), value.renamed(names))).collect()
    }
}

impl<D: Renamed> Renamed for Stable<D> {
    fn renamed(&self, names: &Names) -> Self {
        Stable(self.0.renamed(names))
    }
}
