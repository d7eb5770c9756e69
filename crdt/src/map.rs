//! The observed-remove map. Its values can be of any type with dots, including maps.
use serde::{Deserialize, Serialize};

use crate::{Causal, DotMap, DotStore, dot_store};

/// A map in which a removal deletes only what the remover has seen. Concurrent changes to the value survive,
/// and so does the key.
///
/// It shows only keys whose value differs from the default. So a list disappears with its last element, and
/// so do a flag that is reset and a counter at 0.
///
/// ```
/// use synod_crdt::{AddWinsSet, Causal, Lattice, ObservedRemoveMap, ProcessId};
///
/// let (anna, ben) = (ProcessId(1), ProcessId(2));
/// let mut at_anna: Causal<ObservedRemoveMap<&str, AddWinsSet<&str>>> = Causal::default();
/// at_anna.update(anna, |lists, dot| lists.update("food", |list| list.add("milk", dot)))?;
/// let mut at_ben = at_anna.clone();
///
/// let added = at_anna.update(anna, |lists, dot| lists.update("food", |list| list.add("bread", dot)))?;
/// at_ben.update(ben, |lists, _| lists.remove(&"food"))?;
/// at_ben.join(&added);
/// let food = at_ben.read().get(&"food").expect("the bread is in it");
/// assert!(food.iter().eq([&"bread"]));
/// # Ok::<(), synod_crdt::CrdtError>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound(
    serialize = "K: Serialize, V::Store: Serialize",
    deserialize = "K: Deserialize<'de>, V::Store: Deserialize<'de>"
))]
pub struct ObservedRemoveMap<K: Ord, V: MapValue>(
    #[serde(deserialize_with = "DotMap::deserialize_merging")] DotMap<K, V::Store>,
);
dot_store!(ObservedRemoveMap<K, V> { 0 } where K: Clone + Ord, V: MapValue);

/// A type that can be the value of a map: any type with dots, a [struct of them](crate::dot_store),
/// [`LastWriterWins`](crate::LastWriterWins), [`PnCounter`](crate::PnCounter) and [`Fugue`](crate::Fugue).
pub trait MapValue: Clone + Eq {
    /// The form in which a map stores the value. A type with dots is its own store.
    type Store: DotStore;
}

impl<V: DotStore> MapValue for V {
    type Store = V;
}

impl<K: Clone + Ord, V: MapValue> ObservedRemoveMap<K, V> {
    /// Changes the value of the key. A key that is not there has an empty value.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn update(&self, key: K, change: impl FnOnce(&V::Store) -> Causal<V::Store>) -> Causal<Self> {
        // This bypasses `get`, which hides a value that reads as empty. Such a value may still hold dots,
        // such as the tombstones of a remove-wins set, which the change must replace.
        let delta = match self.0.get(&key) {
            Some(value) => change(value),
            None => change(&V::Store::default()),
        };
        delta.within(|value| ObservedRemoveMap(DotMap::of(key, value)))
    }

    /// Returns the delta that removes what this replica has seen under the key. Concurrent updates of the key
    /// survive.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn remove(&self, key: &K) -> Causal<Self> {
        Causal::delta(Self::default(), self.0.dots_at(key))
    }

    /// Returns the delta that removes all that this replica has seen. Concurrent updates survive.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn clear(&self) -> Causal<Self> {
        Causal::delta(Self::default(), self.dots())
    }

    /// Converts each value, including those that read as empty. Call it inside [`Causal::convert`].
    #[must_use = "this returns the converted map"]
    pub fn map_values<W: MapValue>(
        self,
        conversion: impl FnMut(V::Store) -> W::Store,
    ) -> ObservedRemoveMap<K, W> {
        ObservedRemoveMap(self.0.map_stores(conversion))
    }

    /// Returns the value under a key, or `None` if it is absent or reads like a new, empty value.
    pub fn get(&self, key: &K) -> Option<&V::Store> {
        self.0.get(key).filter(|value| !value.reads_as_new())
    }

    /// Returns the entries that [`get`](Self::get) finds, in the order of their keys.
    pub fn iter(&self) -> impl Iterator<Item = (&K, &V::Store)> {
        self.0.iter().filter(|(_, value)| !value.reads_as_new())
    }
}
