//! The newest changes, sorted in memory.
use std::{
    collections::{BTreeMap, btree_map},
    mem,
    ops::Bound,
};

use crate::{
    batch,
    cursor::{Cursor, Entry, Lookup},
    error::Result,
};

/// A table spends about this many bytes on the lengths and the sequence number of an entry.
const ENTRY_OVERHEAD: usize = 5;

#[derive(Default)]
pub(crate) struct Memtable {
    keys: BTreeMap<Box<[u8]>, Versions>,
    /// Overwritten entries still count, because they still take room in the log.
    pub(crate) bytes: usize,
}

/// A sequence number, and a value or `None` for a tombstone.
type Version = (u64, Option<Box<[u8]>>);

/// Most keys have one version, which then needs no allocation.
struct Versions {
    newest: Version,
    /// The oldest comes first.
    older: Vec<Version>,
}

impl Versions {
    /// Returns the newest version for the age 0, the one before it for 1, and so on.
    fn by_age(&self, age: usize) -> Option<&Version> {
        if age == 0 { Some(&self.newest) } else { self.older.iter().nth_back(age - 1) }
    }
}

impl Memtable {
    /// Applies an encoded batch. Returns `None` if the batch is malformed.
    pub(crate) fn apply(&mut self, sequence: u64, batch: &[u8]) -> Option<()> {
        batch::for_each_change(batch, |(key, value)| {
            self.bytes += key.len() + value.map_or(0, <[u8]>::len) + ENTRY_OVERHEAD;
            let version = (sequence, value.map(Box::from));
            match self.keys.entry(key.into()) {
                btree_map::Entry::Vacant(entry) => {
                    _ = entry.insert(Versions { newest: version, older: Vec::new() })
                }
                btree_map::Entry::Occupied(entry) => {
                    let Versions { newest, older } = entry.into_mut();
                    // The replaced version is kept for snapshots, unless it is from the same batch: no reader
                    // can see that one.
                    older.extend(Some(mem::replace(newest, version)).filter(|old| old.0 < sequence));
                }
            }
        })
    }

    pub(crate) fn key_count(&self) -> usize {
        self.keys.len()
    }

    /// Finds the newest version whose sequence number is below `end`.
    pub(crate) fn get(&self, key: &[u8], end: u64) -> Lookup {
        let versions = self.keys.get(key)?;
        let (_, value) = (0..).map_while(|age| versions.by_age(age)).find(|version| version.0 < end)?;
        Some(value.as_deref().map(Vec::from))
    }

    pub(crate) fn cursor(&self, from: &[u8]) -> Box<dyn Cursor + '_> {
        let mut rest = self.keys.range::<[u8], _>((Bound::Included(from), Bound::Unbounded));
        Box::new(MemtableCursor {
            current: rest.next().map(|(key, versions)| (&**key, versions)),
            age: 0,
            rest,
        })
    }
}

struct MemtableCursor<'a> {
    current: Option<(&'a [u8], &'a Versions)>,
    age: usize,
    rest: btree_map::Range<'a, Box<[u8]>, Versions>,
}

impl Cursor for MemtableCursor<'_> {
    fn entry(&self) -> Option<Entry<'_>> {
        let (key, versions) = self.current?;
        let (sequence, value) = versions.by_age(self.age)?;
        Some(Entry { key, sequence: *sequence, value: value.as_deref() })
    }

    fn advance(&mut self) -> Result<()> {
        self.age += 1;
        if self.entry().is_none() {
            self.current = self.rest.next().map(|(key, versions)| (&**key, versions));
            self.age = 0;
        }
        Ok(())
    }
}
