//! Compacts the log at an operator's request. Otherwise deleted values would stay on the disk until enough
//! later writes make the next snapshot due.
use synod_protocol::{Caller, Effects, StateMachine};

use crate::{Denial, Index, Members, RaftEvent, Response, Server, node::Role};

/// A request that waits until the log has no entry up to `up_to`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Compaction {
    pub(crate) caller: Caller,
    pub(crate) up_to: Index,
}

impl<S: StateMachine> Server<S> {
    pub(crate) fn on_compact_log(&mut self, from: Caller, up_to: Index, out: &mut Effects<Self>) {
        let compaction = Compaction { caller: from, up_to: up_to.min(self.last_applied) };
        // Only one request can wait. The caller of an earlier one is told to retry.
        if let Some(earlier) = self.compaction.replace(compaction)
            && earlier.caller != from
        {
            out.redirect(earlier.caller, None);
        }

        // A leader may have kept entries before its snapshot for a follower. Only a later snapshot drops
        // them, and that needs a new entry. So the leader appends one that repeats the current members.
        if let Role::Leader(leadership) = &self.role
            && leadership.change.is_none()
            && self.log().base() < compaction.up_to
            && self.log().snapshot_index() == self.log().last_index()
        {
            self.append_members(Members::clone(&self.members), None, out);
        }

        self.answer_compaction(out);
        self.plan_snapshot(out);
    }

    /// Returns the index up to which an operator has requested compaction, or 0.
    pub(crate) fn requested_base(&self) -> Index {
        self.compaction.map_or(Index::ZERO, |compaction| compaction.up_to)
    }

    pub(crate) fn answer_compaction(&mut self, out: &mut Effects<Self>) {
        let base = self.log().base();
        if let Some(finished) = self.compaction.take_if(|compaction| compaction.up_to <= base) {
            out.reply(finished.caller, Response::LogCompacted);
        }
    }

    /// Reports a failed snapshot. A waiting compaction request is denied, because another snapshot of the
    /// same state would fail again.
    pub(crate) fn fail_snapshot(&mut self, index: Index, out: &mut Effects<Self>) {
        out.note(RaftEvent::SnapshotFailed { index });
        if let Some(compaction) = self.compaction.take() {
            self.deny(compaction.caller, Denial::SnapshotFailed, out);
        }
    }
}
