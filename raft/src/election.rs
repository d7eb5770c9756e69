//! Leader election (§5.2), and the election restriction (§5.4.1).
//!
//! ```text
//!                  election timeout                 votes of a majority
//!   ──▶ Follower ────────────────────▶ Candidate ──────────────────────▶ Leader
//!          ▲                            │   ▲  │                            │
//!          │   a leader of this term,   │   └──┘ election timeout           │ a later term
//!          │   or a later term          │                                   │
//!          └────────────────────────────┴───────────────────────────────────┘
//! ```
//!
//! Between a timeout and its election, a server asks whether it could win (`pre_vote.rs`).
use alloc::collections::BTreeSet;
use core::mem;

use synod_protocol::{Effects, NodeId, StateMachine};

use crate::{
    Server, Term,
    event::{RaftEvent, Refusal, Why},
    message::{Body, LastLog},
    node::{Role, Timer},
    record::Record,
    rpc::{Candidacy, Rpc},
};

/// The candidate's side.
impl<S: StateMachine> Server<S> {
    /// "On conversion to candidate, start election: increment currentTerm, vote for self, reset election
    /// timer, send RequestVote RPCs to all other servers."
    ///
    /// Spec: Raft!StartElection · §5.2
    pub(crate) fn start_election(&mut self, candidacy: Candidacy, out: &mut Effects<Self>) {
        // In the last possible term, the server still follows and votes, but cannot become a candidate.
        let Some(term) = self.current_term().next() else { return out.note(RaftEvent::OutOfTerms) };

        out.note(RaftEvent::BecameCandidate { term });
        self.persistent.write(Record::Vote { current_term: term, voted_for: Some(self.id) }, out);
        self.campaigns = 0;
        self.role = Role::Candidate { granted: BTreeSet::from([self.id]) };

        out.set_timer(Timer::Election, self.back_off());
        for peer in self.other_voters() {
            self.send(peer, Body::request_vote(self.log().last(), candidacy), out);
        }
        self.count_votes(out);
    }

    /// Counts a vote, only in its own term, and only once even if the network duplicates it.
    ///
    /// Spec: Raft!HandleVoteReply, RaftPreVote!HandlePreVoteReply · §5.2
    pub(crate) fn on_vote(&mut self, voter: NodeId, term: Term, granted: bool, out: &mut Effects<Self>) {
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

    /// With a quorum of votes, promotes a pre-candidate to candidate, or a candidate to leader.
    pub(crate) fn count_votes(&mut self, out: &mut Effects<Self>) {
        match &self.role {
            Role::PreCandidate { granted } if self.members.is_quorum(|member| granted.contains(&member)) => {
                self.start_election(self.candidacy(), out);
            }
            Role::Candidate { granted } if self.members.is_quorum(|member| granted.contains(&member)) => {
                self.become_leader(out);
            }
            _ => {}
        }
    }
}

/// The voter's side.
impl<S: StateMachine> Server<S> {
    /// "1. Reply false if term < currentTerm. 2. If votedFor is null or candidateId, and candidate's log is
    /// at least as up-to-date as receiver's log, grant vote."
    ///
    /// Spec: Raft!HandleRequestVoteRequest · §5.2, §5.4.1
    pub(crate) fn on_request_vote(
        &mut self,
        from: NodeId,
        term: Term,
        last_log: LastLog,
        candidacy: Candidacy,
        out: &mut Effects<Self>,
    ) {
        let current_term = self.current_term();
        let is_bound = self.is_pledged_against(candidacy, out);
        let free = self.voted_for().is_none_or(|candidate| candidate == from);
        // If the server knows the leader of this term, the election is already over.
        let granted = term == current_term
            && free
            && self.leader().is_none()
            && !is_bound
            && self.is_up_to_date(last_log);

        let other = if free { None } else { self.voted_for() };
        let why = Why((!granted).then(|| self.refusal(term, other, self.leader(), is_bound)));
        out.note(RaftEvent::Voted { term: current_term, candidate: from, granted, why });

        if granted {
            let is_repeated = self.voted_for().is_some();
            if self.voted_for().is_none() {
                // The vote is written before the reply is sent. Otherwise a crash could let this server vote
                // again in this term.
                self.persistent.write(Record::Vote { current_term, voted_for: Some(from) }, out);
            }
            self.become_follower(None, out);
            // "… without receiving AppendEntries RPC from current leader or granting vote to candidate".
            self.restart_election_timer(is_repeated, out);
        }
        self.send(from, Body::vote_reply(candidacy.disk, granted), out);
    }

    /// Returns whether the candidate's log is at least as up-to-date as ours (§5.4.1). This ensures Leader
    /// Completeness: a majority stores each committed entry, a majority elects the leader, and the two share
    /// a server. That server votes for no log that is behind its own, or behind the log on a disk that it
    /// lost (`rejoin.rs`).
    pub(crate) fn is_up_to_date(&self, last_log: LastLog) -> bool {
        last_log >= self.log().last() && Some(last_log) >= self.log().floor()
    }

    /// Returns the first reason for a refused vote, for traces: a later term, a vote for another candidate, a
    /// live leader, a lease, or a more up-to-date log.
    pub(crate) fn refusal(
        &self,
        term: Term,
        other: Option<NodeId>,
        leader: Option<NodeId>,
        is_bound: bool,
    ) -> Refusal {
        match (other, leader) {
            _ if term != self.current_term() => Refusal::LaterTerm(self.current_term()),
            (Some(other), _) => Refusal::VotedFor(other),
            (None, Some(leader)) => Refusal::Follows(leader),
            (None, None) if is_bound => Refusal::Lease,
            (None, None) => Refusal::NewerLog,
        }
    }
}

/// Becoming a follower.
impl<S: StateMachine> Server<S> {
    /// Returns whether the sender claims to lead the very term that this server leads. By Election Safety, no
    /// correct server does.
    pub(crate) fn is_from_rival_leader(&self, term: Term, rpc: &Rpc<'_, S::Command>) -> bool {
        let is_from_leader = matches!(
            rpc,
            Rpc::AppendEntries { .. }
                | Rpc::Heartbeat { .. }
                | Rpc::InstallSnapshot(_)
                | Rpc::InstallPiece(_)
        );
        is_from_leader && self.is_leader() && term == self.current_term()
    }

    /// Follows a server whose message shows that it leads the current term.
    pub(crate) fn follow(&mut self, leader: NodeId, out: &mut Effects<Self>) {
        assert!(
            !self.is_leader(),
            "Election Safety: {leader} and {} both lead term {}",
            self.id,
            self.current_term()
        );
        self.backoffs = 0;
        self.renew_pledge(out);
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
        // Leaders and followers of a leader run no election timer. The other roles do, and keep it running
        // unless a leader is now known.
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
}
