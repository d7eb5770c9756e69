//! Operation-based replication: each update is sent once to every member, and delivered after those that its
//! author had seen.
//!
//! Any replica that has an update resends it if it may have been lost. An update is kept until it is causally
//! stable, that is until every member is known to have it.
use alloc::{format, vec::Vec};
use core::iter;

use synod_protocol::{Effects, NodeId};
use synod_vector_clock::{CausalBuffer, CausalMessage, StabilityTracker, VersionVector};

use super::{Config, CrdtEvent, CrdtMessage, Document, Exchange, Record, Replica, process};

/// The maximum number of updates that are resent in one message.
const MAX_AT_ONCE: usize = 64;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Operations<T> {
    pub(super) buffer: CausalBuffer<T>,
    members: StabilityTracker,
}

impl<T: Document> Operations<T> {
    pub(super) fn new(config: &Config, delivered: &VersionVector) -> Operations<T> {
        Operations {
            buffer: CausalBuffer::after(delivered.clone(), config.most_kept),
            members: StabilityTracker::new(config.members.iter().copied().map(process)),
        }
    }
}

impl<T: Document> Replica<T> {
    /// Persists a local update, and sends it to the other members.
    pub(super) fn deliver_own(&mut self, update: &CausalMessage<T>, out: &mut Effects<Self>) {
        self.disk.write(Record::Delivered([update.clone()].into()), out);
        for member in self.others() {
            out.send(member, CrdtMessage::Updates([update.clone()].into()));
        }
    }

    pub(super) fn on_updates(&mut self, from: NodeId, updates: &[CausalMessage<T>], out: &mut Effects<Self>) {
        let Exchange::Operations(operations) = &mut self.exchange else { return };
        let mut delivered = Vec::new();
        for update in updates {
            // An update that finds no room in the buffer will be sent again.
            if let Err(why) = operations.buffer.receive(update.clone()) {
                out.note(CrdtEvent::Refused { from, why: format!("{why}") });
            }
            // Delivering after each update keeps in-order updates from filling the bounded buffer.
            delivered.extend(iter::from_fn(|| operations.buffer.deliver()));
        }

        if !delivered.is_empty() {
            out.note(CrdtEvent::Delivered { from });
            self.disk.write(Record::Delivered(delivered), out);
        }
        out.send(from, CrdtMessage::Has(self.disk.known.updates.clone()));
    }

    /// Forgets the updates that every member has, and sends each member those that it may lack. Causes come
    /// first, so that the member can deliver one update after the other, and need not buffer any.
    pub(super) fn send_updates(&mut self, out: &mut Effects<Self>) {
        let Exchange::Operations(operations) = &mut self.exchange else { return };

        // The stability tracker counts this replica as a member too.
        if let Err(why) = operations.members.has(process(self.id), &self.disk.known.updates) {
            return out.note(CrdtEvent::Refused { from: self.id, why: format!("{why}") });
        }

        // An update that every member has is never resent, so the log can drop it.
        let stable = operations.members.stable();
        if self.disk.log.iter().any(|update| stable.contains(update.dot())) {
            self.disk.write(Record::Forgotten(stable), out);
        }

        let Exchange::Operations(operations) = &self.exchange else { return };
        for member in self.others() {
            let Some(acknowledged) = operations.members.known_of(process(member)) else { continue };
            let lacking = self.disk.log.iter().filter(|update| !acknowledged.contains(update.dot()));
            let lacking: Vec<_> = lacking.take(MAX_AT_ONCE).cloned().collect();
            if !lacking.is_empty() {
                out.send(member, CrdtMessage::Updates(lacking));
            }
        }
    }

    pub(super) fn on_has(&mut self, from: NodeId, updates: &VersionVector, out: &mut Effects<Self>) {
        let Exchange::Operations(operations) = &mut self.exchange else { return };
        if let Err(why) = operations.members.has(process(from), updates) {
            out.note(CrdtEvent::Refused { from, why: format!("{why}") });
        }
    }
}
