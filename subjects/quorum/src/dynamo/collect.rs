//! Collects tombstones, without a clock. The Dynamo paper leaves open how.
//!
//! A tombstone is all that keeps a deleted value from coming back: from a home that was away, from a hint, or
//! from a message that is late. So it may go only when the value is in none of these places.
//!
//! 1. Time is cut into *eras*. A server enters a later era as soon as it hears of one, and takes no versions
//!    from a message of an earlier one.
//! 2. A home with tombstones begins a new era, and takes a *census*: it asks every server, stand-ins too,
//!    which of these keys have had no value there since it entered the era.
//! 3. If all say so of a key, no message of this era or a later one carries one of its old values, because
//!    its sender would have had that value. By 1, no other message is accepted. So the homes may forget the
//!    tombstones that the census began with.
//!
//! Step 3 needs answers that were given after the census began. So a server answers a census only in the era
//! of that census, and an answer counts only in its own era. A server begins at most one census in an era,
//! because the era is on its disk before the requests are sent.
//!
//! While one server is silent, tombstones stay. A server on a replaced disk never answers, and begins no
//! census: it has forgotten which values it has had and which eras it has used.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};

use synod_protocol::{Data, Effects, NodeId};
use synod_vector_clock::VersionVector;

use super::{Body, Dynamo, DynamoEvent, Record, Timer, calls::Work};
use crate::Key;

/// A census that this server takes in the present era.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Census {
    /// The keys that all answers so far call dead, each with its context at the beginning of the era.
    dead: BTreeMap<Key, VersionVector>,
    heard: BTreeSet<NodeId>,
}

impl<V: Data> Dynamo<V> {
    /// Begins a census, or resends it to the servers that have not answered.
    ///
    /// Spec: Dynamo!BeginCensus
    pub(super) fn collect(&mut self, out: &mut Effects<Self>) {
        if self.tombstones.is_empty() || !self.has_first_disk() {
            return;
        }
        if let (None, Some(era)) = (&self.census, self.disk.era.checked_add(1)) {
            out.note(DynamoEvent::BeganCensus { era, tombstones: self.tombstones.len() });
            self.enter(era, out);
            let dead = self.tombstones.iter().map(|key| (*key, self.versions(*key).context())).collect();
            self.census = Some(Census { dead, heard: BTreeSet::new() });
        }
        if let Some(Census { dead, heard }) = &self.census {
            for member in self.config.members.iter().filter(|member| !heard.contains(member)) {
                self.send(*member, Body::Census(dead.keys().copied().collect()), out);
            }
        }
        out.set_timer(Timer::Collect, self.config.collect_every.clone());
    }

    /// Follows the sender into its era, and returns whether the message may be handled.
    ///
    /// Spec: Dynamo!EnterEra
    pub(super) fn admits(&mut self, from: NodeId, era: u64, body: &Body<V>, out: &mut Effects<Self>) -> bool {
        if era > self.disk.era {
            out.note(DynamoEvent::EnteredEra { era });
            self.enter(era, out);
        }
        // These messages carry versions or belong to a census, so they are valid only in the era in which
        // they were sent.
        let is_of_its_era = matches!(
            body,
            Body::Versions { .. }
                | Body::Put { .. }
                | Body::Repair { .. }
                | Body::Handoff { .. }
                | Body::Census(_)
                | Body::Dead(_)
        );
        let is_outdated = is_of_its_era && era < self.disk.era;
        if is_outdated {
            out.note(DynamoEvent::IgnoredOutdated { from, era });
            self.send(from, Body::Outdated, out);
        }
        !is_outdated
    }

    /// Enters an era. Gets discard their responses from the previous one. All calls resend their requests,
    /// because other servers may now reject the old ones.
    fn enter(&mut self, era: u64, out: &mut Effects<Self>) {
        self.disk.write(Record::Entered { era }, out);
        self.census = None;
        let mut unanswered = Vec::new();
        for (id, call) in &mut self.calls {
            if let Work::Get(answers) = &mut call.work {
                answers.clear();
                call.filled.clear();
            }
            if !call.is_answered {
                unanswered.push(*id);
            }
        }
        for id in unanswered {
            self.ask(id, out);
        }
    }

    /// Spec: Dynamo!HandleCensus
    pub(super) fn on_census(&self, from: NodeId, keys: &BTreeSet<Key>, out: &mut Effects<Self>) {
        if !self.has_first_disk() {
            return;
        }
        // A key that lost its last value during this era is not dead yet: this server may have sent that
        // value before.
        let is_dead = |key: &Key| !self.disk.has_value(*key) && !self.disk.emptied.contains(key);
        let dead: BTreeSet<Key> = keys.iter().copied().filter(is_dead).collect();
        out.note(DynamoEvent::Counted { alive: keys.len() - dead.len() });
        self.send(from, Body::Dead(dead), out);
    }

    /// Spec: Dynamo!HandleDead, Dynamo!EndCensus
    pub(super) fn on_dead(&mut self, from: NodeId, keys: &BTreeSet<Key>, out: &mut Effects<Self>) {
        let Some(census) = &mut self.census else { return };
        out.note(DynamoEvent::HeardDead { from });
        census.dead.retain(|key, _| keys.contains(key));
        census.heard.insert(from);
        let everybody = self.config.members.len();
        let Some(census) = self.census.take_if(|census| census.heard.len() == everybody) else { return };
        out.note(DynamoEvent::EndedCensus { dead: census.dead.len() });
        for (key, seen) in census.dead {
            for home in self.homes(key) {
                self.send(home, Body::Forget { key, seen: seen.clone() }, out);
            }
        }
    }

    /// The entry stays if the key was written since the census began.
    ///
    /// Spec: Dynamo!HandleForget
    pub(super) fn on_forget(&mut self, key: Key, seen: &VersionVector, out: &mut Effects<Self>) {
        if self.tombstones.contains(&key) && self.versions(key).context() <= *seen {
            out.note(DynamoEvent::Forgot { key, seen: seen.clone() });
            self.change(key, Record::Dropped { key }, out);
        }
    }

    pub(super) fn has_first_disk(&self) -> bool {
        self.disks_replaced == 0
    }
}
