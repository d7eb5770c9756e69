//! A store for each key, with an index from dots to keys.
//!
//! A delta lists the removed dots, but not their keys. Without the index, a join would have to scan all keys.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};
use core::{
    fmt::{self, Debug},
    hash::{Hash, Hasher},
    mem,
};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};
use synod_vector_clock::Dot;

use crate::{__private::used_twice_in, CausalContext, DotStore};

/// A store for each key. Keys with an empty store are left out.
#[derive(Clone)]
pub struct DotMap<K: Ord, S> {
    /// The position of each key's store. The index holds this position, and so needs no copy of the key.
    positions: BTreeMap<K, u32>,
    /// `None` means that the store became empty. Its key stays, hidden, until [`compact`](DotMap::compact).
    stores: Vec<Option<S>>,
    /// How many stores are `None`.
    removed: usize,
    /// Each dot with the position of its store. A map is scanned instead, until it has two keys and more than
    /// [`MAX_UNINDEXED_DOTS`].
    index: BTreeSet<(Dot, u32)>,
}

/// Debug builds have an index from the second key on, so that small sets in tests have one.
const MAX_UNINDEXED_DOTS: usize = if cfg!(debug_assertions) { 1 } else { 16 };

impl<K: Ord, S> Default for DotMap<K, S> {
    fn default() -> Self {
        DotMap { positions: BTreeMap::new(), stores: Vec::new(), removed: 0, index: BTreeSet::new() }
    }
}

impl<K: Ord, S> DotMap<K, S> {
    fn entries(&self) -> impl Iterator<Item = (&K, &S)> {
        self.positions.iter().filter_map(|(key, index)| Some((key, self.stores[*index as usize].as_ref()?)))
    }

    pub(crate) fn len(&self) -> usize {
        self.stores.len() - self.removed
    }

    /// Adds a key that is not there yet.
    fn put(&mut self, key: K, store: S) -> u32 {
        let position = u32::try_from(self.stores.len()).expect("memory ends before four billion keys");
        self.stores.push(Some(store));
        self.positions.insert(key, position);
        position
    }

    /// Removes the keys whose stores became empty, and frees their positions. A scan runs only when the
    /// removals exceed a quarter of the entries that it visits, so the amortized cost is a few steps for each
    /// removal.
    fn compact(&mut self) {
        // Hidden keys at the front are dropped at once. In a map that is used as a queue, every lookup of the
        // first key would otherwise have to skip them all.
        while let Some(first) = self.positions.first_entry()
            && self.stores[*first.get() as usize].is_none()
        {
            first.remove();
        }

        let hidden = self.positions.len() - self.len();
        if self.removed * 4 > self.stores.len().max(self.index.len()) {
            self.renumber();
        } else if hidden * 4 > self.positions.len() {
            self.positions.retain(|_, position| self.stores[*position as usize].is_some());
        }
    }

    /// Closes the gaps between the stores. Renumbering rewrites the index, which may have far more dots than
    /// the map has keys.
    fn renumber(&mut self) {
        let mut old = mem::take(&mut self.stores);
        // Maps each old position to the new one.
        let mut moved = alloc::vec![0; old.len()];
        self.positions.retain(|_, position| {
            let store = old[*position as usize].take();
            let new = self.stores.len() as u32;
            moved[mem::replace(position, new) as usize] = new;
            let Some(store) = store else { return false };
            self.stores.push(Some(store));
            true
        });

        self.index = self.index.iter().map(|(dot, position)| (*dot, moved[*position as usize])).collect();
        self.removed = 0;
    }
}

impl<K: Ord, S: DotStore> DotMap<K, S> {
    /// Returns a map with this one entry, or an empty map if the store is empty.
    pub fn of(key: K, store: S) -> DotMap<K, S> {
        let mut map = DotMap::default();
        if !store.is_empty() {
            map.put(key, store);
        }
        map
    }

    /// Returns the store under a key, or `None` if the key has no dots.
    pub fn get(&self, key: &K) -> Option<&S> {
        self.stores[*self.positions.get(key)? as usize].as_ref()
    }

    /// Returns the keys in order, each with its store.
    pub fn iter(&self) -> impl Iterator<Item = (&K, &S)> {
        self.entries()
    }

    /// Returns the dots that are stored under this key.
    pub(crate) fn dots_at(&self, key: &K) -> Vec<Dot> {
        self.get(key).map(S::dots).unwrap_or_default()
    }

    /// Uses the index to find the local dots that the other side has seen, with their positions.
    fn known_to(&self, seen: &CausalContext, seen_by_other: &CausalContext) -> Vec<(Dot, u32)> {
        // Scan whichever is shorter: the index, or the other side's runs of consecutive dots. A delta has few
        // runs, but a whole state may have more runs than the index has dots.
        if seen_by_other.runs().size_hint().0 >= self.index.len() {
            return self.index.iter().filter(|(dot, _)| seen_by_other.contains(*dot)).copied().collect();
        }

        let mut known = Vec::new();
        for (process, counters) in seen_by_other.runs() {
            let [first, last] = [counters.start(), counters.end()].map(|at| Dot { process, counter: *at });
            // An update that is new here is not in the index, and need not be searched for.
            if first != last || seen.contains(first) {
                known.extend(self.index.range((first, 0)..=(last, u32::MAX)));
            }
        }
        known
    }
}

impl<K: Clone + Ord, S: DotStore> DotStore for DotMap<K, S> {
    fn dots(&self) -> Vec<Dot> {
        self.iter().flat_map(|(_, store)| store.dots()).collect()
    }

    fn join(&mut self, seen: &CausalContext, other: &Self, seen_by_other: &CausalContext) {
        // Without data and without a context, the other side neither adds nor removes. The delta of a struct
        // is like that in all fields but one. Such a join also builds the indexes of a loaded map.
        let changes_nothing = other.is_empty() && seen_by_other.runs().next().is_none();
        if changes_nothing && (!self.index.is_empty() || self.dot_count() <= MAX_UNINDEXED_DOTS) {
            return;
        }

        // Only these stores can change: those of the other side's keys, and those with dots that the other
        // side has seen.
        let known = self.known_to(seen, seen_by_other);
        let mut joined = self.join_keys_of(other, seen, seen_by_other);
        joined.sort_unstable();

        // The keys that the other side lacks are joined with an empty store, which drops the dots that the
        // other side has seen and removed. Without an index, every store must be visited.
        let mut rest: Vec<u32> = if self.index.is_empty() {
            (0..self.stores.len() as u32).collect()
        } else {
            known.iter().map(|(_, position)| *position).collect()
        };
        rest.retain(|position| joined.binary_search(position).is_err());
        rest.sort_unstable();
        rest.dedup();
        let nothing = S::default();
        for position in rest {
            self.join_at(position, seen, &nothing, seen_by_other);
        }

        // The index must forget the dots that the join has removed.
        for (dot, position) in known {
            if !self.stores[position as usize].as_ref().is_some_and(|store| store.has(dot)) {
                self.index.remove(&(dot, position));
            }
        }

        self.build_index();
        self.compact();
    }

    fn dot_count(&self) -> usize {
        self.stores.iter().flatten().map(S::dot_count).sum()
    }

    fn is_empty(&self) -> bool {
        self.len() == 0
    }

    fn has(&self, dot: Dot) -> bool {
        if self.index.is_empty() {
            return self.stores.iter().flatten().any(|store| store.has(dot));
        }
        self.index.range((dot, 0)..=(dot, u32::MAX)).next().is_some()
    }

    fn reads_as_new(&self) -> bool {
        self.iter().all(|(_, store)| store.reads_as_new())
    }

    fn used_twice(&self, other: &Self) -> Option<Dot> {
        let nothing = S::default();
        other.iter().find_map(|(key, theirs)| used_twice_in(self, self.get(key).unwrap_or(&nothing), theirs))
    }
}

impl<K: Clone + Ord, S: DotStore> DotMap<K, S> {
    /// Converts each store, and leaves out those that become empty.
    pub(crate) fn map_stores<T: DotStore>(mut self, mut conversion: impl FnMut(S) -> T) -> DotMap<K, T> {
        let mut map = DotMap::default();
        for (key, position) in self.positions {
            let converted = self.stores[position as usize].take().map(&mut conversion);
            if let Some(store) = converted.filter(|store| !store.is_empty()) {
                map.put(key, store);
            }
        }
        map.build_index();
        map
    }

    /// Joins each store of `other` into the store of the same key, and returns the positions of these.
    fn join_keys_of(
        &mut self,
        other: &Self,
        seen: &CausalContext,
        seen_by_other: &CausalContext,
    ) -> Vec<u32> {
        let mut joined = Vec::new();
        for (key, theirs) in other.iter() {
            let position = if let Some(&position) = self.positions.get(key) {
                self.join_at(position, seen, theirs, seen_by_other);
                position
            } else {
                // The key is absent here. It stays absent if this replica has seen and removed all its dots.
                let mut store = S::default();
                store.join(seen, theirs, seen_by_other);
                if store.is_empty() {
                    continue;
                }
                self.put(key.clone(), store)
            };

            self.add_to_index(position, theirs, seen);
            joined.push(position);
        }
        joined
    }

    /// Joins `theirs` into the store at `position`, and keeps the count of empty stores up to date.
    fn join_at(&mut self, position: u32, seen: &CausalContext, theirs: &S, seen_by_other: &CausalContext) {
        let store = &mut self.stores[position as usize];
        let was_there = store.is_some();
        store.get_or_insert_default().join(seen, theirs, seen_by_other);
        store.take_if(|store| store.is_empty());
        self.removed = self.removed + usize::from(was_there) - usize::from(store.is_some());
    }

    /// Adds the dots that the other side's store brought.
    fn add_to_index(&mut self, position: u32, theirs: &S, seen: &CausalContext) {
        if !self.index.is_empty() {
            let news = theirs.dots().into_iter().filter(|dot| !seen.contains(*dot));
            self.index.extend(news.map(|dot| (dot, position)));
        }
    }

    fn build_index(&mut self) {
        if self.index.is_empty() && self.len() > 1 && self.dot_count() > MAX_UNINDEXED_DOTS {
            let stores =
                (0..).zip(&self.stores).filter_map(|(position, store)| Some((position, store.as_ref()?)));
            let dots =
                |(position, store): (u32, &S)| store.dots().into_iter().map(move |dot| (dot, position));
            self.index = stores.flat_map(dots).collect();
        }
    }
}

impl<K: Ord, S: PartialEq> PartialEq for DotMap<K, S> {
    fn eq(&self, other: &Self) -> bool {
        self.len() == other.len() && self.entries().eq(other.entries())
    }
}

impl<K: Ord, S: Eq> Eq for DotMap<K, S> {}

impl<K: Ord + Hash, S: Hash> Hash for DotMap<K, S> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.len().hash(state);
        for entry in self.entries() {
            entry.hash(state);
        }
    }
}

impl<K: Ord + Debug, S: Debug> Debug for DotMap<K, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.entries()).finish()
    }
}

/// Serializes a list of pairs, because formats like JSON allow only strings as keys.
impl<K: Ord + Serialize, S: Serialize> Serialize for DotMap<K, S> {
    fn serialize<Z: Serializer>(&self, serializer: Z) -> Result<Z::Ok, Z::Error> {
        // Some formats write the number of entries first, so collect them.
        self.entries().collect::<Vec<_>>().serialize(serializer)
    }
}

impl<'de, K: Ord + Deserialize<'de>, S: Deserialize<'de>> Deserialize<'de> for DotMap<K, S> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let entries = Vec::<(K, S)>::deserialize(deserializer)?;
        let written = entries.len();
        let map = DotMap::from_iter(entries);
        // Without the bound `S: DotStore`, two stores cannot be merged, and dropping one would remove its
        // data at all replicas.
        if map.len() < written {
            return Err(D::Error::custom(
                "two keys of a map read back as equal: use a format that tells them apart",
            ));
        }
        Ok(map)
    }
}

impl<K: Ord, S: DotStore> DotMap<K, S> {
    /// Collects entries, and merges the stores of equal keys. Different keys can read back as equal, as
    /// `None` and `Some(None)` do in JSON.
    pub(crate) fn merging(entries: impl IntoIterator<Item = (K, S)>) -> Self {
        let mut map = Self::default();
        let nothing = CausalContext::default();
        for (key, store) in entries {
            match map.positions.get(&key).and_then(|position| map.stores[*position as usize].as_mut()) {
                // With empty contexts no dot counts as removed, so this join is the union.
                Some(first) => first.join(&nothing, &store, &nothing),
                None => {
                    map.put(key, store);
                }
            }
        }
        map
    }

    pub(crate) fn deserialize_merging<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error>
    where
        K: Deserialize<'de>,
        S: Deserialize<'de>,
    {
        Vec::deserialize(deserializer).map(DotMap::merging)
    }
}

impl<K: Ord, S> FromIterator<(K, S)> for DotMap<K, S> {
    fn from_iter<T: IntoIterator<Item = (K, S)>>(stores: T) -> Self {
        let mut map = DotMap::default();
        // `BTreeMap` removes duplicate keys.
        for (key, store) in BTreeMap::from_iter(stores) {
            map.put(key, store);
        }
        map
    }
}
