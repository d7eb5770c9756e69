//! The features by which a guided search tells new states from known ones.
//!
//! Exact states hardly ever repeat, because terms and logs grow. A feature is a hash of something coarser:
//!
//! - A step: its cause, how stale its message was, the node's role before and after, which numbers of its
//!   `Node::View` rose or fell, the kinds of its effects, and a summary of the node's past.
//! - A cluster after a move, which is one stimulus with its deliveries: the roles of its nodes, and in which
//!   numbers each lags behind another node.
//!
//! The enum variants in a node's view stand for its role, and the integers in it, such as a term, are its
//! numbers.
use std::hash::Hash;
use std::mem;

use synod_protocol::NodeId;
use synod_protocol::view_summary::{ViewSummary, cluster_feature};

use crate::untimed::{erased::ErasedCluster, flights::digest};

/// Counts the changes that make a node's earlier messages stale.
#[derive(Clone, Copy, Default, Hash)]
pub(super) struct ChangeCounts {
    lost_disks: u32,
    roles: u32,
}

impl ChangeCounts {
    /// Tells only none, one and several changes apart.
    pub(super) fn since(self, earlier: ChangeCounts) -> ChangeCounts {
        ChangeCounts {
            lost_disks: (self.lost_disks - earlier.lost_disks).min(1),
            roles: (self.roles - earlier.roles).min(2),
        }
    }
}

#[derive(Clone, Copy, Default)]
struct NodeHistory {
    view: ViewSummary,
    changes: ChangeCounts,
    /// A set of bits for the roles that the node has had.
    past_roles: u64,
    /// Whether the node has had its present role before.
    has_old_role: bool,
    /// A set of bits for the numbers that have ever fallen without a restart, such as the length of a
    /// truncated log.
    fallen: u32,
    is_booting: bool,
}

/// The feature of a step is a hash of these fields. Numbers and effects are sets of bits. Seeds depend on the
/// order of the fields.
#[derive(Hash)]
struct StepFeature<C> {
    cause: C,
    role_before: u32,
    role_after: u32,
    numbers_risen: u32,
    numbers_fallen: u32,
    effect_kinds: u64,
    numbers_ever_fallen: u32,
    has_old_role: bool,
}

/// A feature that a segment of a walk has shown.
#[derive(Clone, Copy)]
pub(in crate::untimed) struct FeatureHit {
    /// The number of the move that showed it, counted from 1.
    pub(in crate::untimed) moves: u32,
    pub(in crate::untimed) feature: u64,
}

/// Follows the nodes' views. A walk needs their roles even if it records no features.
#[derive(Clone, Default)]
pub(super) struct Features {
    histories: Vec<NodeHistory>,
    /// The features of this segment of the walk, or `None` if the walk records none.
    recorded: Option<Vec<FeatureHit>>,
    moves: u32,
}

impl Features {
    pub(super) fn recorded() -> Features {
        Features { recorded: Some(Vec::new()), ..Features::default() }
    }

    pub(super) fn of_this_segment(&self) -> &[FeatureHit] {
        self.recorded.as_deref().unwrap_or_default()
    }

    /// Starts the next segment of the walk, which is a series of moves with its own seed, and discards the
    /// previous segment's features.
    pub(super) fn begin_segment(&mut self, cluster: &mut dyn ErasedCluster, all: &[NodeId]) {
        if self.histories.is_empty() {
            self.histories = all
                .iter()
                .map(|id| NodeHistory { view: cluster.view_summary(*id), ..NodeHistory::default() })
                .collect();
        }
        if let Some(recorded) = &mut self.recorded {
            recorded.clear();
            // This turns the collection of effect kinds on, and discards those from before the segment.
            cluster.take_effect_kinds();
        }
        self.moves = 0;
    }

    /// Clients, and nodes outside the cluster, never change.
    pub(super) fn changes(&self, node: Option<NodeId>) -> ChangeCounts {
        node.and_then(|id| self.histories.get(index(id))).map(|history| history.changes).unwrap_or_default()
    }

    pub(super) fn restarted(&mut self, node: NodeId, has_lost_disk: bool) {
        let history = &mut self.histories[index(node)];
        if has_lost_disk {
            history.changes.lost_disks += 1;
        }
        history.is_booting = true;
    }

    /// Records the node's latest step, and returns whether it has changed the node's role.
    pub(super) fn after_step(
        &mut self,
        cluster: &mut dyn ErasedCluster,
        node: NodeId,
        cause: &impl Hash,
    ) -> bool {
        let Some(history) = self.histories.get_mut(index(node)) else { return false };
        let before = mem::replace(&mut history.view, cluster.view_summary(node));
        let role = history.view.role();
        let has_new_role = role != before.role();
        if has_new_role {
            let bit = 1 << (digest(&role) % 64);
            history.changes.roles += 1;
            history.has_old_role = history.past_roles & bit != 0;
            history.past_roles |= bit;
        }

        if let Some(recorded) = &mut self.recorded {
            let fell = history.view.numbers_below(&before);
            if !mem::take(&mut history.is_booting) {
                history.fallen |= fell;
            }
            let effects = cluster.take_effect_kinds();
            // A step without any tracked effect, such as one that only sets a timer, adds no feature.
            if effects != 0 {
                let step = StepFeature {
                    cause,
                    role_before: before.role(),
                    role_after: role,
                    numbers_risen: before.numbers_below(&history.view),
                    numbers_fallen: fell,
                    effect_kinds: effects,
                    numbers_ever_fallen: history.fallen,
                    has_old_role: history.has_old_role,
                };
                recorded.push(FeatureHit { moves: self.moves + 1, feature: digest(&step) });
            }
        }
        has_new_role
    }

    pub(super) fn end_move(&mut self) {
        self.moves += 1;
        let Some(recorded) = &mut self.recorded else { return };

        let feature = cluster_feature(self.histories.iter().map(|history| &history.view));
        recorded.push(FeatureHit { moves: self.moves, feature });
    }
}

fn index(id: NodeId) -> usize {
    (id.0 as usize).wrapping_sub(1)
}
