//! Clients: each call takes effect exactly once, however often it is tried.
use synod_protocol::{
    Caller, ClientId, Effects, Replicated, Seen, Shared, StateMachine, flow::Limits, weight,
};

use super::{
    MultiPaxos, MultiPaxosEvent, Refusal, Request, Response, Schedule, Value,
    address_book::unknown_to_the_log, node::Role, schedule::Outcome,
};

impl<S: StateMachine> MultiPaxos<S> {
    /// Handles a call. Any server answers an executed call. Otherwise the leader gives it a slot, once per
    /// ballot, and others redirect.
    ///
    /// Spec: MultiPaxos!AskRead
    pub(crate) fn on_client_request(
        &mut self,
        from: Caller,
        request: &Request<S::Command>,
        out: &mut Effects<Self>,
    ) {
        let Caller { client, number, .. } = from;
        if let Some(executed) = recall(&self.replicated, &self.schedule, client, number) {
            out.note(MultiPaxosEvent::SawCallAgain { client, number });
            // An executed call is chosen, so any server may return its result.
            if let Executed::Latest(response) = executed {
                out.reply(from, response);
            }
            return;
        }
        if self.waits_for_another(from, request) {
            // The client has reused a call number for a different request. The leader keeps the first
            // request, and will answer that one.
            return out.note(MultiPaxosEvent::SawCallAgain { client, number });
        }

        let leader = self.leader();
        let ballot = self.promised();
        let Role::Leader(leadership) = &mut self.role else { return out.redirect(from, leader) };
        // A read takes no slot (`read.rs`).
        if let Request::Command(command) = request
            && S::is_read_only(command)
        {
            let waiting = leadership.reads.commands().map(weight);
            if !Limits::of(out).admits(weight(command), waiting.len(), waiting) {
                return out.redirect(from, None);
            }
            leadership.reads.ask(from, command.clone(), leadership.round);
            return self.answer_reads(out);
        }

        // This call is already queued or proposed in this ballot, or a later call of its client is.
        if self.waiting.get(&client).is_some_and(|waiting| *waiting >= (number, ballot)) {
            return;
        }

        // A leader whose followers are slow must not fill its memory.
        if !Limits::of(out).admits(
            weight(request),
            leadership.queued_weights().len(),
            leadership.queued_weights(),
        ) {
            return out.redirect(from, None);
        }

        // A reconfiguration may name only servers of the address book, and those that are new to the log are
        // introduced first (`address_book.rs`).
        let unknown = || unknown_to_the_log(request, &self.config, &self.replicated, &self.schedule);
        if let Some(node) = unknown().find(|server| !self.servers.contains(server)) {
            return out.reply(from, Response::Refused(Refusal::Stranger { node }));
        }
        leadership.to_introduce.extend(unknown());

        self.waiting.insert(client, (number, ballot));
        leadership.enqueue(from, Shared::new(request.clone()));
        self.drive(out);
    }

    /// Returns whether this leader holds a different request under the call's number.
    fn waits_for_another(&self, from: Caller, request: &Request<S::Command>) -> bool {
        let Role::Leader(leadership) = &self.role else { return false };
        let Caller { client, number, .. } = from;
        // No write waits under this number, so only a read can conflict with the request.
        if self.waiting.get(&client) != Some(&(number, self.promised())) {
            return leadership.reads.asks_another(from, request);
        }

        // The waiting write is either still queued, or proposed for a slot that is not chosen yet.
        let is_another = |value: &Value<S::Command>| match value {
            Value::Command { client: voted_client, number: voted_number, command } => {
                (*voted_client, *voted_number) == (client, number) && **command != *request
            }
            Value::NoOp => false,
        };
        leadership.queued(from).is_some_and(|waiting| *waiting != *request)
            || self.persistent.votes.range(self.chosen.next()..).any(|(_, vote)| is_another(&vote.value))
    }
}

/// The status of a call that must not be executed again.
pub(crate) enum Executed<O> {
    /// The call took effect, and a retry gets this response.
    Latest(Response<O>),
    /// A later call of its client took effect, so the client no longer waits for this one.
    Outdated,
}

/// Looks a call up among the executed commands and reconfigurations. Returns `None` if it is new.
pub(crate) fn recall<S: StateMachine>(
    replicated: &Replicated<S>,
    schedule: &Schedule,
    client: ClientId,
    number: u64,
) -> Option<Executed<S::Output>> {
    match replicated.seen(client, number) {
        Seen::Latest(output) => Some(Executed::Latest(Response::Output(output.clone()))),
        Seen::Outdated => Some(Executed::Outdated),
        Seen::Never => match schedule.seen(client, number) {
            Seen::Latest(outcome) => Some(Executed::Latest(Response::from(*outcome))),
            Seen::Outdated => Some(Executed::Outdated),
            Seen::Never => None,
        },
    }
}

impl<O> From<Outcome> for Response<O> {
    fn from(outcome: Outcome) -> Self {
        match outcome {
            Ok((epoch, from)) => Response::Reconfigured { epoch, from },
            Err(refusal) => Response::Refused(refusal),
        }
    }
}
