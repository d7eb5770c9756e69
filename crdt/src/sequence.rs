//! Sequences for text and lists: RGA and Fugue, which differ in one rule.
//!
//! Every element is a left or right child of another one, and the sequence is the in-order traversal of this
//! tree:
//!
//! ```text
//!       a ─╮            "a" was typed first, "c" to the right of it.
//!      ╭─ c             Then "b" between them: to the left of "c".
//!      b                One reads a b c.
//! ```
//!
//! An element never moves, so any two have the same order at all replicas and at all times. A deleted one
//! stays in the tree as a tombstone, because it may have children.
//!
//! # The one rule: which parent does a new element get?
//!
//! [`Rga`] (Roh, Jeon, Kim, Lee, *Replicated Abstract Data Types*, 2011) always makes it a right child of its
//! left neighbour. Existing children were typed earlier, and come after it.
//!
//! [`Fugue`] (Weidner & Kleppmann, *The Art of the Fugue*, 2023) does so only if that neighbour has no right
//! child yet. Otherwise the element becomes a left child of its right neighbour.
//!
//! The difference shows when two users type concurrently at one position, each from back to front (for
//! example, by prepending lines to a list). In RGA, all their elements have the same parent and are ordered
//! by timestamp, so they interleave. In Fugue, each user's second element is a child of their first.
use alloc::{
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    vec::Vec,
};
use core::{
    fmt::Debug,
    hash::{Hash, Hasher},
    iter,
};

use serde::{Deserialize, Serialize};
use synod_vector_clock::{ClockError, Dot, LamportStamp, ProcessId, VersionVector};

use crate::{
    CrdtError, DocumentVersion, Lattice,
    dotted::is_same,
    lattice::{dot_of, record_latest},
    loaded::Loaded,
    version::Runs,
};

mod order;
use order::{Depth, Order};

mod stored;
mod null;

/// A sequence that interleaves the texts that two users type back to front at one position.
pub type Rga<V> = Sequence<V, RgaRule>;

/// A sequence that keeps a user's consecutive insertions together, even if they are typed back to front.
pub type Fugue<V> = Sequence<V, FugueRule>;

/// The ID of an element, a Lamport timestamp. It is later than the IDs of all elements that its replica had
/// seen, which RGA needs to order siblings.
pub type ElementId = LamportStamp;

/// An element's parent and side. The parent `None` is the root, which has only right children.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Place {
    parent: Option<ElementId>,
    side: Side,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Side {
    Left,
    Right,
}

const ROOT: Place = Place { parent: None, side: Side::Right };

/// Chooses the parent of a new element.
pub trait Rule: Clone + Debug + Default + Eq {
    /// Places an element between `left` and `right`, which may be tombstones. `left_has_right_child` is true
    /// if `left` has a right child.
    fn place(left: Option<ElementId>, right: Option<ElementId>, left_has_right_child: bool) -> Place;
}

/// The rule of the Replicated Growable Array: a new element is a right child of its left neighbour.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct RgaRule;

impl Rule for RgaRule {
    fn place(left: Option<ElementId>, _: Option<ElementId>, _: bool) -> Place {
        Place { parent: left, side: Side::Right }
    }
}

/// The rule of Fugue: a new element is the right child of its left neighbour if that has none, and else the
/// left child of its right neighbour.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct FugueRule;

impl Rule for FugueRule {
    fn place(left: Option<ElementId>, right: Option<ElementId>, left_has_right_child: bool) -> Place {
        if left_has_right_child {
            // The right neighbour comes first in the right subtrees of `left`, so it has no left child.
            Place { parent: right, side: Side::Left }
        } else {
            Place { parent: left, side: Side::Right }
        }
    }
}

/// A list that many replicas edit concurrently. See [`Rga`] and [`Fugue`].
///
/// ```
/// use synod_crdt::{Fugue, Lattice, ProcessId};
///
/// let (anna, ben) = (ProcessId(1), ProcessId(2));
/// let mut at_anna = Fugue::default();
/// at_anna.insert_all(anna, 0, "Hello".chars())?;
/// let mut at_ben = at_anna.clone();
///
/// let world = at_anna.insert_all(anna, 5, " world".chars())?;
/// let jello = [at_ben.delete(0)?, at_ben.insert(ben, 0, 'J')?];
/// at_ben.join(&world);
/// for delta in &jello {
///     at_anna.join(delta);
/// }
/// assert_eq!(at_anna.iter().collect::<String>(), "Jello world");
/// assert_eq!(at_anna, at_ben);
/// # Ok::<(), synod_crdt::CrdtError>(())
/// ```
#[derive(Clone, Debug, PartialEq)]
pub struct Sequence<V, R> {
    elements: BTreeMap<ElementId, Element<V>>,
    /// The elements sorted by parent and side, for the in-order traversal.
    hanging: BTreeSet<(Place, ElementId)>,
    /// The elements that are reachable from the root, from left to right. It caches the traversal, so that
    /// finding an index is cheap.
    order: Order,
    /// The time of each replica's latest element.
    latest: VersionVector,
    rule: R,
    loaded: Loaded,
}

/// Among the values of elements NaN is equal to NaN, so that a list of numbers is equal to its copy.
impl<V: PartialEq, R: Eq> Eq for Sequence<V, R> {}

/// Recorded runs contain hashes of their messages, so the caches `order` and `latest` are left out.
impl<V: Hash, R: Hash> Hash for Sequence<V, R> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.elements, &self.hanging, &self.rule).hash(state);
    }
}

/// An element of a sequence.
#[derive(Clone, Debug)]
pub struct Element<V> {
    place: Place,
    /// `None` marks a tombstone.
    value: Option<V>,
}

impl<V: PartialEq> PartialEq for Element<V> {
    fn eq(&self, other: &Self) -> bool {
        self.place == other.place && self.value.is_some() == other.value.is_some() && self.may_be(other)
    }
}

impl<V: PartialEq> Eq for Element<V> {}

impl<V: Hash> Hash for Element<V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.place, &self.value).hash(state);
    }
}

impl<V: PartialEq> Element<V> {
    /// Returns whether both can be the same element, which was perhaps deleted at one of two replicas.
    fn may_be(&self, other: &Self) -> bool {
        let values = self.value.as_ref().zip(other.value.as_ref());
        self.place == other.place && values.is_none_or(|(ours, theirs)| is_same(ours, theirs))
    }
}

impl<V, R: Default> Default for Sequence<V, R> {
    fn default() -> Self {
        Sequence {
            elements: BTreeMap::new(),
            hanging: BTreeSet::new(),
            order: Order::default(),
            latest: VersionVector::new(),
            rule: R::default(),
            loaded: Loaded::default(),
        }
    }
}

impl<V: Clone + PartialEq, R: Rule> Sequence<V, R> {
    /// Inserts a value before the one at `index`, or at the end.
    ///
    /// # Errors
    /// [`CrdtError::PastEnd`], [`CrdtError::Restored`], [`ClockError::Exhausted`]
    pub fn insert(&mut self, replica: ProcessId, index: usize, value: V) -> Result<Self, CrdtError> {
        self.insert_all(replica, index, [value])
    }

    /// Inserts the values one after the other, starting at `index`. Returns one delta for all of them.
    ///
    /// # Errors
    /// The same as [`insert`](Sequence::insert). Nothing is inserted after an error.
    pub fn insert_all(
        &mut self,
        replica: ProcessId,
        index: usize,
        values: impl IntoIterator<Item = V>,
    ) -> Result<Self, CrdtError> {
        let delta = self.insertion(replica, index, values)?;
        self.join(&delta);
        Ok(delta)
    }

    /// Returns the delta of an insertion without applying it.
    pub(crate) fn insertion(
        &self,
        replica: ProcessId,
        index: usize,
        values: impl IntoIterator<Item = V>,
    ) -> Result<Self, CrdtError> {
        self.loaded.check(replica)?;

        // Find the neighbours: the visible element before `index`, and its successor, which may be a
        // tombstone.
        let mut left = match index.checked_sub(1) {
            None => None,
            Some(before) => Some(self.order.get(before).ok_or_else(|| self.past_end(index))?),
        };
        let right = self.order.after(left);
        let mut left_has_right_child =
            self.children(Place { parent: left, side: Side::Right }).next().is_some();

        // Ids are sorted by Lamport time, so the last one has the highest time that this replica has seen.
        let mut time = self.elements.last_key_value().map_or(0, |(id, _)| id.time);
        let mut inserted = Vec::new();
        for value in values {
            time = time.checked_add(1).ok_or(ClockError::Exhausted)?;
            let id = ElementId { time, process: replica };
            let place = R::place(left, right, left_has_right_child);
            inserted.push((id, Element { place, value: Some(value) }));
            // The next value comes right after this one, which has no children yet.
            left = Some(id);
            left_has_right_child = false;
        }
        Ok(Self::from(inserted))
    }

    /// Deletes the value at `index`.
    ///
    /// # Errors
    /// [`CrdtError::PastEnd`]
    pub fn delete(&mut self, index: usize) -> Result<Self, CrdtError> {
        let delta = self.deletion(index)?;
        self.join(&delta);
        Ok(delta)
    }

    /// Returns the delta of a deletion without applying it.
    pub(crate) fn deletion(&self, index: usize) -> Result<Self, CrdtError> {
        let id = self.order.get(index).ok_or_else(|| self.past_end(index))?;
        let place = self.elements[&id].place;
        Ok(Self::from(alloc::vec![(id, Element { place, value: None })]))
    }

    /// Returns the elements that are wanted, as a delta.
    fn part(&self, is_wanted: impl Fn(ElementId, &Element<V>) -> bool) -> Self {
        let wanted = self.elements.iter().filter(|(id, element)| is_wanted(**id, element));
        Self::from(Vec::from_iter(wanted.map(|(id, element)| (*id, element.clone()))))
    }

    /// Returns the local elements that `other` also has.
    pub(crate) fn shared_with(&self, other: &Self) -> Self {
        let ours = other.elements.keys().filter_map(|id| Some((*id, self.elements.get(id)?.clone())));
        Self::from(Vec::from_iter(ours))
    }

    fn past_end(&self, index: usize) -> CrdtError {
        CrdtError::PastEnd { index, len: self.len() }
    }

    /// Returns the elements from first to last, without deleted ones.
    pub fn iter(&self) -> impl Iterator<Item = &V> {
        self.order.iter().filter_map(|id| self.elements[&id].value.as_ref())
    }

    /// Returns the number of elements, without deleted ones.
    pub fn len(&self) -> usize {
        self.order.len()
    }

    /// Returns whether no element is visible. Tombstones may remain.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

impl<V, R> Sequence<V, R> {
    /// Adds a new element and its descendants to `order`. If its parent has not arrived yet, it is added
    /// later, with that parent.
    fn add_to_order(&mut self, id: ElementId, place: Place) {
        let depth_of_parent = match place.parent {
            Some(parent) => self.order.depth(parent),
            None => (place == ROOT).then(Depth::default),
        };
        let Some(depth) = depth_of_parent.map(|depth| depth.of_child(place.side)) else { return };

        // Siblings are ordered newest first. The element goes just beyond the subtree of the adjacent sibling
        // on the parent's side. Without such a sibling, it goes directly beside the parent.
        let Place { parent, side } = place;
        let nearer = match side {
            Side::Left => self.hanging.range(..(place, id)).next_back(),
            // The range begins with the element itself, so its sibling is the second entry.
            Side::Right => self.hanging.range((place, id)..).nth(1),
        };
        let nearer = nearer.filter(|(other, _)| *other == place).map(|(_, sibling)| *sibling);

        let outermost = nearer.and_then(|sibling| self.order.outermost(sibling, side));
        let beside = outermost.or(parent).map(|other| (other, side));
        self.lay_out(beside, self.walk([id], depth).collect());
    }

    /// Inserts these elements into `order`, one after the other. The first goes on the given side of
    /// `beside`, or at the front if that is `None`.
    fn lay_out(&mut self, mut beside: Option<(ElementId, Side)>, elements: Vec<(ElementId, Depth)>) {
        for (id, depth) in elements {
            self.order.insert(beside, id, depth, self.elements[&id].value.is_some());
            beside = Some((id, Side::Right));
        }
    }

    /// Traverses subtrees from left to right, including tombstones. Their roots have this depth, and are
    /// given from right to left.
    fn walk(
        &self,
        trees: impl IntoIterator<Item = ElementId>,
        depth: Depth,
    ) -> impl Iterator<Item = (ElementId, Depth)> {
        enum Next {
            /// The element with its descendants.
            Tree(ElementId, Depth),
            Element(ElementId, Depth),
        }

        // The last entry is read next. A stack instead of recursion, because a text that was typed in one go
        // is as deep as it is long.
        let mut stack: Vec<Next> = trees.into_iter().map(|id| Next::Tree(id, depth)).collect();
        iter::from_fn(move || {
            loop {
                match stack.pop()? {
                    Next::Element(id, depth) => return Some((id, depth)),
                    Next::Tree(id, depth) => {
                        let on = |side| {
                            let children = self.children(Place { parent: Some(id), side });
                            children.map(move |child| Next::Tree(child, depth.of_child(side)))
                        };
                        // Pushed in reverse, so that the left subtrees come out first, then the element, then
                        // the right subtrees.
                        stack.extend(on(Side::Right));
                        stack.push(Next::Element(id, depth));
                        stack.extend(on(Side::Left));
                    }
                }
            }
        })
    }

    /// Returns the children on one side of a parent, from right to left. Later insertions are further left.
    fn children(&self, place: Place) -> impl Iterator<Item = ElementId> {
        let id = |bound| ElementId { time: bound, process: ProcessId(bound) };
        self.hanging.range((place, id(0))..=(place, id(u64::MAX))).map(|(_, id)| *id)
    }
}

impl<V: Clone + PartialEq, R: Rule> Lattice for Sequence<V, R> {
    fn join(&mut self, other: &Self) {
        self.loaded.join(&other.loaded, |author| other.latest.get(author) > self.latest.get(author));
        for (id, theirs) in &other.elements {
            match self.elements.entry(*id) {
                Entry::Vacant(free) => {
                    self.hanging.insert((theirs.place, *id));
                    free.insert(theirs.clone());
                    record_latest(&mut self.latest, *id);
                    self.add_to_order(*id, theirs.place);
                }
                // A tombstone wins over the live element, so a deletion is never undone.
                Entry::Occupied(mut ours) if theirs.value.is_none() && ours.get().value.is_some() => {
                    ours.get_mut().value = None;
                    self.order.delete(*id);
                }
                Entry::Occupied(_) => {}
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
        let differs = |(id, theirs): &(&ElementId, &Element<V>)| {
            self.elements.get(id).is_some_and(|ours| !ours.may_be(theirs))
        };
        let (id, _) = other.elements.iter().find(differs)?;
        Some(dot_of(*id))
    }

    /// Returns the elements of `other` that are missing here, or that are deleted only there.
    fn new_part_of(&self, other: &Self) -> Self {
        other.part(|id, theirs| {
            self.elements.get(&id).is_none_or(|ours| ours.value.is_some() && theirs.value.is_none())
        })
    }

    fn known_updates(&self) -> DocumentVersion {
        let deleted = self.elements.iter().filter(|(_, element)| element.value.is_none());
        DocumentVersion::new(
            Runs::of_dots(self.elements.keys().copied().map(dot_of)),
            Runs::of_dots(deleted.map(|(id, _)| dot_of(*id))),
        )
    }

    fn updates_beyond(&self, version: &DocumentVersion) -> Self {
        self.part(|id, element| {
            let known = if element.value.is_some() { &version.seen } else { &version.removed };
            !known.contains(dot_of(id))
        })
    }
}

impl<V, R: Default> From<Vec<(ElementId, Element<V>)>> for Sequence<V, R> {
    fn from(elements: Vec<(ElementId, Element<V>)>) -> Self {
        let elements: BTreeMap<_, _> = elements.into_iter().collect();
        let hanging = elements.iter().map(|(id, element)| (element.place, *id)).collect();
        let mut sequence = Sequence { elements, hanging, ..Self::default() };
        for id in sequence.elements.keys() {
            record_latest(&mut sequence.latest, *id);
        }

        // Only elements that are reachable from the root get a position. The others wait for their parents.
        let depth = Depth::default().of_child(ROOT.side);
        sequence.lay_out(None, sequence.walk(sequence.children(ROOT), depth).collect());
        sequence
    }
}

impl<V, R> From<Sequence<V, R>> for Vec<(ElementId, Element<V>)> {
    fn from(sequence: Sequence<V, R>) -> Self {
        sequence.elements.into_iter().collect()
    }
}
