//! Reads without locks, at any replica that is up to date (§4.1.3, §4.2.4).
//!
//! A replica may serve a read at a timestamp when no write can still appear at or below it. That follows from
//! committed records alone, so it holds for a follower and for a deposed leader as well as for the leader.
use alloc::vec::Vec;

use synod_protocol::Effects;

use super::{Key, List, Record, Snapshot, Spanner, SpannerEvent, SpannerMessage, Timestamp, TxnId};

impl Spanner {
    pub(super) fn on_read_at(&mut self, txn: TxnId, read: &Snapshot, out: &mut Effects<Self>) {
        // With hybrid clocks, a read must meet each version up to its limit that has been committed. Only a
        // leader has them all, and a record shows that it still leads.
        let is_uncertain = read.limit > read.at;
        if is_uncertain && !self.leads {
            return;
        }

        if self.leads {
            self.raise_floor(read.at, is_uncertain, out);
            if self.group.floor < read.at {
                return;
            }
        } else if self.group.floor < read.at {
            self.tell(self.own_group(), &SpannerMessage::RaiseFloor { txn, at: read.at }, out);
        }

        if let Some(writer) = self.prepared_writer(&read.keys, read.limit) {
            out.note(SpannerEvent::ReadWaits { txn, at: read.at, writer });
        }

        // A driver has one attempt for each client, so this table stays small.
        let is_outdated = |other: &TxnId| {
            (other.call.client, other.driver) == (txn.call.client, txn.driver) && *other < txn
        };
        self.snapshots.retain(|other, _| !is_outdated(other));
        self.snapshots.insert(txn, read.clone());
    }

    /// Without this, only a write would raise the floor, and a read in an idle group would wait for ever.
    ///
    /// Spec: Spanner!RaiseFloor · §4.2.4
    pub(super) fn raise_floor(&mut self, at: Timestamp, in_any_case: bool, out: &mut Effects<Self>) {
        let rises = at > self.group.floor;
        // One clock that is far ahead must not make all writers wait for it.
        let is_absurd = rises && at > self.now(out).horizon;
        if (rises || in_any_case) && !is_absurd {
            out.note(SpannerEvent::RaisedFloor { at });
            self.group.write(Record::Floor(at), out);
        }
    }

    /// Returns whether the lists at the read's timestamp are final. The paper calls the greatest such
    /// timestamp t_safe. With hybrid clocks, a writer that is prepared within the limit counts too, because
    /// its coordinator may have answered it already.
    fn is_safe(&self, read: &Snapshot) -> bool {
        self.group.floor >= read.at && self.prepared_writer(&read.keys, read.limit).is_none()
    }

    /// Finds a prepared transaction that may yet append to one of the keys at this timestamp or before.
    fn prepared_writer(&self, keys: &[Key], at: Timestamp) -> Option<TxnId> {
        let mut earlier = self.group.prepared.iter().filter(|(_, it)| it.at <= at);
        let writer = earlier.find(|(_, it)| it.part.appends.iter().any(|(key, _)| keys.contains(key)));
        writer.map(|(txn, _)| *txn)
    }

    pub(super) fn serve_snapshots(&mut self, out: &mut Effects<Self>) {
        let due: Vec<TxnId> =
            self.snapshots.iter().filter(|(_, read)| self.is_safe(read)).map(|(txn, _)| *txn).collect();
        for txn in due {
            if let Some(read) = self.snapshots.remove(&txn) {
                self.serve(txn, read, out);
            }
        }
    }

    /// Spec: Spanner!Serve · §4.1.3
    fn serve(&self, txn: TxnId, Snapshot { keys, at, limit }: Snapshot, out: &mut Effects<Self>) {
        let newest = keys.iter().map(|key| self.group.written(*key, limit)).max();
        if let Some(at) = newest.filter(|newest| *newest > at) {
            return out.send(txn.driver, SpannerMessage::Uncertain { txn, at });
        }
        out.note(SpannerEvent::Served { txn, at, by_leader: self.leads });
        let lists = keys.into_iter().map(|key| (key, self.list_for_read(key, at))).collect();
        out.send(txn.driver, SpannerMessage::ValuesAt { txn, at, lists });
    }

    /// Returns a key's list at a timestamp. Its `written` is later than that if the list lacks a write from
    /// before a boot or a change of leader, which may have been acknowledged before the clocks were set back.
    fn list_for_read(&self, key: Key, at: Timestamp) -> List {
        let list = self.group.list_at(key, at);
        let missed = Some(self.inherited_write(key)).filter(|written| *written > at);
        List { written: missed.unwrap_or(list.written), ..list }
    }
}
