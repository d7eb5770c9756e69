//! The remove-wins set.
//!
//! Each addition and removal is stored under its dot, and replaces the earlier operations on its element.
use alloc::{collections::BTreeMap, vec::Vec};

use serde::{Deserialize, Serialize, Serializer};
use synod_vector_clock::Dot;

use crate::{Causal, CausalContext, DotMap, DotSet, DotStore};

/// A set in which a removal wins over a concurrent addition. Removals are remembered until the element is
/// added again.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize)]
#[serde(from = "Vec<(E, Vec<(Said, DotSet)>)>", bound(deserialize = "E: Clone + Deserialize<'de>"))]
pub struct RemoveWinsSet<E: Ord> {
    /// The latest operation on an element is in one of the two maps. Only concurrent operations put it in
    /// both.
    added: DotMap<E, DotSet>,
    removed: DotMap<E, DotSet>,
}

impl<E: Ord> Default for RemoveWinsSet<E> {
    fn default() -> Self {
        RemoveWinsSet { added: DotMap::default(), removed: DotMap::default() }
    }
}

impl<E: Clone + Ord> RemoveWinsSet<E> {
    /// Returns the delta that adds the element. A concurrent removal wins over it.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn add(&self, element: E, dot: Dot) -> Causal<Self> {
        let replaces = self.dots_of(&element);
        let added = DotMap::of(element, DotSet::of(dot));
        Causal::delta(RemoveWinsSet { added, ..Self::default() }, replaces)
    }

    /// Returns the delta that removes the element. It leaves a tombstone, which wins over concurrent
    /// additions.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn remove(&self, element: E, dot: Dot) -> Causal<Self> {
        let replaces = self.dots_of(&element);
        let removed = DotMap::of(element, DotSet::of(dot));
        Causal::delta(RemoveWinsSet { removed, ..Self::default() }, replaces)
    }

    fn dots_of(&self, element: &E) -> Vec<Dot> {
        [self.added.dots_at(element), self.removed.dots_at(element)].concat()
    }

    /// Returns whether the element was added, and no removal is later or concurrent.
    pub fn contains(&self, element: &E) -> bool {
        self.added.get(element).is_some() && self.removed.get(element).is_none()
    }

    /// Returns the elements in order.
    pub fn iter(&self) -> impl Iterator<Item = &E> {
        let added = self.added.iter().map(|(element, _)| element);
        added.filter(|element| self.removed.get(element).is_none())
    }
}

impl<E: Clone + Ord> DotStore for RemoveWinsSet<E> {
    fn dots(&self) -> Vec<Dot> {
        [self.added.dots(), self.removed.dots()].concat()
    }
    fn join(&mut self, seen: &CausalContext, other: &Self, seen_by_other: &CausalContext) {
        self.added.join(seen, &other.added, seen_by_other);
        self.removed.join(seen, &other.removed, seen_by_other);
    }
    fn is_empty(&self) -> bool {
        self.added.is_empty() && self.removed.is_empty()
    }
    fn has(&self, dot: Dot) -> bool {
        self.added.has(dot) || self.removed.has(dot)
    }
    fn reads_as_new(&self) -> bool {
        self.iter().next().is_none()
    }
    fn used_twice(&self, other: &Self) -> Option<Dot> {
        // A dot is also used twice if it is an addition on one side and a removal on the other.
        let mut theirs = other.added.dots().into_iter().filter(|dot| self.removed.has(*dot));
        let mut ours = other.removed.dots().into_iter().filter(|dot| self.added.has(*dot));
        let both = || theirs.next().or_else(|| ours.next());
        self.added.used_twice(&other.added).or_else(|| self.removed.used_twice(&other.removed)).or_else(both)
    }
}

/// An operation on an element. The serialized form lists them for each element.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
enum Said {
    Added,
    Removed,
}

impl<E: Ord + Serialize> Serialize for RemoveWinsSet<E> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut elements: BTreeMap<&E, Vec<(Said, &DotSet)>> = BTreeMap::new();
        for (operation, map) in [(Said::Added, &self.added), (Said::Removed, &self.removed)] {
            for (element, dots) in map.iter() {
                elements.entry(element).or_default().push((operation, dots));
            }
        }
        Vec::from_iter(elements).serialize(serializer)
    }
}

impl<E: Clone + Ord> From<Vec<(E, Vec<(Said, DotSet)>)>> for RemoveWinsSet<E> {
    fn from(elements: Vec<(E, Vec<(Said, DotSet)>)>) -> Self {
        RemoveWinsSet {
            added: dots_by_element(&elements, Said::Added),
            removed: dots_by_element(&elements, Said::Removed),
        }
    }
}

/// Collects the dots of one kind of operation from the serialized form.
fn dots_by_element<E: Clone + Ord>(elements: &[(E, Vec<(Said, DotSet)>)], kind: Said) -> DotMap<E, DotSet> {
    DotMap::merging(elements.iter().flat_map(|(element, operations)| {
        let of_kind = operations.iter().filter(move |(operation, _)| *operation == kind);
        of_kind.map(move |(_, dots)| (element.clone(), dots.clone()))
    }))
}
