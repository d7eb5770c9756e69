//! Restricts the crashes of a model check to those that an algorithm tolerates, and lets some of them lose
//! the whole disk.
//!
//! As in a sweep, a disk is lost only while all other nodes are up and have rejoined. The scopes of chains,
//! Chord and PBFT also crash the nodes that sweeps spare, because only progress depends on those.
use std::collections::BTreeSet;

use synod_protocol::{Node, NodeId, Shared};

use crate::{Cluster, State, Watch, server::Server};

/// An [`Action::Crash`](crate::Action::Crash) that loses this number of records (`lose`) leaves its node with
/// an empty disk.
pub const WHOLE_DISK: u32 = u32::MAX;

/// The coverage goal that a search with lost disks should reach.
pub const LOST_A_DISK: &str = "a disk was lost";

/// The bit of that goal among a state's coverage goals. The others count up from the lowest bit.
const LOST_A_DISK_BIT: u64 = 1 << 63;

/// Says which of the crashes in a [`Budget`](crate::Budget) may happen. By default, any node may crash, and
/// keeps its disk.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct FaultModel<N> {
    /// These nodes never crash.
    pub spared: BTreeSet<NodeId>,
    /// The maximum number of nodes that are down or have not rejoined, at any one time.
    pub max_down: Option<u32>,
    /// Says whether a running node has recovered its state.
    pub has_rejoined: fn(&N) -> bool,
    /// How many of the crashes may lose the whole disk. A disk is lost only while all other nodes are up and
    /// have rejoined.
    pub wipes: u8,
    /// These nodes never lose their disks.
    pub keep_disks: BTreeSet<NodeId>,
}

impl<N> Default for FaultModel<N> {
    fn default() -> Self {
        FaultModel {
            spared: BTreeSet::new(),
            max_down: None,
            has_rejoined: |_| true,
            wipes: 0,
            keep_disks: BTreeSet::new(),
        }
    }
}

impl<N> FaultModel<N> {
    /// Returns whether the same faults apply to every node, as symmetry reduction requires.
    pub(crate) fn is_symmetric(&self) -> bool {
        self.spared.is_empty() && (self.wipes == 0 || self.keep_disks.is_empty())
    }
}

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Sets the fault model. If disks may be lost, losing one becomes a coverage goal (`sometimes`).
    #[must_use]
    pub fn with_faults(mut self, faults: FaultModel<N>) -> Self {
        if faults.wipes > 0 {
            self.properties.sometimes.push((LOST_A_DISK, LOST_A_DISK_BIT));
        }
        self.faults = faults;
        self
    }

    pub(crate) fn may_crash(&self, state: &State<N, W>, node: NodeId) -> bool {
        !self.faults.spared.contains(&node)
            && self.faults.max_down.is_none_or(|max| self.others_down(state, node) < max as usize)
    }

    pub(crate) fn may_wipe(&self, state: &State<N, W>, node: NodeId) -> bool {
        let wiped: u8 = state.servers.iter().map(|server| server.wipes).sum();
        wiped < self.faults.wipes
            && !self.faults.keep_disks.contains(&node)
            && self.others_down(state, node) == 0
    }

    /// Counts the nodes besides this one that are down or have not rejoined.
    fn others_down(&self, state: &State<N, W>, node: NodeId) -> usize {
        let others = (1..=self.scope.nodes).map(NodeId).filter(|id| *id != node);
        others.filter(|id| !state.node(*id).is_some_and(self.faults.has_rejoined)).count()
    }

    /// Gives a node that has just crashed an empty disk.
    pub(crate) fn wipe(&self, state: &mut State<N, W>, node: NodeId) {
        for (id, server) in (1..).map(NodeId).zip(&mut state.servers) {
            if id == node {
                let empty_disk = self.placeholder_disk.clone();
                let disks_lost = server.wipes + 1;
                *server = Shared::new(Server::down(empty_disk, disks_lost));
            } else if server.wipes > 0 {
                // As in the simulator, an operator waits until earlier replacements have rejoined durably.
                let mut synced = Server::clone(server);
                synced.sync(server.unsynced.len());
                *server = Shared::new(synced);

                // No output of this node waits for its disk any longer.
                let all_records = u32::MAX;
                let all_outputs = u32::MAX;
                state.network.mark_sent(id, all_records, all_outputs);
            }
        }

        // The watch may count the copies of a write. States share it, so the change goes to a clone.
        let mut watch = W::clone(&state.watch);
        watch.disk_lost(node);
        state.watch = Shared::new(watch);
        state.reached_goals |= LOST_A_DISK_BIT;
    }
}
