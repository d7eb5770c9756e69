//! The node, which checks each input and hands it to its handler.
//!
//! In orchestration, the home sends each task as a command. In choreography, participants relay the token
//! over a reliable `Link`, and park it for a retry if its compensation fails.
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use synod_protocol::{
    Caller, ClientId, Effects, Node, NodeId,
    link::{self, Link, Packet, Resend},
};

use super::{
    Config, Disk, Plan, Record, Response, SagaEvent, SagaMessage, State, Style, Timer, Token,
    choreography::with_link,
};

/// A participant for its keys, and the home of some clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    pub(super) id: NodeId,
    pub(super) config: Config,
    pub(super) state: State,
    pub(super) link: Link<Token>,
}

/// The part of a node's state that is shown in traces.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// How many sagas this node has begun that have not ended.
    pub running: usize,
}

impl Server {
    /// Returns the settings that this server booted with.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Returns this node's keys, barriers and saga log, including the effects of unfinished sagas.
    pub fn state(&self) -> &State {
        &self.state
    }

    /// Returns the sagas that this node has begun and that have not ended.
    pub fn sagas(&self) -> impl Iterator<Item = &Token> {
        self.state.log.values().filter(|token| token.task.index().is_some())
    }

    pub(super) fn write(&mut self, record: Record, out: &mut Effects<Self>) {
        if !record.is_empty() {
            for change in &record {
                self.state.apply(change);
            }
            out.persist(record);
        }
    }

    pub(super) fn try_again_later(&self, client: ClientId, out: &mut Effects<Self>) {
        out.set_timer(Timer::Again(client), self.config.resend..self.config.resend * 2);
    }

    /// Returns whether a correct node with the same settings could send this message.
    fn is_plausible(&self, from: NodeId, message: &SagaMessage) -> bool {
        let config = &self.config;
        let is_relay = matches!(message, SagaMessage::Relay(_));
        let fits = match message {
            SagaMessage::Command { saga, task, step } => {
                task.index().is_some()
                    && config.home(saga.client) == from
                    && config.owner(step.key()) == self.id
            }
            SagaMessage::Relay(Packet::Data { body, .. }) => {
                body.plan.validate().is_ok()
                    && body.task.index() <= Some(body.plan.last())
                    && config.receiver(body) == self.id
            }
            SagaMessage::Reply { .. } | SagaMessage::Relay(Packet::Ack { .. }) => true,
        };
        fits && (1..=config.nodes).contains(&from.0) && is_relay == (config.style == Style::Choreographed)
    }
}

impl Node for Server {
    type Config = Config;
    type Message = SagaMessage;
    type Timer = Timer;
    type Request = Plan;
    type Response = Response;
    type Event = SagaEvent;
    type Record = Record;
    type Durable = Disk;
    type View = View;

    fn boot(id: NodeId, config: &Config, Disk { state, ends }: Disk, out: &mut Effects<Self>) -> Self {
        let settings = link::Config { resend_after: config.resend, ..link::Config::default() };
        let link = with_link(Vec::new(), out, |out| Link::boot(id, &settings, ends, out));
        let server = Server { id, config: *config, state, link };
        match config.style {
            Style::Orchestrated => server.recover(out),
            Style::Choreographed => {
                server.state.parked.keys().for_each(|client| server.try_again_later(*client, out))
            }
        }
        server
    }

    fn on_message(&mut self, from: NodeId, message: &SagaMessage, out: &mut Effects<Self>) {
        if !self.is_plausible(from, message) {
            return out.note(SagaEvent::Ignored { from });
        }
        match message {
            SagaMessage::Command { saga, task, step } => self.on_command(*saga, *task, *step, out),
            SagaMessage::Reply { saga, task, outcome } => self.on_reply(from, *saga, *task, outcome, out),
            SagaMessage::Relay(packet) => self.on_packet(from, packet, out),
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match (timer, self.config.style) {
            (Timer::Again(client), Style::Orchestrated) => {
                if let Some(token) = self.running(client) {
                    self.command(token, out);
                }
            }
            (Timer::Again(client), Style::Choreographed) => {
                if let Some(token) = self.state.parked.get(&client).cloned() {
                    // Retries the compensation. A parked token has no place in the inbox, hence the `None`.
                    self.relay(&token, None, out);
                }
            }
            (Timer::Deadline(client), _) => self.on_deadline(client, out),
            (Timer::Outbox(to), _) => with_link(Vec::new(), out, |out| self.link.on_timer(Resend(to), out)),
        }
    }

    fn on_request(&mut self, caller: Caller, plan: &Plan, out: &mut Effects<Self>) {
        self.on_call(caller, plan, out);
    }

    fn view(&self) -> View {
        View { running: self.sagas().count() }
    }
}
