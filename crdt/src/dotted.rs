//! Values by their dots, in the order of the dots.
//!
//! There is nearly always one entry: only concurrent writes leave more. A single entry is therefore stored inline, with no allocation. A
//! set of a million elements has a million of these lists.
//!
//! A dot identifies an update by its replica and a counter. In a join, `seen` and `seen_by_other` are the sets of dots that each side has
//! seen. An entry survives if both sides have it, or if the side without it has never seen its dot.
use alloc::vec::Vec;
use core::{
    hash::{Hash, Hasher},
    mem, slice,
};

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use synod_vector_clock::Dot;

use crate::{CausalContext, dots::is_news};

#[derive(Clone, Debug)]
pub(crate) enum Dotted<V> {
    One((Dot, V)),
    /// Entries sorted by dot. There may also be one or none.
    Several(Vec<(Dot, V)>),
}

impl<V> Default for Dotted<V> {
    fn default() -> Self {
        Dotted::Several(Vec::new())
    }
}

impl<V> Dotted<V> {
    pub(crate) fn entries(&self) -> &[(Dot, V)] {
        match self {
            Dotted::One(entry) => slice::from_ref(entry),
            Dotted::Several(entries) => entries,
        }
    }

    pub(crate) fn dots(&self) -> impl Iterator<Item = Dot> {
        self.entries().iter().map(|(dot, _)| *dot)
    }

    pub(crate) fn get(&self, dot: Dot) -> Option<&V> {
        let entries = self.entries();
        let index = entries.binary_search_by_key(&dot, |(dot, _)| *dot).ok()?;
        Some(&entries[index].1)
    }
}

impl<V: Clone> Dotted<V> {
    /// Joins as a [`DotStore`](crate::DotStore) does. The cost depends on what changes, even with thousands of concurrent writes.
    pub(crate) fn join(&mut self, seen: &CausalContext, other: &Self, seen_by_other: &CausalContext) {
        let mut news = other.entries().iter().filter(|(dot, _)| is_news(dot, seen)).peekable();
        if self.entries().is_empty() {
            *self = news.cloned().collect();
            return;
        }
        let mut gone = self.known_to(seen_by_other);
        gone.retain(|dot| other.get(*dot).is_none());
        if gone.is_empty() && news.peek().is_none() {
            return;
        }
        let mut entries = match mem::take(self) {
            Dotted::One(entry) => Vec::from([entry]),
            Dotted::Several(entries) => entries,
        };
        if !gone.is_empty() {
            entries.retain(|(dot, _)| gone.binary_search(dot).is_err());
        }
        for (dot, value) in news {
            entries.insert(entries.partition_point(|(earlier, _)| earlier < dot), (*dot, value.clone()));
        }
        *self = match <[_; 1]>::try_from(entries) {
            Ok([entry]) => Dotted::One(entry),
            Err(entries) => Dotted::Several(entries),
        };
    }

    /// Returns the dots that the other side has seen.
    fn known_to(&self, seen_by_other: &CausalContext) -> Vec<Dot> {
        let entries = self.entries();
        // Scan whichever is shorter: the entries, or the other side's runs of consecutive dots.
        if entries.len() <= seen_by_other.runs().size_hint().0 {
            return self.dots().filter(|dot| seen_by_other.contains(*dot)).collect();
        }
        let runs = seen_by_other.runs().flat_map(|(process, counters)| {
            let [first, last] = [counters.start(), counters.end()].map(|at| Dot { process, counter: *at });
            let start = entries.partition_point(|(dot, _)| *dot < first);
            let end = entries.partition_point(|(dot, _)| *dot <= last);
            entries[start..end].iter().map(|(dot, _)| *dot)
        });
        let mut known: Vec<Dot> = runs.collect();
        known.sort_unstable();
        known
    }
}

impl<V> FromIterator<(Dot, V)> for Dotted<V> {
    fn from_iter<T: IntoIterator<Item = (Dot, V)>>(entries: T) -> Self {
        let mut entries = entries.into_iter();
        let (Some(first), second) = (entries.next(), entries.next()) else { return Dotted::default() };
        let Some(second) = second else { return Dotted::One(first) };
        let mut all: Vec<_> = [first, second].into_iter().chain(entries).collect();
        all.sort_by_key(|(dot, _)| *dot);
        all.dedup_by_key(|(dot, _)| *dot);
        Dotted::Several(all)
    }
}

/// Compares two values, and treats `f64::NAN` as equal to itself. Otherwise a state with such a value would differ from its own copy.
pub(crate) fn is_same<V: PartialEq>(one: &V, other: &V) -> bool {
    one == other || !is_itself(one) && !is_itself(other)
}

/// Returns false for values such as NaN.
pub(crate) fn is_itself<V: PartialEq>(value: &V) -> bool {
    value.eq(value)
}

impl<V: PartialEq> PartialEq for Dotted<V> {
    fn eq(&self, other: &Self) -> bool {
        self.entries().len() == other.entries().len()
            && self.entries().iter().zip(other.entries()).all(|(a, b)| a.0 == b.0 && is_same(&a.1, &b.1))
    }
}

impl<V: PartialEq> Eq for Dotted<V> {}

impl<V: Hash> Hash for Dotted<V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.entries().hash(state);
    }
}

impl<V: Serialize> Serialize for Dotted<V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.entries().serialize(serializer)
    }
}

impl<'de, V: Deserialize<'de>> Deserialize<'de> for Dotted<V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Vec::deserialize(deserializer)?.into_iter().collect())
    }
}

/// Makes a newtype around [`Dotted`], or around another such type, equal to another one if their values are the same.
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
