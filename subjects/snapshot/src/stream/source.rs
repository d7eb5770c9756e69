//! The source: it keeps the log, sends its entries to the mappers, and begins and completes checkpoints.
use alloc::{collections::BTreeSet, format};

use synod_protocol::{Caller, Effects, NodeId};

use super::{
    Barriers, Body, Checkpoint, Counts, Entry, Item, Record, Response, Role, Stream, StreamEvent, Timer,
};

/// The maximum number of entries before the first aligned barrier of an attempt.
const FIRST_PIECE: u64 = 32;

/// A checkpoint under way. There is one at a time, and only a crash aborts it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Pending {
    checkpoint: Checkpoint,
    /// The operators whose copies are missing.
    missing: BTreeSet<NodeId>,
}

impl Stream {
    /// Appends an entry. It is sent only once it is durable, so any entry that an operator has seen can be
    /// replayed.
    ///
    /// Spec: Stream!AppendEntry
    pub(super) fn append(&mut self, caller: Caller, entry: Entry, out: &mut Effects<Self>) {
        let offset = self.disk.log.len() as u64 + 1;
        let was_settled = self.is_settled();
        let was_behind = self.is_behind();
        out.note(StreamEvent::Appended { offset });
        self.disk.write(Record::Appended(entry), out);
        out.reply(caller, Response::Appended { offset });
        // Behind a backlog, the entry waits for its piece, which a later checkpoint sends.
        if !was_behind {
            self.emit_piece(out);
        }
        // A source that was not settled has a checkpoint scheduled or under way already.
        if was_settled {
            self.plan_checkpoint(out);
        }
    }

    /// Sends the next entries, to one mapper after the other.
    ///
    /// An aligned barrier waits for all entries before it. Behind a whole backlog it might never arrive
    /// before the next crash, and each attempt would start from the same checkpoint. So a backlog is sent in
    /// pieces, with a barrier after each. An unaligned barrier overtakes the queues, and needs no pieces.
    ///
    /// Spec: Stream!Emit
    pub(super) fn emit_piece(&mut self, out: &mut Effects<Self>) {
        let length = self.disk.log.len() as u64;
        let last = match self.config.barriers {
            Barriers::Aligned => length.min(self.emitted + self.piece()),
            Barriers::Unaligned => length,
        };
        for offset in self.emitted + 1..=last {
            let index = offset as usize - 1;
            let mappers = self.config.mappers();
            let Some(to) = index.checked_rem(mappers.len()).map(|turn| mappers[turn]) else { return };
            out.note(StreamEvent::Emitted { offset, to });
            self.send(to, Body::Item(Item::new(offset, self.disk.log[index])), out);
            self.emitted = offset;
        }
    }

    /// Returns the size of a piece, which doubles with each checkpoint that this attempt has completed. One
    /// piece is sent for each checkpoint, so with a fixed size a source that is behind would never catch up
    /// with clients that append more than that in the time of a checkpoint.
    fn piece(&self) -> u64 {
        let completed = self.disk.complete.epoch.saturating_sub(self.disk.attempt.base);
        FIRST_PIECE << completed.min(32)
    }

    /// Returns whether the log has entries that were not sent in this attempt.
    fn is_behind(&self) -> bool {
        self.emitted < self.disk.log.len() as u64
    }

    /// Returns whether the counts of the source's last complete checkpoint are those of the whole log, so
    /// that no further one is needed.
    pub fn is_settled(&self) -> bool {
        let Checkpoint { offset, stored, .. } = self.disk.complete;
        offset == self.disk.log.len() as u64 && stored == 0
    }

    /// Schedules a checkpoint. A source that is behind skips the interval, because the next piece waits for
    /// the barrier.
    pub(super) fn plan_checkpoint(&mut self, out: &mut Effects<Self>) {
        if self.is_behind() {
            out.cancel_timer(Timer::Trigger);
            self.trigger(out);
        } else if !self.is_settled() {
            let interval = self.config.interval;
            out.set_timer(Timer::Trigger, interval..interval.saturating_add(interval / 4));
        }
    }

    /// Notes the offset, and sends a barrier behind the entries up to it. The next piece of a backlog follows
    /// at once, so that the operators have work while the checkpoint is completed.
    ///
    /// Spec: Stream!Trigger
    pub(super) fn trigger(&mut self, out: &mut Effects<Self>) {
        let epoch = self.disk.complete.epoch + 1;
        let offset = self.emitted;
        out.note(StreamEvent::Triggered { epoch, offset });
        let checkpoint = Checkpoint { epoch, offset, ..Checkpoint::default() };
        self.pending =
            Some(Pending { checkpoint, missing: self.config.operators().iter().copied().collect() });
        self.pass_on(&Body::Barrier { epoch }, out);
        self.emit_piece(out);
    }

    /// Notes that an operator's copy is on its disk.
    ///
    /// Spec: Stream!Collect
    pub(super) fn collect(
        &mut self,
        from: NodeId,
        epoch: u64,
        stored: u64,
        pairs: Counts,
        out: &mut Effects<Self>,
    ) {
        let awaited =
            self.pending.as_mut().filter(|it| it.checkpoint.epoch == epoch && it.missing.contains(&from));
        let Some(Pending { checkpoint, missing }) = awaited else {
            return self.refuse(from, format!("no copy of epoch {epoch} is awaited from {from}"), out);
        };
        out.note(StreamEvent::Collected { epoch, from });
        missing.remove(&from);
        checkpoint.stored = checkpoint.stored.saturating_add(stored);
        if self.config.role(from) == Role::Sink {
            checkpoint.pairs = pairs;
        }
        self.complete(out);
    }

    /// Completes the checkpoint once all copies are durable. One record makes it the recovery point, and its
    /// counts visible to clients.
    ///
    /// Spec: Stream!Complete
    fn complete(&mut self, out: &mut Effects<Self>) {
        let Some(Pending { checkpoint, .. }) = self.pending.take_if(|it| it.missing.is_empty()) else {
            return;
        };
        out.note(StreamEvent::Complete(checkpoint.clone()));
        self.disk.write(Record::Complete(checkpoint), out);
        self.plan_checkpoint(out);
    }
}
