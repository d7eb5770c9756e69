//! Linearizable reads without the log, confirmed by a quorum. `lease` has the alternative.
//!
//! A leader may answer a read from its state machine when
//!
//! 1. it has executed every slot that it recovered in phase 1, and so everything that earlier ballots chose;
//!    and
//! 2. a phase-2 quorum took part in its ballot *after* the read arrived. A later leader needs a phase-1
//!    quorum. The two intersect, because both are quorums for the first slot that this leader has not
//!    executed. When the shared acceptor replied, it had promised no later ballot, so no later leader had
//!    chosen anything yet.
//!
//! Every broadcast is numbered and every reply echoes the number, so proposals also confirm reads. A read
//! needs its own broadcast only when none is in flight.
use alloc::collections::VecDeque;

use synod_protocol::{Caller, Effects, StateMachine};

use super::{MultiPaxos, MultiPaxosEvent, Request, Response, node::Role};

/// The reads that a leader has not answered.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Reads<C> {
    /// The reads in order of arrival, each with the number of the latest broadcast before it arrived.
    asked: VecDeque<(u64, Caller, C)>,
}

/// A derive would require `C: Default`.
impl<C> Default for Reads<C> {
    fn default() -> Self {
        Reads { asked: VecDeque::new() }
    }
}

impl<C> Reads<C> {
    /// Queues a read, unless it is a retry of one that is queued already.
    pub(crate) fn ask(&mut self, caller: Caller, command: C, round: u64) {
        if !self.asked.iter().any(|(_, waiting, _)| *waiting == caller) {
            self.asked.push_back((round, caller, command));
        }
    }

    pub(crate) fn commands(&self) -> impl ExactSizeIterator<Item = &C> {
        self.asked.iter().map(|(_, _, command)| command)
    }

    /// Returns whether a different read is waiting under the call's number.
    pub(crate) fn asks_another(&self, caller: Caller, request: &Request<C>) -> bool
    where
        C: PartialEq,
    {
        let is_same_read = |read: &C| matches!(request, Request::Command(command) if command == read);
        self.asked.iter().any(|(_, waiting, read)| *waiting == caller && !is_same_read(read))
    }

    pub(crate) fn into_callers(self) -> impl Iterator<Item = Caller> {
        self.asked.into_iter().map(|(_, caller, _)| caller)
    }
}

impl<S: StateMachine> MultiPaxos<S> {
    /// Answers the reads that a later broadcast confirmed, and ensures that the others will be.
    ///
    /// Spec: MultiPaxos!StartRound, MultiPaxos!AnswerReads
    pub(crate) fn answer_reads(&mut self, out: &mut Effects<Self>) {
        // A phase-2 quorum of one confirms each round at once, so one call may begin a round and then answer
        // its reads.
        loop {
            let me = self.id;
            let ballot = self.promised();
            let Role::Leader(leadership) = &mut self.role else { return };
            if leadership.reads.asked.is_empty() || self.chosen < leadership.recovered {
                return;
            }

            // Find the latest round that a phase-2 quorum has answered.
            let followers = &leadership.followers;
            let latest = leadership.round;
            let round_of = |member| match followers.get(&member) {
                Some(progress) => progress.round,
                None if member == me => latest,
                None => 0,
            };
            let confirmed = self.schedule.current().quorums.phase_2.greatest_reached(round_of).unwrap_or(0);
            let holds_lease = self.holds_lease(out);

            let Role::Leader(leadership) = &mut self.role else { return };
            let asked = &mut leadership.reads.asked;
            // Without a lease, a read needs a confirmed round that began after the read arrived.
            let ready = asked.iter().take_while(|(round, ..)| holds_lease || *round < confirmed).count();
            if ready > 0 {
                assert!(self.executed == self.chosen, "Linearizability: a read sees every chosen slot");
                out.note(MultiPaxosEvent::AnsweredReads { ballot, reads: ready as u64 });
                for (_, caller, command) in asked.drain(..ready) {
                    let machine = self.replicated.state_machine();
                    out.reply_to_read(caller, self.chosen.0, machine, &command, Response::Output);
                }
            }

            // Broadcasts in flight will confirm some reads, and then this function runs again.
            if asked.is_empty() || confirmed < latest {
                return;
            }
            leadership.round += 1;
            out.note(MultiPaxosEvent::StartedRound { ballot, round: leadership.round });
            self.lease_asked(out);
            for peer in self.peers() {
                self.send_accept(peer, None, out);
            }
        }
    }
}
