//! Choreography: each participant carries out its task and passes the token to the next one. No node knows
//! where a saga is, so no node can time it out.
//!
//! A [`Link`] is the inbox and the outbox. One record takes a token, makes the change, and sends the next
//! token, so a message is sent if and only if its change is durable.
//!
//! A token whose task fails is parked outside the inbox, and retried on a timer.
use alloc::{vec, vec::Vec};

use synod_protocol::{
    Effect, Effects, Node, NodeId,
    link::{self, Link, Packet, Resend},
};

use super::{Change, SagaEvent, SagaMessage, Server, Timer, Token};

/// The sender and the number of a token in the inbox.
type Arrived = (NodeId, u64);

impl Server {
    pub(super) fn on_packet(&mut self, from: NodeId, packet: &Packet<Token>, out: &mut Effects<Self>) {
        with_link(Vec::new(), out, |out| self.link.on_message(from, packet, out));
        while let Some((number, token)) = self.link.next(from) {
            let token = token.clone();
            match token.task.index() {
                Some(_) => self.relay(&token, Some((from, number)), out),
                None => self.finish(token, (from, number), out),
            }
        }
    }

    /// Carries out a token's task, and passes the token on. `arrived` is `None` if the token was parked. A
    /// token whose compensation fails gets parked, because it would otherwise block the inbox.
    pub(super) fn relay(&mut self, token: &Token, arrived: Option<Arrived>, out: &mut Effects<Self>) {
        let Some(step) = token.step() else { return };
        let (outcome, change) = self.perform(token.saga, token.task, step, out);
        // A task that has failed leads to no next token, and must be tried again.
        let next = token.after(&outcome, self.config.marks);
        let mut changes = Vec::from_iter(change);
        match (&next, arrived) {
            (None, Some(_)) => changes.push(Change::Parked(token.clone())),
            (Some(_), None) => changes.push(Change::Unparked(token.saga.client)),
            _ => {}
        }
        if next.is_none() {
            self.try_again_later(token.saga.client, out);
        }
        self.hand_over(arrived, changes, next, out);
    }

    /// The token has come back to its home.
    ///
    /// Spec: Saga!Finish
    fn finish(&mut self, token: Token, arrived: Arrived, out: &mut Effects<Self>) {
        out.note(SagaEvent::Finished { saga: token.saga, task: token.task });
        // A token that is not of the client's running saga is only removed from the inbox.
        if self.running(token.saga.client).is_none_or(|running| running.saga != token.saga) {
            return self.hand_over(Some(arrived), Vec::new(), None, out);
        }
        self.hand_over(Some(arrived), vec![Change::Logged(token.clone())], None, out);
        self.answer(&token, out);
    }

    /// Takes a token from the inbox, makes changes, and puts the next token into the outbox, all in one
    /// record.
    pub(super) fn hand_over(
        &mut self,
        arrived: Option<Arrived>,
        changes: Vec<Change>,
        next: Option<Token>,
        out: &mut Effects<Self>,
    ) {
        changes.iter().for_each(|change| self.state.apply(change));
        with_link(changes, out, |out| {
            if let Some((from, number)) = arrived {
                self.link.take(from, number, out);
            }
            if let Some(token) = next {
                self.link.send(self.config.receiver(&token), token, out);
            }
        });
    }
}

/// Runs the link, and writes its records in one record with these changes.
pub(super) fn with_link<T>(
    mut changes: Vec<Change>,
    out: &mut Effects<Server>,
    run: impl FnOnce(&mut Effects<Link<Token>>) -> T,
) -> T {
    let record = |records: Vec<_>| {
        changes.extend(records.into_iter().map(Change::Link));
        Some(changes).filter(|changes| !changes.is_empty())
    };
    link::atomically(out, run, record, |effect, out| match effect {
        Effect::Send(to, packet) => out.send(to, SagaMessage::Relay(packet)),
        Effect::SetTimer(Resend(to), after) => out.set_timer(Timer::Outbox(to), after),
        Effect::CancelTimer(Resend(to)) => out.cancel_timer(Timer::Outbox(to)),
        _ => {}
    })
}
