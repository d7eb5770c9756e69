//! Heartbeats (§5.2), and how a leader finds out that a message was lost (§5.3).
//!
//! In Figure 2 a heartbeat is an AppendEntries without entries. Its reply acknowledges entries, and so waits
//! for the follower's disk. With early sends (`slow_disk.rs`) there is [`Body::Heartbeat`] instead, whose
//! reply says nothing about the log and waits for nothing.
use alloc::sync::Arc;

use synod_protocol::{Effects, NodeId, StateMachine, round::Round};

use crate::{Body, Index, LastLog, Outcome, RaftEvent, Server, Term, Timer, node::Role};

impl<S: StateMachine> Server<S> {
    /// "Repeat during idle periods to prevent election timeouts" (§5.2).
    ///
    /// Spec: Raft!SendHeartbeat · §5.2
    pub(crate) fn send_heartbeats(&mut self, out: &mut Effects<Self>) {
        let Role::Leader(leadership) = &self.role else { return };
        let followers = leadership.followers.len();

        // The only server may get no message at which it could store a shorter pledge.
        self.store_pledge(out);
        // With leases, the replies to these heartbeats may also renew the leader's lease.
        self.ask_for_lease(out);

        out.note(RaftEvent::SentHeartbeat { term: self.current_term() });
        out.set_timer(Timer::Heartbeat, self.settings.heartbeat_interval..self.settings.heartbeat_interval);
        for position in 0..followers {
            let Role::Leader(leadership) = &mut self.role else { return };
            let Some((follower, _)) = leadership.followers.at(position) else { return };
            self.heartbeat_to(follower, out);
        }

        // The leader learns of its own fsyncs by a message to itself, which may need a retry too.
        self.ask_own_disk_again(out);
        // The only voter confirms its round by itself.
        self.answer_reads(out);
    }

    /// "If followers crash or run slowly, or if network packets are lost, the leader retries AppendEntries
    /// RPCs indefinitely" (§5.3).
    ///
    /// A probe is repeated once. Any other retry carries no entries: it follows the last one that was sent,
    /// and so asks whether that arrived. Entries go out again to a follower that says it lacks them, and not
    /// to one that is down, slow, or behind a narrow link.
    pub(crate) fn heartbeat_to(&mut self, follower: NodeId, out: &mut Effects<Self>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some(progress) = leadership.followers.get_mut(follower) else { return };
        let matched = progress.match_index;
        let sent = progress.next_index.previous();

        // The entries that the follower lacks are compacted, so it needs the snapshot.
        if sent < self.persistent.log.base() {
            self.send_heartbeat(follower, matched, out);
            return self.ask_about_snapshot(follower, out);
        }

        // The leader is in doubt about the follower's log while it probes, or when the follower is `stalled`:
        // a whole heartbeat interval has passed without an acknowledgement of what was sent.
        let is_in_doubt = progress.probing || progress.stalled;
        let repeats_probe = progress.probing && !progress.stalled && sent < self.persistent.log.last_index();
        progress.stalled = progress.probing || matched < sent;
        if repeats_probe {
            progress.in_flight.clear();
        }
        let probe_position = if repeats_probe { leadership.followers.place_of(follower) } else { None };

        if self.settings.send_early || !is_in_doubt {
            self.send_heartbeat(follower, matched, out);
        }
        if let Some(position) = probe_position {
            // There is no batch of entries to reuse, so they are read from the log.
            self.replicate_to(position, &mut None, out);
        } else if is_in_doubt {
            self.send_append(follower, sent, Arc::default(), out);
        }
    }

    /// Tells all followers that this server leads, with the current round and commit index.
    pub(crate) fn ask_for_confirmation(&self, out: &mut Effects<Self>) {
        let Role::Leader(leadership) = &self.role else { return };
        for (follower, progress) in leadership.followers.iter() {
            // While the leader is probing, the heartbeat has the same prevLogIndex as the probe.
            let previous =
                if progress.probing { progress.next_index.previous() } else { progress.match_index };
            self.send_heartbeat(*follower, previous, out);
        }
    }

    /// Sends the commit index to all followers, including those whose acknowledgements are still in flight.
    pub(crate) fn announce_commit(&self, out: &mut Effects<Self>) {
        let Role::Leader(leadership) = &self.role else { return };
        for (follower, progress) in leadership.followers.iter() {
            self.send_heartbeat(*follower, progress.next_index.previous(), out);
        }
    }

    /// Sends a heartbeat that follows `previous`, which the follower is believed to have.
    ///
    /// Spec: RaftEarly!SendBareHeartbeat · §5.2
    fn send_heartbeat(&self, follower: NodeId, previous: Index, out: &mut Effects<Self>) {
        let Role::Leader(leadership) = &self.role else { return };
        if self.settings.send_early || previous < self.log().base() {
            let committed = self.log().up_to(previous.min(self.commit_index));
            let round = self.round_to_send(leadership.reads.round());
            self.send_as_leader(follower, Body::heartbeat(committed, round), out);
        } else {
            self.send_append(follower, previous, Arc::default(), out);
        }
    }

    /// The reply says that this server has voted in no later term. That is true of its disk too, which is
    /// never ahead of its memory.
    ///
    /// Spec: RaftEarly!HandleHeartbeat · §5.2
    pub(crate) fn on_heartbeat(
        &mut self,
        from: NodeId,
        term: Term,
        committed: LastLog,
        round: Round,
        out: &mut Effects<Self>,
    ) {
        out.note(RaftEvent::HandledHeartbeat { term: self.current_term(), leader: from });
        if term < self.current_term() {
            return self.send(from, Body::append_reply(round, Outcome::StaleTerm), out);
        }

        self.follow(from, out);
        let round = self.round_with_grant(round, out);
        self.send_early(from, Body::heartbeat_reply(round), out);
        self.commit_if_present(committed, out);
    }

    /// Spec: RaftEarly!HandleHeartbeatReply · dissertation §6.2, §6.4
    pub(crate) fn on_heartbeat_reply(
        &mut self,
        from: NodeId,
        term: Term,
        round: u64,
        out: &mut Effects<Self>,
    ) {
        if term != self.current_term() {
            return;
        }
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some(progress) = leadership.followers.get_mut(from) else { return };
        if round > leadership.reads.round() {
            return out.note(RaftEvent::IgnoredNonsense { from });
        }

        out.note(RaftEvent::HandledHeartbeatReply { term, follower: from });
        progress.confirmed(round);
        self.answer_reads(out);
        // A leadership transfer or a membership change may be waiting to hear from this follower.
        self.continue_transfer(from, out);
        self.continue_change(out);
    }
}
