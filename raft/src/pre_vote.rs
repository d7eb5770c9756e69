//! Pre-vote (dissertation §4.2.3, §9.6) keeps a server that cannot win an election from deposing a working
//! leader.
//!
//! A server whose election timeout elapses first asks the others whether they would vote for it. Each such
//! attempt is a *campaign*. The answers are counted as votes are, and a quorum of them starts the election.
//!
//! ```text
//!   Follower of a leader ──▶ Follower without one ──▶ PreCandidate ──▶ Candidate ──▶ Leader
//! ```
//!
//! | from | on | to |
//! |---|---|---|
//! | follower of a leader | silence for the shortest election timeout | follower without a leader |
//! | follower without a leader, pre-candidate, candidate | the election timeout | pre-candidate |
//! | pre-candidate | pre-votes of a quorum | candidate |
//! | candidate | votes of a quorum | leader |
//! | leader | silence of its quorum | follower without a leader |
//! | any | a later term, or granting a vote | follower without a leader |
//! | any but leader | AppendEntries of the current term | follower of the sender |
//!
//! The election timeout has two parts. A server must not help to replace a leader that it heard from within
//! the *shortest* timeout, and it has no clock that says how long ago that was. So one timer runs for the
//! shortest timeout, and a second one for the random rest. If a server kept its leader for its own whole
//! timeout instead, a failover would wait for the timers of a majority.
use alloc::collections::BTreeSet;
use core::time::Duration;

use synod_protocol::{Effects, NodeId, StateMachine};

use crate::{Body, LastLog, RaftEvent, Server, Term, Timer, Why, node::Role};

impl<S: StateMachine> Server<S> {
    /// Forgets a leader that was silent for the shortest election timeout. This server now grants pre-votes,
    /// and campaigns itself after a random delay. The two waits add up to the paper's election timeout.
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

    /// Asks for pre-votes, so that the server begins a new term only if it could win. A partitioned server
    /// therefore returns with its old term, and does not disrupt the leader.
    ///
    /// Spec: RaftPreVote!StartPreVote · dissertation §9.6
    pub(crate) fn start_pre_vote(&mut self, out: &mut Effects<Self>) {
        if self.is_leader() {
            return;
        }
        // A candidate votes for itself, and a pledge from before a restart may outlast the election timeout.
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

    /// Answers a pre-vote request. A pre-vote is not binding: nothing is stored and no timer is reset, so a
    /// server that can never win cannot keep others from campaigning.
    ///
    /// The reply carries our term. A server with an earlier term must learn it, or it would be refused
    /// forever.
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
        let other_leader = self.leader().filter(|leader| *leader != from);
        let is_bound = self.is_bound_by_lease(out);
        let granted = term == self.current_term()
            && other_leader.is_none()
            && !is_bound
            && self.is_up_to_date(last_log);

        let why = Why((!granted).then(|| self.refusal(term, None, other_leader, is_bound)));
        out.note(RaftEvent::PreVoted { term: self.current_term(), candidate: from, granted, why });
        self.send(from, Body::pre_vote_reply(campaign, granted), out);
    }

    /// Counts a pre-vote, but only in the campaign that requested it.
    ///
    /// A granted pre-vote says only that its sender heard no leader at that moment, and is not binding. A
    /// server may campaign several times in one term, with a working leader in between. If a delayed grant
    /// for an earlier campaign counted in a later one, the server would begin a new term and depose that
    /// leader, although no other server would vote for it now.
    ///
    /// The number of the campaign is not on disk, so a delayed grant from before a crash may still count.
    /// This can cause a needless election, but is never unsafe, and does not justify a write for each
    /// campaign.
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
}
