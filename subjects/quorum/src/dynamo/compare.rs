//! Anti-entropy (§4.7): two servers walk down their hash trees by turns, along the branches that differ.
//!
//! At the leaves one of them lists its keys, and the other sends those whose versions differ. So versions
//! flow in one direction, and in the other when the other server begins.
//!
//! While `tree_levels` is changed node by node, two trees may have only their roots in common. A server that
//! notices this lists all keys.
//!
//! Two servers compare only the keys of which both are homes.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec,
    vec::Vec,
};

use synod_protocol::{Data, Effects, NodeId};

use super::{Body, Dynamo, DynamoEvent, Timer, tree::Trees};
use crate::Key;

impl<V: Data> Dynamo<V> {
    /// Sends the hash of the root to the next member.
    pub(super) fn compare(&mut self, out: &mut Effects<Self>) {
        let others = self.config.members.iter().copied().filter(|member| *member != self.id);
        let later = others.clone().filter(|member| *member > self.compared).min();
        let Some(other) = later.or(others.min()) else { return };
        self.compared = other;
        self.send(other, Body::Hashes(vec![(Trees::ROOT, self.trees.hash(other, Trees::ROOT))]), out);
        out.set_timer(Timer::Compare, self.config.compare_every.clone());

        for peer in self.refills_from().unwrap_or_default() {
            self.ask_for_list(peer, out);
        }
    }

    pub(super) fn on_hashes(&self, from: NodeId, hashes: &[(u32, u64)], out: &mut Effects<Self>) {
        if hashes.iter().any(|(branch, _)| self.trees.is_too_deep(*branch)) {
            return self.list_keys(from, [Trees::ROOT].into(), out);
        }
        let mut below = Vec::new();
        let mut leaves = BTreeSet::new();
        for &(branch, _) in hashes.iter().filter(|(branch, theirs)| self.trees.hash(from, *branch) != *theirs)
        {
            match self.trees.children(branch) {
                Some(children) => below.extend(children.map(|child| (child, self.trees.hash(from, child)))),
                None => drop(leaves.insert(branch)),
            }
        }
        if !below.is_empty() {
            self.send(from, Body::Hashes(below), out);
        }
        if !leaves.is_empty() {
            self.list_keys(from, leaves, out);
        }
    }

    pub(super) fn list_keys(&self, other: NodeId, leaves: BTreeSet<u32>, out: &mut Effects<Self>) {
        out.note(DynamoEvent::TreesDiffer { with: other, leaves: leaves.len() });
        let keys = self.shared_keys(other, &leaves).collect();
        self.send(other, Body::Differ { leaves, keys }, out);
    }

    pub(super) fn on_differ(
        &mut self,
        from: NodeId,
        leaves: &BTreeSet<u32>,
        keys: &[(Key, u64)],
        out: &mut Effects<Self>,
    ) {
        // The leaves of a shallower tree are inner branches here.
        if leaves.iter().any(|leaf| *leaf != Trees::ROOT && self.trees.children(*leaf).is_some()) {
            return self.list_keys(from, [Trees::ROOT].into(), out);
        }
        let theirs: BTreeMap<_, _> = keys.iter().copied().collect();
        for (key, _) in self.shared_keys(from, leaves).filter(|(key, ours)| theirs.get(key) != Some(ours)) {
            self.send(from, Body::Repair { key, versions: self.versions(key) }, out);
        }

        if leaves.contains(&Trees::ROOT) {
            self.on_list(from, keys, out);
        }
    }

    /// Returns the keys in these leaves of which the other server is a home, too.
    fn shared_keys(&self, other: NodeId, leaves: &BTreeSet<u32>) -> impl Iterator<Item = (Key, u64)> {
        let keys = leaves.iter().flat_map(|leaf| self.trees.keys(*leaf));
        keys.filter(move |(key, _)| self.homes(*key).contains(&other))
    }
}
