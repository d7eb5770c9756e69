//! The coordinator of two-phase commit (§4.2.1). It takes its locks like a participant, but skips the prepare
//! phase.
//!
//! At the coordinator, a `Prepared` record is the decision to commit.
use alloc::collections::BTreeSet;

use synod_protocol::{Effects, NodeId};

use super::{GroupId, Record, Spanner, SpannerEvent, SpannerMessage, Timestamp, TxnId};

impl Spanner {
    pub(super) fn on_prepared(&mut self, from: NodeId, txn: TxnId, at: Timestamp, out: &mut Effects<Self>) {
        if let Some(&at) = self.group.ended.get(&txn) {
            return out.send(from, SpannerMessage::Outcome { txn, at });
        }
        // During the commit wait, the outcome is withheld even from a participant that asks.
        if !self.group.prepared.contains_key(&txn) {
            let group = self.config.group_of(from);
            self.entry(txn, out).votes.insert(group, at);
            self.try_to_commit(txn, out);
        }
    }

    /// Commits if the transaction has its locks here and the votes of all participants.
    ///
    /// Spec: Spanner!Decide · §4.2.1
    pub(super) fn try_to_commit(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        let Some(entry) = self.active.get(&txn).filter(|entry| !entry.waits()) else { return };
        let Some((part, start)) = entry.commit.clone() else { return };
        if part.coordinator != self.own_group()
            || part.participants.iter().any(|it| !entry.votes.contains_key(it))
        {
            return;
        }
        // All attempts of a call want the same write locks here, so an attempt that has committed has been
        // applied by now.
        if self.group.applied(txn.call).is_some() {
            return self.abort(txn, out);
        }
        let at = self.commit_timestamp(start, entry.votes.values().copied().max());
        self.remove_entry(txn, out);
        out.note(SpannerEvent::Committed { txn, at, start });
        self.group.write(Record::Prepared { txn, at, part }, out);
        self.begin_wait(txn, out);
    }

    /// The timestamp is no less than `start` (§4.1.2), no less than any prepare timestamp, and greater than
    /// all that this group has given or served a read at (§4.2.1).
    fn commit_timestamp(&self, start: Timestamp, last_prepare: Option<Timestamp>) -> Timestamp {
        start.max(last_prepare.unwrap_or_default()).max(self.group.floor.next())
    }

    /// Aborts unless there is a decision. The record comes first, because only the log can tell a leader that
    /// it has not been deposed.
    ///
    /// Spec: Spanner!Abort · §4.2.1
    pub(super) fn abort(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        if self.group.prepared.contains_key(&txn) || self.group.ended.contains_key(&txn) {
            return;
        }
        let entry = self.remove_entry(txn, out).unwrap_or_default();
        out.note(SpannerEvent::Aborted { txn });
        self.group.write(Record::Ended { txn, at: None }, out);
        self.tell_driver(txn, out);
        let mut groups: BTreeSet<GroupId> = entry.votes.into_keys().collect();
        groups.extend(entry.commit.into_iter().flat_map(|(part, _)| part.participants));
        for group in groups {
            self.tell(group, &SpannerMessage::Outcome { txn, at: None }, out);
        }
    }

    /// Tells the driver of an attempt that has ended which attempt of its call has committed, or else that
    /// its own has aborted.
    pub(super) fn tell_driver(&self, txn: TxnId, out: &mut Effects<Self>) {
        let outcome = match self.group.applied(txn.call) {
            Some((txn, at)) => SpannerMessage::Outcome { txn, at: Some(at) },
            None => SpannerMessage::Outcome { txn, at: None },
        };
        out.send(txn.driver, outcome);
    }

    /// Returns whether this group has committed the transaction as its coordinator, and is in its commit
    /// wait.
    pub fn has_committed(&self, txn: TxnId) -> bool {
        self.group.prepared.get(&txn).is_some_and(|it| it.part.coordinator == self.own_group())
    }
}
