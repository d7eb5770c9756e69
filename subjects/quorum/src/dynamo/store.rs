//! A server's storage of versions. All changes of a key pass through here, so that the indexes follow the
//! disk.
use alloc::{collections::BTreeSet, vec::Vec};

use synod_protocol::{Data, Effects, NodeId};
use synod_quorum_hashing::hash;

use super::{Body, Dynamo, DynamoEvent, Entry, Record, Timer, Versions, has_value};
use crate::{CallId, Key};

impl<V: Data> Dynamo<V> {
    /// Answers a get. A stand-in returns its hint, if it has one.
    ///
    /// Spec: Dynamo!HandleGet
    pub(super) fn on_get(&self, from: NodeId, call: CallId, key: Key, home: NodeId, out: &mut Effects<Self>) {
        out.note(DynamoEvent::Told { call, home });
        self.send(from, Body::Versions { call, key, home, versions: self.versions(key) }, out);
    }

    /// Spec: Dynamo!HandlePut
    pub(super) fn on_put(
        &mut self,
        from: NodeId,
        call: CallId,
        key: Key,
        home: NodeId,
        versions: &Versions<V>,
        out: &mut Effects<Self>,
    ) {
        let stands_in_for = (home != self.id).then_some(home);
        out.note(DynamoEvent::Stored { call, key, stands_in_for });
        self.join(key, versions, stands_in_for, out);
        self.send(from, Body::Stored { call, key, home }, out);
    }

    /// Spec: Dynamo!HandleRepair
    pub(super) fn on_repair(
        &mut self,
        from: NodeId,
        key: Key,
        versions: &Versions<V>,
        out: &mut Effects<Self>,
    ) {
        let mut joined = self.versions(key);
        joined.join(versions);
        if joined != self.versions(key) {
            out.note(DynamoEvent::Repaired { key, by: from });
            self.join(key, versions, None, out);
        }
        self.note_copied(from, key, out);
    }

    /// Adds versions to those of the key, and writes a record if that changes anything.
    pub(super) fn join(
        &mut self,
        key: Key,
        versions: &Versions<V>,
        hint_for: Option<NodeId>,
        out: &mut Effects<Self>,
    ) {
        let before = self.entry(key);
        let mut entry = before.clone();
        entry.versions.join(versions);
        entry.hint_for.extend(hint_for);
        if entry != before {
            self.change(key, Record::Kept { key, entry, by: None }, out);
        }
    }

    /// Writes a record about this key.
    pub(super) fn change(&mut self, key: Key, record: Record<V>, out: &mut Effects<Self>) {
        self.disk.write(record, out);
        self.index(key, out);
    }

    /// Brings the trees and the lists of hints and tombstones up to date with the entry of this key.
    pub(super) fn index(&mut self, key: Key, out: &mut Effects<Self>) {
        let homes = self.homes(key);
        let entry = self.disk.entries.get(&key);
        // A home indexes the key if it has only tombstones. Any other server indexes it as a hint.
        let (list, belongs, timer, every) = if homes.contains(&self.id) {
            self.trees.set(key, entry.map(|entry| hash(&entry.versions)), &homes);
            let is_dead = self.config.collects && entry.is_some_and(|entry| !has_value(&entry.versions));
            (&mut self.tombstones, is_dead, Timer::Collect, &self.config.collect_every)
        } else {
            (&mut self.hints, entry.is_some(), Timer::HandOff, &self.config.hand_off_every)
        };
        // The timer of a list runs while the list has keys.
        if belongs && list.insert(key) && list.len() == 1 {
            out.set_timer(timer, every.clone());
        } else if !belongs && list.remove(&key) && list.is_empty() {
            out.cancel_timer(timer);
        }
    }

    pub(super) fn entry(&self, key: Key) -> Entry<V> {
        self.disk.entries.get(&key).cloned().unwrap_or_default()
    }

    /// Returns the versions that this server has of a key.
    pub fn versions(&self, key: Key) -> Versions<V> {
        self.disk.entries.get(&key).map(|entry| entry.versions.clone()).unwrap_or_default()
    }

    /// Returns the N servers that keep a key, in the order of the ring.
    pub fn homes(&self, key: Key) -> Vec<NodeId> {
        self.ring.preference(key).take(self.config.replicas).copied().collect()
    }

    /// Returns the keys that this server keeps for others.
    pub fn hints(&self) -> &BTreeSet<Key> {
        &self.hints
    }

    /// Returns the deleted keys that this server has yet to collect.
    pub fn tombstones(&self) -> &BTreeSet<Key> {
        &self.tombstones
    }
}
