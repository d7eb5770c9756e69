//! The computations of the operators. Nothing here knows of barriers or crashes.
use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Role;

/// The two kinds of entries that the join pairs, such as views and clicks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Side {
    /// Pairs with every `Right` entry of the same key.
    Left,
    /// Pairs with every `Left` entry of the same key.
    Right,
}

/// An entry that a client appends to the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Entry {
    /// The join pairs it only with entries of the other side.
    pub side: Side,
    /// A mapper takes this modulo [`Config::keys`](super::Config::keys) to get the key.
    pub value: u32,
}

/// An entry on its way through the graph.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Item {
    /// The entry's position in the log, from 1. Only traces and checks use it; operators do not.
    pub offset: u64,
    /// The join pairs it only with entries of the other side.
    pub side: Side,
    /// The entry's value, which the mapper replaces with its key.
    pub key: u32,
    /// The number of pairs that the entry has made. The join sets it.
    pub pairs: u64,
}

/// A number for each key. A key whose number is 0 is left out.
pub type Counts = BTreeMap<u32, u64>;

/// The state of an operator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct State {
    /// How many items the operator has processed.
    pub items: u64,
    /// The join's entries of each side.
    pub left: Counts,
    /// How many `Right` entries of each key the join has processed.
    pub right: Counts,
    /// The sink's pairs.
    pub pairs: Counts,
}

impl Item {
    /// Returns the item as the source sends it: its key is still the entry's value, and it has no pairs.
    pub fn new(offset: u64, Entry { side, value }: Entry) -> Item {
        Item { offset, side, key: value, pairs: 0 }
    }
}

impl State {
    /// Processes an item as the operator with this role does, and returns it as the next operator gets it.
    pub fn process(&mut self, role: Role, keys: u32, item: Item) -> Item {
        self.items += 1;
        match role {
            Role::Source => item,
            Role::Mapper => Item { key: item.key.checked_rem(keys).unwrap_or(0), ..item },
            Role::Join => {
                let (own, other) = match item.side {
                    Side::Left => (&mut self.left, &self.right),
                    Side::Right => (&mut self.right, &self.left),
                };
                add(own, item.key, 1);
                Item { pairs: other.get(&item.key).copied().unwrap_or(0), ..item }
            }
            Role::Sink => {
                add(&mut self.pairs, item.key, item.pairs);
                item
            }
        }
    }

    /// Counts an entry directly, without operators: a key has as many pairs as its left entries times its
    /// right ones.
    pub(super) fn count(&mut self, keys: u32, entry: Entry) {
        let key = entry.value.checked_rem(keys).unwrap_or(0);
        self.items += 1;
        add(if entry.side == Side::Left { &mut self.left } else { &mut self.right }, key, 1);
        if let (Some(left), Some(right)) = (self.left.get(&key), self.right.get(&key)) {
            self.pairs.insert(key, left * right);
        }
    }
}

/// Computes the result of a sequential, fault-free run over these entries.
pub fn sequential(keys: u32, log: &[Entry]) -> State {
    let mut state = State::default();
    for entry in log {
        state.count(keys, *entry);
    }
    state
}

fn add(counts: &mut Counts, key: u32, more: u64) {
    if more > 0 {
        let count = counts.entry(key).or_default();
        *count = count.saturating_add(more);
    }
}
