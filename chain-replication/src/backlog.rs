//! The committed updates that a tail keeps for a joining server, and their bound in bytes.
//!
//! The server needs every update that is committed while its state is under way. If the tail dropped some, the
//! transfer would begin again, and under steady writes it would never end. So a tail whose backlog is full
//! takes no further update until the joining server has made room:
//!
//! 1. The backlog may have 16 MiB at any time.
//! 2. For three bytes of state or updates that arrive, one more may be committed. So clients are slowed down
//!    to the pace of the transfer, and each round of catching up is less than half as long as the one before.
//! 3. A server that makes no progress must not stop the chain. The tail then gives the transfer up.
//!
//! To its predecessor, a tail that waits looks like a slow link, so the spec knows nothing of this.
//!
//! If the transfer stalls, clients wait for eight detection intervals, or up to 64 after repeated failures.
//! Joining servers take turns, so one that cannot reach the tail blocks no other. A turn ends after eight
//! checks without progress.
use alloc::collections::VecDeque;
use core::hash::Hash;

use synod_protocol::{Effects, StateMachine, flow::Limits};

use crate::{Body, Chain, Entry, Index, master::CHECKS_TO_JOIN};

/// A backlog may always have as many bytes as this many full messages.
const KEPT_MESSAGES: usize = 16;

/// A kept update takes about this much memory beside its command.
const ENTRY_BYTES: usize = 128;

/// The transfer must deliver this many bytes for each one that is committed beyond `KEPT_MESSAGES`.
const PACE: usize = 3;

/// The tail's patience doubles with each transfer that it has given up, because the link may only be slow.
/// Clients wait meanwhile, so it doubles only this often.
const MAX_DOUBLINGS: u32 = 3;

/// The committed updates, ending at `acked`, that the joining server may still lack.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Backlog<C> {
    updates: VecDeque<Entry<C>>,
    bytes: usize,
    /// The bytes that the transfer has earned beyond `KEPT_MESSAGES`.
    credit: usize,
    /// The periods of `Timer::Resend` for which the backlog has been full, without any progress.
    idle_periods: u32,
}

/// A derive would require `C: Default`.
impl<C> Default for Backlog<C> {
    fn default() -> Self {
        Backlog { updates: VecDeque::new(), bytes: 0, credit: 0, idle_periods: 0 }
    }
}

impl<C: Hash> Backlog<C> {
    pub(crate) fn updates(&self) -> &VecDeque<Entry<C>> {
        &self.updates
    }

    /// Drops all but the latest `count` updates, because the joining server has the others.
    pub(crate) fn keep_latest(&mut self, count: usize) {
        let arrived = self.updates.len().saturating_sub(count);
        let bytes: usize = self.updates.drain(..arrived).map(|entry| ENTRY_BYTES + entry.weight()).sum();
        self.bytes -= bytes;
        self.credit = self.credit.saturating_sub(bytes - bytes / PACE);
    }

    /// Notes that a piece of the state has arrived.
    pub(crate) fn earn(&mut self, piece_bytes: usize) {
        self.credit += piece_bytes / PACE;
    }

    /// A state in one message shows no progress until it has arrived, so it earns its room in advance.
    pub(crate) fn earn_in_advance(&mut self, state_bytes: usize) {
        self.credit = state_bytes;
    }
}

impl<S: StateMachine> Chain<S> {
    /// Keeps the updates up to `index` for the joining server. Call it just before they are committed.
    pub(crate) fn keep_for_joining(&mut self, index: Index, out: &mut Effects<Self>) {
        if self.link.catch_up.is_none() {
            return;
        }
        // Clients do not wait for a server that may be cut off from this one.
        if self.is_backlog_full(out) && !self.link.has_answered {
            return self.give_up_transfer(out);
        }

        for entry in self.persistent.sent.iter().take(index.since(self.persistent.acked)) {
            self.kept.bytes += ENTRY_BYTES + entry.weight();
            self.kept.updates.push_back(entry.clone());
        }
    }

    /// Returns whether this tail takes no update, because its backlog is full.
    pub(crate) fn holds_updates_back(&self, out: &Effects<Self>) -> bool {
        self.link.has_answered && self.is_backlog_full(out)
    }

    fn is_backlog_full(&self, out: &Effects<Self>) -> bool {
        // After the handover, the tail commits only what the joining server has.
        if self.kept.updates.is_empty() || self.persistent.handed_over {
            return false;
        }
        let least = Limits::of(out).message.saturating_mul(out.threshold("kept_messages", KEPT_MESSAGES));
        self.kept.bytes >= least.saturating_add(self.kept.credit)
    }

    /// Ends a period of `Timer::Resend`, and reports any progress of the join to the master. Gives the
    /// transfer up if it has held the chain up without progress for as long as the master would wait.
    pub(crate) fn watch_join(&mut self, has_moved: bool, out: &mut Effects<Self>) {
        // A server that restarts begins at the first piece, and may do so for ever.
        let has_moved = has_moved && !self.transfer.as_ref().is_some_and(|transfer| transfer.is_repeating());
        if has_moved && !self.link.has_joined {
            self.send(self.config.master, Body::Received { index: self.acked(), pieces: 0 }, out);
        }
        if has_moved || !self.holds_updates_back(out) {
            self.kept.idle_periods = 0;
            return;
        }

        self.kept.idle_periods += 1;
        let checks = CHECKS_TO_JOIN << self.link.given_up.min(MAX_DOUBLINGS);
        let patience = self.config.detection_interval.saturating_mul(checks);
        if self.config.resend_interval.saturating_mul(self.kept.idle_periods) >= patience {
            self.link.given_up += 1;
            self.give_up_transfer(out);
        }
    }

    /// The joining server will be sent a later state, when it answers again.
    fn give_up_transfer(&mut self, out: &mut Effects<Self>) {
        self.kept = Backlog::default();
        self.link.catch_up = None;
        self.link.has_answered = false;
        self.end_transfer(out);
    }
}
