//! Reads at followers and learners (Ongaro's dissertation §6.4).
//!
//! The follower asks the leader, which confirms its leadership as for a read of its own, and answers with its
//! commit index. The follower runs the query when it has applied that much.
//!
//! The request and its reply both carry the call. So a reply is never mistaken for that of a later read, even
//! after a restart, and a follower keeps no state for a lost request: the client retries.
use synod_protocol::{Caller, Effects, NodeId, Shared, StateMachine, flow::Limits, weight};

use crate::{Body, Index, LastLog, RaftEvent, Response, Server, Term};

/// A read that a follower answers when it has applied `index`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct FollowerRead<C> {
    pub(crate) caller: Caller,
    pub(crate) command: Shared<C>,
    pub(crate) index: Index,
}

impl<S: StateMachine> Server<S> {
    /// Asks the leader for a read index, or redirects the client to the leader.
    ///
    /// Spec: RaftFollowerReads!ForwardRead · dissertation §6.4
    pub(crate) fn forward_read(&self, caller: Caller, command: &S::Command, out: &mut Effects<Self>) {
        match self.leader() {
            // `caller.via` is the server that the client asked. A read is forwarded only from there, and so
            // at most once.
            Some(leader) if self.settings.follower_reads && caller.via == self.id => {
                self.send(leader, Body::ReadIndex { caller, command: Shared::new(command.clone()) }, out);
            }
            leader => out.redirect(caller, leader),
        }
    }

    /// Spec: RaftFollowerReads!HandleReadIndex · dissertation §6.4
    pub(crate) fn on_read_index(
        &mut self,
        from: NodeId,
        caller: Caller,
        command: &S::Command,
        out: &mut Effects<Self>,
    ) {
        // The setting may differ between servers. A leader that has it off runs the query itself, and
        // responds through the follower.
        if caller.via != from || !S::is_read_only(command) {
            out.note(RaftEvent::IgnoredNonsense { from });
        } else if self.is_leader() {
            self.on_read(caller, command, out);
        }
    }

    /// Answers a read that a quorum or the lease has confirmed. The leader's own client gets the result, and
    /// a follower that forwarded the read gets the commit index.
    pub(crate) fn answer_read(&self, caller: Caller, command: &S::Command, out: &mut Effects<Self>) {
        if self.settings.follower_reads && caller.via != self.id {
            let command = Shared::new(command.clone());
            let committed = self.log().up_to(self.commit_index);
            self.send_as_leader(caller.via, Body::ReadIndexReply { caller, command, committed }, out);
        } else {
            out.reply_to_read(caller, self.last_applied.0, self.state_machine(), command, Response::Output);
        }
    }

    /// Spec: RaftFollowerReads!HandleReadIndexReply · dissertation §6.4
    pub(crate) fn on_read_index_reply(
        &mut self,
        from: NodeId,
        term: Term,
        caller: Caller,
        command: &Shared<S::Command>,
        committed: LastLog,
        out: &mut Effects<Self>,
    ) {
        if caller.via != self.id || !S::is_read_only(command) {
            return out.note(RaftEvent::IgnoredNonsense { from });
        }
        // The sender is no longer this follower's leader, so the client has to retry.
        if term != self.current_term() || self.leader() != Some(from) {
            return out.redirect(caller, self.leader());
        }

        // A client has only one open call, so its earlier reads need no response.
        self.follower_reads
            .retain(|read| read.caller.client != caller.client || read.caller.number > caller.number);
        let waiting = self.follower_reads.iter().map(|read| weight(&*read.command));
        if !Limits::of(out).admits(weight(&**command), waiting.len(), waiting) {
            return out.redirect(caller, Some(from));
        }
        self.follower_reads.push(FollowerRead {
            caller,
            command: command.clone(),
            index: committed.last_log_index,
        });

        // If this log has the leader's last committed entry, the read need not wait for the next heartbeat.
        self.commit_if_present(committed, out);
        self.answer_follower_reads(out);
    }

    /// Spec: RaftFollowerReads!AnswerFollowerRead · dissertation §6.4
    pub(crate) fn answer_follower_reads(&mut self, out: &mut Effects<Self>) {
        for read in self.follower_reads.extract_if(.., |read| read.index <= self.last_applied) {
            let Caller { client, number, .. } = read.caller;
            out.note(RaftEvent::AnsweredFollowerRead { index: read.index, client, number });
            let machine = self.replicated.state_machine();
            out.reply_to_read(read.caller, read.index.0, machine, &read.command, Response::Output);
        }
    }

    /// Redirects the waiting reads, because a follower without a leader may never get the entries that they
    /// need.
    pub(crate) fn redirect_follower_reads(&mut self, out: &mut Effects<Self>) {
        for read in self.follower_reads.drain(..) {
            out.redirect(read.caller, None);
        }
    }
}
