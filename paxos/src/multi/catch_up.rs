//! Heartbeats, retransmission, and catching up lagging followers.
//!
//! A follower that lacks a chosen value names the missing slot in each reply. The leader sends it the values
//! from there on *as proposals of its own ballot*. That is safe, because a chosen value is the only one that
//! it could propose there. So an acceptor receives every value in an `Accept`, and catch-up needs no rule of
//! its own. The snapshot covers the slots that the log no longer has.
use alloc::{borrow::Cow, collections::VecDeque, sync::Arc, vec::Vec};

use synod_protocol::{Effects, NodeId, StateMachine, Time};

use crate::Ballot;

use super::{
    MultiPaxos, MultiPaxosEvent, MultiPaxosMessage, Slot, Snapshot, Value,
    large_state::{BYTES_PER_HEARTBEAT, large_size},
    node::{Role, Timer},
    phase_2::Phase2a,
    proposer::Run,
};

/// The leader's state for one follower.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Progress {
    /// The latest broadcast that the follower has answered.
    pub(crate) round: u64,
    /// The follower's lease grant lasts until this time on the leader's clock.
    pub(crate) granted_until: Time,
    /// The missing slots up to here were sent, and are not yet acknowledged.
    helped_through: Option<Slot>,
    /// A heartbeat was sent while `helped_through` was set. At the next one after `grace`, the catch-up
    /// message counts as lost.
    is_stalled: bool,
    /// The snapshot of a large state gets this many more heartbeats to arrive.
    grace: usize,
}

impl Progress {
    /// Gives up on a catch-up message that has gone unacknowledged for too many heartbeats, so that the
    /// follower's next reply gets another.
    fn count_heartbeat(&mut self) {
        if self.grace > 0 {
            self.grace -= 1;
        } else if self.is_stalled {
            self.helped_through = None;
        }
        self.is_stalled = self.helped_through.is_some();
    }
}

impl<S: StateMachine> MultiPaxos<S> {
    /// Sends each follower a heartbeat, and resends the proposals that it has not voted for in time.
    ///
    /// Spec: MultiPaxos!Heartbeat
    pub(crate) fn send_heartbeats(&mut self, out: &mut Effects<Self>) {
        let ballot = self.promised();
        let max_slots = self.config.max_slots_per_message;
        let Role::Leader(leadership) = &mut self.role else { return };
        out.note(MultiPaxosEvent::SentHeartbeat { ballot });
        out.set_timer(Timer::Heartbeat, self.config.heartbeat_interval..self.config.heartbeat_interval);
        leadership.round += 1;

        let mut resends = Vec::new();
        for (&peer, progress) in &mut leadership.followers {
            progress.count_heartbeat();
            resends.push((peer, slots_to_resend(&leadership.runs, peer, max_slots)));
        }
        for run in &mut leadership.runs {
            run.is_old = true;
        }

        // Record when this round is sent, because a lease that its replies grant counts from then.
        self.lease_asked(out);
        for (peer, slots) in resends {
            self.send_accept(peer, slots, out);
        }

        // Heartbeats wait for fsyncs. Followers that have not answered the last one also get a ping, which
        // does not.
        self.ping_the_late(out);
    }

    /// Sends the values of these slots, for which this server has votes, or no values.
    ///
    /// Spec: MultiPaxos!SendAccept
    pub(crate) fn send_accept(&self, to: NodeId, slots: Option<(Slot, Slot)>, out: &mut Effects<Self>) {
        let Role::Leader(leadership) = &self.role else { return };
        let values: Arc<[Value<_>]> = slots.map_or_else(Arc::default, |(first, last)| {
            self.persistent.votes.range(first..=last).map(|(_, vote)| vote.value.clone()).collect()
        });
        let accept = Phase2a {
            ballot: self.promised(),
            first: slots.map_or(Slot::ZERO, |(first, _)| first),
            values: Cow::Owned(values),
            chosen: self.chosen,
            round: self.round_to_send(leadership.round),
        };
        out.send(to, MultiPaxosMessage::Accept(accept.encode()));
    }

    /// Sends a follower the slots from `missing` on, unless they are already in flight.
    ///
    /// Spec: MultiPaxos!SendInstall
    pub(crate) fn catch_up(&mut self, to: NodeId, missing: Option<Slot>, out: &mut Effects<Self>) {
        let ballot = self.promised();
        let chosen = self.chosen;
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some(progress) = leadership.followers.get_mut(&to) else { return };
        // The follower has caught up.
        let Some(missing) = missing else {
            progress.helped_through = None;
            return;
        };
        // The missing slot is already on its way.
        if progress.helped_through.is_some_and(|through| missing <= through) {
            return;
        }

        progress.is_stalled = false;
        progress.grace = 0;
        // The slot was compacted away, so the follower needs the snapshot.
        if missing <= self.persistent.cut
            && let Some(snapshot) = self.persistent.snapshot.clone()
        {
            progress.helped_through = Some(snapshot.through);
            if let Some(size) = large_size(&self.replicated, out) {
                // The transfer takes long, and the follower then needs the slots after it, so the next
                // snapshot waits.
                progress.grace = size / out.threshold("bytes_per_heartbeat", BYTES_PER_HEARTBEAT);
                self.weights.due = size;
            }
            return out.send(to, MultiPaxosMessage::Install { ballot, snapshot });
        }

        // The log still has the slots. One message is sent now, and the follower's reply asks for the next.
        let last = chosen.min(missing.plus(self.config.max_slots_per_message - 1));
        progress.helped_through = Some(last);
        self.send_accept(to, Some((missing, last)), out);
    }

    /// Installs a leader's snapshot, unless a later ballot is promised. Safety does not need that check: a
    /// snapshot holds only chosen values, so it is valid whatever its sender and ballot are.
    pub(crate) fn on_install(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        snapshot: &Arc<Snapshot<S>>,
        out: &mut Effects<Self>,
    ) {
        self.highest = self.highest.max(ballot);
        if ballot < self.promised() {
            return self.refuse(from, ballot, out);
        }
        self.follow(Some(from), out);
        self.install(snapshot, out);
    }
}

/// Returns the first and last slot to resend to a follower, or `None` if a plain heartbeat is enough.
///
/// Only runs that were already open at the previous heartbeat are resent, as many as fit into one message.
/// The first of them always fits, because it was proposed in one.
fn slots_to_resend(runs: &VecDeque<Run>, follower: NodeId, max_slots: usize) -> Option<(Slot, Slot)> {
    let unvoted = runs.iter().filter(|run| run.is_old && !run.voters.contains(&follower));
    let first = unvoted.clone().next()?.first;
    let fits = |last: &Slot| last.0 - first.0 < max_slots as u64;
    let last = unvoted.map(|run| run.last).take_while(fits).last()?;
    Some((first, last))
}
