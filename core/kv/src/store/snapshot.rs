//! How a store is copied, compared, written and read.
//!
//! None of this shows the pages, and a name appears only where there is one. A store without names thus
//! reads, prints and hashes as a plain map does, which old data folders and pinned runs rely on.
use alloc::{collections::BTreeMap, sync::Arc, vec::Vec};
use core::{
    fmt,
    hash::{Hash, Hasher},
};

use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::Error,
    ser::{SerializeMap, SerializeSeq, SerializeStruct},
};

use super::{Entry, Store, StoredValue};
use crate::{Key, Name, Value, name::FIRST_HASH};

/// The pairs of a store, by key. A key with a name comes twice: first with its name, and then with its value.
/// The texts are shared with the store, so that reading a large one does not hold them twice.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Snapshot(Arc<[(Key, StoredValue)]>);

impl Snapshot {
    /// Returns the pairs in their order.
    pub fn pairs(&self) -> impl Iterator<Item = (Key, &Value)> {
        self.0.iter().map(|(key, value)| (*key, value.get()))
    }
}

impl Hash for StoredValue {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.get().hash(state);
    }
}

impl fmt::Debug for StoredValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.get().fmt(f)
    }
}

impl Serialize for StoredValue {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.get().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for StoredValue {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<StoredValue, D::Error> {
        Value::deserialize(deserializer).map(StoredValue::new)
    }
}

impl Store {
    pub(super) fn pairs(&self) -> Snapshot {
        let pairs = self.map.iter().flat_map(|(key, entry)| {
            let name = entry.name.as_deref().map(|name| StoredValue::new(Value::Text(name.into())));
            name.into_iter().chain([entry.value.clone()]).map(|value| (*key, value))
        });
        Snapshot(pairs.collect())
    }

    pub(super) fn from_pairs(snapshot: &Snapshot) -> Store {
        let mut store = Store::default();
        for (key, value) in snapshot.0.iter() {
            // If the key is loaded already, its earlier pair was its name, and this pair is its value.
            let name = match store.get(*key) {
                Some(Value::Text(text)) => {
                    Some(Name::from(text.as_str())).filter(|name| is_name_of(name, *key))
                }
                _ => None,
            };
            store.load(*key, value.clone(), name);
        }
        store
    }

    fn load(&mut self, key: Key, value: StoredValue, name: Option<Name>) {
        self.delete(key);
        self.add(key, Entry { value, name: name.map(|name| name.text) });
    }
}

/// Returns whether `key` is the hash of this name. Keys below `FIRST_HASH` are plain numbers.
fn is_name_of(name: &Name, key: Key) -> bool {
    name.key() == key && key >= FIRST_HASH
}

impl PartialEq for Store {
    fn eq(&self, other: &Store) -> bool {
        self.len() == other.len() && self.map.iter().eq(other.map.iter())
    }
}

impl Eq for Store {}

impl Hash for Store {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_usize(self.len());
        self.map.iter().for_each(|(key, entry)| {
            (key, entry.value.get()).hash(state);
            if let Some(name) = &entry.name {
                name.hash(state);
            }
        });
    }
}

/// The content of a store's [`Snapshot`], without a copy.
pub(super) struct Pairs<'a>(pub(super) &'a Store);

impl Serialize for Pairs<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut list = serializer.serialize_seq(Some(self.0.len() + self.0.names.len()))?;
        self.0.map.iter().try_for_each(|(key, entry)| {
            entry.name.iter().try_for_each(|name| list.serialize_element(&(key, name)))?;
            list.serialize_element(&(key, entry.value.get()))
        })?;
        list.end()
    }
}

/// The values of a store, by key.
struct Values<'a>(&'a Store);

/// The names of a store, in their order.
struct Names<'a>(&'a Store);

impl fmt::Debug for Values<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut map = f.debug_map();
        for (key, entry) in self.0.map.iter() {
            map.entry(entry.name.as_ref().map_or(key as &dyn fmt::Debug, |name| name), entry.value.get());
        }
        map.finish()
    }
}

impl fmt::Debug for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Store").field("map", &Values(self)).finish()
    }
}

impl Serialize for Values<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(Some(self.0.len()))?;
        self.0.map.iter().try_for_each(|(key, entry)| map.serialize_entry(key, entry.value.get()))?;
        map.end()
    }
}

impl Serialize for Names<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut list = serializer.serialize_seq(Some(self.0.names.len()))?;
        self.0.names.iter().try_for_each(|(name, ())| list.serialize_element(name))?;
        list.end()
    }
}

impl Serialize for Store {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let has_names = self.names.len() > 0;
        let mut fields = serializer.serialize_struct("Store", 1 + usize::from(has_names))?;
        fields.serialize_field("map", &Values(self))?;
        if has_names {
            fields.serialize_field("names", &Names(self))?;
        }
        fields.end()
    }
}

impl<'de> Deserialize<'de> for Store {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Store, D::Error> {
        #[derive(Deserialize)]
        #[serde(rename = "Store")]
        struct Fields {
            map: BTreeMap<Key, StoredValue>,
            #[serde(default)]
            names: Vec<Name>,
        }
        let fields = Fields::deserialize(deserializer)?;
        let mut names: BTreeMap<_, _> = fields.names.into_iter().map(|name| (name.key(), name)).collect();
        let mut store = Store::default();
        for (key, value) in fields.map {
            store.load(key, value, (key >= FIRST_HASH).then(|| names.remove(&key)).flatten());
        }
        if names.is_empty() { Ok(store) } else { Err(D::Error::custom("a name in the store has no value")) }
    }
}
