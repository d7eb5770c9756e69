//! Dot stores: data in which every piece is tagged with the ID of the update that added it.
//!
//! Almeida, Shoker, Baquero, *Delta State Replicated Data Types*, 2018.
//!
//! A removed element needs no tombstone. A replica that has an update in its context, and not in its store,
//! knows that the effect of the update was removed; one that does not have it in its context has not heard of
//! it yet. The join keeps a dot if
//!
//! 1. both stores have it, or
//! 2. one store has it, and the other side has never heard of it.
//!
//! An update's ID is a *dot*: a replica's ID and a counter. A causal context is the set of dots that a
//! replica has seen.
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use synod_vector_clock::Dot;

use crate::{
    CausalContext,
    dotted::{Dotted, compares_its_values, is_same},
};

/// A collection of data in which each piece has a dot. Two stores are joined with the help of both sides'
/// contexts.
///
/// [`dot_store!`](crate::dot_store) implements this trait for a struct of stores. Other implementations need
/// only `dots` and `join`. The other methods scan all dots by default, and a map calls them for each update,
/// so a store that can grow large must override them.
#[diagnostic::on_unimplemented(
    note = "for a struct of dot stores, use `synod_crdt::dot_store!`; as a field, `LastWrite` replaces `LastWriterWins`",
    note = "as a field, `DotCounter` replaces `PnCounter`, and `DotSequence` replaces `Fugue`",
    note = "a tree has no dots: keep it beside the map, with `synod_crdt::lattice!`"
)]
pub trait DotStore: Clone + Default + Eq {
    /// Returns the dots of the updates whose data is in this store.
    fn dots(&self) -> Vec<Dot>;

    /// Joins `other` into this store. `seen` and `seen_by_other` are the contexts of the two sides before the
    /// join.
    fn join(&mut self, seen: &CausalContext, other: &Self, seen_by_other: &CausalContext);

    /// Returns the number of dots.
    fn dot_count(&self) -> usize {
        self.dots().len()
    }

    /// Returns whether the store holds no dot.
    fn is_empty(&self) -> bool {
        self.dots().is_empty()
    }

    /// Returns whether the store has data of this update.
    fn has(&self, dot: Dot) -> bool {
        self.dots().contains(&dot)
    }

    /// Returns whether the store reads the same as a new one. A map hides the keys of such values.
    fn reads_as_new(&self) -> bool {
        self.is_empty()
    }

    /// Looks for a dot that has different data here and in `other`. Such a dot means that two replicas used
    /// the same ID.
    fn used_twice(&self, _other: &Self) -> Option<Dot> {
        None
    }
}

/// Returns whether a dot that only one side has survives the join. It does if the other side has never seen
/// it.
pub(crate) fn is_news(dot: &Dot, seen_by_the_side_without: &CausalContext) -> bool {
    !seen_by_the_side_without.contains(*dot)
}

/// A store of dots without data.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(from = "Vec<Dot>", into = "Vec<Dot>")]
pub struct DotSet(Dotted<()>);

impl DotSet {
    /// Returns the set that holds only this dot.
    pub fn of(dot: Dot) -> DotSet {
        DotSet(Dotted::One((dot, ())))
    }
}

impl From<Vec<Dot>> for DotSet {
    fn from(dots: Vec<Dot>) -> Self {
        DotSet(dots.into_iter().map(|dot| (dot, ())).collect())
    }
}

impl From<DotSet> for Vec<Dot> {
    fn from(dots: DotSet) -> Self {
        dots.dots()
    }
}

impl DotStore for DotSet {
    fn dots(&self) -> Vec<Dot> {
        self.0.dots().collect()
    }
    fn join(&mut self, seen: &CausalContext, other: &Self, seen_by_other: &CausalContext) {
        self.0.join(seen, &other.0, seen_by_other);
    }
    fn is_empty(&self) -> bool {
        self.0.len() == 0
    }
    fn dot_count(&self) -> usize {
        self.0.len()
    }
    fn has(&self, dot: Dot) -> bool {
        self.0.get(dot).is_some()
    }
}

/// A value for each dot, which never changes.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent, bound(serialize = "V: Serialize", deserialize = "V: Deserialize<'de>"))]
pub struct DotFun<V>(Dotted<V>);
compares_its_values!(DotFun);

impl<V> Default for DotFun<V> {
    fn default() -> Self {
        DotFun(Dotted::default())
    }
}

impl<V> DotFun<V> {
    /// Returns the store that holds only this value, under this dot.
    pub fn of(dot: Dot, value: V) -> DotFun<V> {
        DotFun(Dotted::One((dot, value)))
    }

    pub(crate) fn of_all(entries: impl IntoIterator<Item = (Dot, V)>) -> DotFun<V> {
        DotFun(entries.into_iter().collect())
    }

    pub(crate) fn entries(&self) -> impl Iterator<Item = (&Dot, &V)> {
        self.0.entries()
    }

    /// Returns the values in the order of their dots.
    pub fn values(&self) -> impl Iterator<Item = &V> {
        self.0.entries().map(|(_, value)| value)
    }
}

impl<V: Clone + PartialEq> DotStore for DotFun<V> {
    fn dots(&self) -> Vec<Dot> {
        self.0.dots().collect()
    }
    fn join(&mut self, seen: &CausalContext, other: &Self, seen_by_other: &CausalContext) {
        self.0.join(seen, &other.0, seen_by_other);
    }
    fn is_empty(&self) -> bool {
        self.0.len() == 0
    }
    fn dot_count(&self) -> usize {
        self.0.len()
    }
    fn has(&self, dot: Dot) -> bool {
        self.0.get(dot).is_some()
    }
    fn used_twice(&self, other: &Self) -> Option<Dot> {
        let differs =
            |&(dot, theirs): &(&Dot, &V)| self.0.get(*dot).is_some_and(|ours| !is_same(ours, theirs));
        other.0.entries().find(differs).map(|(dot, _)| *dot)
    }
}
