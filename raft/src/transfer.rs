//! Leadership transfer (Ongaro's dissertation §3.10).
//!
//! The leader accepts no more writes, waits until its successor has the whole log, and tells it to stand for
//! election at once. This is as safe as an early election timeout. If the successor has not taken over after
//! two election timeouts, the leader accepts writes again.
use synod_protocol::{Caller, Effects, NodeId, StateMachine};

use crate::{Body, Denial, RaftEvent, Response, Server, Term, Timer, node::Role, rpc::Candidacy};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Transfer {
    pub(crate) to: NodeId,
    pub(crate) caller: Caller,
}

impl<S: StateMachine> Server<S> {
    /// Begins a transfer. The old leader later redirects the client to the new one, which responds.
    pub(crate) fn on_transfer_leadership(&mut self, from: Caller, to: NodeId, out: &mut Effects<Self>) {
        let term = self.current_term();
        let transfer = Transfer { to, caller: from };
        let Role::Leader(leadership) = &mut self.role else { return out.redirect(from, self.leader()) };

        if to == self.id {
            // The target already leads. This is also how a redirected client learns that its transfer is
            // done.
            out.reply(from, Response::LeadershipTransferred);
        } else if !self.members.votes(to) {
            self.deny(from, Denial::NotAVoter(to), out);
        } else if leadership.change.is_some() || leadership.transfer.is_some_and(|other| other != transfer) {
            self.deny(from, Denial::ChangeUnderWay, out);
        } else if leadership.transfer.replace(transfer).is_none() {
            // The transfer is new. A retry of the one in progress skips this, and keeps its deadline.
            out.note(RaftEvent::BeganTransfer { term, to });
            let timeout = self.settings.election_timeout.end.saturating_mul(2);
            out.set_timer(Timer::Transfer, timeout..timeout);
            self.continue_transfer(to, out);
        }
    }

    /// Sends TimeoutNow if this follower is the successor and has the whole log. This runs on each of its
    /// replies, so a lost TimeoutNow is retransmitted.
    pub(crate) fn continue_transfer(&mut self, follower: NodeId, out: &mut Effects<Self>) {
        if let Role::Leader(leadership) = &self.role
            && leadership.transfer.is_some_and(|transfer| transfer.to == follower)
            && leadership.followers.match_index(follower) == self.log().last_index()
        {
            self.send_timeout_now(follower, out);
        }
    }

    /// A leader that is about to step down picks the voter with the longest log, which spares the cluster an
    /// election timeout.
    pub(crate) fn name_successor(&mut self, out: &mut Effects<Self>) {
        let Role::Leader(leadership) = &self.role else { return };
        let others = self.members.voters().iter().copied().filter(|voter| *voter != self.id);
        if let Some(successor) = others.max_by_key(|voter| leadership.followers.match_index(*voter)) {
            self.send_timeout_now(successor, out);
        }
    }

    /// Spec: RaftTransfer!SendTimeoutNow · dissertation §3.10
    fn send_timeout_now(&mut self, to: NodeId, out: &mut Effects<Self>) {
        out.note(RaftEvent::SentTimeoutNow { term: self.current_term(), to });
        self.renounce_lease();
        self.send_as_leader(to, Body::TimeoutNow, out);
    }

    /// The successor asks for no pre-votes: the others hear their leader, and would refuse.
    ///
    /// Spec: RaftTransfer!HandleTimeoutNow · dissertation §3.10
    pub(crate) fn on_timeout_now(&mut self, term: Term, out: &mut Effects<Self>) {
        if term == self.current_term() && !self.is_leader() && self.may_campaign() {
            self.become_follower(None, out);
            out.cancel_timer(Timer::AskAgain);
            self.start_election(Candidacy { is_successor: true, ..self.candidacy() }, out);
        }
    }

    pub(crate) fn on_transfer_timeout(&mut self, out: &mut Effects<Self>) {
        if let Role::Leader(leadership) = &mut self.role
            && let Some(Transfer { to, caller }) = leadership.transfer.take()
        {
            self.deny(caller, Denial::TransferTimedOut(to), out);
        }
    }
}

impl Transfer {
    /// Redirects the client when the leader steps down, most likely because its successor requests votes.
    pub(crate) fn hand_on<S: StateMachine>(self, out: &mut Effects<Server<S>>) {
        out.cancel_timer(Timer::Transfer);
        out.redirect(self.caller, Some(self.to));
    }
}
