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

        // A changed pledge length is normally stored when a message arrives (`lease.rs`). The server of a
        // one-node cluster may receive none, so the heartbeat stores it too.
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
        // A sole voter is a quorum by itself, so its round is confirmed without any reply.
        self.answer_reads(out);
    }

    /// "If followers crash or run slowly, or if network packets are lost, the leader retries AppendEntries
    /// RPCs indefinitely" (§5.3).
    ///
    /// A probe is retransmitted once with its entries. Any other retry is an empty AppendEntries whose
    /// prevLogIndex is the last entry sent, so the reply shows whether that entry arrived. Entries are thus
    /// retransmitted to a follower that reports them missing, and not to one that is down, slow, or short of
    /// bandwidth.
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

        // A probe or a retry also serves as a heartbeat. With early sends the follower gets a bare heartbeat
        // anyway, because the reply to that waits for no fsync.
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

    /// Sends a heartbeat to a follower that is believed to have the log up to `previous`.
    ///
    /// Spec: RaftEarly!SendBareHeartbeat · §5.2
    fn send_heartbeat(&self, follower: NodeId, previous: Index, out: &mut Effects<Self>) {
        let Role::Leader(leadership) = &self.role else { return };
        // An empty AppendEntries needs the term at `previous`, which a compacted log no longer has. A bare
        // heartbeat serves in that case too.
        if self.settings.send_early || previous < self.log().base() {
            let committed = self.log().up_to(previous.min(self.commit_index));
            let round = self.round_to_send(leadership.reads.round());
            self.send_as_leader(follower, Body::heartbeat(committed, round), out);
        } else {
            self.send_append(follower, previous, Arc::default(), out);
        }
    }

    /// Handles a heartbeat. The reply need not wait for an fsync: it says only that this server has voted in
    /// no later term, which also holds for its disk, because the disk is never ahead of memory.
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
        // A reply for a round that has not begun would confirm future reads.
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
