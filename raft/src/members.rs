//! A configuration of the cluster (§6): who votes, and which sets of servers are quorums.
use alloc::{string::String, vec::Vec};
use core::{
    fmt,
    hash::{Hash, Hasher},
};

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, ClientId, DiskId, Names, NodeId, Renamed, majority};

use crate::Index;

mod edit;
pub use edit::MembersEdit;

/// The members of a cluster. Each list is in ascending order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Members {
    pub(crate) voters: Vec<NodeId>,
    /// The voters of C_old during joint consensus, when `voters` holds C_new. Empty at any other time.
    pub(crate) outgoing: Vec<NodeId>,
    pub(crate) learners: Vec<NodeId>,
    /// The latest call of each client that has changed the members lately, the oldest first. Without it, a
    /// late copy of a request would undo the changes after it.
    pub(crate) calls: Vec<(ClientId, u64)>,
    pub(crate) addresses: Addresses,
    pub(crate) disks: Disks,
}

/// The latest admitted disk of each server that no longer has its first, in the order of their ids. A removed
/// server stays in the list, because its id may be used again.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Disks(pub(crate) Vec<(NodeId, DiskId)>);

/// As for addresses, an empty list adds nothing to an entry's weight.
impl Hash for Disks {
    fn hash<H: Hasher>(&self, state: &mut H) {
        for disk in &self.0 {
            disk.hash(state);
        }
    }
}

/// Where the members listen, in the order of their ids. A member may have no address.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Addresses(Vec<(NodeId, String)>);

impl Addresses {
    /// Takes each member's address from the first source that has one.
    fn of(members: &Members, sources: &[&[(NodeId, String)]]) -> Addresses {
        let find = |member| sources.iter().copied().flatten().find(|(node, _)| *node == member).cloned();
        Addresses(members.all().into_iter().filter_map(find).collect())
    }
}

/// An entry's weight is what it hashes. An empty list adds nothing, so that recorded runs without addresses
/// replay exactly.
impl Hash for Addresses {
    fn hash<H: Hasher>(&self, state: &mut H) {
        for address in &self.0 {
            address.hash(state);
        }
    }
}

/// The number of clients that [`Members::calls`] remembers.
const OPERATORS: usize = 16;

impl Members {
    /// Returns a configuration that is not joint. The order of the servers does not matter.
    pub fn new(voters: &[NodeId], learners: &[NodeId]) -> Members {
        let (voters, learners) = (sorted(voters.to_vec()), sorted(learners.to_vec()));
        Members {
            voters,
            outgoing: Vec::new(),
            learners,
            calls: Vec::new(),
            addresses: Addresses::default(),
            disks: Disks::default(),
        }
    }

    /// Returns the servers that vote, in ascending order. In a joint configuration, these are C_new.
    pub fn voters(&self) -> &[NodeId] {
        &self.voters
    }

    /// Returns the voters of C_old during joint consensus.
    pub fn outgoing(&self) -> &[NodeId] {
        &self.outgoing
    }

    /// Returns the servers that get the log and do not vote, in ascending order.
    pub fn learners(&self) -> &[NodeId] {
        &self.learners
    }

    /// Returns the addresses that [edits](MembersEdit) have given to the members.
    pub fn addresses(&self) -> &[(NodeId, String)] {
        &self.addresses.0
    }

    /// Returns the latest admitted disk of this server. No vote or acknowledgement of an earlier one counts.
    pub fn disk(&self, server: NodeId) -> DiskId {
        self.disks().iter().find(|(node, _)| *node == server).map_or(DiskId::new(0), |(_, disk)| *disk)
    }

    /// Returns the disks that were admitted, also those of servers that have left.
    pub fn disks(&self) -> &[(NodeId, DiskId)] {
        &self.disks.0
    }

    /// Returns these members after the admission of a disk.
    pub(crate) fn with_disk(&self, server: NodeId, disk: DiskId) -> Members {
        let mut members = self.clone();
        members.disks.0.retain(|(node, _)| *node != server);
        members.disks.0.push((server, disk));
        members.disks.0.sort_unstable();
        members
    }

    pub(crate) fn without_disks(&self) -> Members {
        Members { disks: Disks::default(), ..self.clone() }
    }

    pub(crate) fn equal_but_for_disks(&self, other: &Members) -> bool {
        let Members { voters, outgoing, learners, calls, addresses, disks: _ } = self;
        (voters, outgoing, learners, calls, addresses)
            == (&other.voters, &other.outgoing, &other.learners, &other.calls, &other.addresses)
    }

    /// Returns whether these members follow the `previous` ones by an admission, and not by a step of a
    /// change. `None` stands for the first members.
    pub(crate) fn is_admission(&self, previous: Option<&Members>) -> bool {
        match previous {
            // A change records its call, and an admission records a disk.
            None => !self.disks().is_empty() && self.calls.is_empty(),
            Some(previous) => {
                self.disks != previous.disks
                    && self.calls == previous.calls
                    && self.outgoing == previous.outgoing
            }
        }
    }

    /// Returns whether this is C_old,new, which needs majorities of both the old and the new voters (§6).
    pub fn is_joint(&self) -> bool {
        !self.outgoing.is_empty()
    }

    /// Returns whether the node's vote counts, in C_old or in C_new.
    pub fn votes(&self, node: NodeId) -> bool {
        self.voters.contains(&node) || self.outgoing.contains(&node)
    }

    /// Returns all voters and learners, without duplicates.
    pub fn all(&self) -> Vec<NodeId> {
        let mut all = sorted([&self.voters[..], &self.outgoing, &self.learners].concat());
        all.dedup();
        all
    }

    /// Returns whether the servers of which `holds` is true are a quorum. Joint consensus needs a majority of
    /// C_old and one of C_new.
    pub fn is_quorum(&self, holds: impl Fn(NodeId) -> bool) -> bool {
        let has_majority = |voters: &[NodeId]| {
            voters.iter().filter(|&&voter| holds(voter)).count() >= majority(voters.len())
        };
        has_majority(&self.voters) && (!self.is_joint() || has_majority(&self.outgoing))
    }

    /// Returns the greatest index above `after` that a quorum stores, if there is one.
    pub(crate) fn stored_by_quorum(&self, after: Index, stored: impl Fn(NodeId) -> Index) -> Option<Index> {
        // The answer is the last stored index of some voter, so only those are tried.
        let mut greatest = after;
        for index in self.voters.iter().chain(&self.outgoing).map(|&voter| stored(voter)) {
            if index > greatest && self.is_quorum(|voter| stored(voter) >= index) {
                greatest = index;
            }
        }
        (greatest > after).then_some(greatest)
    }

    /// Returns the first step from these members to the `wanted` ones: C_old,new. Learners are in no quorum,
    /// and change in one step.
    pub(crate) fn towards(&self, wanted: &Members, by: Caller) -> Members {
        let outgoing = if self.voters == wanted.voters { Vec::new() } else { self.voters.clone() };

        let mut calls = self.calls.clone();
        calls.retain(|(client, _)| *client != by.client);
        calls.push((by.client, by.number));
        calls.drain(..calls.len().saturating_sub(OPERATORS));

        let next = Members { outgoing, calls, disks: self.disks.clone(), ..wanted.clone() };
        Members { addresses: Addresses::of(&next, &[wanted.addresses(), self.addresses()]), ..next }
    }

    /// C_new of C_old,new.
    pub(crate) fn without_outgoing(&self) -> Members {
        let next = Members { outgoing: Vec::new(), ..self.clone() };
        Members { addresses: Addresses::of(&next, &[self.addresses()]), ..next }
    }

    /// Returns whether this call, or a later one of its client, has changed the members.
    pub(crate) fn includes_call(&self, call: Caller) -> bool {
        self.calls.iter().any(|(client, number)| *client == call.client && *number >= call.number)
    }

    /// Returns whether this call is the latest one that changed the members.
    pub(crate) fn stem_from(&self, call: Caller) -> bool {
        self.calls.last() == Some(&(call.client, call.number))
    }

    /// Returns whether a correct leader could have created these members: there is a voter, and the new and
    /// the outgoing voters are each sorted and free of duplicates.
    pub(crate) fn is_well_formed(&self) -> bool {
        !self.voters.is_empty()
            && [&self.voters, &self.outgoing].iter().all(|list| list.is_sorted_by(|a, b| a < b))
    }
}

fn sorted(mut nodes: Vec<NodeId>) -> Vec<NodeId> {
    nodes.sort_unstable();
    nodes
}

impl Renamed for Members {
    fn renamed(&self, names: &Names) -> Self {
        let [voters, outgoing, learners] =
            [&self.voters, &self.outgoing, &self.learners].map(|list| sorted(list.renamed(names)));

        let mut addresses = self.addresses.clone();
        for (node, _) in &mut addresses.0 {
            *node = names.of(*node);
        }
        addresses.0.sort_unstable();

        let mut disks = Disks(self.disks().iter().map(|(node, disk)| (names.of(*node), *disk)).collect());
        disks.0.sort_unstable();
        Members { voters, outgoing, learners, calls: self.calls.clone(), addresses, disks }
    }
}

/// `n1 n2 n3`; in joint consensus `n1 n2 n3 → n2 n3 n4`; with learners `n1 n2 n3 (learning: n4)`; after an
/// admission `n1 n2 n3, n3 on disk 1`.
impl fmt::Display for Members {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let list = |nodes: &[NodeId]| {
            nodes.iter().map(|node| alloc::format!("{node}")).collect::<Vec<_>>().join(" ")
        };

        if self.is_joint() {
            write!(f, "{} → ", list(&self.outgoing))?;
        }
        f.write_str(&list(&self.voters))?;
        if !self.learners.is_empty() {
            write!(f, " (learning: {})", list(&self.learners))?;
        }
        for (node, disk) in self.disks().iter().filter(|(node, _)| self.all().contains(node)) {
            write!(f, ", {node} on disk {}", disk.number)?;
        }
        Ok(())
    }
}
