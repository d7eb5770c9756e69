//! The movable tree: replicas move folders concurrently, and the result is always a tree.
//!
//! Kleppmann, Mulligan, Gomes, Beresford, *A Highly-Available Move Operation for Replicated Trees*, 2021.
//!
//! If Anna moves `a` into `b` while Ben moves `b` into `a`, both moves together would make a cycle that is
//! detached from the root. So all moves have one order, that of their stamps, and a move that would put a
//! folder into itself is skipped. A move that arrives late can change these decisions for those after it: one
//! that was skipped may become possible, or the other way round.
//!
//! Deviation: the paper undoes and redoes all later moves, so receiving the moves of an offline replica one
//! by one takes quadratic time. Here each node keeps its own moves, which give its parent at any time, and
//! `late.rs` finds the moves that must be decided again. The resulting tree is the same.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};
use core::{iter, ops::Bound};

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use synod_vector_clock::{ClockError, Dot, LamportStamp, ProcessId, VersionVector};

use crate::{
    CrdtError, DocumentVersion, Lattice,
    lattice::{dot_of, record_latest},
    loaded::Loaded,
    marks::MarkedList,
    version::Runs,
};

mod late;
mod hash;

/// Deciding a move costs about as much as visiting this many nodes.
const VISITS_PER_MOVE: u64 = 4;

/// Puts a child under a parent, with a label such as its name. The first move of a node creates it. To delete
/// a node, move it under one that represents the trash.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Move<N, L> {
    /// The node that moves, with its subtree.
    pub child: N,
    /// The node directly above it after the move.
    pub parent: N,
    /// The child's metadata in its new place, such as a file name.
    pub label: L,
}

/// A tree of nodes `N` with labels `L`, in which concurrent moves never make a cycle.
///
/// Creating a node takes logarithmic time, however late its delta arrives. Moving a node that has had
/// children walks up to the root. If that move is late, the walk is repeated for each later move of the
/// node's ancestors.
///
/// ```
/// use synod_crdt::{Lattice, MovableTree, ProcessId};
///
/// let (anna, ben) = (ProcessId(1), ProcessId(2));
/// let mut at_anna = MovableTree::default();
/// for folder in ["a", "b"] {
///     at_anna.put(anna, folder, "root", ())?;
/// }
/// let mut at_ben = at_anna.clone();
/// let a_into_b = at_anna.put(anna, "a", "b", ())?;
/// let b_into_a = at_ben.put(ben, "b", "a", ())?;
/// at_anna.join(&b_into_a);
/// at_ben.join(&a_into_b);
/// assert_eq!(at_anna.parent(&"a"), Some((&"b", &())));
/// assert_eq!(at_anna.parent(&"b"), Some((&"root", &())));
/// assert_eq!(at_anna, at_ben);
/// # Ok::<(), synod_crdt::CrdtError>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MovableTree<N: Ord, L> {
    log: BTreeMap<LamportStamp, Move<N, L>>,
    /// Every node that a move names as its child or parent.
    nodes: BTreeMap<N, Node<N>>,
    /// The time of each replica's latest move.
    latest: VersionVector,
    loaded: Loaded,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Node<N> {
    /// The moves of this node that took effect. The last one gives its place.
    applied: BTreeSet<LamportStamp>,
    /// The moves that would have put this node into itself.
    skipped: BTreeSet<LamportStamp>,
    /// The first move that names this node as the parent. Until then, the node is a leaf.
    parent_since: Option<LamportStamp>,
    /// The nodes directly under this one, after all moves.
    children: BTreeSet<N>,
}

impl<N: Ord, L> Default for MovableTree<N, L> {
    fn default() -> Self {
        MovableTree {
            log: BTreeMap::new(),
            nodes: BTreeMap::new(),
            latest: VersionVector::new(),
            loaded: Loaded::default(),
        }
    }
}

impl<N: Clone + Ord, L: Clone + Eq> MovableTree<N, L> {
    /// Moves `child` under `parent`, or creates it there. Nothing happens to the tree if `parent` is the
    /// child itself or below it.
    ///
    /// # Errors
    /// [`CrdtError::Restored`], [`ClockError::Exhausted`]
    pub fn put(&mut self, replica: ProcessId, child: N, parent: N, label: L) -> Result<Self, CrdtError> {
        let delta = self.moving(replica, Move { child, parent, label })?;
        self.join(&delta);
        Ok(delta)
    }

    /// Returns the delta of a move without applying it.
    pub(crate) fn moving(&self, replica: ProcessId, moved: Move<N, L>) -> Result<Self, CrdtError> {
        self.loaded.check(replica)?;
        let latest = self.log.last_key_value().map_or(0, |(stamp, _)| stamp.time);
        let time = latest.checked_add(1).ok_or(ClockError::Exhausted)?;
        let stamp = LamportStamp { time, process: replica };
        Ok(Self::from(alloc::vec![(stamp, moved)]))
    }

    /// Returns the moves that are not known, as a delta.
    fn moves_unless(&self, is_known: impl Fn(LamportStamp) -> bool) -> Self {
        let unknown = self.log.iter().filter(|(stamp, _)| !is_known(**stamp));
        Self::from(Vec::from_iter(unknown.map(|(stamp, moved)| (*stamp, moved.clone()))))
    }

    /// Returns the local moves that `other` also has.
    pub(crate) fn shared_with(&self, other: &Self) -> Self {
        let ours = other.log.keys().filter_map(|stamp| Some((*stamp, self.log.get(stamp)?.clone())));
        Self::from(Vec::from_iter(ours))
    }

    /// Returns the node's parent and label, or `None` for a root or an unknown node.
    pub fn parent(&self, child: &N) -> Option<(&N, &L)> {
        let moved = &self.log[self.nodes.get(child)?.applied.last()?];
        Some((&moved.parent, &moved.label))
    }

    /// Returns the nodes directly under `parent` in order, with their labels.
    pub fn children(&self, parent: &N) -> impl Iterator<Item = (&N, &L)> {
        let children = self.nodes.get(parent).into_iter().flat_map(|node| &node.children);
        children.filter_map(|child| Some((child, self.parent(child)?.1)))
    }

    /// Returns each node that has a parent, with that parent and its label.
    pub fn iter(&self) -> impl Iterator<Item = (&N, &N, &L)> {
        let last_moves = self.nodes.values().filter_map(|node| Some(&self.log[node.applied.last()?]));
        last_moves.map(|Move { child, parent, label }| (child, parent, label))
    }

    /// Returns the parent, its parent, and so on.
    pub fn ancestors<'a>(&'a self, node: &'a N) -> impl Iterator<Item = &'a N> {
        self.path_until(node, Bound::Unbounded).skip(1)
    }

    /// Returns the parent that a node had after the moves up to `end`.
    fn parent_until(&self, node: &N, end: Bound<LamportStamp>) -> Option<&N> {
        let stamp = self.nodes.get(node)?.applied.range((Bound::Unbounded, end)).next_back()?;
        Some(&self.log[stamp].parent)
    }

    /// Returns a node and the ancestors that it had after the moves up to `end`.
    fn path_until<'a>(&'a self, node: &'a N, end: Bound<LamportStamp>) -> impl Iterator<Item = &'a N> {
        iter::successors(Some(node), move |node| self.parent_until(node, end))
    }

    /// Returns whether `node` was below `top` just before this time.
    fn was_below(&self, node: &N, top: &N, stamp: LamportStamp) -> bool {
        // Nothing can be below a node that has never been a parent. This spares a newly created node the walk
        // to the root.
        let had_children = self.nodes[top].parent_since.is_some_and(|since| since < stamp);
        had_children && self.path_until(node, Bound::Excluded(stamp)).any(|above| above == top)
    }

    /// Logs a move, which has no effect until it is decided.
    fn log_move(&mut self, stamp: LamportStamp, moved: Move<N, L>) {
        self.node_mut(moved.child.clone());
        let since = self.node_mut(moved.parent.clone()).parent_since.get_or_insert(stamp);
        *since = stamp.min(*since);
        record_latest(&mut self.latest, stamp);
        self.log.insert(stamp, moved);
    }

    /// Applies or skips a logged move. All earlier moves must have been decided.
    fn decide(&mut self, stamp: LamportStamp) {
        let Move { child, parent, .. } = &self.log[&stamp];
        let is_into_itself = child == parent || self.was_below(parent, child, stamp);

        let node = self.nodes.get_mut(child).expect("each logged move has its nodes");
        let last_before = node.applied.last().copied();
        if is_into_itself {
            node.applied.remove(&stamp);
            node.skipped.insert(stamp);
        } else {
            node.skipped.remove(&stamp);
            node.applied.insert(stamp);
        }

        // Only a node's last applied move determines whose child it is now.
        let last = node.applied.last().copied();
        if last == last_before {
            return;
        }
        if let Some(old_parent) = last_before.and_then(|stamp| self.nodes.get_mut(&self.log[&stamp].parent)) {
            old_parent.children.remove(child);
        }
        if let Some(new_parent) = last.and_then(|stamp| self.nodes.get_mut(&self.log[&stamp].parent)) {
            new_parent.children.insert(child.clone());
        }
    }

    fn node_mut(&mut self, node: N) -> &mut Node<N> {
        self.nodes.entry(node).or_insert(Node {
            applied: BTreeSet::new(),
            skipped: BTreeSet::new(),
            parent_since: None,
            children: BTreeSet::new(),
        })
    }
}

impl<N: Clone + Ord, L: Clone + Eq> Lattice for MovableTree<N, L> {
    fn join(&mut self, other: &Self) {
        self.loaded.join(&other.loaded, |author| other.latest.get(author) > self.latest.get(author));
        let news = Vec::from_iter(other.log.iter().filter(|(stamp, _)| !self.log.contains_key(stamp)));
        let Some((first, _)) = news.first() else { return };

        // The search for affected moves stops once it has cost as much as deciding all later moves. The
        // difference of the Lamport times estimates how many later moves there are.
        let later = self.log.last_key_value().map_or(0, |(last, _)| last.time.saturating_sub(first.time));
        let mut budget = later.min(self.log.len() as u64) * VISITS_PER_MOVE;
        let mut undecided = None;
        for (stamp, moved) in news {
            self.log_move(*stamp, moved.clone());
            if undecided.is_none() && self.fit_in(*stamp, &mut budget).is_err() {
                undecided = Some(*stamp);
            }
        }

        // Over budget, all moves from there on are decided again, as in the paper.
        if let Some(first) = undecided {
            let again = Vec::from_iter(self.log.range(first..).map(|(stamp, _)| *stamp));
            for stamp in again {
                self.decide(stamp);
            }
        }
    }

    fn visit_loaded(&mut self, visit: &mut dyn FnMut(&mut Loaded)) {
        visit(&mut self.loaded);
    }

    fn latest_by(&self, replica: ProcessId) -> u64 {
        self.latest.get(replica)
    }

    fn used_twice(&self, other: &Self) -> Option<Dot> {
        let differs = |(stamp, theirs): &(&LamportStamp, &Move<N, L>)| {
            self.log.get(stamp).is_some_and(|ours| ours != *theirs)
        };
        let (stamp, _) = other.log.iter().find(differs)?;
        Some(dot_of(*stamp))
    }

    fn new_part_of(&self, other: &Self) -> Self {
        other.moves_unless(|stamp| self.log.contains_key(&stamp))
    }

    fn known_updates(&self) -> DocumentVersion {
        DocumentVersion::of_seen(Runs::of_dots(self.log.keys().copied().map(dot_of)))
    }

    fn updates_beyond(&self, version: &DocumentVersion) -> Self {
        self.moves_unless(|stamp| version.seen.contains(dot_of(stamp)))
    }
}

impl<N: Clone + Ord, L: Clone + Eq> From<Vec<(LamportStamp, Move<N, L>)>> for MovableTree<N, L> {
    fn from(moves: Vec<(LamportStamp, Move<N, L>)>) -> Self {
        let mut tree = Self::default();
        // The map sorts the moves by their stamps, and keeps each only once.
        let moves: BTreeMap<_, _> = moves.into_iter().collect();
        for (stamp, moved) in moves {
            tree.log_move(stamp, moved);
            tree.decide(stamp);
        }
        tree
    }
}

impl<N: Ord + Serialize, L: Serialize> Serialize for MovableTree<N, L> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        MarkedList(Vec::from_iter(&self.log)).serialize(serializer)
    }
}

impl<'de, N, L> Deserialize<'de> for MovableTree<N, L>
where
    N: Clone + Ord + Serialize + Deserialize<'de>,
    L: Clone + Eq + Serialize + Deserialize<'de>,
{
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let MarkedList::<LamportStamp, Move<N, L>>(moves) = crate::deserialize_strictly(deserializer)?;
        let tree = MovableTree::from(moves);
        Ok(MovableTree { loaded: Loaded::of(&tree.latest), ..tree })
    }
}

impl<N: Ord, L> From<MovableTree<N, L>> for Vec<(LamportStamp, Move<N, L>)> {
    fn from(tree: MovableTree<N, L>) -> Self {
        tree.log.into_iter().collect()
    }
}
