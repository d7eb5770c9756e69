//! Clients: each call takes effect exactly once, however often it is tried.
//!
//! A call is identified by its client and its number. The results of executed commands are kept in the sessions of `replicated`, and
//! those of reconfigurations in `schedule`. `waiting` has each client's latest proposed call number, with the ballot of that proposal.
use synod_protocol::{Caller, ClientId, Effects, Replicated, Seen, Shared, StateMachine};

use super::{MultiPaxos, MultiPaxosEvent, Request, Response, Schedule, Value, node::Role, schedule::Outcome};

impl<S: StateMachine> MultiPaxos<S> {
    /// Handles a call. Any server answers an executed call. Otherwise the leader gives it a slot, once per ballot, and others redirect.
    ///
    /// Spec: MultiPaxos!AskRead
    pub(crate) fn on_client_request(
        &mut self,
        from: Caller,
        request: &Request<S::Command>,
        out: &mut Effects<Self>,
    ) {
        let Caller { client, number, .. } = from;
        if let Some(response) = recall(&self.replicated, &self.schedule, client, number) {
            out.note(MultiPaxosEvent::SawCallAgain { client, number });
            // An executed call is chosen, so any server may return its result.
            return response.into_iter().for_each(|response| out.reply(from, response));
        }
        if self.waits_for_another(from, request) {
            // The first request under this call number counts, and it will be answered.
            return out.note(MultiPaxosEvent::SawCallAgain { client, number });
        }
        let leader = self.leader();
        let ballot = self.promised();
        let Role::Leader(leadership) = &mut self.role else { return out.redirect(from, leader) };
        if let Request::Command(command) = request
            && S::is_read_only(command)
        {
            leadership.reads.ask(from, command.clone(), leadership.round);
            return self.answer_reads(out);
        }
        // A later call of its client, or this one, has a slot in this ballot; its answer will come.
        if self.waiting.get(&client).is_some_and(|waiting| *waiting >= (number, ballot)) {
            return;
        }
        self.waiting.insert(client, (number, ballot));
        leadership.enqueue(from, Shared::new(request.clone()));
        self.drive(out);
    }

    /// Returns whether this leader holds a different request under the call's number.
    fn waits_for_another(&self, from: Caller, request: &Request<S::Command>) -> bool {
        let Role::Leader(leadership) = &self.role else { return false };
        let Caller { client, number, .. } = from;
        if self.waiting.get(&client) != Some(&(number, self.promised())) {
            return leadership.reads.asks_another(from, request);
        }
        let is_another = |value: &Value<S::Command>| match value {
            Value::Command { client: by, number: its, command } => {
                (*by, *its) == (client, number) && **command != *request
            }
            Value::NoOp => false,
        };
        leadership.queued(from).is_some_and(|waiting| *waiting != *request)
            || self.persistent.votes.range(self.chosen.next()..).any(|(_, vote)| is_another(&vote.value))
    }
}

/// Returns the result of an executed call, or `Some(None)` if a later call of its client was executed.
pub(crate) fn recall<S: StateMachine>(
    replicated: &Replicated<S>,
    schedule: &Schedule,
    client: ClientId,
    number: u64,
) -> Option<Option<Response<S::Output>>> {
    let output = match replicated.seen(client, number) {
        Seen::Latest(output) => Some(Some(Response::Output(output.clone()))),
        Seen::Outdated => return Some(None),
        Seen::Never => None,
    };
    output.or_else(|| Some(schedule.recall(client, number)?.map(Response::from)))
}

impl<O> From<Outcome> for Response<O> {
    fn from(outcome: Outcome) -> Self {
        match outcome {
            Ok((epoch, from)) => Response::Reconfigured { epoch, from },
            Err(refusal) => Response::Refused(refusal),
        }
    }
}
