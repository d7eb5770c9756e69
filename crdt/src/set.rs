//! Sets, which differ in how they resolve a concurrent addition and removal. `remove_wins.rs` has the third
//! one.
//!
//! The grow-only set is the standard library's `BTreeSet`: its join is the union.
use alloc::{collections::BTreeSet, vec::Vec};

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use synod_vector_clock::{Dot, ProcessId};

use crate::{
    Causal, DotMap, DotSet, DotStore, Lattice, dot_store,
    marks::{First, Marking, read_marked},
    strict::Checked,
};

/// A set to which a removed element can never be added again. It needs no dots, because elements identify
/// themselves.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TwoPhaseSet<E: Ord> {
    added: BTreeSet<E>,
    removed: BTreeSet<E>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename = "TwoPhaseSet")]
struct Stored<Set> {
    added: Set,
    removed: Set,
}

impl<E: Ord + Serialize> Serialize for TwoPhaseSet<E> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let stored = Stored { added: &self.added, removed: &self.removed };
        // An older program may skip a new field only while it is empty, which marks are not.
        if *self == TwoPhaseSet::default() {
            return stored.serialize(serializer);
        }
        stored.serialize(Marking::new(serializer, First::List, 2))
    }
}

impl<'de, E: Ord + Serialize + Deserialize<'de>> Deserialize<'de> for TwoPhaseSet<E> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let Stored { added: Checked(added), removed: Checked(removed) } =
            read_marked(deserializer, First::List, 2, |format| Stored::deserialize(format))?;
        Ok(TwoPhaseSet { added, removed })
    }
}

impl<E: Ord> Default for TwoPhaseSet<E> {
    fn default() -> Self {
        TwoPhaseSet { added: BTreeSet::new(), removed: BTreeSet::new() }
    }
}

impl<E: Clone + Ord> TwoPhaseSet<E> {
    /// Adds the element here, and returns the delta for the other replicas. An element that was ever removed
    /// stays removed.
    pub fn add(&mut self, element: E) -> TwoPhaseSet<E> {
        let delta = TwoPhaseSet { added: BTreeSet::from([element]), ..Self::default() };
        self.join(&delta);
        delta
    }

    /// Removes the element permanently, even at replicas that have not added it yet.
    pub fn remove(&mut self, element: E) -> TwoPhaseSet<E> {
        let delta = TwoPhaseSet { removed: BTreeSet::from([element]), ..Self::default() };
        self.join(&delta);
        delta
    }

    /// Returns the elements that were added and never removed, in order.
    pub fn iter(&self) -> impl Iterator<Item = &E> {
        self.added.difference(&self.removed)
    }
}

impl<E: Clone + Ord> Lattice for TwoPhaseSet<E> {
    fn join(&mut self, other: &Self) {
        self.added.join(&other.added);
        self.removed.join(&other.removed);
    }
    /// Returns 0, because this set does not number the updates of a replica.
    fn latest_by(&self, _: ProcessId) -> u64 {
        0
    }
    crate::__deltas_by_fields!(added, removed);
}

/// A set in which an addition wins over a concurrent removal. Also called observed-remove set: a removal
/// undoes only the additions it saw.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound(deserialize = "E: Deserialize<'de>"))]
pub struct AddWinsSet<E: Ord>(#[serde(deserialize_with = "DotMap::deserialize_merging")] DotMap<E, DotSet>);
dot_store!(AddWinsSet<E> { 0 } where E: Clone + Ord);

impl<E: Clone + Ord> AddWinsSet<E> {
    /// Returns the delta that adds the element. It wins over a concurrent removal.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn add(&self, element: E, dot: Dot) -> Causal<Self> {
        // The element gets a new dot, which a concurrent removal cannot have seen.
        let replaces = self.0.dots_at(&element);
        Causal::delta(AddWinsSet(DotMap::of(element, DotSet::of(dot))), replaces)
    }

    /// Returns the delta that undoes the additions of the element that this replica has seen. Concurrent
    /// additions survive.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn remove(&self, element: &E) -> Causal<Self> {
        Causal::delta(Self::default(), self.0.dots_at(element))
    }

    /// Returns the delta that undoes all additions that this replica has seen. Concurrent additions survive.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn clear(&self) -> Causal<Self> {
        Causal::delta(Self::default(), self.dots())
    }

    /// Returns whether some addition of the element has not been undone.
    pub fn contains(&self, element: &E) -> bool {
        self.0.get(element).is_some()
    }

    /// Returns the elements in order.
    pub fn iter(&self) -> impl Iterator<Item = &E> {
        self.0.iter().map(|(element, _)| element)
    }

    /// Returns the number of elements.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns whether the set has no elements.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the dots of the updates that added the element. Concurrent additions give several.
    pub fn dots_of(&self, element: &E) -> Vec<Dot> {
        self.0.dots_at(element)
    }
}
