//! Operation-based replication: each update is sent once to every member, and delivered after those that its
//! author had seen.
//!
//! Any replica that has an update resends it if it may have been lost. An update is kept until it is causally
//! stable, that is until every member is known to have it.
//!
//! One batch for each exchange would limit how fast a member catches up, and a higher load would leave it
//! behind for ever. So a member with a backlog gets its next batch as soon as it has acknowledged the last
//! one.
use alloc::{
    collections::{BTreeMap, btree_map::Entry},
    format,
    sync::Arc,
    vec::Vec,
};
use core::iter;

use synod_protocol::{Effects, NodeId};
use synod_vector_clock::{CausalBuffer, CausalMessage, Dot, StabilityTracker, VersionVector};

use super::{Config, CrdtEvent, CrdtMessage, Document, Exchange, Record, Replica, Update, process};
use crate::Lattice;

/// The maximum number of updates that an exchange resends to a member.
const FIRST_BATCH: usize = 64;

/// Each acknowledged batch doubles the next one up to this size, so that a long round trip does not limit the
/// rate either.
const LARGEST_BATCH: usize = 1024;

/// A batch counts as lost if this many exchanges pass without its acknowledgement.
const EXCHANGES_UNTIL_LOST: u8 = 4;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Operations<T> {
    pub(super) buffer: CausalBuffer<Arc<T>>,
    members: StabilityTracker,
    /// For each member with a backlog, the batch whose acknowledgement releases the next one. There is only
    /// one, so that repeated acknowledgements do not multiply the batches.
    awaited: BTreeMap<NodeId, Batch>,
    /// The counters in the clocks of received updates that are ahead of the delivered ones.
    ahead: VersionVector,
}

/// A message that had no room for all that its receiver lacks.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Batch {
    last: Dot,
    size: usize,
    exchanges_waited: u8,
}

impl<T: Document> Operations<T> {
    pub(super) fn new(config: &Config, delivered: &VersionVector) -> Operations<T> {
        Operations {
            buffer: CausalBuffer::after(delivered.clone(), config.most_kept),
            members: StabilityTracker::new(config.members.iter().copied().map(process)),
            awaited: BTreeMap::new(),
            ahead: VersionVector::new(),
        }
    }

    /// Counts the updates that a received clock or acknowledgement names, and that are not delivered.
    pub(super) fn lag(&self) -> u64 {
        let mut existing = self.ahead.clone();
        for (_, updates) in self.members.members() {
            existing.join(updates);
        }
        let delivered = self.buffer.delivered();
        existing
            .iter()
            .map(|(author, last)| last.saturating_sub(delivered.get(author)))
            .fold(0, u64::saturating_add)
    }
}

impl<T: Document> Replica<T> {
    /// Persists a local update, and sends it to the other members.
    pub(super) fn deliver_own(&mut self, update: &Update<T>, out: &mut Effects<Self>) {
        self.disk.write(Record::Delivered([update.clone()].into()), out);
        for member in self.others() {
            out.send(member, CrdtMessage::Updates([update.clone()].into()));
        }
    }

    pub(super) fn on_updates(&mut self, from: NodeId, updates: &[Update<T>], out: &mut Effects<Self>) {
        let Exchange::Operations(operations) = &mut self.exchange else { return };
        let mut delivered = Vec::new();
        for update in updates {
            operations.ahead.join(&update.clock);
            // An update that finds no room in the buffer will be sent again.
            if let Err(why) = operations.buffer.receive(update.clone()) {
                out.note(CrdtEvent::Refused { from, why: format!("{why}") });
            }
            // Delivering after each update keeps in-order updates from filling the bounded buffer.
            delivered.extend(iter::from_fn(|| operations.buffer.deliver()));
        }
        operations.ahead = operations.buffer.delivered().new_part_of(&operations.ahead);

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

        // The batch of this exchange takes the place of one that seems lost.
        operations.awaited.retain(|_, batch| {
            batch.exchanges_waited += 1;
            batch.exchanges_waited < EXCHANGES_UNTIL_LOST
        });
        for member in self.others() {
            self.send_batch(member, FIRST_BATCH, out);
        }
    }

    pub(super) fn on_has(&mut self, from: NodeId, updates: &VersionVector, out: &mut Effects<Self>) {
        let Exchange::Operations(operations) = &mut self.exchange else { return };
        if let Err(why) = operations.members.has(process(from), updates) {
            return out.note(CrdtEvent::Refused { from, why: format!("{why}") });
        }

        if let Entry::Occupied(batch) = operations.awaited.entry(from)
            && updates.contains(batch.get().last)
        {
            let size = LARGEST_BATCH.min(batch.remove().size * 2);
            self.send_batch(from, size, out);
        }
    }

    /// Sends a member the oldest updates that it may lack.
    fn send_batch(&mut self, member: NodeId, size: usize, out: &mut Effects<Self>) {
        let Exchange::Operations(operations) = &mut self.exchange else { return };
        let Some(acknowledged) = operations.members.known_of(process(member)) else { return };
        let mut lacking = self.disk.log.iter().filter(|update| !acknowledged.contains(update.dot()));
        let updates: Vec<_> = lacking.by_ref().take(size).cloned().collect();
        let Some(last) = updates.last().map(CausalMessage::dot) else { return };

        if lacking.next().is_some() {
            operations.awaited.entry(member).or_insert(Batch { last, size, exchanges_waited: 0 });
        }
        out.send(member, CrdtMessage::Updates(updates));
    }
}
