//! The movable tree: replicas move folders concurrently, and the result is always a tree.
//!
//! Kleppmann, Mulligan, Gomes, Beresford, *A Highly-Available Move Operation for Replicated Trees*, 2021.
//!
//! If Anna moves `a` into `b` while Ben moves `b` into `a`, both moves together would make a cycle that is detached from the root. So all
//! moves have one order, that of their stamps, and a move that would put a folder into itself is skipped. When a move arrives late, those
//! after it are undone, and then done again: one that was skipped may be possible now, or the other way round.
use alloc::{collections::BTreeMap, vec::Vec};
use core::iter;

use serde::{Deserialize, Serialize};
use synod_vector_clock::{ClockError, Dot, LamportStamp, ProcessId};

use crate::{CrdtError, Lattice};

/// Puts a child under a parent, with a label such as its name. The first move of a node creates it. To delete a node, move it under one
/// that represents the trash.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Move<N, L> {
    /// The node that moves, with its subtree.
    pub child: N,
    /// The node directly above it after the move.
    pub parent: N,
    /// The child's metadata in its new place, such as a file name.
    pub label: L,
}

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
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(
    from = "Vec<(LamportStamp, Move<N, L>)>",
    into = "Vec<(LamportStamp, Move<N, L>)>",
    bound(
        serialize = "N: Clone + Ord + Serialize, L: Clone + Eq + Serialize",
        deserialize = "N: Clone + Ord + Deserialize<'de>, L: Clone + Eq + Deserialize<'de>"
    )
)]
pub struct MovableTree<N: Ord, L> {
    log: BTreeMap<LamportStamp, Logged<N, L>>,
    /// Where each child is after all moves in the log.
    places: BTreeMap<N, (N, L)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Logged<N, L> {
    moved: Move<N, L>,
    before: Before<N, L>,
}

/// The information needed to undo a move.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Before<N, L> {
    /// The move had no effect, because it would have put a node into itself.
    Skipped,
    Nowhere,
    At(N, L),
}

impl<N: Ord, L> Default for MovableTree<N, L> {
    fn default() -> Self {
        MovableTree { log: BTreeMap::new(), places: BTreeMap::new() }
    }
}

impl<N: Clone + Ord, L: Clone + Eq> MovableTree<N, L> {
    /// Moves `child` under `parent`, or creates it there. Nothing happens to the tree if `parent` is the child itself or below it.
    ///
    /// # Errors
    /// [`ClockError::Exhausted`]
    pub fn put(&mut self, replica: ProcessId, child: N, parent: N, label: L) -> Result<Self, CrdtError> {
        let delta = self.moving(replica, Move { child, parent, label })?;
        self.join(&delta);
        Ok(delta)
    }

    /// Returns the delta of a move without applying it.
    pub(crate) fn moving(&self, replica: ProcessId, moved: Move<N, L>) -> Result<Self, CrdtError> {
        let latest = self.log.last_key_value().map_or(0, |(stamp, _)| stamp.time);
        let time = latest.checked_add(1).ok_or(ClockError::Exhausted)?;
        let stamp = LamportStamp { time, process: replica };
        Ok(Self::from(alloc::vec![(stamp, moved)]))
    }

    /// Returns the moves of `other` that are missing here.
    pub(crate) fn news_in(&self, other: &Self) -> Self {
        let news = other.log.iter().filter(|(stamp, _)| !self.log.contains_key(stamp));
        Self::from(Vec::from_iter(news.map(|(stamp, logged)| (*stamp, logged.moved.clone()))))
    }

    /// Returns the local moves that `other` also has.
    pub(crate) fn shared_with(&self, other: &Self) -> Self {
        let ours = other.log.keys().filter_map(|stamp| Some((*stamp, self.log.get(stamp)?.moved.clone())));
        Self::from(Vec::from_iter(ours))
    }

    /// Returns the node's parent and label, or `None` for a root or an unknown node.
    pub fn parent(&self, child: &N) -> Option<(&N, &L)> {
        self.places.get(child).map(|(parent, label)| (parent, label))
    }

    /// Returns the nodes directly under `parent` in order, with their labels. It scans the whole tree.
    pub fn children(&self, parent: &N) -> impl Iterator<Item = (&N, &L)> {
        let places = self.places.iter().filter(move |(_, (other, _))| other == parent);
        places.map(|(child, (_, label))| (child, label))
    }

    /// Returns each node that has a parent, with that parent and its label.
    pub fn iter(&self) -> impl Iterator<Item = (&N, &N, &L)> {
        self.places.iter().map(|(child, (parent, label))| (child, parent, label))
    }

    /// Returns the parent, its parent, and so on.
    pub fn ancestors<'a>(&'a self, node: &'a N) -> impl Iterator<Item = &'a N> {
        iter::successors(self.parent(node), |(node, _)| self.parent(node)).map(|(node, _)| node)
    }

    fn do_move(&mut self, stamp: LamportStamp, moved: Move<N, L>) {
        let Move { child, parent, label } = &moved;
        let is_into_itself = child == parent || self.ancestors(parent).any(|above| above == child);
        let before = match is_into_itself {
            true => Before::Skipped,
            false => match self.places.insert(child.clone(), (parent.clone(), label.clone())) {
                Some((parent, label)) => Before::At(parent, label),
                None => Before::Nowhere,
            },
        };
        self.log.insert(stamp, Logged { moved, before });
    }

    fn undo(&mut self, Logged { moved, before }: Logged<N, L>) -> Move<N, L> {
        match before {
            Before::Skipped => {}
            Before::Nowhere => drop(self.places.remove(&moved.child)),
            Before::At(parent, label) => drop(self.places.insert(moved.child.clone(), (parent, label))),
        }
        moved
    }
}

impl<N: Clone + Ord, L: Clone + Eq> Lattice for MovableTree<N, L> {
    fn join(&mut self, other: &Self) {
        let Some(first) = other.log.keys().find(|stamp| !self.log.contains_key(stamp)) else { return };
        let theirs = other.log.range(first..).map(|(stamp, logged)| (*stamp, logged.moved.clone()));
        let mut again: BTreeMap<_, _> = theirs.collect();
        // The latest is undone first.
        for (stamp, logged) in self.log.split_off(first).into_iter().rev() {
            again.insert(stamp, self.undo(logged));
        }
        again.into_iter().for_each(|(stamp, moved)| self.do_move(stamp, moved));
    }

    fn latest_by(&self, replica: ProcessId) -> u64 {
        let own = self.log.keys().rev().find(|stamp| stamp.process == replica);
        own.map_or(0, |stamp| stamp.time)
    }

    fn used_twice(&self, other: &Self) -> Option<Dot> {
        let differs = |(stamp, theirs): &(&LamportStamp, &Logged<N, L>)| {
            self.log.get(stamp).is_some_and(|ours| ours.moved != theirs.moved)
        };
        let (stamp, _) = other.log.iter().find(differs)?;
        Some(Dot { process: stamp.process, counter: stamp.time })
    }
}

impl<N: Clone + Ord, L: Clone + Eq> From<Vec<(LamportStamp, Move<N, L>)>> for MovableTree<N, L> {
    fn from(moves: Vec<(LamportStamp, Move<N, L>)>) -> Self {
        let mut tree = Self::default();
        // The map sorts the moves by their stamps, and keeps each only once.
        let moves: BTreeMap<_, _> = moves.into_iter().collect();
        moves.into_iter().for_each(|(stamp, moved)| tree.do_move(stamp, moved));
        tree
    }
}

impl<N: Ord, L> From<MovableTree<N, L>> for Vec<(LamportStamp, Move<N, L>)> {
    fn from(tree: MovableTree<N, L>) -> Self {
        tree.log.into_iter().map(|(stamp, logged)| (stamp, logged.moved)).collect()
    }
}
