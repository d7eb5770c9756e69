//! The leader of a group in a read-write transaction (§4.2.1): it serves reads under locks, prepares, and
//! applies the outcome.
use alloc::vec::Vec;

use synod_protocol::Effects;

use super::{
    Key, Mode, Part, Record, Spanner, SpannerEvent, SpannerMessage, Timer, Timestamp, TxnId, config::after,
};

const NEWEST: Timestamp = Timestamp(u64::MAX);

impl Spanner {
    pub(super) fn on_read(&mut self, txn: TxnId, age: Timestamp, keys: &[Key], out: &mut Effects<Self>) {
        let is_late = self.active.get(&txn).is_some_and(|it| it.commit.is_some())
            || self.group.prepared.contains_key(&txn)
            || self.group.ended.contains_key(&txn);
        if !is_late {
            self.want_locks(txn, age, keys.iter().map(|key| (*key, Mode::Shared)).collect(), out);
        }
    }

    pub(super) fn send_values(&self, txn: TxnId, keys: Vec<Key>, out: &mut Effects<Self>) {
        let lists = keys.into_iter().map(|key| (key, self.group.list_at(key, NEWEST))).collect();
        out.send(txn.driver, SpannerMessage::Values { txn, lists });
    }

    pub(super) fn on_commit(&mut self, txn: TxnId, part: &Part, out: &mut Effects<Self>) {
        if self.group.ended.contains_key(&txn) {
            if part.coordinator == self.own_group() {
                self.tell_driver(txn, out);
            }
        } else if part.coordinator == self.own_group() && self.group.applied(txn.call).is_some() {
            // Another attempt of the call has committed. This one must not queue for locks to learn that.
            self.abort(txn, out);
        } else if !self.group.prepared.contains_key(&txn) {
            // The Start rule (§4.1.2) reads the clock here, so that the commit wait overlaps with the votes.
            let start = self.now(out).latest;
            self.entry(txn, out).commit.get_or_insert_with(|| (part.clone(), start));
            self.want_locks(txn, part.age, part.locks(), out);
        }
    }

    /// The transaction holds all its locks in this group.
    ///
    /// It may have been without its read locks for a while: wounded, taken for abandoned, or forgotten by a
    /// new leader. A deposed leader may even have served its reads. None of that matters if the lists are
    /// still as it read them.
    pub(super) fn on_write_locks(&mut self, txn: TxnId, part: Part, out: &mut Effects<Self>) {
        if part.reads.iter().any(|(key, written)| self.group.written(*key, NEWEST) != *written) {
            out.note(SpannerEvent::ReadsChanged { txn });
            self.give_up(txn, part.coordinator, out);
        } else if part.coordinator == self.own_group() {
            self.try_to_commit(txn, out);
        } else {
            self.prepare(txn, part, out);
        }
    }

    /// Spec: Spanner!Prepare · §4.2.1
    fn prepare(&mut self, txn: TxnId, part: Part, out: &mut Effects<Self>) {
        let at = self.prepare_timestamp(out);
        self.remove_entry(txn, out);
        out.note(SpannerEvent::Prepared { txn, at });
        self.group.write(Record::Prepared { txn, at, part }, out);
        self.vote(txn, out);
    }

    /// The timestamp must be greater than the floor. Following the clock too spares reads of the past from
    /// waiting, and makes the floor a hybrid logical clock.
    fn prepare_timestamp(&self, out: &mut Effects<Self>) -> Timestamp {
        self.group.floor.next().max(self.now(out).earliest)
    }

    /// Sends the vote until the outcome is known.
    pub(super) fn vote(&self, txn: TxnId, out: &mut Effects<Self>) {
        if let Some(prepared) = self.group.prepared.get(&txn)
            && !self.has_committed(txn)
        {
            self.tell(prepared.part.coordinator, &SpannerMessage::Prepared { txn, at: prepared.at }, out);
            out.set_timer(Timer::Vote(txn), after(self.config.retry));
        }
    }

    pub(super) fn on_outcome(&mut self, txn: TxnId, at: Option<Timestamp>, out: &mut Effects<Self>) {
        self.remove_entry(txn, out);
        // An `Outcome` must not cut a coordinator's commit wait short.
        if self.leads && self.group.prepared.contains_key(&txn) && !self.has_committed(txn) {
            out.cancel_timer(Timer::Vote(txn));
            self.apply(txn, at, out);
        }
    }

    /// Makes the appends visible, unless the transaction has aborted, and frees the locks.
    ///
    /// Spec: Spanner!Apply · §4.2.1
    pub(super) fn apply(&mut self, txn: TxnId, at: Option<Timestamp>, out: &mut Effects<Self>) {
        out.note(SpannerEvent::Applied { txn, at });
        self.group.write(Record::Ended { txn, at }, out);
    }

    /// A coordinator aborts, so that the participants are not left waiting. Other groups only free the locks.
    pub(super) fn on_abandon(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        let Some(entry) = self.active.get(&txn) else { return };
        let coordinates = entry.commit.as_ref().is_some_and(|(part, _)| part.coordinator == self.own_group());
        // Only a coordinator gets votes, and they may arrive before its own `Commit` does.
        if coordinates || !entry.votes.is_empty() {
            self.abort(txn, out);
        } else {
            self.remove_entry(txn, out);
        }
    }
}
