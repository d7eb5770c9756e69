//! Heartbeats, retransmission, and catching up lagging followers.
//!
//! A follower that lacks a chosen value names the missing slot in each reply. The leader sends it the values
//! from there on *as proposals of its own ballot*. That is safe, because a chosen value is the only one that
//! it could propose there. So an acceptor receives every value in an `Accept`, and catch-up needs no rule of
//! its own. The snapshot covers the slots that the log no longer has.
use alloc::{borrow::Cow, sync::Arc};

use synod_protocol::{
    Effects, NodeId, StateMachine, Time,
    flow::{Limits, fitting},
};

use crate::Ballot;

use super::{
    MultiPaxos, MultiPaxosEvent, MultiPaxosMessage, Slot, Snapshot, Value,
    flow_control::InFlight,
    large_state::{BYTES_PER_HEARTBEAT, large_size},
    node::{Role, Timer},
    phase_2::Phase2a,
};

/// The leader's state for one follower.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Progress {
    /// The latest broadcast that the follower has answered.
    pub(crate) round: u64,
    /// The follower's lease grant lasts until this time on the leader's clock.
    pub(crate) granted_until: Time,
    pub(crate) in_flight: InFlight,
    /// The missing slots up to here were sent, and are not yet acknowledged.
    helped_through: Option<Slot>,
    /// A heartbeat was sent while `helped_through` was set. At the next one after `grace`, the catch-up
    /// message counts as lost.
    is_stalled: bool,
    /// The snapshot of a large state gets this many more heartbeats to arrive, because a transport without
    /// keep-alives may let them overtake it.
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
        let Role::Leader(leadership) = &mut self.role else { return };
        out.note(MultiPaxosEvent::SentHeartbeat { ballot });
        out.set_timer(Timer::Heartbeat, self.config.heartbeat_interval..self.config.heartbeat_interval);
        leadership.round += 1;
        for progress in leadership.followers.values_mut() {
            progress.count_heartbeat();
        }

        // Record when this round is sent, because a lease that its replies grant counts from then.
        self.lease_asked(out);
        for peer in self.peers() {
            self.send_accept(peer, self.slots_to_resend(peer, out), out);
        }
        if let Role::Leader(leadership) = &mut self.role {
            for run in &mut leadership.runs {
                run.is_old = true;
            }
        }

        // Heartbeats wait for fsyncs. Followers that have not answered the last one also get a ping, which
        // does not.
        self.ping_the_late(out);
    }

    /// Returns the first and last slot to resend to a follower, or `None` if a plain heartbeat is enough.
    ///
    /// Only runs that were already open at the previous heartbeat are resent, as many as fit into one
    /// message. The first of them always fits, because it was proposed in one.
    fn slots_to_resend(&self, follower: NodeId, out: &Effects<Self>) -> Option<(Slot, Slot)> {
        let Role::Leader(leadership) = &self.role else { return None };
        if !self.has_room_for(follower, out) {
            return None;
        }

        let in_flight = &leadership.followers[&follower].in_flight;
        let mut slots = None;
        for run in leadership.runs.iter().filter(|run| run.is_old && !run.voters.contains(&follower)) {
            let is_under_way = in_flight.carries(run.first);
            let Some((first, _)) = slots else {
                slots = (!is_under_way).then_some((run.first, run.last));
                continue;
            };

            let fits = run.last < first.plus(self.config.max_slots_per_message)
                && self.weight_of(first..=run.last) <= Limits::of(out).message;
            if is_under_way || !fits {
                break;
            }
            slots = Some((first, run.last));
        }
        slots
    }

    /// Sends the values of these slots, for which this server has votes, or no values.
    ///
    /// Spec: MultiPaxos!SendAccept
    pub(crate) fn send_accept(&mut self, to: NodeId, slots: Option<(Slot, Slot)>, out: &mut Effects<Self>) {
        let Role::Leader(leadership) = &self.role else { return };
        let values: Arc<[Value<_>]> = slots.map_or_else(Arc::default, |(first, last)| {
            self.persistent.votes.range(first..=last).map(|(_, vote)| vote.value.clone()).collect()
        });
        assert!(
            slots.is_none_or(|(first, last)| first.plus(values.len()) == last.next()),
            "Agreement: a leader has a vote for each slot that it sends, so no value shifts to another slot"
        );

        let accept = Phase2a {
            ballot: self.promised(),
            first: slots.map_or(Slot::ZERO, |(first, _)| first),
            values: Cow::Owned(values),
            chosen: self.chosen,
            round: self.round_to_send(leadership.round),
        };
        let message = MultiPaxosMessage::Accept(accept.encode());
        match slots {
            Some((first, last)) => {
                self.send_data(to, message, first..=last, self.weight_of(first..=last), out)
            }
            None => out.send(to, message),
        }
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
        if progress.helped_through.is_some_and(|through| missing <= through)
            || progress.in_flight.carries(missing)
        {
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
            let slots = missing..=snapshot.through;
            let install = MultiPaxosMessage::Install { ballot, snapshot };
            return self.send_data(to, install, slots, self.weights.snapshot, out);
        }

        // The log still has the slots. One message is sent now, and the follower's reply asks for the next.
        let end = chosen.min(missing.plus(self.config.max_slots_per_message - 1));
        let votes = self.persistent.votes.range(missing..=end);
        let needed = votes.take_while(|(slot, _)| !progress.in_flight.carries(**slot));
        let (count, _) = fitting(needed.map(|(_, vote)| vote.value.weight()), Limits::of(out).message);
        let last = missing.plus(count.saturating_sub(1));
        progress.helped_through = Some(last);
        self.send_accept(to, Some((missing, last)), out);
    }

    /// Installs a leader's snapshot. If a later ballot is promised, the leader is refused only after that.
    pub(crate) fn on_install(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        snapshot: &Arc<Snapshot<S>>,
        out: &mut Effects<Self>,
    ) {
        self.highest = self.highest.max(ballot);
        if ballot < self.promised() {
            self.install_late(snapshot, out);
            return self.refuse(from, ballot, out);
        }
        self.follow(Some(from), out);
        self.install(snapshot, out);
    }

    /// Installs a snapshot of an overruled ballot. It holds only chosen values, so it is valid whatever its
    /// ballot is. One pause of the link makes this server begin a ballot, and a long transfer would otherwise
    /// never count.
    pub(crate) fn install_late(&mut self, snapshot: &Arc<Snapshot<S>>, out: &mut Effects<Self>) {
        // A leader has open proposals for these slots, and will choose them itself.
        if snapshot.through <= self.chosen || self.is_leader() {
            return;
        }
        // A candidate has asked for promises from too early a slot, so each would bring the snapshot again.
        if matches!(self.role, Role::Candidate(_)) {
            self.follow(None, out);
        }
        self.install(snapshot, out);
    }
}
