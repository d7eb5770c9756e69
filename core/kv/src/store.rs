//! The store: a map from keys to values, an index of the keys' names, and the limits of both.
//!
//! A name is a label on the entry of its key. A command by name and a command by number thus see the same
//! value, and a key from a log that had no names gets its name with the next write by name.
use alloc::{string::ToString, sync::Arc};

use synod_protocol::StateMachine;

use crate::{Command, Key, Name, Op, Output, Refusal, Value, name::FIRST_HASH, paged::Paged};

mod list;
mod snapshot;
pub use snapshot::Snapshot;

/// A map from keys to values. A clone shares its memory with the original until one of them changes.
///
/// # Limits
/// The limits apply to every [`Command::Named`], and the other writes while the store holds a name. A log
/// from before there were names has neither, so its writes are replayed as they were acknowledged, however
/// large the store gets. A store above its limit takes the writes that do not grow it.
#[derive(Clone, Default)]
pub struct Store {
    map: Paged<Key, Entry>,
    /// The stored names in sorted order, for listings.
    names: Paged<Arc<str>, ()>,
    /// How many keys are hashes, with or without a name.
    hashes: usize,
    bytes: u64,
}

#[derive(Clone, PartialEq, Eq)]
struct Entry {
    value: StoredValue,
    /// A key below [`FIRST_HASH`] has none here: its digits are its name.
    name: Option<Arc<str>>,
}

/// Copies of a page share their texts. A number is cheaper to copy than to share.
#[derive(Clone, PartialEq, Eq)]
enum StoredValue {
    Number(Value),
    Text(Arc<Value>),
}

impl StoredValue {
    fn new(value: Value) -> StoredValue {
        match value {
            Value::Number(_) => StoredValue::Number(value),
            Value::Text(_) => StoredValue::Text(Arc::new(value)),
        }
    }

    fn get(&self) -> &Value {
        match self {
            StoredValue::Number(value) => value,
            StoredValue::Text(value) => value,
        }
    }

    fn append(&mut self, more: &str) {
        let value = match self {
            StoredValue::Number(value) => value,
            StoredValue::Text(value) => Arc::make_mut(value),
        };
        match value {
            Value::Text(text) => text.push_str(more),
            Value::Number(number) => *self = StoredValue::new(Value::Text(number.to_string() + more)),
        }
    }
}

impl Entry {
    fn bytes(&self) -> u64 {
        bytes(self.name.as_ref(), length(self.value.get()))
    }
}

fn bytes(name: Option<&Arc<str>>, value_length: usize) -> u64 {
    Store::BYTES_PER_KEY + (name.map_or(0, |name| name.len()) + value_length) as u64
}

/// Returns the length of a value as text.
fn length(value: &Value) -> usize {
    match value {
        Value::Number(number) => {
            number.unsigned_abs().checked_ilog10().unwrap_or(0) as usize + 1 + usize::from(*number < 0)
        }
        Value::Text(text) => text.len(),
    }
}

#[derive(Clone, Copy)]
enum Write<'a> {
    Put(&'a Value),
    Delete,
    Append(&'a str),
    /// The expected value, which is `None` for an absent key, and the new value.
    Cas(Option<&'a Value>, &'a Value),
}

impl Store {
    /// No write takes [`bytes`](Store::bytes) past this. All replicas must agree on it, so it is not a
    /// setting.
    pub const MAX_BYTES: u64 = 2 << 30;
    /// No append takes a value past this length. gRPC's clients refuse an answer of more than 4 MiB.
    pub const MAX_VALUE_BYTES: u64 = 4_000_000;
    /// Each key counts this many bytes in addition to its name and value, which is about its overhead in
    /// memory.
    pub const BYTES_PER_KEY: u64 = 160;

    /// Reads this replica's value, which may be stale in a cluster. [`Name::key`] gives the key of a name.
    pub fn get(&self, key: Key) -> Option<&Value> {
        self.map.get(&key).map(|entry| entry.value.get())
    }

    /// Counts the keys that hold a value, with or without a name.
    pub fn len(&self) -> usize {
        self.map.len()
    }

    /// Says whether no key holds a value. A deleted key leaves nothing behind.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the lengths of all names and values, and [`BYTES_PER_KEY`](Store::BYTES_PER_KEY) for each key.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Applies a write, or refuses it and changes nothing. `name` is `None` if the command gave the key's
    /// number.
    fn write(&mut self, key: Key, name: Option<&Name>, write: Write<'_>) -> Output {
        // A log without names is exempt from the limits, as the documentation of `Store` explains.
        let is_limited = name.is_some() || self.names.len() > 0;
        let old = self.map.get(&key);
        if old.zip(name).is_some_and(|(old, name)| collides(old, name)) {
            return Output::Refused(Refusal::NameCollides);
        }

        let old_value = old.map(|old| old.value.get());
        let (new_length, output) = match write {
            Write::Delete => return self.delete(key),
            Write::Cas(from, _) if from != old_value => return Output::Set(false),
            Write::Cas(_, value) => (length(value), Output::Set(true)),
            Write::Put(value) => (length(value), Output::Done),
            Write::Append(text) => (old_value.map_or(0, length) + text.len(), Output::Done),
        };

        let old_name = old.and_then(|old| old.name.as_ref());
        let is_unnamed_hash = key >= FIRST_HASH && old_name.is_none();
        let new_name = if is_unnamed_hash { name.map(|name| &name.text) } else { None };
        let total = self.bytes - old.map_or(0, Entry::bytes) + bytes(old_name.or(new_name), new_length);
        let is_longer = old_value.is_none_or(|old| new_length > length(old));
        if is_limited && is_longer {
            if matches!(write, Write::Append(_)) && new_length as u64 > Store::MAX_VALUE_BYTES {
                return Output::Refused(Refusal::ValueTooLong { limit: Store::MAX_VALUE_BYTES });
            }
            if total > Store::MAX_BYTES {
                return Output::Refused(Refusal::StoreFull { limit: Store::MAX_BYTES });
            }
        }

        // A full store still takes a shorter value for an old key, but has no room for the key's name.
        let has_room_for_name = total <= Store::MAX_BYTES.max(self.bytes);
        let new_name = if has_room_for_name { new_name.cloned() } else { None };
        let Some(entry) = self.map.get_mut(&key) else {
            let value = match write {
                Write::Put(value) | Write::Cas(_, value) => value.clone(),
                Write::Append(text) => Value::Text(text.into()),
                Write::Delete => unreachable!("a delete has returned"),
            };
            self.add(key, Entry { value: StoredValue::new(value), name: new_name });
            return output;
        };

        self.bytes -= entry.bytes();
        match write {
            Write::Put(value) | Write::Cas(_, value) => entry.value = StoredValue::new(value.clone()),
            Write::Append(text) => entry.value.append(text),
            Write::Delete => unreachable!("a delete has returned"),
        }
        if let Some(name) = new_name {
            self.names.insert(name.clone(), ());
            entry.name = Some(name);
        }
        self.bytes += entry.bytes();
        output
    }

    /// Adds an entry for a key that has none.
    fn add(&mut self, key: Key, entry: Entry) {
        self.bytes += entry.bytes();
        self.hashes += usize::from(key >= FIRST_HASH);
        if let Some(name) = &entry.name {
            self.names.insert(name.clone(), ());
        }
        self.map.insert(key, entry);
    }

    fn delete(&mut self, key: Key) -> Output {
        if let Some(entry) = self.map.remove(&key) {
            self.bytes -= entry.bytes();
            self.hashes -= usize::from(key >= FIRST_HASH);
            if let Some(name) = &entry.name {
                self.names.remove(name);
            }
        }
        Output::Done
    }
}

fn collides(entry: &Entry, name: &Name) -> bool {
    entry.name.as_ref().is_some_and(|known| *known != name.text)
}

impl StateMachine for Store {
    type Command = Command;
    type Output = Output;
    type Snapshot = Snapshot;

    fn apply(&mut self, command: &Command) -> Output {
        let (name, write) = match command {
            Command::Get { .. } | Command::List { .. } => return self.query(command),
            Command::Put { value, .. } => (None, Write::Put(value)),
            Command::Load { value, .. } => (None, Write::Put(value)),
            Command::Delete { .. } => (None, Write::Delete),
            Command::Append { text, .. } => (None, Write::Append(text)),
            Command::Cas { from, to, .. } => (None, Write::Cas(Some(from), to)),
            Command::Named { name, op } => match &**op {
                Op::Get => return self.query(command),
                Op::Put(value) => (Some(name), Write::Put(value)),
                Op::Delete => (Some(name), Write::Delete),
                Op::Append(text) => (Some(name), Write::Append(text)),
                Op::Cas { from, to } => (Some(name), Write::Cas(from.as_ref(), to)),
            },
        };
        self.write(command.key(), name, write)
    }

    fn is_read_only(command: &Command) -> bool {
        match command {
            Command::Named { op, .. } => matches!(**op, Op::Get),
            _ => matches!(command, Command::Get { .. } | Command::List { .. }),
        }
    }

    /// Keys are independent of each other, as long as the store is not full. A listing counts the keys
    /// without a name, so any update can change it, whatever its prefix.
    fn interferes(update: &Command, with: &Command) -> bool {
        matches!(with, Command::List { .. }) || update.key() == with.key()
    }

    fn query(&self, command: &Command) -> Output {
        let entry = match command {
            Command::List { prefix, after, limit } => {
                return Output::Page(self.list(prefix, after.as_deref(), *limit).into());
            }
            Command::Named { name, .. } => self.map.get(&name.key()).filter(|entry| !collides(entry, name)),
            _ => self.map.get(&command.key()),
        };
        Output::Value(entry.map(|entry| entry.value.get().clone()))
    }

    fn query_size(&self, command: &Command) -> Option<usize> {
        let is_listing = matches!(command, Command::List { .. });
        (!is_listing).then(|| self.get(command.key()).map_or(0, length))
    }

    fn snapshot(&self) -> Snapshot {
        self.pairs()
    }

    fn restore(snapshot: &Snapshot) -> Store {
        Store::from_pairs(snapshot)
    }

    fn write_snapshot<W: serde::Serializer>(&self, writer: W) -> Result<W::Ok, W::Error> {
        writer.serialize_newtype_struct("Snapshot", &snapshot::Pairs(self))
    }

    fn size(&self) -> Option<usize> {
        Some(usize::try_from(self.bytes).unwrap_or(usize::MAX))
    }

    /// Returns a snapshot in pieces: one `Load` for each key after that of `previous`.
    fn commands_after(&self, previous: Option<&Command>) -> impl Iterator<Item = Command> {
        let previous = previous.map(Command::key);
        self.map.skipping(move |key| Some(*key) <= previous).map(|(key, entry)| {
            let value = match &entry.value {
                StoredValue::Number(number) => Arc::new(number.clone()),
                StoredValue::Text(text) => text.clone(),
            };
            Command::Load { key: *key, value, name: entry.name.clone() }
        })
    }

    /// Applies one piece of a snapshot. No limit applies, because a store from before the limits may be above
    /// them.
    fn rebuild(&mut self, command: &Command) {
        let Command::Load { key, value, name } = command else { return };
        let value = match **value {
            Value::Number(number) => StoredValue::Number(Value::Number(number)),
            Value::Text(_) => StoredValue::Text(value.clone()),
        };
        self.delete(*key);
        self.add(*key, Entry { value, name: name.clone().filter(|_| *key >= FIRST_HASH) });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FULL: Output = Output::Refused(Refusal::StoreFull { limit: Store::MAX_BYTES });

    fn put(name: &str, value: &str) -> Command {
        Command::named(name, Op::Put(Value::Text(value.into())))
    }

    fn put_by_number(name: &str, value: &str) -> Command {
        Command::Put { key: Name::from(name).key(), value: Value::Text(value.into()) }
    }

    #[test]
    fn a_full_store_refuses_only_to_grow() {
        let mut store = Store { bytes: Store::MAX_BYTES - Store::BYTES_PER_KEY - 4, ..Store::default() };
        assert_eq!(store.apply(&put("a", "1234")), FULL);
        assert_eq!(store.apply(&put("a", "123")), Output::Done);
        let full = store.clone();
        let cas = Op::Cas { from: None, to: Value::Number(1) };
        let append = Command::named("a", Op::Append("4".into()));
        for grows in
            [put("a", "1234"), put("7", ""), put_by_number("7", ""), append, Command::named("b", cas)]
        {
            assert_eq!(store.apply(&grows), FULL, "{grows}");
            assert_eq!((&store, store.bytes), (&full, Store::MAX_BYTES));
        }
        for fits in [put("a", "abc"), put("a", ""), Command::named("a", Op::Delete), put("b", "123")] {
            assert_eq!(store.apply(&fits), Output::Done, "{fits}");
        }
    }

    #[test]
    fn a_log_without_names_is_replayed_past_the_limits() {
        let mut store = Store { bytes: Store::MAX_BYTES, ..Store::default() };
        let long = Command::Append { key: 1, text: "x".repeat(Store::MAX_VALUE_BYTES as usize + 1) };
        assert_eq!(store.apply(&long), Output::Done);
        assert_eq!(store.apply(&put_by_number("old", "1234")), Output::Done);
        assert_eq!(store.apply(&put("new", "")), FULL);
        let before = store.bytes;
        assert_eq!(store.apply(&put("old", "abcd")), Output::Done);
        assert_eq!((store.bytes, store.names.len()), (before, 0));
        assert_eq!(store.apply(&put("old", "a")), Output::Done);
        assert_eq!((store.bytes, store.names.len()), (before, 1));
    }

    #[test]
    fn two_names_never_share_a_value() {
        let mut store = Store::default();
        let other = Entry { value: StoredValue::new(Value::Number(1)), name: Some("other".into()) };
        store.add(Name::from("a").key(), other);
        assert_eq!(store.apply(&Command::named("a", Op::Get)), Output::Value(None));
        for write in [put("a", "x"), Command::named("a", Op::Delete)] {
            assert_eq!(store.apply(&write), Output::Refused(Refusal::NameCollides));
        }
    }
}
