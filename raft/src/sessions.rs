//! Sessions expire (Ongaro's dissertation §6.3), or their table would grow with each client that ever wrote.
//!
//! All servers must drop a session at the same log index, so entries mark the time: once in each
//! `session_timeout` the leader appends [`Payload::ExpireSessions`], which drops the sessions without a write
//! since the last such entry. Every server runs that timer, from the last such entry that it applied, so that
//! sessions expire also where leaders change more often.
//!
//! A client without a session may be new, or may repeat a call that took effect before its session expired.
//! Client ids therefore ascend in order of arrival, and servers remember the highest id that has expired. A
//! client without a session is refused unless its id is higher.
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, Effects, NodeId, Replicated, Seen, StateMachine};

use crate::{Denial, Payload, RaftEvent, Response, Server, Timer};

/// The part of the replicated state that decides which sessions expire.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Expiry {
    /// The latest call of each session when sessions last expired.
    pub(crate) calls: Vec<(ClientId, u64)>,
    pub(crate) expired_up_to: Option<ClientId>,
}

impl Expiry {
    /// Applies a client's command, unless its session has expired. Returns the answer, if the client may
    /// still wait for it.
    pub(crate) fn apply<S: StateMachine>(
        &self,
        replicated: &mut Replicated<S>,
        client: ClientId,
        number: u64,
        command: &S::Command,
    ) -> Option<Response<S::Output>> {
        match self.denial(client, replicated) {
            None => replicated.apply(client, number, command).map(Response::Output),
            Some(denial) => Some(Response::Denied(denial)),
        }
    }

    /// Drops the idle sessions, and returns their number.
    pub(crate) fn expire<S: StateMachine>(&mut self, replicated: &mut Replicated<S>) -> u64 {
        let mut expired = 0;
        for &(client, number) in &self.calls {
            // A session is idle if its latest call is still the one recorded at the previous expiry.
            if matches!(replicated.seen(client, number), Seen::Latest(_)) {
                replicated.forget(client);
                self.expired_up_to = self.expired_up_to.max(Some(client));
                expired += 1;
            }
        }
        // Sessions of nodes that act as clients never expire: a node cannot switch to a new id, and there are
        // few of them.
        self.calls =
            replicated.sessions().filter(|(client, _)| *client < ClientId::of_node(NodeId(0))).collect();
        expired
    }

    /// Returns the reason why this client may not write, if there is one.
    pub(crate) fn denial<S: StateMachine>(
        &self,
        client: ClientId,
        replicated: &Replicated<S>,
    ) -> Option<Denial> {
        let up_to = self.expired_up_to.filter(|up_to| client <= *up_to)?;
        // Looking up call 0 tests whether the client has a session: every session has seen call 0 or a later
        // one.
        (replicated.seen(client, 0) == Seen::Never).then_some(Denial::SessionExpired { up_to })
    }
}

impl<S: StateMachine> Server<S> {
    /// Returns whether applying this call would execute its command.
    pub(crate) fn takes_effect(&self, client: ClientId, number: u64) -> bool {
        self.replicated.is_new(client, number) && self.expiry.denial(client, &self.replicated).is_none()
    }

    pub(crate) fn arm_session_timeout(&self, out: &mut Effects<Self>) {
        if let Some(timeout) = self.settings.session_timeout {
            out.set_timer(Timer::Sessions, timeout..timeout);
        }
    }

    /// Spec: RaftSessions!AppendExpiry · dissertation §6.3
    pub(crate) fn on_session_timeout(&mut self, out: &mut Effects<Self>) {
        self.arm_session_timeout(out);
        // The log may hold such an entry that is not applied yet, of this leader or an earlier one. A second
        // one could be applied right after it, and drop sessions that have just written.
        let unapplied = self.log().slice(self.last_applied, self.log().last_index());
        let is_pending = || unapplied.iter().any(|entry| matches!(entry.payload, Payload::ExpireSessions));
        if self.is_leader() && !is_pending() && self.replicated.sessions().len() > 0 {
            let (term, index) = (self.current_term(), self.log().last_index().next());
            out.note(RaftEvent::AppendedExpiry { term, index });
            let batch = self.append(Payload::ExpireSessions, out);
            self.replicate(batch, out);
        }
    }
}
