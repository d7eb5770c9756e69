//! Leader election (§5.2), the election restriction (§5.4.1), and the rules that protect a working leader from disruption (dissertation
//! §4.2.3, §6.2, §9.6).
//!
//! ```text
//!                  no word from the leader          election timeout
//!    ┌── Follower ───────────────────────▶ Follower ────────────────▶ PreCandidate ◀─┐ election
//!    │  of a leader                       no leader                        │         │ timeout
//!    │      ▲                                 ▲                            │ quorum  │
//!    │      │ AppendEntries of this term      │ later term,                │ would   │
//!    │      └─────────── from any ────────────┤ vote granted               ▼         │
//!    │                                        └── from any ◀────────── Candidate ────┘
//!    │                                            ▲                       │ quorum voted
//!    └────────────────────────────────────────────┴────── Leader ◀────────┘
//!                                   later term, or no quorum heard
//! ```
//!
//! The election timeout has two parts. A server must not help to replace a leader that it heard from within the *shortest* timeout, and it
//! has no clock that says how long ago that was. So one timer runs for the shortest timeout, and a second one for the random rest. If a
//! server kept its leader for its own whole timeout instead, a failover would wait for the timers of a majority.
//!
//! A *campaign* is one round of pre-vote requests. `disk` counts how often a server's disk was replaced, and a *successor* is a candidate
//! that the leader has named in a leadership transfer.
//!
//! Citations refer to the extended Raft paper (Ongaro & Ousterhout 2014), or to Ongaro's dissertation (2014) where they say so.
use alloc::collections::BTreeSet;
use core::{mem, time::Duration};

use synod_protocol::{Effects, NodeId, StateMachine};

use crate::{
    Server, Term,
    event::{RaftEvent, Refusal, Why},
    message::{Body, LastLog},
    node::{Role, Timer},
    record::Record,
    replication::Leadership,
};

/// The candidate's side.
impl<S: StateMachine> Server<S> {
    /// Forgets a leader that was silent for the shortest election timeout. This server now grants pre-votes, and campaigns itself after a
    /// random delay. The two waits add up to the paper's election timeout.
    ///
    /// Spec: RaftPreVote!ForgetLeader · dissertation §4.2.3
    pub(crate) fn forget_leader(&mut self, out: &mut Effects<Self>) {
        let Role::Follower { leader: Some(leader) } = self.role else { return };
        out.note(RaftEvent::LostLeader { term: self.current_term(), leader });
        self.role = Role::Follower { leader: None };
        self.redirect_follower_reads(out);
        let timeout = &self.settings.election_timeout;
        out.set_timer(Timer::Election, Duration::ZERO..timeout.end - timeout.start);
    }

    /// Asks for pre-votes, so that the server begins a new term only if it could win. A partitioned server therefore returns with its old
    /// term, and does not disrupt the leader.
    ///
    /// Spec: RaftPreVote!StartPreVote · dissertation §9.6
    pub(crate) fn start_pre_vote(&mut self, out: &mut Effects<Self>) {
        if self.is_leader() {
            return;
        }
        // A candidate votes for itself, and a promise from before a restart may outlast the election timeout.
        if !self.may_campaign() || self.is_bound_by_lease(out) {
            return out.set_timer(Timer::Election, self.settings.election_timeout.clone());
        }
        out.note(RaftEvent::BecamePreCandidate { term: self.current_term() });
        self.role = Role::PreCandidate { granted: BTreeSet::from([self.id]) };
        self.campaigns = self.campaigns.saturating_add(1);
        // "If election timeout elapses: start new election". This also applies if the pre-vote gets no reply.
        out.set_timer(Timer::Election, self.settings.election_timeout.clone());
        for peer in self.other_voters() {
            self.send(peer, Body::pre_vote(self.campaigns, self.log().last()), out);
        }
        self.plan_to_ask_again(out);
        self.count_votes(out);
    }

    /// "On conversion to candidate, start election: increment currentTerm, vote for self, reset election
    /// timer, send RequestVote RPCs to all other servers."
    ///
    /// Spec: Raft!StartElection · §5.2
    pub(crate) fn start_election(
        &mut self,
        request: fn(LastLog) -> Body<S::Command>,
        out: &mut Effects<Self>,
    ) {
        // In the last possible term, the server still follows, votes and asks for pre-votes, but cannot become a candidate.
        let Some(term) = self.current_term().next() else { return out.note(RaftEvent::OutOfTerms) };
        out.note(RaftEvent::BecameCandidate { term });
        self.persistent.write(Record::Vote { current_term: term, voted_for: Some(self.id) }, out);
        self.campaigns = 0;
        self.role = Role::Candidate { granted: BTreeSet::from([self.id]) };
        out.set_timer(Timer::Election, self.back_off());
        for peer in self.other_voters() {
            self.send(peer, request(self.log().last()).with_disk(self.disk.number), out);
        }
        self.count_votes(out);
    }

    /// With a quorum of votes, promotes a pre-candidate to candidate, or a candidate to leader.
    fn count_votes(&mut self, out: &mut Effects<Self>) {
        match &self.role {
            Role::PreCandidate { granted } if self.members.is_quorum(|member| granted.contains(&member)) => {
                self.start_election(Body::RequestVote, out);
            }
            Role::Candidate { granted } if self.members.is_quorum(|member| granted.contains(&member)) => {
                self.become_leader(out);
            }
            _ => {}
        }
    }

    /// Counts a pre-vote, but only in the campaign that requested it.
    ///
    /// A yes says that its sender heard no leader at that moment, and binds it to nothing. A server may campaign several times in one term,
    /// with a working leader in between. If a late yes to an earlier campaign counted in a later one, the server would begin a new term and
    /// depose that leader, although no other server would vote for it now.
    ///
    /// The number of the campaign is not on disk, so a late yes to a request from before a crash may still count. That can cost an
    /// election, never safety, and does not justify a write for each campaign.
    pub(crate) fn on_pre_vote_reply(
        &mut self,
        from: NodeId,
        term: Term,
        campaign: u64,
        granted: bool,
        out: &mut Effects<Self>,
    ) {
        if matches!(self.role, Role::PreCandidate { .. }) && campaign == self.campaigns {
            self.on_vote(from, term, granted, out);
        }
    }

    /// A server that lost its disk may campaign twice in one term, so a vote counts only for the disk that asked (`rejoin.rs`).
    pub(crate) fn on_request_vote_reply(
        &mut self,
        from: NodeId,
        term: Term,
        disk: u64,
        granted: bool,
        out: &mut Effects<Self>,
    ) {
        if matches!(self.role, Role::Candidate { .. }) && disk == self.disk.number {
            self.on_vote(from, term, granted, out);
        }
    }

    /// Counts a vote, only in its own term, and only once even if the network duplicates it.
    ///
    /// Spec: Raft!HandleVoteReply, RaftPreVote!HandlePreVoteReply · §5.2
    fn on_vote(&mut self, voter: NodeId, term: Term, granted: bool, out: &mut Effects<Self>) {
        if term != self.current_term() {
            return;
        }
        out.note(RaftEvent::GotVote { term, voter, granted });
        if let Role::PreCandidate { granted: votes } | Role::Candidate { granted: votes } = &mut self.role
            && granted
        {
            votes.insert(voter);
        }
        self.count_votes(out);
    }
}

/// The voter's side.
impl<S: StateMachine> Server<S> {
    /// Answers a pre-vote request. A pre-vote is not binding: nothing is stored and no timer is reset, so a server that can never win
    /// cannot keep others from campaigning.
    ///
    /// The reply carries our term. A server with an earlier term must learn it, or it would be refused forever.
    ///
    /// Spec: RaftPreVote!HandlePreVoteRequest · dissertation §9.6
    pub(crate) fn on_pre_vote(
        &mut self,
        from: NodeId,
        term: Term,
        campaign: u64,
        last_log: LastLog,
        out: &mut Effects<Self>,
    ) {
        // A restarted leader may get the pre-votes of servers that still follow it.
        let hears_another_leader = self.leader().is_some_and(|leader| leader != from);
        let is_bound = self.is_bound_by_lease(out);
        let granted =
            term == self.current_term() && !hears_another_leader && !is_bound && self.is_up_to_date(last_log);
        let leader = self.leader().filter(|_| hears_another_leader);
        let why = Why((!granted).then(|| self.refusal(term, None, leader, is_bound)));
        out.note(RaftEvent::PreVoted { term: self.current_term(), candidate: from, granted, why });
        self.send(from, Body::pre_vote_reply(campaign, granted), out);
    }

    /// "1. Reply false if term < currentTerm. 2. If votedFor is null or candidateId, and candidate's log is
    /// at least as up-to-date as receiver's log, grant vote."
    ///
    /// Spec: Raft!HandleRequestVoteRequest · §5.2, §5.4.1
    pub(crate) fn on_request_vote(
        &mut self,
        from: NodeId,
        term: Term,
        last_log: LastLog,
        is_successor: bool,
        disk: u64,
        out: &mut Effects<Self>,
    ) {
        let current_term = self.current_term();
        let is_bound = !is_successor && self.is_bound_by_lease(out);
        let free = self.voted_for().is_none_or(|candidate| candidate == from);
        // If the server knows the leader of this term, the election is already over.
        let granted = term == current_term
            && free
            && self.leader().is_none()
            && !is_bound
            && self.is_up_to_date(last_log);
        let other = self.voted_for().filter(|_| !free);
        let why = Why((!granted).then(|| self.refusal(term, other, self.leader(), is_bound)));
        out.note(RaftEvent::Voted { term: current_term, candidate: from, granted, why });
        if granted {
            // A repeated request belongs to the same election, whose timeout is running and must not double again.
            let has_backed_off = self.voted_for().is_some() && self.backoffs > 0;
            if self.voted_for().is_none() {
                // The vote is written before the reply is sent. Otherwise a crash could let this server vote again in this term.
                self.persistent.write(Record::Vote { current_term, voted_for: Some(from) }, out);
            }
            self.become_follower(None, out);
            // "… without receiving AppendEntries RPC from current leader or granting vote to candidate".
            if !has_backed_off {
                out.set_timer(Timer::Election, self.back_off());
            }
        }
        self.send(from, Body::vote_reply(disk, granted), out);
    }

    /// Returns the first reason for a refused vote, for traces: a later term, a vote for another candidate, a live leader, a lease, or a
    /// more up-to-date log.
    fn refusal(&self, term: Term, other: Option<NodeId>, leader: Option<NodeId>, is_bound: bool) -> Refusal {
        match (other, leader) {
            _ if term != self.current_term() => Refusal::LaterTerm(self.current_term()),
            (Some(other), _) => Refusal::VotedFor(other),
            (None, Some(leader)) => Refusal::Follows(leader),
            (None, None) if is_bound => Refusal::Lease,
            (None, None) => Refusal::NewerLog,
        }
    }

    /// Returns whether the candidate's log is at least as up-to-date as ours (§5.4.1). This ensures Leader Completeness: a majority stores
    /// each committed entry, a majority elects the leader, and the two share a server. That server votes for no log that is behind its own,
    /// or behind the log on a disk that it lost (`rejoin.rs`).
    fn is_up_to_date(&self, last_log: LastLog) -> bool {
        last_log >= self.log().last() && Some(last_log) >= self.log().floor()
    }
}

/// Becoming a follower.
impl<S: StateMachine> Server<S> {
    /// Follows a server whose message shows that it leads the current term.
    pub(crate) fn follow(&mut self, leader: NodeId, out: &mut Effects<Self>) {
        assert!(
            !self.is_leader(),
            "Election Safety: {leader} and {} both lead term {}",
            self.id,
            self.current_term()
        );
        self.backoffs = 0;
        // With leases, this message may extend the leader's lease, so this server promises to elect no other leader for a while.
        self.promise_lease(out);
        self.become_follower(Some(leader), out);
    }

    /// Becomes a follower, with or without a known leader. Sets the timers as [`Timer`] describes.
    pub(crate) fn become_follower(&mut self, leader: Option<NodeId>, out: &mut Effects<Self>) {
        let contact = self.settings.election_timeout.start;
        // Usually the leader is the same as before, and only the timer is reset.
        if matches!(self.role, Role::Follower { leader: known @ Some(_) } if known == leader) {
            return out.set_timer(Timer::LeaderContact, contact..contact);
        }
        let before = mem::replace(&mut self.role, Role::Follower { leader });
        let mut election_is_armed = true;
        match before {
            Role::Leader(leadership) => {
                election_is_armed = false;
                self.end_leadership(*leadership, out);
            }
            Role::Follower { leader: Some(_) } => {
                election_is_armed = false;
                if leader.is_none() {
                    out.cancel_timer(Timer::LeaderContact);
                }
            }
            Role::Follower { leader: None } | Role::PreCandidate { .. } | Role::Candidate { .. } => {
                if leader.is_some() {
                    out.cancel_timer(Timer::Election);
                }
            }
        }
        if leader.is_some() {
            out.set_timer(Timer::LeaderContact, contact..contact);
        } else if !election_is_armed {
            out.set_timer(Timer::Election, self.settings.election_timeout.clone());
        }
    }

    /// Stops the leader's timers, and redirects all waiting calls except writes, which may still be committed.
    fn end_leadership(&self, leadership: Leadership<S::Command>, out: &mut Effects<Self>) {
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

    /// "A leader steps down if an election timeout elapses without a successful round of heartbeats to a majority of its cluster". Its
    /// clients can then look for another leader.
    ///
    /// Spec: RaftPreVote!StepDown · dissertation §6.2
    pub(crate) fn check_quorum(&mut self, out: &mut Effects<Self>) {
        let term = self.current_term();
        let me = self.id;
        let Role::Leader(leadership) = &mut self.role else { return };
        let heard = |member| leadership.followers.get(member).is_some_and(|progress| progress.heard);
        if self.members.is_quorum(|member| member == me || heard(member)) {
            leadership.followers.iter_mut().for_each(|progress| progress.heard = false);
            self.arm_check_quorum(out);
            // Two other periodic checks share this timer: whether new voters keep up with the log, and whether this server's disk hangs.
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
