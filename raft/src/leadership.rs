//! The state that a server has only while it leads, and how a leadership ends.
use alloc::collections::{BTreeMap, BTreeSet};

use synod_protocol::{Caller, Effects, NodeId, StateMachine};

use crate::{
    RaftEvent, Server, Timer, followers::Followers, lease::Lease, membership::Change, node::Role,
    read::Reads, rejoin::Admission, slow_disk::OwnDisk, transfer::Transfer,
};

/// "Volatile state on leaders (reinitialized after election)", and the calls that the leader has yet to
/// answer.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Leadership<C> {
    pub(crate) followers: Followers,
    /// Whether a server was removed from the followers. Its replies may still be in flight.
    pub(crate) has_dropped_followers: bool,
    /// The calls that this leader put into its log and has not answered.
    pub(crate) waiting: BTreeSet<Caller>,
    /// The weight of the entries that this leader has appended and not applied.
    pub(crate) uncommitted_bytes: usize,
    pub(crate) reads: Reads<C>,
    pub(crate) lease: Lease,
    /// Whether this leader needed another server's vote. Such a vote proves that its term is durable (see
    /// `send_as_leader`).
    pub(crate) was_voted_for: bool,
    /// How much of the leader's own log is known to be durable.
    pub(crate) own_disk: OwnDisk,
    /// The membership change in progress.
    pub(crate) change: Option<Change>,
    /// The leadership transfer in progress.
    pub(crate) transfer: Option<Transfer>,
    /// The followers that have asked to join with a new disk.
    pub(crate) admissions: BTreeMap<NodeId, Admission>,
}

impl<S: StateMachine> Server<S> {
    /// Returns the state of a leader that was just elected.
    pub(crate) fn new_leadership(&self) -> Leadership<S::Command> {
        let mut followers = Followers::default();
        followers.add(self.members.all(), self.id, self.log().last_index());
        Leadership {
            followers,
            has_dropped_followers: false,
            waiting: BTreeSet::new(),
            uncommitted_bytes: 0,
            reads: Reads::default(),
            lease: Lease::default(),
            was_voted_for: !self.is_only_voter(),
            own_disk: OwnDisk::default(),
            change: self.unfinished_change(),
            transfer: None,
            admissions: BTreeMap::new(),
        }
    }

    /// Stops the leader's timers, and redirects all waiting calls except writes, which may still be
    /// committed.
    pub(crate) fn end_leadership(&self, leadership: Leadership<S::Command>, out: &mut Effects<Self>) {
        out.cancel_timer(Timer::Heartbeat);
        out.cancel_timer(Timer::CheckQuorum);
        leadership.reads.redirect(self.leader(), out);
        if let Some(change) = leadership.change {
            change.abandon(out);
        }
        if let Some(transfer) = leadership.transfer {
            transfer.hand_on(out);
        }
    }

    /// "A leader steps down if an election timeout elapses without a successful round of heartbeats to a
    /// majority of its cluster". Its clients can then look for another leader.
    ///
    /// Spec: RaftPreVote!StepDown · dissertation §6.2
    pub(crate) fn check_quorum(&mut self, out: &mut Effects<Self>) {
        let term = self.current_term();
        let me = self.id;
        let Role::Leader(leadership) = &mut self.role else { return };

        let heard = |member| leadership.followers.get(member).is_some_and(|progress| progress.heard);
        if self.members.is_quorum(|member| member == me || heard(member)) {
            for progress in leadership.followers.iter_mut() {
                progress.heard = false;
            }
            self.arm_check_quorum(out);
            // Two other periodic checks share this timer: whether new voters keep up with the log, and
            // whether this server's disk hangs.
            self.move_catch_up_target();
            self.check_own_disk(out);
        } else {
            out.note(RaftEvent::LostQuorum { term });
            self.become_follower(None, out);
        }
    }

    pub(crate) fn arm_check_quorum(&self, out: &mut Effects<Self>) {
        let longest = self.settings.election_timeout.end;
        out.set_timer(Timer::CheckQuorum, longest..longest);
    }
}
