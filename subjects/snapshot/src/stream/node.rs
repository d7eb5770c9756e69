//! A node of the stream. It dispatches each input to the source, the operator, or recovery.
//!
//! The link provides reliable FIFO channels within an attempt.
use alloc::{borrow::ToOwned, format, string::String};

use serde::{Deserialize, Serialize};
use synod_protocol::{
    Caller, Effect, Effects, Node, NodeId, Stable,
    link::{Ends, Link, Packet},
};

use super::{
    Attempt, Body, Config, Disk, Record, Request, Response, Role, State, StreamEvent, StreamMessage, Timer,
    barriers::Operator, source::Pending,
};

/// The source, a mapper, the join or the sink, by its place among the members.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Stream {
    pub(super) id: NodeId,
    pub(super) role: Role,
    pub(super) config: Config,
    pub(super) disk: Stable<Disk>,
    /// Whether the node takes part in the attempt that its disk names. The fields below belong to that
    /// attempt, and are volatile.
    pub(super) is_running: bool,
    pub(super) link: Link<Body>,
    pub(super) operator: Operator,
    /// The offset of the last entry that the source has sent.
    pub(super) emitted: u64,
    /// The checkpoint that the source has begun.
    pub(super) pending: Option<Pending>,
}

/// The part of a node's state that is shown in traces and to observers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// Follows from the node's position in [`Config::members`].
    pub role: Role,
    /// The number of the last attempt that the node has joined, or 0.
    pub attempt: u64,
    /// This is false from an operator's boot until it joins a new attempt.
    pub is_running: bool,
    /// The epoch of the last barrier that the node has sent or passed on.
    pub epoch: u64,
    /// How many entries the source's log has, or how many items an operator has processed.
    pub items: u64,
    /// How many items wait in an operator's queues.
    pub queued: u64,
    /// How many inputs are blocked by their barriers.
    pub blocked: u64,
}

impl Stream {
    /// Runs the link of this attempt. Its records are dropped, because no channel outlives a crash.
    fn with_link<T>(
        &mut self,
        out: &mut Effects<Self>,
        run: impl FnOnce(&mut Link<Body>, &mut Effects<Link<Body>>) -> T,
    ) -> T {
        let attempt = self.disk.attempt;
        out.nest(
            |inner| run(&mut self.link, inner),
            |effect, out| match effect {
                Effect::Send(to, packet) => out.send(to, StreamMessage::Link(attempt, packet)),
                Effect::SetTimer(timer, after) => out.set_timer(Timer::Link(timer), after),
                Effect::CancelTimer(timer) => out.cancel_timer(Timer::Link(timer)),
                Effect::Event(event) => out.note(StreamEvent::Link(event)),
                Effect::Persist(_) | Effect::Reply(..) => {}
            },
        )
    }

    pub(super) fn new_link(id: NodeId, config: &Config) -> Link<Body> {
        Link::boot(id, &config.link, Ends::default(), &mut Effects::default())
    }

    pub(super) fn send(&mut self, to: NodeId, body: Body, out: &mut Effects<Self>) {
        self.with_link(out, |link, inner| link.send(to, body, inner));
    }

    /// Sends a message on each output.
    pub(super) fn pass_on(&mut self, body: &Body, out: &mut Effects<Self>) {
        for to in self.config.outputs(self.role).to_owned() {
            self.send(to, body.clone(), out);
        }
    }

    pub(super) fn refuse(&self, from: NodeId, why: String, out: &mut Effects<Self>) {
        out.note(StreamEvent::Refused { from, why });
    }

    fn on_packet(&mut self, from: NodeId, attempt: Attempt, packet: &Packet<Body>, out: &mut Effects<Self>) {
        // A packet of a new attempt may overtake the source's `Restore`. So the packet itself makes an
        // operator roll back and join that attempt.
        self.restore(from, attempt, out);
        if !self.is_running || attempt.number != self.disk.attempt.number {
            return out.note(StreamEvent::Outdated { from, attempt: attempt.number });
        }
        self.with_link(out, |link, inner| link.on_message(from, packet, inner));
        while let Some(number) = self.link.next(from).map(|(number, _)| number)
            && let Some(body) = self.with_link(out, |link, inner| link.take(from, number, inner))
        {
            match body {
                Body::Copied { epoch, stored, pairs } => self.collect(from, epoch, stored, pairs, out),
                _ if !self.config.inputs(self.role).contains(&from) => {
                    self.refuse(from, format!("there is no channel from {from}"), out);
                }
                Body::Item(item) => self.on_item(from, item, out),
                Body::Barrier { epoch } => self.on_barrier(from, epoch, out),
            }
        }
    }
}

/// Read access for tests, invariants and views.
impl Stream {
    /// Returns the settings that this node booted with.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Returns the role that follows from the node's position in [`Config::members`].
    pub fn role(&self) -> Role {
        self.role
    }

    /// Returns the state that the node's records add up to.
    pub fn disk(&self) -> &Disk {
        &self.disk
    }

    /// Returns the state that an operator has computed in this attempt.
    pub fn state(&self) -> &State {
        &self.operator.state
    }

    /// Returns whether the node runs this attempt, and has no item queued or in flight to another node.
    pub(crate) fn is_drained(&self, attempt: Attempt) -> bool {
        self.is_running
            && self.disk.attempt == attempt
            && self.link.unacknowledged() == 0
            && self.operator.queued() == 0
    }
}

impl Node for Stream {
    type Config = Config;
    type Message = StreamMessage;
    type Timer = Timer;
    type Request = Request;
    type Response = Response;
    type Event = StreamEvent;
    type Record = Record;
    type Durable = Disk;
    type View = View;

    fn boot(id: NodeId, config: &Config, disk: Disk, out: &mut Effects<Self>) -> Self {
        let mut node = Stream {
            id,
            role: config.role(id),
            config: config.clone(),
            disk: Stable::recovered(disk),
            is_running: false,
            link: Self::new_link(id, config),
            operator: Operator::default(),
            emitted: 0,
            pending: None,
        };
        node.restart(out);
        node
    }

    fn on_message(&mut self, from: NodeId, message: &StreamMessage, out: &mut Effects<Self>) {
        if !self.config.members.contains(&from) {
            return self.refuse(from, format!("{from} is no member"), out);
        }
        match message {
            StreamMessage::Link(attempt, packet) => self.on_packet(from, *attempt, packet, out),
            StreamMessage::Lost { attempt } => self.on_lost(from, *attempt, out),
            StreamMessage::Restore(attempt) => self.restore(from, *attempt, out),
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match timer {
            Timer::Trigger => self.trigger(out),
            Timer::Work => self.on_work_done(out),
            // An operator that has booted tells the source again that it has lost its state, until a new
            // attempt begins.
            Timer::Lost => self.tell_lost(out),
            Timer::Link(timer) => self.with_link(out, |link, inner| link.on_timer(timer, inner)),
        }
    }

    fn on_request(&mut self, from: Caller, request: &Request, out: &mut Effects<Self>) {
        match request {
            _ if self.role != Role::Source => out.redirect(from, self.config.source()),
            Request::Append(entry) => self.append(from, *entry, out),
            Request::Read => out.reply(from, Response::Read(self.disk.complete.clone())),
        }
    }

    fn view(&self) -> View {
        let (epoch, items) = match self.role {
            Role::Source => {
                (self.disk.complete.epoch + u64::from(self.pending.is_some()), self.disk.log.len() as u64)
            }
            _ => (self.operator.epoch, self.operator.state.items),
        };
        View {
            role: self.role,
            attempt: self.disk.attempt.number,
            is_running: self.is_running,
            epoch,
            items,
            queued: self.operator.queued(),
            blocked: self.operator.blocked() as u64,
        }
    }
}
