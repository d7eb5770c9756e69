//! Commit wait (§4.1.2): a transaction stays invisible until its timestamp has certainly passed.
//!
//! Suppose that T1 is answered before T2 begins. Then
//!
//! 1. the timestamp of T1 is below the true time of its answer, by the wait;
//! 2. that time is before T2 reads a clock, by the assumption;
//! 3. the true time of that reading is at most its `latest`, by TrueTime;
//! 4. and `latest` is at most the timestamp of T2, by the Start rule.
//!
//! So T1 has the smaller timestamp, even if the two have no server in common.
use core::time::Duration;

use synod_protocol::Effects;

use super::{Spanner, SpannerEvent, SpannerMessage, Timer, Timestamp, TxnId, config::after};

impl Spanner {
    /// The wait runs while the commit record is being replicated.
    pub(super) fn begin_wait(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        if self.config.waits() {
            out.note(SpannerEvent::Waits { txn, uncertainty: self.config.uncertainty });
        }
        self.wait_out(txn, out);
    }

    /// Releases a committed transaction if `TT.after(s)` holds. The clock decides that, and not the timer.
    pub(super) fn wait_out(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        let Some(at) = self.commit_timestamp_of(txn) else { return };
        let earliest = self.now(out).earliest;
        if earliest > at || !self.config.waits() {
            return self.release(txn, out);
        }
        out.set_timer(Timer::CommitWait(txn), after(Duration::from_micros(at.next().0 - earliest.0)));
    }

    /// Returns the timestamp of a transaction that is in its commit wait here.
    fn commit_timestamp_of(&self, txn: TxnId) -> Option<Timestamp> {
        let prepared = self.group.prepared.get(&txn)?;
        self.has_committed(txn).then_some(prepared.at)
    }

    /// Tells the driver and the participants, and applies the transaction. The answer need not wait for that
    /// last record: a new leader that lacks it releases the transaction again.
    ///
    /// Spec: Spanner!Release · §4.2.1
    fn release(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        let Some(prepared) = self.group.prepared.get(&txn) else { return };
        let (at, earliest) = (prepared.at, self.now(out).earliest);
        out.note(SpannerEvent::Released { txn, at, earliest });
        let outcome = SpannerMessage::Outcome { txn, at: Some(at) };
        for group in &prepared.part.participants {
            self.tell(*group, &outcome, out);
        }
        out.send(txn.driver, outcome);
        self.apply(txn, Some(at), out);
    }
}
