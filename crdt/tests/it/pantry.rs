//! A hand-written CRDT in which one bug at a time can be planted. The tests of the lab's harnesses use it
//! too.
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Mutex, PoisonError, RwLock},
};

use serde::{Deserialize, Serialize};
use synod_crdt::{CrdtError, Document, Lattice, ProcessId, laws::Law};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Bug {
    TieKeepsOwnNote,
    CountsAreAdded,
    RemovalNotInDelta,
    UseLowersCount,
    EarlyRemovalIgnored,
    TombstonesNotSaved,
    PrepareForgetsUse,
    RemovalIsNoNews,
}

/// Each bug, with the law that it breaks.
pub(crate) const BUGS: [(Bug, Law); 8] = [
    (Bug::TieKeepsOwnNote, Law::Commutativity),
    (Bug::CountsAreAdded, Law::Idempotence),
    (Bug::RemovalNotInDelta, Law::Delta),
    (Bug::UseLowersCount, Law::Growth),
    (Bug::EarlyRemovalIgnored, Law::Associativity),
    (Bug::TombstonesNotSaved, Law::Saving),
    (Bug::PrepareForgetsUse, Law::Delta),
    (Bug::RemovalIsNoNews, Law::News),
];

/// A switch keeps the harnesses from being compiled again for each bug.
static PLANTED: RwLock<Option<Bug>> = RwLock::new(None);

/// Runs a test with this bug planted. Other such tests wait.
pub(crate) fn with<R>(bug: Option<Bug>, test: impl FnOnce() -> R) -> R {
    static TURN: Mutex<()> = Mutex::new(());
    let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
    *PLANTED.write().expect("no holder panics") = bug;
    test()
}

fn has(bug: Bug) -> bool {
    *PLANTED.read().expect("no holder panics") == Some(bug)
}

/// An item, the replica that listed it, and the number of that addition.
type Entry = (u8, u64, usize);

/// Counts of bought and used jars, a note in which the last writer wins, and a shopping list.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Pantry {
    bought: BTreeMap<u64, u64>,
    used: BTreeMap<u64, u64>,
    /// The time of the write, and its text.
    note: (u64, u8),
    listed: BTreeSet<Entry>,
    #[serde(default, skip_serializing_if = "is_not_saved")]
    removed: BTreeSet<Entry>,
}

fn is_not_saved(_: &BTreeSet<Entry>) -> bool {
    has(Bug::TombstonesNotSaved)
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Change {
    Buy,
    Use,
    Note(u8),
    List(u8),
    Unlist(u8),
}

pub(crate) const CHANGES: [Change; 6] =
    [Change::Buy, Change::Use, Change::Note(1), Change::Note(2), Change::List(1), Change::Unlist(1)];

impl Lattice for Pantry {
    fn join(&mut self, other: &Self) {
        for (ours, theirs) in [(&mut self.bought, &other.bought), (&mut self.used, &other.used)] {
            for (replica, count) in theirs {
                let own = ours.entry(*replica).or_default();
                *own = if has(Bug::CountsAreAdded) { own.saturating_add(*count) } else { *count.max(own) };
            }
        }

        if other.note.0 > self.note.0 || other.note > self.note && !has(Bug::TieKeepsOwnNote) {
            self.note = other.note;
        }

        self.listed.extend(&other.listed);
        let counts = |entry: &&Entry| self.listed.contains(entry) || !has(Bug::EarlyRemovalIgnored);
        self.removed.extend(other.removed.iter().filter(counts));
    }

    fn latest_by(&self, _: ProcessId) -> u64 {
        0
    }
}

impl Document for Pantry {
    type Change = Change;
    type Reading = Vec<u8>;

    fn carry_out(&mut self, ProcessId(own): ProcessId, change: &Change) -> Result<Self, CrdtError> {
        let mut delta = Pantry::default();
        let set_count = |counts: &mut BTreeMap<u64, u64>, by| {
            let count = counts.entry(own).or_default();
            *count = count.saturating_add_signed(by);
            BTreeMap::from([(own, *count)])
        };

        match *change {
            Change::Buy => delta.bought = set_count(&mut self.bought, 1),
            Change::Use if has(Bug::UseLowersCount) => delta.bought = set_count(&mut self.bought, -1),
            Change::Use => delta.used = set_count(&mut self.used, 1),
            Change::Note(text) => {
                self.note = (self.note.0 + 1, text);
                delta.note = self.note;
            }
            Change::List(item) => {
                delta.listed.insert((item, own, self.listed.len()));
                self.listed.extend(&delta.listed);
            }
            Change::Unlist(item) => {
                let entries = self.listed.iter().filter(|entry| entry.0 == item);
                self.removed.extend(entries.clone());
                if !has(Bug::RemovalNotInDelta) {
                    delta.removed.extend(entries);
                }
            }
        }
        Ok(delta)
    }

    fn prepare(&self, replica: ProcessId, change: &Change) -> Result<Self, CrdtError> {
        if *change == Change::Use && has(Bug::PrepareForgetsUse) {
            return Ok(Pantry::default());
        }
        self.clone().carry_out(replica, change)
    }

    fn news_in(&self, other: &Self) -> Self {
        let mut news = other.clone();
        if has(Bug::RemovalIsNoNews) {
            news.removed.clear();
        }
        news
    }

    fn read(&self) -> Vec<u8> {
        self.listed.difference(&self.removed).map(|entry| entry.0).collect()
    }
}
