//! A state machine with awkward types and commands. The tests of embedded nodes share it, because each
//! machine takes long to compile.
use std::hash::{BuildHasher, Hash, Hasher, RandomState};

use synod::{machine::Workload, prelude::*};

/// Remembers all commands, under keys that JSON cannot express.
#[data(Default)]
pub(crate) struct Journal(pub(crate) BTreeMap<(usize, bool), Entry>);

#[data]
#[serde(rename_all = "snake_case")]
pub(crate) enum Entry {
    Booking(Booking),
    Close(Reason),
    Wide(u128),
    Edit(Option<Option<u8>>),
    /// These have the JSON of Raft's own requests, and of a write to the built-in store.
    CancelMembersChange,
    ChangeMembers(u8),
    Put {
        key: u64,
        value: u64,
    },
    Read,
    ReadThatPanics,
    /// Each replica records another number.
    Random,
    Text(Unhashed),
    /// A state with a text also gets this entry, which stops an event loop that encodes it.
    Guard(#[serde(serialize_with = "write_off_the_event_loop")] ()),
    Clear,
}

fn write_off_the_event_loop<W: serde::Serializer>(_: &(), writer: W) -> Result<W::Ok, W::Error> {
    assert_ne!(std::thread::current().name(), Some("node"), "the event loop encodes the state");
    writer.serialize_unit()
}

#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) struct Unhashed(pub(crate) String);

impl Hash for Unhashed {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

#[data]
#[serde(untagged)]
pub(crate) enum Booking {
    Credit { credit: u64 },
    Debit { debit: u64 },
}

#[data]
#[serde(tag = "type", content = "data")]
pub(crate) enum Reason {
    Moved { to: u32 },
}

impl StateMachine for Journal {
    type Command = Entry;
    type Output = Journal;
    type Snapshot = Journal;

    fn apply(&mut self, entry: &Entry) -> Journal {
        let key = (self.0.len(), true);
        match entry {
            Entry::Read | Entry::ReadThatPanics => {}
            Entry::Clear => self.0.clear(),
            Entry::Random => _ = self.0.insert(key, Entry::Wide(RandomState::new().hash_one(0).into())),
            Entry::Text(_) => {
                self.0.insert(key, entry.clone());
                self.0.insert((0, false), Entry::Guard(()));
                return Journal::default();
            }
            _ => _ = self.0.insert(key, entry.clone()),
        }
        self.clone()
    }

    fn is_read_only(entry: &Entry) -> bool {
        matches!(entry, Entry::Read | Entry::ReadThatPanics)
    }

    fn query(&self, entry: &Entry) -> Journal {
        assert!(*entry == Entry::Read, "no such page");
        self.clone()
    }

    fn snapshot(&self) -> Journal {
        self.clone()
    }

    fn restore(snapshot: &Journal) -> Journal {
        snapshot.clone()
    }
}

impl Workload for Journal {
    const NAME: &'static str = "journal";

    fn draw(_: &mut Draws) -> Entry {
        Entry::Read
    }
}
