//! Values by their dots, in the order of the dots.
//!
//! There is nearly always one entry: only concurrent or reordered writes leave more. A single entry is
//! therefore stored inline, with no allocation, because a set of a million elements has a million of these
//! collections.
use alloc::{collections::BTreeMap, vec::Vec};
use core::{
    hash::{Hash, Hasher},
    mem,
};

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use synod_vector_clock::Dot;

use crate::{CausalContext, dots::is_news};

#[derive(Clone, Debug)]
pub(crate) enum Dotted<V> {
    One((Dot, V)),
    /// The map holds any other number of entries, including none.
    Several(BTreeMap<Dot, V>),
}

impl<V> Default for Dotted<V> {
    fn default() -> Self {
        Dotted::Several(BTreeMap::new())
    }
}

impl<V> Dotted<V> {
    pub(crate) fn len(&self) -> usize {
        match self {
            Dotted::One(_) => 1,
            Dotted::Several(entries) => entries.len(),
        }
    }

    pub(crate) fn entries(&self) -> impl Iterator<Item = (&Dot, &V)> {
        let (one, several) = match self {
            Dotted::One((dot, value)) => (Some((dot, value)), Default::default()),
            Dotted::Several(entries) => (None, entries.iter()),
        };
        one.into_iter().chain(several)
    }

    pub(crate) fn dots(&self) -> impl Iterator<Item = Dot> {
        self.entries().map(|(dot, _)| *dot)
    }

    pub(crate) fn get(&self, dot: Dot) -> Option<&V> {
        match self {
            Dotted::One((only, value)) => (*only == dot).then_some(value),
            Dotted::Several(entries) => entries.get(&dot),
        }
    }

    /// Adds an entry, unless its dot has one.
    fn insert(&mut self, dot: Dot, value: V) {
        if self.get(dot).is_some() {
            return;
        }

        let mut entries = BTreeMap::new();
        match mem::take(self) {
            Dotted::One(entry) => entries.extend([entry]),
            Dotted::Several(several) => entries = several,
        }
        if entries.is_empty() {
            *self = Dotted::One((dot, value));
        } else {
            entries.insert(dot, value);
            *self = Dotted::Several(entries);
        }
    }

    fn remove(&mut self, dot: Dot) {
        if self.get(dot).is_none() {
            return;
        }

        // `take` leaves the store empty, which is already the result if the dot was its only entry.
        let Dotted::Several(mut entries) = mem::take(self) else { return };
        entries.remove(&dot);
        *self = if entries.len() > 1 { Dotted::Several(entries) } else { entries.into_iter().collect() };
    }
}

impl<V: Clone> Dotted<V> {
    /// Joins as a [`DotStore`](crate::DotStore) does. The cost depends on what changes, even with thousands
    /// of concurrent writes.
    pub(crate) fn join(&mut self, seen: &CausalContext, other: &Self, seen_by_other: &CausalContext) {
        // The other side has removed each dot that it has seen but does not store.
        for dot in self.known_to(seen_by_other) {
            if other.get(dot).is_none() {
                self.remove(dot);
            }
        }
        // Only unseen dots are added. A dot that this side has seen is either here already, or was removed.
        for (dot, value) in other.entries().filter(|(dot, _)| is_news(dot, seen)) {
            self.insert(*dot, value.clone());
        }
    }

    /// Returns the dots that the other side has seen.
    fn known_to(&self, seen_by_other: &CausalContext) -> Vec<Dot> {
        // Scan whichever is shorter: the entries, or the other side's runs of consecutive dots.
        match self {
            Dotted::Several(entries) if entries.len() > seen_by_other.runs().size_hint().0 => {
                let known = seen_by_other.runs().flat_map(|(process, counters)| {
                    let [first, last] =
                        [counters.start(), counters.end()].map(|at| Dot { process, counter: *at });
                    entries.range(first..=last).map(|(dot, _)| *dot)
                });
                known.collect()
            }
            _ => self.dots().filter(|dot| seen_by_other.contains(*dot)).collect(),
        }
    }
}

impl<V> FromIterator<(Dot, V)> for Dotted<V> {
    fn from_iter<T: IntoIterator<Item = (Dot, V)>>(entries: T) -> Self {
        let mut all = Dotted::default();
        for (dot, value) in entries {
            all.insert(dot, value);
        }
        all
    }
}

/// Compares two values, and treats `f64::NAN` as equal to itself. Otherwise a state with such a value would
/// differ from its own copy.
pub(crate) fn is_same<V: PartialEq>(one: &V, other: &V) -> bool {
    one == other || !is_itself(one) && !is_itself(other)
}

/// Returns false for values such as NaN.
pub(crate) fn is_itself<V: PartialEq>(value: &V) -> bool {
    value.eq(value)
}

impl<V: PartialEq> PartialEq for Dotted<V> {
    fn eq(&self, other: &Self) -> bool {
        if self.len() != other.len() {
            return false;
        }
        let mut pairs = self.entries().zip(other.entries());
        pairs.all(|((our_dot, ours), (their_dot, theirs))| our_dot == their_dot && is_same(ours, theirs))
    }
}

impl<V: PartialEq> Eq for Dotted<V> {}

impl<V: Hash> Hash for Dotted<V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.len().hash(state);
        for entry in self.entries() {
            entry.hash(state);
        }
    }
}

impl<V: Serialize> Serialize for Dotted<V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.entries())
    }
}

impl<'de, V: Deserialize<'de>> Deserialize<'de> for Dotted<V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Vec::deserialize(deserializer)?.into_iter().collect())
    }
}

/// Makes a newtype around [`Dotted`], or around another such type, equal to another one if their values are
/// the same.
macro_rules! compares_its_values {
    ($name:ident) => {
        impl<V: PartialEq> PartialEq for $name<V> {
            fn eq(&self, other: &Self) -> bool {
                self.0 == other.0
            }
        }
        impl<V: PartialEq> Eq for $name<V> {}
        impl<V: core::hash::Hash> core::hash::Hash for $name<V> {
            fn hash<H: core::hash::Hasher>(&self, state: &mut H) {
                self.0.hash(state);
            }
        }
    };
}
pub(crate) use compares_its_values;
