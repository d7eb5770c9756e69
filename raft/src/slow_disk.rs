//! Slow disks: the leader writes in parallel with its followers (dissertation §10.2.1), and elections back
//! off.
//!
//! A leader's messages promise nothing about its disk, so they are sent *early*, before the fsync. Then
//! followers may store an entry that the leader loses in a crash, and the leader must not count its own copy
//! before that is durable. It finds out by a message to itself, [`Body::Stored`], which waits for the records
//! before it as any ordinary message does.
//!
//! ```text
//!   leader     append ─┬─ sync ───────── Stored ──┐
//!   follower           └─▶ sync ───── reply ──────┴─▶ committed, after one sync and not after two
//! ```
use alloc::collections::VecDeque;
use core::{ops::Range, time::Duration};

use synod_protocol::{Effects, NodeId, StateMachine};

use crate::{Body, Index, RaftEvent, RaftMessage, Server, Term, Timer, node::Role};

/// The progress of the leader's own disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct OwnDisk {
    /// The log is durable up to here.
    stored: Index,
    /// The indexes of the `Stored` messages that are in flight, in ascending order.
    in_flight: VecDeque<Index>,
    /// Whether a `Stored` was in flight at the last heartbeat, and none has arrived since.
    stalled: bool,
    /// The number of consecutive quorum checks at which the followers had committed without this disk, and it
    /// had made no progress.
    late_checks: u8,
    /// The number of consecutive checks at which another voter stored more than this disk, and it had made no
    /// progress.
    checks_behind: u32,
}

/// A disk that is late at this many checks counts as hung.
const HUNG_AFTER: u8 = 3;

/// A disk that is only behind counts as hung after this many of the longest election timeouts that back-off
/// allows.
const HUNG_AFTER_TIMEOUTS: u32 = 4;

impl<S: StateMachine> Server<S> {
    /// Sends a message of the leader, early if its term is durable: a server that lost its term in a crash
    /// could lead it again, with other entries. A vote from another server proves that the term is durable:
    /// it answers a RequestVote of this disk, which waited for the term.
    pub(crate) fn send_as_leader(&self, to: NodeId, body: Body<S::Command>, out: &mut Effects<Self>) {
        let Role::Leader(leadership) = &self.role else { return };
        if leadership.was_voted_for || leadership.own_disk.stored > Index::ZERO {
            self.send_early(to, body, out);
        } else {
            self.send(to, body, out);
        }
    }

    /// Sends a message that promises nothing about this server's disk.
    pub(crate) fn send_early(&self, to: NodeId, body: Body<S::Command>, out: &mut Effects<Self>) {
        let message = RaftMessage { term: self.current_term(), body };
        if self.settings.send_early { out.send_early(to, message) } else { out.send(to, message) }
    }

    /// Without early sends, a follower's acknowledgement shows that the leader's disk has the entry too. A
    /// sole voter needs no acknowledgement, so it must wait for its own `Stored` even then, unless there is
    /// no other server that could ever see its commit index.
    fn asks_own_disk(&self) -> bool {
        self.settings.send_early || (self.is_only_voter() && !self.is_only_server())
    }

    /// Returns how much of its own log the leader counts towards a quorum.
    pub(crate) fn own_match_index(&self) -> Index {
        match &self.role {
            Role::Leader(leadership) if self.asks_own_disk() => leadership.own_disk.stored,
            _ => self.log().last_index(),
        }
    }

    /// Sends `Stored` for the whole log. As for a follower, the number of messages in flight is limited.
    ///
    /// Spec: RaftEarly!SendStored · dissertation §10.2.1
    pub(crate) fn ask_own_disk(&mut self, out: &mut Effects<Self>) {
        let index = self.log().last_index();
        let asks = self.asks_own_disk();
        let Role::Leader(leadership) = &mut self.role else { return };
        let disk = &mut leadership.own_disk;
        let asked = disk.in_flight.back().copied().unwrap_or(disk.stored);
        if asks && asked < index && disk.in_flight.len() < self.settings.max_appends_in_flight {
            disk.in_flight.push_back(index);
            self.send(self.id, Body::Stored { index }, out);
        }
    }

    /// Retries a stalled `Stored` on a heartbeat, because a harness may lose even a node's message to itself.
    pub(crate) fn ask_own_disk_again(&mut self, out: &mut Effects<Self>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let disk = &mut leadership.own_disk;
        if disk.stalled {
            disk.in_flight.clear();
        }
        disk.stalled = !disk.in_flight.is_empty();
        self.ask_own_disk(out);
    }

    /// The log of an earlier term may have been truncated since, so only a message of this leadership counts.
    ///
    /// Spec: RaftEarly!HandleStored · dissertation §10.2.1
    pub(crate) fn on_stored(&mut self, term: Term, index: Index, out: &mut Effects<Self>) {
        let is_of_this_log = term == self.current_term() && index <= self.log().last_index();
        let Role::Leader(leadership) = &mut self.role else { return };
        let disk = &mut leadership.own_disk;
        if !is_of_this_log || index <= disk.stored {
            return;
        }

        out.note(RaftEvent::Stored { term, index });
        disk.stored = index;
        // The disk has made progress, so the detection of a hanging disk starts over.
        disk.stalled = false;
        disk.late_checks = 0;
        disk.checks_behind = 0;
        while disk.in_flight.pop_front_if(|asked| *asked <= index).is_some() {}

        // The leader's own copy counts towards a quorum now, which may commit entries and unblock waiting
        // work.
        self.ask_own_disk(out);
        self.advance_commit_index(out);
        self.answer_reads(out);
        self.continue_change(out);
    }

    /// A leader whose disk hangs answers no client, because replies wait for its records, and its early
    /// heartbeats keep the others from replacing it. It steps down if its disk makes no progress, in two
    /// cases:
    ///
    /// 1. The others commit without it. They can replace it, so it waits only a few checks.
    /// 2. Another voter stores more. The others may be a quorum that it cannot reach, but they may also be
    ///    down or just as slow, and then no server can replace it. So it waits for longer than an fsync can
    ///    take on a disk that still wins elections.
    ///
    /// It stays if no voter stores more, or if every quorum needs its disk.
    ///
    /// Spec: RaftPreVote!StepDown
    pub(crate) fn check_own_disk(&mut self, out: &mut Effects<Self>) {
        let own = self.own_match_index();
        let can_be_spared = self.members.is_quorum(|voter| voter != self.id);
        let is_late = can_be_spared && own < self.commit_index && self.has_committed_in_its_term();
        // Checks are one longest election timeout apart, so the longest timeout with full back-off spans
        // 2^`max_backoffs` checks.
        let max_checks =
            2_u32.saturating_pow(self.settings.max_backoffs.into()).saturating_mul(HUNG_AFTER_TIMEOUTS);

        let Role::Leader(leadership) = &mut self.role else { return };
        let is_behind = can_be_spared
            && leadership
                .followers
                .iter()
                .any(|(id, progress)| self.members.votes(*id) && progress.match_index > own);
        let disk = &mut leadership.own_disk;
        disk.late_checks = if is_late { disk.late_checks + 1 } else { 0 };
        disk.checks_behind = if is_behind { disk.checks_behind + 1 } else { 0 };

        if disk.late_checks >= HUNG_AFTER || disk.checks_behind >= max_checks {
            self.name_successor(out);
            out.note(RaftEvent::DiskHangs { term: self.current_term() });
            self.become_follower(None, out);
        }
    }

    /// Returns how long to wait for the election that this server votes in. An election takes two fsyncs, the
    /// candidate's and the voter's. If these take longer than the timeout, no election ever ends, so the
    /// timeout doubles with each one until a leader is heard.
    pub(crate) fn back_off(&mut self) -> Range<Duration> {
        let factor = 2_u32.saturating_pow(self.backoffs.into());
        self.backoffs = self.backoffs.saturating_add(1).min(self.settings.max_backoffs);
        let timeout = &self.settings.election_timeout;
        timeout.start.saturating_mul(factor)..timeout.end.saturating_mul(factor)
    }

    /// Restarts the timer after a vote. A repeated vote belongs to the same election, whose timeout is
    /// running and must not double again.
    pub(crate) fn restart_election_timer(&mut self, is_repeated: bool, out: &mut Effects<Self>) {
        if !is_repeated || self.backoffs == 0 {
            out.set_timer(Timer::Election, self.back_off());
        }
    }

    /// Schedules a resend. With back-off a failed election costs seconds, so one lost message must not make
    /// it fail.
    pub(crate) fn plan_to_ask_again(&self, out: &mut Effects<Self>) {
        if self.settings.max_backoffs > 0 {
            out.set_timer(
                Timer::AskAgain,
                self.settings.heartbeat_interval..self.settings.heartbeat_interval,
            );
        }
    }

    /// Resends the campaign's request to the voters that have not granted it: servers retry their RPCs
    /// (§5.1).
    pub(crate) fn ask_again(&self, out: &mut Effects<Self>) {
        let (granted, question) = match &self.role {
            Role::PreCandidate { granted } => (granted, Body::pre_vote(self.campaigns, self.log().last())),
            Role::Candidate { granted } => (granted, Body::request_vote(self.log().last(), self.candidacy())),
            Role::Follower { .. } | Role::Leader(_) => return,
        };
        for voter in self.other_voters().filter(|voter| !granted.contains(voter)) {
            self.send(voter, question.clone(), out);
        }
        self.plan_to_ask_again(out);
    }
}
