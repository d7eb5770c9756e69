//! The PBFT client (Castro and Liskov 1999, §4.1). Synod's clients accept the first answer, so this node
//! counts replies for them.
//!
//! The gateway belongs to the clients' side: it must not lie, and it keeps nothing over a crash.
use alloc::{collections::BTreeMap, vec::Vec};
use core::{mem, time::Duration};

use synod_protocol::{Caller, ClientId, NodeId, StateMachine};

use super::{
    Config, Event, Invalid, Message, Outcome, Reply, Request, Signed, Timer, group::MAX_GROUP, node::Out,
};

/// The gateway forgets a call after this many retransmissions, unless its client asks again.
const RETRIES: u32 = 16;

/// With this many unanswered calls, the gateway delays a new call by about `HOLD`, to sign it together with
/// others.
const BUSY_CALLS: usize = 8;
/// The delay is timed by `Timer::Status`, which at the gateway calls `submit`.
const HOLD: Duration = Duration::from_millis(1);

/// The trusted node that signs clients' calls, and answers each when f + 1 replicas report the same result.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Gateway<S: StateMachine> {
    config: Config,
    /// A view that some correct replica has reached.
    pub(super) view: u64,
    /// The calls that were sent to the replicas, and are not answered yet.
    open: BTreeMap<ClientId, Call<S>>,
    /// The calls that are not signed yet.
    held: BTreeMap<ClientId, (Caller, Request<S>)>,
    /// The last signature served several calls. Their clients are answered together, and will call again
    /// together.
    had_group: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Call<S: StateMachine> {
    caller: Caller,
    request: Signed<Request<S>>,
    retries_left: u32,
    /// Each replica's view and result.
    replies: BTreeMap<NodeId, (u64, S::Output)>,
}

impl<S: StateMachine> Gateway<S> {
    pub(super) fn new(config: Config) -> Self {
        Gateway { config, view: 0, open: BTreeMap::new(), held: BTreeMap::new(), had_group: false }
    }

    /// Submits a call. A busy gateway holds it for a moment, so that one signature serves several calls.
    pub(super) fn on_call(&mut self, caller: Caller, command: &S::Command, out: &mut Out<S>) {
        let Caller { client, number, .. } = caller;
        if let Some(call) = self.open.get_mut(&client).filter(|call| call.caller.number >= number) {
            call.retries_left = RETRIES;
            return;
        }
        let is_first = self.held.is_empty();
        if self.held.get(&client).is_none_or(|(held, _)| held.number < number) {
            self.held.insert(client, (caller, Request { client, number, command: command.clone() }));
        }
        let is_busy = self.had_group || self.open.len() >= out.threshold("busy_calls", BUSY_CALLS);
        if !is_busy || self.held.len() == MAX_GROUP {
            self.submit(out);
        } else if is_first {
            out.set_timer(Timer::Status, HOLD..HOLD * 5 / 4);
        }
    }

    /// Signs the held calls, and sends them to the replica that is probably the primary.
    ///
    /// If a client's last call is still unanswered, all replicas get the new one. Otherwise the backups would
    /// never hear of a client whose deadline is shorter than `retransmit`.
    pub(super) fn submit(&mut self, out: &mut Out<S>) {
        self.had_group = if self.held.is_empty() { self.had_group } else { self.held.len() > 1 };
        let (callers, requests): (Vec<_>, _) = mem::take(&mut self.held).into_values().unzip();
        for (caller, request) in callers.into_iter().zip(Signed::together(&self.config, requests, out)) {
            let client = caller.client;
            let (primary, to_all) = (self.config.primary(self.view), self.open.contains_key(&client));
            for to in self.config.replica_ids().filter(|to| to_all || *to == primary) {
                out.send(to, Message::Request(request.clone()));
            }
            self.open
                .insert(client, Call { caller, request, retries_left: RETRIES, replies: BTreeMap::new() });
            self.wait_for(client, out);
        }
    }

    /// Sends the request to all replicas. Those that have executed it reply again, and the others begin to
    /// watch the primary.
    pub(super) fn retry(&mut self, client: ClientId, out: &mut Out<S>) {
        let Some(call) = self.open.get_mut(&client).filter(|call| call.retries_left > 0) else {
            self.open.remove(&client);
            return;
        };
        call.retries_left -= 1;
        for to in self.config.replica_ids() {
            out.send(to, Message::Request(call.request.clone()));
        }
        self.wait_for(client, out);
    }

    fn wait_for(&self, client: ClientId, out: &mut Out<S>) {
        out.set_timer(Timer::Retry(client), self.config.retransmit..self.config.retransmit * 5 / 4);
    }

    /// Answers each call that now has f + 1 equal results, because one of those comes from a correct replica.
    pub(super) fn on_reply(&mut self, reply: &Signed<Reply<S>>, out: &mut Out<S>) -> Result<(), Invalid> {
        // The calls of a late reply are answered, so it is not worth verifying.
        let is_open =
            |it: &Outcome<S>| self.open.get(&it.client).is_some_and(|call| call.caller.number == it.number);
        if !reply.body.outcomes.iter().any(is_open) {
            return Ok(());
        }

        reply.verify(self.config.is_replica(reply.signer), out)?;
        for Outcome { client, number, output } in &reply.body.outcomes {
            let Some(call) = self.open.get_mut(client).filter(|call| call.caller.number == *number) else {
                continue;
            };
            call.replies.insert(reply.signer, (reply.body.view, output.clone()));
            let views = call.replies.values().filter(|(_, other)| other == output).map(|(view, _)| *view);
            if views.clone().count() > self.config.f() {
                // A Byzantine node may report any view. The lowest of these f + 1 views is no higher than
                // that of a correct replica.
                self.view = self.view.max(views.min().unwrap_or(0));
                out.note(Event::Believed { client: *client, number: *number });
                out.reply(call.caller, output.clone());
                out.cancel_timer(Timer::Retry(*client));
                self.open.remove(client);
            }
        }
        Ok(())
    }
}
