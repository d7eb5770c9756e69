//! Clients: updates begin at the head, reads are answered at the tail (or anywhere, with CRAQ), and each call
//! takes effect once, however often it is tried.
//!
//! A node forwards a call that another node must answer. If it redirected the client instead, the client
//! would keep moving between the head for updates and the tail for reads. It redirects only a large call.
use alloc::sync::Arc;

use synod_protocol::{Caller, Effects, Seen, Shared, StateMachine, flow::Limits, weight};

use crate::{Chain, Entry, event::ChainEvent, message::Body, record::Record};

impl<S: StateMachine> Chain<S> {
    /// "Update requests for objects are directed to the head, and query requests to the tail" (§2).
    ///
    /// The papers leave retries to the client. Here the sessions are part of what the chain replicates: a new
    /// head knows which updates it has, answered or not, and none takes effect twice.
    ///
    /// Spec: ChainReplication!ClientRequest · §2
    pub(crate) fn on_client_request(&mut self, from: Caller, command: &S::Command, out: &mut Effects<Self>) {
        let is_read = S::is_read_only(command);
        let is_responsible = if is_read { self.answers_reads() } else { self.takes_updates() };
        // A call that the session table already covers needs no forwarding: any server can repeat its result,
        // or drop it if the client has moved on to a later call.
        let is_retry_of_committed = !matches!(self.replicated().seen(from.client, from.number), Seen::Never);
        if is_responsible || is_retry_of_committed {
            return self.on_call(from, &Shared::new(command.clone()), out);
        }

        // The client stays with the node that it asked; the call is forwarded.
        let to = if is_read { self.configuration.serving_tail() } else { self.configuration.serving_head() };
        match to {
            // Each retry of a large update would cross a link between the servers once more.
            Some(to) if to != self.id && weight(command) > Limits::of(out).piece => {
                out.redirect(from, Some(to))
            }
            Some(to) if to != self.id => {
                self.send(to, Body::Call { caller: from, command: Shared::new(command.clone()) }, out)
            }
            // This node knows no chain that serves, so the client has to try again.
            _ => out.redirect(from, None),
        }
    }

    fn takes_updates(&self) -> bool {
        self.configuration.is_head(self.id) && self.configuration.serves
    }

    /// Returns whether this server knows an update under the call's number.
    pub(crate) fn knows_update(&self, Caller { client, number, .. }: Caller) -> bool {
        let is_pending = self.persistent.pending.get(&client) == Some(&number);
        is_pending || matches!(self.replicated().seen(client, number), Seen::Latest(_))
    }

    /// Handles a call for this server, sent by the client or forwarded by another node.
    ///
    /// Spec: ChainReplication!ClientRequest
    pub(crate) fn on_call(&mut self, from: Caller, command: &Shared<S::Command>, out: &mut Effects<Self>) {
        let Caller { client, number, .. } = from;
        match self.replicated().seen(client, number) {
            // The session has only committed updates, which were answered, so any server may repeat the
            // answer.
            Seen::Latest(output) => {
                out.note(ChainEvent::SawCallAgain { client, number });
                return out.reply(from, output.clone());
            }
            Seen::Outdated => return out.note(ChainEvent::SawCallAgain { client, number }),
            Seen::Never => {}
        }

        let is_read = S::is_read_only(command);
        if !is_read && !self.takes_updates() {
            return out.redirect(from, self.configuration.serving_head());
        }

        // A call number gets one response, that of the first command sent with it. So the call is dropped if
        // an update with this number or a later one is in flight, or if a different read waits under it.
        let is_under_way = self.persistent.pending.get(&client).is_some_and(|&pending| number <= pending);
        if is_under_way || self.reads.asks_another(from, command) {
            return out.note(ChainEvent::SawCallAgain { client, number });
        }
        if is_read {
            return self.on_read(from, command, out);
        }

        // The head pushes back on clients while too many updates are unacknowledged.
        if !self.has_room_for(command, out) {
            return out.redirect(from, None);
        }
        let index = self.last().next();
        out.note(ChainEvent::Appended { epoch: self.epoch(), index, client, number });
        let entry = Entry { caller: from, command: command.clone() };
        self.persistent.write(Record::Updated { entries: Arc::from([entry]) }, out);
        self.send_on(out);
        // In a chain of one server the head is also the tail, and commits the update at once.
        self.settle(out);
    }
}
