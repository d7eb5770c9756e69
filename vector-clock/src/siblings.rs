//! The dotted version vector set: the values of a key that clients wrote at the same time.
//!
//! Almeida, Baquero, Gonçalves, Preguiça, Fonte, *Scalable and Accurate Causality Tracking for Eventually
//! Consistent Stores*, 2014.
//!
//! ```text
//! client A reads nothing, writes x at p1          p1: x
//! client B reads nothing, writes y at p1          p1: x y      concurrent: both stay
//! client A reads x y,     writes z at p1          p1: z        z replaces what A had read
//! ```
//!
//! A plain version vector with an entry per server would take B's write for a later one than A's, and lose x.
//! One with an entry per client keeps x, and grows with the number of clients.
use alloc::{collections::BTreeMap, vec::Vec};

use serde::{Deserialize, Deserializer, Serialize, de::Error};

use crate::{ClockError, DecodeError, Dot, ProcessId, VersionVector};

/// The concurrent values of one key at one server, with the context that a client gives back when it writes.
///
/// Values are never compared. If your format changes one, as JSON does with `Some(None)`, servers differ
/// without an error.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct DottedVersionVectorSet<V> {
    #[serde(deserialize_with = "read_servers", bound(deserialize = "V: Deserialize<'de>"))]
    servers: BTreeMap<ProcessId, Writes<V>>,
}

/// The writes at one server: there were `latest`, and the last few are still current.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Writes<V> {
    latest: u64,
    /// The oldest first. The last one's dot is `latest`, that of the one before it is one less, and so on.
    current: Vec<V>,
}

/// Refuses a value without a dot, which the next merge would drop.
fn read_servers<'de, D: Deserializer<'de>, V: Deserialize<'de>>(
    deserializer: D,
) -> Result<BTreeMap<ProcessId, Writes<V>>, D::Error> {
    let servers: BTreeMap<_, Writes<V>> = BTreeMap::deserialize(deserializer)?;
    if servers.values().any(|writes| writes.current.len() as u64 > writes.latest) {
        return Err(D::Error::custom(DecodeError::Malformed("a server has more values than writes")));
    }
    Ok(servers)
}

impl<V> Default for DottedVersionVectorSet<V> {
    fn default() -> Self {
        DottedVersionVectorSet { servers: BTreeMap::new() }
    }
}

impl<V> Writes<V> {
    /// Forgets what was written up to this number.
    fn overwrite(&mut self, up_to: u64) {
        let newer = usize::try_from(self.latest.saturating_sub(up_to)).unwrap_or(usize::MAX);
        self.current.drain(..self.current.len().saturating_sub(newer));
    }

    /// Returns the number of the last value that is no longer current.
    fn overwritten(&self) -> u64 {
        self.latest.saturating_sub(self.current.len() as u64)
    }
}

impl<V: Clone> DottedVersionVectorSet<V> {
    /// Recreates a key in a store that forgets deleted keys.
    ///
    /// `last` is the latest write of this server to any key that it has forgotten: the store keeps that one
    /// number, and raises it by each [`context`](DottedVersionVectorSet::context) before it forgets a key.
    /// Dots then continue after it. If they restarted, a client with an old context would be refused, and a
    /// server that was away would bring back the old value in place of the new one.
    ///
    /// What other servers wrote to the deleted key comes back with them, if they have not heard of the
    /// deletion. So forget a key when all have: a [`StabilityTracker`](crate::StabilityTracker) knows.
    ///
    /// ```
    /// use synod_vector_clock::{DottedVersionVectorSet, ProcessId, VersionVector};
    ///
    /// let (server, mut forgotten) = (ProcessId(1), VersionVector::new());
    /// let mut key = DottedVersionVectorSet::default();
    /// key.write(server, &VersionVector::new(), "old")?;
    /// let (read, away) = (key.context(), key.clone());
    /// forgotten.join(&key.context()); // the key is deleted and forgotten,
    ///
    /// let mut key = DottedVersionVectorSet::after(forgotten.latest(server));
    /// key.write(server, &read, "new")?; // and written again.
    /// key.join(&away);
    /// assert!(key.values().eq([&"new"]));
    /// # Ok::<(), synod_vector_clock::ClockError>(())
    /// ```
    pub fn after(last: Dot) -> Self {
        let mut key = DottedVersionVectorSet::default();
        if last.counter > 0 {
            key.servers.insert(last.process, Writes { latest: last.counter, current: Vec::new() });
        }
        key
    }

    /// Returns the current values: more than one, if clients wrote without having read each other's.
    pub fn values(&self) -> impl Iterator<Item = &V> {
        self.servers.values().flat_map(|writes| &writes.current)
    }

    /// Returns the current values, each with the name of its write.
    pub fn dotted(&self) -> impl Iterator<Item = (Dot, &V)> {
        self.servers.iter().flat_map(|(server, writes)| {
            let counters = (writes.overwritten()..writes.latest).map(|before| before + 1);
            counters.map(|counter| Dot { process: *server, counter }).zip(&writes.current)
        })
    }

    /// Returns the causal context of the values. A client passes it back with its next write.
    pub fn context(&self) -> VersionVector {
        let seen = self.servers.iter().map(|(server, writes)| (*server, writes.latest));
        VersionVector::of(seen).unwrap_or_default()
    }

    /// Writes a value at `server` for a client that read the context `read`. The value replaces those that
    /// the client saw, and becomes a sibling of the others.
    ///
    /// # Errors
    /// [`ClockError::UsedTwice`], if the client has seen a write by this server that the server does not
    /// know, because it lost its state or another one has its number. [`ClockError::Exhausted`]
    pub fn write(&mut self, server: ProcessId, read: &VersionVector, value: V) -> Result<Dot, ClockError> {
        let known = self.servers.get(&server).map_or(0, |writes| writes.latest);
        let counter = known.checked_add(1).ok_or(ClockError::Exhausted)?;
        let dot = Dot { process: server, counter };
        if read.contains(dot) {
            return Err(ClockError::UsedTwice { dot });
        }
        for (writer, seen) in read.iter() {
            let writes = self.servers.entry(writer).or_insert(Writes { latest: 0, current: Vec::new() });
            writes.overwrite(seen);
            writes.latest = writes.latest.max(seen);
        }
        let writes = self.servers.entry(server).or_insert(Writes { latest: 0, current: Vec::new() });
        writes.latest = counter;
        writes.current.push(value);
        Ok(dot)
    }

    /// Merges another server's state of the key, and drops the values that either knows to be replaced.
    pub fn join(&mut self, other: &Self) {
        for (server, theirs) in &other.servers {
            let Some(ours) = self.servers.get_mut(server) else {
                self.servers.insert(*server, theirs.clone());
                continue;
            };
            let overwritten = ours.overwritten().max(theirs.overwritten());
            if theirs.latest > ours.latest {
                *ours = theirs.clone();
            }
            ours.overwrite(overwritten);
        }
    }
}
