//! The state that survives a crash. A node that forgot a vote could cast another one, and would then be a
//! Byzantine node too.
use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use synod_protocol::{Data, Durable, NodeId};

use super::Name;

/// The votes and the deliveries of one node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "V: Data")]
pub struct Log<V> {
    /// A sender echoes its own values, so these include its own broadcasts.
    pub echoed: Values<V>,
    /// The value of this node's `Ready` message in each broadcast.
    pub ready: Values<V>,
    /// The final value of each broadcast that is over here. A sender's numbers may have gaps.
    pub delivered: Values<V>,
    /// All broadcasts of each sender up to this number are delivered.
    pub done: BTreeMap<NodeId, u64>,
}

/// One change of the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "V: Data")]
pub enum Record<V> {
    /// This node has cast its vote in the second round of a broadcast.
    Echoed(Name, V),
    /// This node has cast its vote in the third round of a broadcast.
    Ready(Name, V),
    /// This node has accepted a value as the final result of a broadcast.
    Delivered(Name, V),
}

impl<V: Data> Durable for Log<V> {
    type Record = Record<V>;

    fn apply(&mut self, record: &Record<V>) {
        match record {
            Record::Echoed(name, value) => self.echoed.insert(*name, value),
            Record::Ready(name, value) => self.ready.insert(*name, value),
            Record::Delivered(name, value) => {
                self.delivered.insert(*name, value);
                let done = self.done.entry(name.sender).or_default();
                while self.delivered.get(Name { number: *done + 1, ..*name }).is_some() {
                    *done += 1;
                }
            }
        }
    }
}

/// A derived `Default` would require `V: Default`.
impl<V> Default for Log<V> {
    fn default() -> Self {
        let none = || Values(BTreeMap::new());
        Log { echoed: none(), ready: none(), delivered: none(), done: BTreeMap::new() }
    }
}

/// At most one value for each broadcast.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "V: Data")]
pub struct Values<V>(BTreeMap<NodeId, BTreeMap<u64, V>>);

impl<V: Data> Values<V> {
    /// Returns the value of this broadcast, or `None` if none has been recorded.
    pub fn get(&self, name: Name) -> Option<&V> {
        self.0.get(&name.sender)?.get(&name.number)
    }

    /// Returns how many broadcasts have a value.
    pub fn count(&self) -> usize {
        self.0.values().map(BTreeMap::len).sum()
    }

    /// Returns the values of one sender whose numbers are above `after`, in ascending order.
    pub fn after(&self, sender: NodeId, after: u64) -> impl DoubleEndedIterator<Item = (Name, &V)> {
        let values =
            self.0.get(&sender).into_iter().flat_map(move |values| values.range(after.saturating_add(1)..));
        values.map(move |(number, value)| (Name { sender, number: *number }, value))
    }

    /// Returns all values, ordered by name.
    pub fn all(&self) -> impl DoubleEndedIterator<Item = (Name, &V)> {
        self.0.keys().flat_map(|sender| self.after(*sender, 0))
    }

    fn insert(&mut self, name: Name, value: &V) {
        self.0.entry(name.sender).or_default().insert(name.number, value.clone());
    }
}
