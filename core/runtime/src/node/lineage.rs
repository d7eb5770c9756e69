//! Tells apart two clusters that have the same name and the same first members.
//!
//! No node can draw an id for a new cluster, because its first members start independently. But each data
//! folder has a random id. A node's *lineage* records the earliest folder of each node that it has met or
//! heard of, and peers merge their lineages.
//!
//! Any two majorities of the first members share a node. So if two separate clusters have each had a
//! majority, their lineages list different folders for that node, and agree on none.
use std::{collections::BTreeMap, path::Path};

use serde::{Deserialize, Serialize};

use super::meta::read_json;
use crate::Error;

/// The file of a data folder that has its lineage.
pub(super) const LINEAGE: &str = "lineage";

/// Maps the id of a node to `(disk, folder)`: how often its disk had been replaced, and the random id of the
/// data folder on that disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Lineage(BTreeMap<u32, (u64, u64)>);

impl Lineage {
    pub(crate) fn read(data: &Path) -> Result<Lineage, Error> {
        read_json(data, LINEAGE)
    }

    /// Records a folder, unless one on the same or an earlier disk is known. All nodes of a cluster thus
    /// converge on the same entry.
    pub(crate) fn add(&mut self, node: u32, disk: u64, folder: u64) {
        if self.0.get(&node).is_none_or(|(known, _)| disk < *known) {
            self.0.insert(node, (disk, folder));
        }
    }

    pub(super) fn merge(&mut self, other: &Lineage) {
        for (node, (disk, folder)) in &other.0 {
            self.add(*node, *disk, *folder);
        }
    }

    pub(crate) fn nodes(&self) -> impl Iterator<Item = u32> {
        self.0.keys().copied()
    }

    pub(super) fn disk(&self, node: u32) -> Option<u64> {
        self.0.get(&node).map(|(disk, _)| *disk)
    }

    pub(super) fn folder(&self, node: u32, disk: u64) -> Option<u64> {
        self.0.get(&node).filter(|(known, _)| *known == disk).map(|(_, folder)| *folder)
    }

    /// Returns whether the lineage lists no other node than this one.
    pub(super) fn has_only(&self, node: u32) -> bool {
        self.0.keys().all(|it| *it == node)
    }

    /// Returns whether the lineages belong to different clusters: they disagree on more folders than they
    /// agree on. A node that was once started with the wrong folder can leave one wrong entry, which must
    /// neither split a cluster nor unite two.
    pub(crate) fn is_foreign_to(&self, other: &Lineage) -> bool {
        let compared =
            self.0.iter().filter_map(|(node, (disk, ours))| Some(other.folder(*node, *disk)? == *ours));
        compared.map(|is_shared| if is_shared { -1 } else { 1 }).sum::<i32>() > 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_first_folders(first_folders: &[(u32, u64)]) -> Lineage {
        Lineage(first_folders.iter().map(|(node, folder)| (*node, (0, *folder))).collect())
    }

    #[test]
    fn one_wrong_entry_neither_splits_a_cluster_nor_unites_two() {
        let ours = with_first_folders(&[(1, 11), (2, 12), (3, 13)]);
        assert!(ours.is_foreign_to(&with_first_folders(&[(3, 23), (4, 24), (5, 25)])));
        assert!(ours.is_foreign_to(&with_first_folders(&[(1, 21), (2, 22), (3, 13)])));
        assert!(!ours.is_foreign_to(&with_first_folders(&[(1, 11), (2, 12), (3, 23)])));
        assert!(
            !ours.is_foreign_to(&with_first_folders(&[(4, 14), (5, 15)])),
            "the parts of a new cluster have yet to meet"
        );
    }

    #[test]
    fn a_cluster_stays_the_same_when_all_its_disks_are_replaced() {
        let mut later = Lineage::default();
        later.add(1, 1, 31);
        assert!(!later.is_foreign_to(&with_first_folders(&[(1, 11)])));
        later.merge(&with_first_folders(&[(1, 11)]));
        later.add(1, 2, 41);
        assert_eq!(later, with_first_folders(&[(1, 11)]));
    }
}
