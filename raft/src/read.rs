//! Linearizable reads without the log: ReadIndex (§8, dissertation §6.4).
//!
//! A leader may answer a read from its state machine when
//!
//! 1. it has committed an entry of its own term, so that it knows everything that is committed (its first
//!    entry ensures that), and
//! 2. *after* the read arrived, a quorum confirmed that it still leads, so no later leader had committed
//!    anything before the read began.
//!
//! The confirmation is a round of AppendEntries, numbered so that a late reply of an earlier round
//! confirms nothing; reads that come while a round is under way share the next one. Each leadership counts
//! its rounds from 1, so a reply must also be one to this leadership: `Outcome::answers_its_own_term`.
//!
//! The dissertation's readIndex needs no variable: a leader answers only when it has applied all that is
//! committed, which is no less than was committed when the read came.
use alloc::vec::Vec;
use core::hash::Hash;

use synod_protocol::{Caller, Effects, NodeId, StateMachine, flow::Limits, weight};

use crate::{Outcome, Server, event::RaftEvent, leadership::Leadership, node::Role};

/// The reads that a leader has not answered.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Reads<C> {
    /// The latest round that was begun.
    pub(crate) round: u64,
    /// The reads that wait for that round.
    pub(crate) confirming: Vec<(Caller, C)>,
    /// The reads that wait for the next round.
    pub(crate) asked: Vec<(Caller, C)>,
}

/// A derive would require `C: Default`.
impl<C> Default for Reads<C> {
    fn default() -> Self {
        Reads { round: 0, confirming: Vec::new(), asked: Vec::new() }
    }
}

impl<C> Reads<C> {
    pub(crate) fn round(&self) -> u64 {
        self.round
    }

    /// Returns the command of this call, if it is waiting here.
    pub(crate) fn waiting(&self, caller: Caller) -> Option<&C> {
        let mut reads = self.confirming.iter().chain(&self.asked);
        reads.find(|(waiting, _)| *waiting == caller).map(|(_, read)| read)
    }

    fn admits(&self, command: &C, limits: Limits) -> bool
    where
        C: Hash,
    {
        let waiting = self.confirming.iter().chain(&self.asked).map(|(_, read)| weight(read));
        limits.admits(weight(command), self.confirming.len() + self.asked.len(), waiting)
    }

    /// Redirects all waiting reads. None was executed, so another server may answer them.
    pub(crate) fn redirect<S: StateMachine>(self, leader: Option<NodeId>, out: &mut Effects<Server<S>>) {
        for (caller, _) in self.confirming.into_iter().chain(self.asked) {
            out.redirect(caller, leader);
        }
    }
}

impl Outcome {
    /// Returns whether this answers a request of the term that the reply carries. Only such a reply, in the
    /// leader's current term, confirms that leader.
    ///
    /// 1. A server leads a term at most once: it stands for election only in a new term, which is on its disk
    ///    before another server hears of it. So a request of the current term is one of this leadership.
    /// 2. A follower matches or finds a conflict only in its own term, which the reply carries. In the
    ///    leader's term, its sender accepted this leadership as the current one *after* the round began.
    /// 3. A follower calls a request stale if its own term is later. In the leader's term, the refusal
    ///    therefore answers a request of an *earlier* term. That may be one of this very server, which led
    ///    before, and round 1 of that leadership says nothing about round 1 of this one: a third server may
    ///    have been elected since the refusal was sent, and have answered writes.
    pub(crate) fn answers_its_own_term(self) -> bool {
        self != Outcome::StaleTerm
    }
}

impl<C> Leadership<C> {
    /// Returns whether reads, or the lease, wait for the latest round.
    pub(crate) fn has_open_round(&self) -> bool {
        !self.reads.confirming.is_empty() || self.lease.asked_at.is_some()
    }
}

impl<S: StateMachine> Server<S> {
    /// Spec: RaftReads!AskRead, RaftLeases!ReadByLease · §8, dissertation §6.4.1
    pub(crate) fn on_read(&mut self, from: Caller, command: &S::Command, out: &mut Effects<Self>) {
        if self.holds_lease(out) && self.last_applied == self.commit_index {
            out.note(RaftEvent::ReadByLease {
                term: self.current_term(),
                client: from.client,
                number: from.number,
            });
            return self.answer_read(from, command, out);
        }

        let Role::Leader(leadership) = &mut self.role else { return self.forward_read(from, command, out) };
        if leadership.reads.waiting(from).is_none() {
            if !leadership.reads.admits(command, Limits::of(out)) {
                return out.redirect(from, None);
            }
            leadership.reads.asked.push((from, command.clone()));
        }
        self.answer_reads(out);
    }

    /// Answers the reads whose round was confirmed, and begins the next round if reads wait for one.
    pub(crate) fn answer_reads(&mut self, out: &mut Effects<Self>) {
        // A sole voter confirms each round at once, so one call may begin a round and finish it.
        while let Role::Leader(leadership) = &self.role {
            if leadership.has_open_round() {
                let round = leadership.reads.round;
                let confirms = |voter| {
                    voter == self.id
                        || leadership.followers.get(voter).is_some_and(|progress| progress.round >= round)
                };
                // The reads wait for a quorum to confirm the round, and for all committed entries to be
                // applied.
                if !self.members.is_quorum(confirms) || self.last_applied < self.commit_index {
                    return;
                }
                self.finish_round(out);
            } else if !leadership.reads.asked.is_empty() && self.has_committed_in_its_term() {
                self.start_round(out);
                self.ask_for_confirmation(out);
            } else {
                return;
            }
        }
    }

    /// Spec: RaftReads!StartRound · dissertation §6.4
    pub(crate) fn start_round(&mut self, out: &mut Effects<Self>) {
        assert!(
            self.has_committed_in_its_term(),
            "Linearizability: a leader reads only if it knows all commits"
        );
        let term = self.current_term();
        // A lease counts from when its round began. Without leases, the clock is not read and this is `None`.
        let now = self.lease_clock(out);
        let Role::Leader(leadership) = &mut self.role else { return };
        leadership.lease.asked_at = now;
        leadership.lease.grants_from = now;
        let reads = &mut leadership.reads;
        reads.round += 1;
        reads.confirming.append(&mut reads.asked);
        out.note(RaftEvent::StartedRound { term, round: reads.round });
    }

    /// Spec: RaftReads!AnswerReads · dissertation §6.4
    fn finish_round(&mut self, out: &mut Effects<Self>) {
        self.extend_lease();
        let Role::Leader(leadership) = &mut self.role else { return };
        let confirmed = core::mem::take(&mut leadership.reads.confirming);
        out.note(RaftEvent::AnsweredReads { term: self.current_term(), reads: confirmed.len() as u64 });
        for (caller, command) in confirmed {
            self.answer_read(caller, &command, out);
        }
    }
}
