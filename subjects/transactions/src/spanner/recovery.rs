//! Timestamps from before a boot or a change of leader. The clocks that gave them may have been set back
//! since.
//!
//! Deviation: the paper trusts that clocks have always kept their bound. Here an acknowledged write may lie
//! in the future, so:
//!
//! 1. A replica tells the driver if a read is below an *inherited* write to its keys, and a read-only
//!    transaction then starts again once that write is in the past. The replica's clock plays no part,
//!    because a repeated read may arrive long after it began.
//! 2. A leader takes no read-write transaction while its inherited timestamps lie in the future. With commit
//!    wait, the transaction would carry them to other groups. Without it, the transaction would be
//!    acknowledged and stay hidden.
use alloc::vec::Vec;
use core::time::Duration;

use synod_protocol::{ClientId, Effects, NodeId};

use super::{CallId, Key, Spanner, Timer, Timestamp, TxnId, config::after};

/// The state that the group had stored when this server booted, or when the present leader took over.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Inherited {
    floor: Timestamp,
    /// Their coordinators may have acknowledged these transactions, with timestamps above the floor.
    prepared: Vec<TxnId>,
    /// The inherited timestamps lay in the future at the last step.
    is_in_future: bool,
}

impl Timer {
    /// This timer ends the wait for the inherited timestamps. It names no real attempt, because servers are
    /// numbered from 1.
    #[doc(hidden)]
    pub const INHERITED: Timer = Timer::CommitWait(TxnId {
        call: CallId { client: ClientId(0), number: 0 },
        driver: NodeId(0),
        life: 0,
        serial: 0,
    });
}

impl Spanner {
    /// Treats all that the group has stored so far as inherited.
    pub(super) fn inherit(&mut self) {
        self.inherited.floor = self.group.floor;
        self.inherited.prepared = self.group.prepared.keys().copied().collect();
    }

    /// Returns the timestamp of the last inherited append to a key, applied or prepared (rule 1).
    pub(super) fn inherited_write(&self, key: Key) -> Timestamp {
        let prepared = self.inherited.prepared.iter().filter_map(|txn| self.group.prepared.get(txn));
        let writers = prepared.filter(|it| it.part.appends.iter().any(|(written, _)| *written == key));
        writers.map(|it| it.at).fold(self.group.written(key, self.last_inherited()), Timestamp::max)
    }

    /// Begins or ends the wait of rule 2.
    pub(super) fn compare_clock_with_inherited(&mut self, out: &mut Effects<Self>) {
        let now = self.now(out);
        // Correct clocks give timestamps up to the horizon. Only commit wait makes it safe to build on one
        // that is not yet reached here.
        let reached = if self.config.waits() { now.horizon } else { now.latest };
        let ahead = Duration::from_micros(self.last_inherited().0.saturating_sub(reached.0));
        self.inherited.is_in_future = !ahead.is_zero();
        if self.inherited.is_in_future {
            // Transactions that have not prepared lose their locks, as in a crash, and their drivers ask
            // again.
            self.active.clear();
            out.set_timer(Timer::INHERITED, after(ahead));
        }
    }

    /// Returns the stored timestamp that this server's clock has yet to reach, if there is one.
    #[doc(hidden)]
    pub fn waits_until(&self) -> Option<Timestamp> {
        self.inherited.is_in_future.then(|| self.last_inherited())
    }

    fn last_inherited(&self) -> Timestamp {
        let commits = self.inherited.prepared.iter().filter_map(|txn| *self.group.ended.get(txn)?);
        commits.fold(self.inherited.floor, Timestamp::max)
    }
}
