//! Leader election (§5.2), who may win it (§5.4.1), and how not to disturb a leader that works
//! (dissertation §4.2.3, §6.2, §9.6).
//!
//! ```text
//!                  no word from the leader          election timeout
//!    ┌── Follower ───────────────────────▶ Follower ────────────────▶ PreCandidate ◀─┐ election
//!    │  of a leader                       of nobody                        │         │ timeout
//!    │      ▲                                 ▲                            │ quorum  │
//!    │      │ AppendEntries of this term      │ later term,                │ would   │
//!    │      └─────────── from any ────────────┤ vote granted               ▼         │
//!    │                                        └── from any ◀────────── Candidate ────┘
//!    │                                            ▲                       │ quorum voted
//!    └────────────────────────────────────────────┴────── Leader ◀────────┘
//!                                   later term, or no quorum heard
//! ```
//!
//! The election timeout has two parts. A server must help nobody against a leader that it heard within the
//! *shortest* timeout, and it has no clock that says how long ago that was. So one timer runs for the shortest
//! timeout, and a second one for the random rest. If a server kept its leader for its own whole timeout instead, a
//! failover would wait for the timers of a majority.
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

/// Asking for votes.
impl<S: StateMachine> Server<S> {
    /// The leader was not heard for the shortest election timeout: this server would help to replace it
    /// now, and after a random while tries itself. Both spans together are the paper's election timeout.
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

    /// Asks whether it could win, before it disturbs anybody with a new term: a server that was cut off
    /// comes back with the term that it left with.
    ///
    /// Spec: RaftPreVote!StartPreVote · dissertation §9.6
    pub(crate) fn start_pre_vote(&mut self, out: &mut Effects<Self>) {
        if self.is_leader() {
            return;
        }
        if !self.may_campaign() {
            return out.set_timer(Timer::Election, self.settings.election_timeout.clone());
        }
        out.note(RaftEvent::BecamePreCandidate { term: self.current_term() });
        self.role = Role::PreCandidate { granted: BTreeSet::from([self.id]) };
        self.campaigns = self.campaigns.saturating_add(1);
        // "If election timeout elapses: start new election": also when this question gets no answer.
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
        // There is no later term: it follows, votes and asks, and stands for election no more.
        let Some(term) = self.current_term().next() else { return out.note(RaftEvent::OutOfTerms) };
        out.note(RaftEvent::BecameCandidate { term });
        self.persistent.write(Record::Vote { current_term: term, voted_for: Some(self.id) }, out);
        self.campaigns = 0;
        self.role = Role::Candidate { granted: BTreeSet::from([self.id]) };
        out.set_timer(Timer::Election, self.back_off());
        for peer in self.other_voters() {
            self.send(peer, request(self.log().last()).with_disk(self.disk), out);
        }
        self.count_votes(out);
    }

    /// Goes one step further if a quorum said yes.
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

    /// A pre-vote counts only in the campaign that asked for it.
    ///
    /// A yes says that its sender heard no leader at that moment, and binds it to nothing. A server may
    /// campaign several times in one term, with a working leader in between. If a late yes to an earlier
    /// campaign counted in a later one, the server would begin a new term and depose that leader, although
    /// nobody would vote for it now.
    ///
    /// The number of the campaign is not on disk, so a late yes to a question from before a crash may still
    /// count. That can cost an election, never safety, and does not justify a write for each campaign.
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

    /// A server that lost its disk may stand in one term twice, so a vote counts only for the disk that asked (`rejoin.rs`).
    pub(crate) fn on_request_vote_reply(
        &mut self,
        from: NodeId,
        term: Term,
        disk: u64,
        granted: bool,
        out: &mut Effects<Self>,
    ) {
        if matches!(self.role, Role::Candidate { .. }) && disk == self.disk {
            self.on_vote(from, term, granted, out);
        }
    }

    /// A vote counts in the term that it was given in, and once, however often it comes.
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

/// Giving votes.
impl<S: StateMachine> Server<S> {
    /// A vote without obligation: nothing is stored and no timer is touched, so that a server which can
    /// never win cannot keep others from trying.
    ///
    /// The answer carries our term: a server that lags behind must learn it, or it would be refused for
    /// ever.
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
        // A leader that restarts may be helped by those who still believe in it.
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
        // A server that knows the leader of this very term knows as well that this election is over.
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
                // Before the reply: else a crash could let this server vote again in this term.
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

    /// The first reason to refuse a vote, for who watches: the server voted for that other candidate, or hears that leader, or it
    /// is bound by a lease, or has more in its log.
    fn refusal(&self, term: Term, other: Option<NodeId>, leader: Option<NodeId>, is_bound: bool) -> Refusal {
        match (other, leader) {
            _ if term != self.current_term() => Refusal::LaterTerm(self.current_term()),
            (Some(other), _) => Refusal::VotedFor(other),
            (None, Some(leader)) => Refusal::Follows(leader),
            (None, None) if is_bound => Refusal::Lease,
            (None, None) => Refusal::NewerLog,
        }
    }

    /// Is a log that ends like this at least as up-to-date as ours (§5.4.1)? The restriction that makes
    /// Leader Completeness hold: a majority stores each committed entry, a majority votes, and they share
    /// a server, which does not vote for less than it has, or had on a disk that it lost (`rejoin.rs`).
    fn is_up_to_date(&self, last_log: LastLog) -> bool {
        last_log >= self.log().last() && Some(last_log) >= self.log().floor()
    }
}

/// Following, and ceasing to lead.
impl<S: StateMachine> Server<S> {
    /// A message shows that its sender leads the current term.
    pub(crate) fn follow(&mut self, leader: NodeId, out: &mut Effects<Self>) {
        assert!(
            !self.is_leader(),
            "Election Safety: {leader} and {} both lead term {}",
            self.id,
            self.current_term()
        );
        self.backoffs = 0;
        self.promise_lease(out);
        self.become_follower(Some(leader), out);
    }

    /// Follows the leader of the current term, or nobody. Sets the timers as [`Timer`] says.
    pub(crate) fn become_follower(&mut self, leader: Option<NodeId>, out: &mut Effects<Self>) {
        let contact = self.settings.election_timeout.start;
        // Mostly it hears its leader once more, and nothing changes but the timer.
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

    /// Stops the leader's timers, and sends on those who wait for anything but a write. A write may still be committed.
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

    /// "A leader steps down if an election timeout elapses without a successful round of heartbeats to a
    /// majority of its cluster": its clients shall look for another.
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
