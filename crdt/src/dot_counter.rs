//! The counter that can be the value of a map.
//!
//! A running total for each replica would not do: a concurrent increment would bring back the whole total
//! that a removal has reset. So each increment has a dot of its own.
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use synod_vector_clock::Dot;

use crate::{Causal, CausalContext, DotFun, DotStore, MapValue, PnCounter};

/// The form that [`PnCounter`] takes as the value of a map, or as a field of a [struct with
/// dots](crate::dot_store).
///
/// A removal of its key undoes the increments that the remover has seen. Concurrent ones survive, and are
/// then the whole value. Each increment stays in the state until it is undone, so this type suits votes, but
/// not page views.
///
/// ```
/// use synod_crdt::{Causal, Lattice, ObservedRemoveMap, PnCounter, ProcessId};
///
/// let (anna, ben) = (ProcessId(1), ProcessId(2));
/// let mut at_anna: Causal<ObservedRemoveMap<&str, PnCounter>> = Causal::default();
/// at_anna.update(anna, |votes, dot| votes.update("pizza", |count| count.add(5, dot)))?;
/// let mut at_ben = at_anna.clone();
///
/// let vote = at_anna.update(anna, |votes, dot| votes.update("pizza", |count| count.add(1, dot)))?;
/// at_ben.update(ben, |votes, _| votes.remove(&"pizza"))?;
/// at_ben.receive(ben, &vote)?;
/// assert_eq!(at_ben.read().get(&"pizza").map(|count| count.value()), Some(1));
/// # Ok::<(), synod_crdt::CrdtError>(())
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct DotCounter(#[serde(with = "synod_vector_clock::json_safe")] DotFun<i64>);

impl MapValue for PnCounter {
    type Store = DotCounter;
}

impl DotCounter {
    /// Returns the delta that adds this amount, which may be negative.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn add(&self, by: i64, dot: Dot) -> Causal<Self> {
        Causal::delta(DotCounter(DotFun::of(dot, by)), [])
    }

    /// Returns the delta that undoes the increments that this replica has seen. Concurrent ones survive.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn clear(&self) -> Causal<Self> {
        Causal::delta(Self::default(), self.dots())
    }

    /// Returns the sum of the increments that have not been undone. It visits each of them.
    pub fn value(&self) -> i128 {
        self.0.values().map(|by| i128::from(*by)).sum()
    }
}

impl DotStore for DotCounter {
    fn dots(&self) -> Vec<Dot> {
        self.0.dots()
    }
    fn join(&mut self, seen: &CausalContext, other: &Self, seen_by_other: &CausalContext) {
        self.0.join(seen, &other.0, seen_by_other);
    }
    fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
    fn has(&self, dot: Dot) -> bool {
        self.0.has(dot)
    }
    fn reads_as_new(&self) -> bool {
        self.value() == 0
    }
    fn used_twice(&self, other: &Self) -> Option<Dot> {
        self.0.used_twice(&other.0)
    }
}
