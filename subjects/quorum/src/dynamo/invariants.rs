//! Dynamo's safety invariants, and its convergence after faults end.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    format,
    string::String,
    vec::Vec,
};

use synod_protocol::{Data, NodeId, Nodes, Violation};
use synod_vector_clock::{Dot, VersionVector};

use super::{Body, Context, Dynamo, DynamoEvent, Sibling, Versions};
use crate::{CallId, Key};

/// Some disk has each acknowledged put, unless a write whose client had read it has replaced it, or W disks
/// were lost.
pub const NO_WRITE_IS_LOST: &str = "No Write Is Lost";
/// W disks have each acknowledged write that nothing has replaced, less one for each disk that was lost
/// (§4.5).
pub const WRITES_HAVE_W_COPIES: &str = "Writes Have W Copies";
/// Once a census allows a tombstone to be forgotten, no server has a version that it replaced. And a put or a
/// delete replaces each value that its client had read.
pub const DELETED_STAYS_DELETED: &str = "Deleted Stays Deleted";
/// Where [`Config::reads_are_fresh`](super::Config::reads_are_fresh), a get returns each put that was
/// acknowledged before it began, unless that put is replaced. Its context has each such delete.
pub const READS_ARE_FRESH: &str = "Reads Are Fresh";

/// Tracks the acknowledged writes, for a simulation and for a model checker.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Ledger {
    /// The writes that nothing has replaced.
    current: BTreeMap<(Key, CallId), Write>,
    /// The replaced writes. A late copy of their request may still make a version.
    replaced: BTreeSet<CallId>,
    /// For each key, the versions whose tombstones may be forgotten.
    collectable: BTreeMap<Key, VersionVector>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Write {
    /// A put has a version from each server at which it was tried.
    dots: BTreeSet<Dot>,
    is_delete: bool,
    is_acknowledged: bool,
    /// The number of disks that were lost since its first version was made.
    disks_lost: usize,
}

impl Ledger {
    /// Notes an event of some server.
    pub fn note(&mut self, event: &DynamoEvent) {
        match event {
            DynamoEvent::Wrote { call, key, dot, seen, is_delete, .. } => {
                self.replace(*key, seen, |_| true);
                if !self.replaced.contains(call) {
                    let new = Write {
                        dots: BTreeSet::new(),
                        is_delete: *is_delete,
                        is_acknowledged: false,
                        disks_lost: 0,
                    };
                    self.current.entry((*key, *call)).or_insert(new).dots.insert(*dot);
                }
            }
            DynamoEvent::Forgot { key, seen } => {
                // A delete whose tombstone is collected needs no copies any more. Puts stay in the ledger, so
                // that collecting one by mistake shows as a lost write.
                self.replace(*key, seen, |write| write.is_delete);
                self.collectable.entry(*key).or_default().join(seen);
            }
            _ => {}
        }
    }

    /// Notes a message that some server sends. A `Forget` counts from here on, because it may arrive at any
    /// time.
    pub fn note_sent<V>(&mut self, body: &Body<V>) {
        if let Body::Forget { key, seen } = body {
            self.collectable.entry(*key).or_default().join(seen);
        }
    }

    /// Records that a write was acknowledged to its client.
    pub fn acknowledge(&mut self, key: Key, call: CallId) {
        self.current.entry((key, call)).and_modify(|write| write.is_acknowledged = true);
    }

    /// Drops a write that a crash has undone before its acknowledgement could leave.
    #[doc(hidden)]
    pub fn withdraw(&mut self, key: Key, call: CallId) {
        self.current.remove(&(key, call));
        self.replaced.insert(call);
    }

    /// Counts one lost disk against every current write, since it may have held a copy.
    pub fn lose_disk(&mut self) {
        self.current.values_mut().for_each(|write| write.disks_lost += 1);
    }

    /// Returns the puts that a get of this key should return if it begins now.
    pub fn due(&self, key: Key) -> Vec<CallId> {
        self.acknowledged(key).filter(|(_, write)| !write.is_delete).map(|(call, _)| call).collect()
    }

    /// Returns the deletes that a get of this key should see if it begins now.
    pub fn due_deletes(&self, key: Key) -> Vec<CallId> {
        self.acknowledged(key).filter(|(_, write)| write.is_delete).map(|(call, _)| call).collect()
    }

    /// Checks [`READS_ARE_FRESH`] for a get. `expected` has the puts that were due when it began.
    ///
    /// # Errors
    /// Names a put that the get has missed.
    pub fn check_get<V>(
        &self,
        get: CallId,
        expected: &[CallId],
        found: &[Sibling<V>],
    ) -> Result<(), Violation> {
        let is_missed = |put: &&CallId| !self.replaced.contains(put) && found.iter().all(|it| it.by != **put);
        fresh(get, expected.iter().find(is_missed))
    }

    /// Checks [`READS_ARE_FRESH`] for the deletes that were due. A get returns no tombstones, so only its
    /// context shows them.
    ///
    /// # Errors
    /// Names a delete that the get has missed.
    pub fn check_deletes(
        &self,
        get: CallId,
        expected: &[CallId],
        context: &Context,
    ) -> Result<(), Violation> {
        let is_unseen = |delete: &Write| !delete.dots.iter().any(|dot| context.seen.contains(*dot));
        fresh(
            get,
            expected.iter().find(|call| self.current.get(&(context.key, **call)).is_some_and(is_unseen)),
        )
    }

    /// Checks [`NO_WRITE_IS_LOST`], [`WRITES_HAVE_W_COPIES`] and [`DELETED_STAYS_DELETED`] for a key, of
    /// which `held` has the versions on all disks.
    ///
    /// # Errors
    /// Names the write that is lost or resurrected.
    pub fn check_key<V: Data>(
        &self,
        key: Key,
        held: &[(NodeId, &Versions<V>)],
        write_quorum: usize,
    ) -> Result<(), Violation> {
        let all = || held.iter().flat_map(|(server, versions)| versions.dotted().map(move |it| (server, it)));
        for (call, write) in self.acknowledged(key).filter(|(_, write)| write.disks_lost < write_quorum) {
            let copies =
                held.iter().filter(|(_, versions)| versions.values().any(|it| it.by == call)).count();
            if copies == 0 {
                let message =
                    format!("{call} of key {key} was acknowledged and never replaced, but no disk has it");
                return Err(Violation::new(NO_WRITE_IS_LOST, message));
            }
            let required = write_quorum - write.disks_lost;
            if copies < required {
                let message = format!(
                    "{call} of key {key} was acknowledged, but is on only {copies} of the required {required} disks"
                );
                return Err(Violation::new(WRITES_HAVE_W_COPIES, message));
            }
        }
        let Some(collectable) = self.collectable.get(&key) else { return Ok(()) };
        let resurrected =
            all().find(|(_, (dot, sibling))| sibling.value.is_some() && collectable.contains(*dot));
        resurrected.map_or(Ok(()), |(server, (_, Sibling { by, .. }))| {
            let message = format!(
                "{server} has the value that {by} put in key {key}, although its tombstone may already be collected"
            );
            Err(Violation::new(DELETED_STAYS_DELETED, message))
        })
    }

    fn acknowledged(&self, key: Key) -> impl Iterator<Item = (CallId, &Write)> {
        self.of(key).filter(|(_, write)| write.is_acknowledged)
    }

    fn of(&self, key: Key) -> impl Iterator<Item = (CallId, &Write)> {
        let first = CallId { client: synod_protocol::ClientId(0), number: 0 };
        let writes = self.current.range((key, first)..).take_while(move |((of, _), _)| *of == key);
        writes.map(|((_, call), write)| (*call, write))
    }

    /// Marks as replaced each write of the key that has a version in `seen`, and that passes
    /// `is_replaceable`.
    fn replace(&mut self, key: Key, seen: &VersionVector, is_replaceable: fn(&Write) -> bool) {
        let goes = |write: &Write| is_replaceable(write) && write.dots.iter().any(|dot| seen.contains(*dot));
        let calls: Vec<_> = self.of(key).filter(|(_, write)| goes(write)).map(|(call, _)| call).collect();
        for call in calls {
            self.current.remove(&(key, call));
            self.replaced.insert(call);
        }
    }
}

/// Checks [`DELETED_STAYS_DELETED`] for a write whose client had `read` the key, and which replaces what is
/// in `replaced`.
///
/// A server may drop a writer from the client's context once that writer's versions are collected, so this
/// compares stored values only.
pub(super) fn check_write<V: Data>(
    call: CallId,
    key: Key,
    read: &VersionVector,
    replaced: &VersionVector,
    held: &[(NodeId, &Versions<V>)],
) -> Result<(), Violation> {
    let mut all = held.iter().flat_map(|(server, versions)| versions.dotted().map(move |it| (server, it)));
    let spared =
        all.find(|(_, (dot, it))| it.value.is_some() && read.contains(*dot) && !replaced.contains(*dot));
    spared.map_or(Ok(()), |(server, (_, Sibling { by, .. }))| {
        let message = format!(
            "{server} has the value that {by} put in key {key}, which {call} had read and does not replace; \
             a write must replace every value that its client had read"
        );
        Err(Violation::new(DELETED_STAYS_DELETED, message))
    })
}

fn fresh(get: CallId, missed: Option<&CallId>) -> Result<(), Violation> {
    missed.map_or(Ok(()), |write| {
        Err(Violation::new(
            READS_ARE_FRESH,
            format!("the get {get} misses {write}, which was acknowledged before"),
        ))
    })
}

/// Describes why the servers that are up have not converged: homes of a key differ, a hint is not at its
/// home, or a tombstone is not collected although all members are up and have their first disks.
pub fn disagreement<V: Data>(nodes: Nodes<'_, Dynamo<V>>) -> Option<String> {
    let answer_a_census = nodes.iter().filter(|(_, server)| server.has_first_disk()).count();
    for (id, server) in nodes.iter() {
        for (key, entry) in &server.disk.entries {
            if let Some(home) = entry.hint_for.iter().find(|home| nodes.get(**home).is_some()) {
                return Some(format!("{id} still has a hint of key {key} for {home}"));
            }
            let homes = server.homes(*key);
            let differs =
                |home: &&NodeId| nodes.get(**home).is_some_and(|it| it.versions(*key) != entry.versions);
            if let Some(other) = homes.iter().find(differs).filter(|_| homes.contains(&id)) {
                return Some(format!("{id} and {other} have different versions of key {key}"));
            }
        }
        if let Some(key) =
            server.tombstones.first().filter(|_| answer_a_census == server.config.members.len())
        {
            return Some(format!("{id} still has a tombstone of key {key}"));
        }
    }
    None
}
