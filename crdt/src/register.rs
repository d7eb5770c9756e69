//! Registers, which differ in how they resolve concurrent writes.
use alloc::vec::Vec;
use core::hash::{Hash, Hasher};

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use synod_vector_clock::{ClockError, Dot, LamportStamp, ProcessId, Timestamp};

use crate::{
    Causal, CrdtError, DotFun, DotStore, Lattice, dot_store,
    dotted::{compares_its_values, is_itself, is_same},
    lattice::dot_of,
    map::MapValue,
    marks::{First, Marking, read_marked},
};

/// A register in which the write with the highest timestamp wins. The others are lost.
///
/// With [`write`](LastWriterWins::write), a write follows those that its replica had seen, so the replica
/// that wrote more often wins. With [`write_now`](LastWriterWins::write_now), the later write wins:
///
/// ```
/// use synod_crdt::{HybridClock, LastWriterWins, Lattice, ProcessId};
///
/// let (anna, ben) = (ProcessId(1), ProcessId(2));
/// let (mut at_anna, mut at_ben) = (LastWriterWins::default(), LastWriterWins::default());
/// let (mut annas_clock, mut bens_clock) = (HybridClock::new(500), HybridClock::new(500));
/// let (monday_ms, tuesday_ms) = (1_700_000_000_000, 1_700_086_400_000);
/// at_anna.write_now(anna, annas_clock.now(monday_ms)?, "Monday 1")?;
/// at_anna.write_now(anna, annas_clock.now(monday_ms + 5)?, "Monday 2")?;
/// at_ben.write_now(ben, bens_clock.now(tuesday_ms)?, "Tuesday")?;
/// at_ben.receive(ben, &at_anna)?;
/// assert_eq!(at_ben.get(), Some(&"Tuesday"));
/// # Ok::<(), synod_crdt::CrdtError>(())
/// ```
#[derive(Clone, Debug)]
pub struct LastWriterWins<V> {
    written: Option<(LamportStamp, V)>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename = "LastWriterWins", bound(deserialize = "W: Default + Serialize + Deserialize<'de>"))]
struct Stored<W> {
    #[serde(default, deserialize_with = "crate::deserialize_strictly")]
    written: W,
}

impl<V: Serialize> Serialize for LastWriterWins<V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let stored = Stored { written: &self.written };
        // An older program may skip a new field only while it is empty, which marks are not.
        if self.written.is_none() {
            return stored.serialize(serializer);
        }
        stored.serialize(Marking::new(serializer, First::Option, 1))
    }
}

impl<'de, V: Serialize + Deserialize<'de>> Deserialize<'de> for LastWriterWins<V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let Stored { written } =
            read_marked(deserializer, First::Option, 1, |format| Stored::deserialize(format))?;
        Ok(LastWriterWins { written })
    }
}

impl<V> Default for LastWriterWins<V> {
    fn default() -> Self {
        LastWriterWins { written: None }
    }
}

impl<V: Clone + PartialOrd> LastWriterWins<V> {
    /// Writes after everything that this replica has seen.
    ///
    /// # Errors
    /// [`ClockError::Exhausted`]
    pub fn write(&mut self, replica: ProcessId, value: V) -> Result<Self, CrdtError> {
        self.write_now(replica, Timestamp::default(), value)
    }

    /// Writes at this wall-clock time. If clock skew gave the current value a later time, writes just after
    /// that.
    ///
    /// # Errors
    /// [`ClockError::Exhausted`]
    pub fn write_now(&mut self, replica: ProcessId, now: Timestamp, value: V) -> Result<Self, CrdtError> {
        let latest = self.written.as_ref().map_or(0, |(stamp, _)| stamp.time);
        let time = latest.checked_add(1).ok_or(ClockError::Exhausted)?.max(now.0);
        Ok(self.write_at(LamportStamp { time, process: replica }, value))
    }

    /// Writes with the caller's timestamp. Has no effect if the current value has a later one.
    pub fn write_at(&mut self, stamp: LamportStamp, value: V) -> Self {
        let delta = LastWriterWins { written: Some((stamp, value)) };
        self.join(&delta);
        delta
    }

    /// Returns the value with the latest timestamp, or `None` if the register holds no write.
    pub fn get(&self) -> Option<&V> {
        self.written.as_ref().map(|(_, value)| value)
    }

    /// Returns the time and the writer of the current value. After [`write_now`](LastWriterWins::write_now),
    /// the time is a [`Timestamp`]: [`HybridClock::receive`](synod_vector_clock::HybridClock::receive) checks
    /// that it is not too far in the future.
    pub fn stamp(&self) -> Option<LamportStamp> {
        self.written.as_ref().map(|(stamp, _)| *stamp)
    }

    fn loses_to(&self, other: &Self) -> bool {
        let (Some((our_stamp, ours)), Some((their_stamp, theirs))) = (&self.written, &other.written) else {
            return self.written.is_none() && other.written.is_some();
        };
        // No two writes should have the same stamp. If two do, the greater value wins, so that the replicas
        // still converge. A value such as NaN loses to any ordinary value.
        let is_greater = ours < theirs || !is_itself(ours) && is_itself(theirs);
        our_stamp < their_stamp || our_stamp == their_stamp && is_greater
    }
}

impl<V: PartialEq> PartialEq for LastWriterWins<V> {
    fn eq(&self, other: &Self) -> bool {
        match (&self.written, &other.written) {
            (Some((stamp, ours)), Some((other, theirs))) => stamp == other && is_same(ours, theirs),
            (ours, theirs) => ours.is_none() && theirs.is_none(),
        }
    }
}

impl<V: PartialEq> Eq for LastWriterWins<V> {}

impl<V: Hash> Hash for LastWriterWins<V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.written.hash(state);
    }
}

impl<V: Clone + PartialOrd> Lattice for LastWriterWins<V> {
    fn join(&mut self, other: &Self) {
        if self.loses_to(other) {
            self.written.clone_from(&other.written);
        }
    }
    /// Returns 0: a write is forgotten when another replaces it, so the state does not know every replica's
    /// latest one.
    fn latest_by(&self, _: ProcessId) -> u64 {
        0
    }
    /// Detects two different values with one stamp, which means that a replica ID was used twice.
    fn used_twice(&self, other: &Self) -> Option<Dot> {
        let stamp = self.stamp()?;
        if other.stamp() != Some(stamp) || self == other {
            return None;
        }
        Some(dot_of(stamp))
    }
    fn new_part_of(&self, other: &Self) -> Self {
        if self.loses_to(other) { other.clone() } else { Self::default() }
    }
}

/// The form that [`LastWriterWins`] takes as the value of a map, or as a field of a [struct with
/// dots](crate::dot_store).
///
/// A replica may remove the winning write without having seen a concurrent one. So all concurrent writes are
/// kept until a write that has seen them replaces them.
///
/// ```
/// use synod_crdt::{Causal, LastWriterWins, ObservedRemoveMap, ProcessId};
///
/// let mut settings: Causal<ObservedRemoveMap<&str, LastWriterWins<&str>>> = Causal::default();
/// settings.update(ProcessId(1), |map, dot| map.update("theme", |theme| theme.write("dark", dot)))?;
/// assert_eq!(settings.read().get(&"theme").and_then(|theme| theme.get()), Some(&"dark"));
/// # Ok::<(), synod_crdt::CrdtError>(())
/// ```
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "V: Serialize", deserialize = "V: Deserialize<'de>"))]
pub struct LastWrite<V>(
    #[serde(serialize_with = "write_unmarked", deserialize_with = "read_writes")] DotFun<LastWriterWins<V>>,
);
compares_its_values!(LastWrite);
dot_store!(LastWrite<V> { 0 } where V: Clone + PartialOrd);

/// The digest of the enclosing [`Causal`] covers the writes.
fn write_unmarked<V: Serialize, S: Serializer>(
    writes: &DotFun<LastWriterWins<V>>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(writes.entries().map(|(dot, write)| (dot, Stored { written: &write.written })))
}

/// The enclosing [`Causal`] looks for unknown fields, so each write need not do that again.
fn read_writes<'de, V: Deserialize<'de>, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<DotFun<LastWriterWins<V>>, D::Error> {
    #[derive(Deserialize)]
    #[serde(rename = "LastWriterWins")]
    struct Write<V> {
        written: Option<(LamportStamp, V)>,
    }

    let writes = Vec::<(Dot, Write<V>)>::deserialize(deserializer)?;
    Ok(DotFun::of_all(writes.into_iter().map(|(dot, Write { written })| (dot, LastWriterWins { written }))))
}

impl<V: Clone + PartialOrd> MapValue for LastWriterWins<V> {
    type Store = LastWrite<V>;
}

impl<V: Clone + PartialOrd> LastWrite<V> {
    /// Writes after everything that this replica has seen.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn write(&self, value: V, dot: Dot) -> Causal<Self> {
        self.write_now(value, dot, Timestamp::default())
    }

    /// Writes at this wall-clock time, or just after the current value, whichever is later.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn write_now(&self, value: V, dot: Dot, now: Timestamp) -> Causal<Self> {
        // This replaces all local values, whatever their timestamps. The timestamp decides only between
        // concurrent writes.
        let latest = self.last().and_then(LastWriterWins::stamp).map_or(0, |stamp| stamp.time);
        let stamp = LamportStamp { time: latest.saturating_add(1).max(now.0), process: dot.process };
        let written = LastWriterWins { written: Some((stamp, value)) };
        Causal::delta(LastWrite(DotFun::of(dot, written)), self.dots())
    }

    /// Returns the value with the latest timestamp, or `None` if the register holds no write.
    pub fn get(&self) -> Option<&V> {
        self.last()?.get()
    }

    /// Returns the winning write, with its timestamp.
    pub fn last(&self) -> Option<&LastWriterWins<V>> {
        self.0.values().reduce(|last, next| if last.loses_to(next) { next } else { last })
    }
}

/// A register that keeps all concurrent values, until a write that has seen them replaces them.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct MultiValueRegister<V>(DotFun<V>);
compares_its_values!(MultiValueRegister);
dot_store!(MultiValueRegister<V> { 0 } where V: Clone + PartialEq);

impl<V: Clone + PartialEq> MultiValueRegister<V> {
    /// Returns the delta that replaces all values that this replica has seen. Concurrent writes stay beside
    /// the new value.
    #[must_use = "this only returns a delta: call it inside `Causal::update`, or `join` the delta"]
    pub fn write(&self, value: V, dot: Dot) -> Causal<Self> {
        Causal::delta(MultiValueRegister(DotFun::of(dot, value)), self.dots())
    }

    /// Returns the values, ordered by the replica that wrote them, then by time.
    pub fn values(&self) -> impl Iterator<Item = &V> {
        self.0.values()
    }
}
