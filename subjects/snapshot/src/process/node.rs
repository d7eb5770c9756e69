//! A process as a node. It dispatches each input to its link, the application or the recorder.
//!
//! The link is a nested node that provides reliable channels.
use alloc::{format, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{
    Caller, Effect, Effects, Node, NodeId,
    link::{self, Link, Packet, Resend},
};

use crate::{Application, Body, Change, Config, Disk, Record, Recorder, Request, Response, SnapshotEvent};

/// One process of the application `A`, which takes snapshots without stopping it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Snapshot<A: Application> {
    pub(super) id: NodeId,
    pub(super) config: Config<A::Settings>,
    /// The recorder and the link change only in `write`, so that both match the log.
    pub(super) recorder: Recorder<A>,
    pub(super) link: Link<Body<A>>,
}

/// The part of a process's state that is shown in traces and to observers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View<A> {
    /// The application's present state, and not a recorded one.
    pub application: A,
    /// The number of the last snapshot that the process has recorded.
    pub recorded: u64,
    /// The number of recorded snapshots that the process has not reported.
    pub open: u64,
    /// The highest number of a snapshot that it has fully collected.
    pub complete: u64,
}

type Inner<A> = Link<Body<A>>;

impl<A: Application> Snapshot<A> {
    /// Applies a change together with the link's matching step, in one record.
    pub(super) fn write(
        &mut self,
        change: Option<Change<A>>,
        out: &mut Effects<Self>,
        run: impl FnOnce(&mut Inner<A>, &mut Effects<Inner<A>>),
    ) {
        if let Some(change) = &change {
            self.recorder.apply(change);
        }
        let record = |link: Vec<_>| (change.is_some() || !link.is_empty()).then_some(Record { change, link });
        link::atomically(out, |inner| run(&mut self.link, inner), record, translate);
    }
}

fn translate<A: Application>(effect: Effect<Inner<A>>, out: &mut Effects<Snapshot<A>>) {
    match effect {
        Effect::Send(to, packet) => out.send(to, packet),
        Effect::SetTimer(timer, after) => out.set_timer(timer, after),
        Effect::CancelTimer(timer) => out.cancel_timer(timer),
        Effect::Event(event) => out.note(SnapshotEvent::Link(event)),
        // The link has no clients here, and its records are part of the process's record.
        Effect::Reply(..) | Effect::Persist(_) => {}
    }
}

/// Read access for tests, invariants and views.
impl<A: Application> Snapshot<A> {
    /// Returns the ID that this process has in [`Config::members`].
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Returns the settings that this node booted with.
    pub fn config(&self) -> &Config<A::Settings> {
        &self.config
    }

    /// Returns the state of the application.
    pub fn state(&self) -> A {
        let start = || A::start(&self.config.application, self.is_collector());
        self.recorder.state.clone().unwrap_or_else(start)
    }

    /// Returns the durable state apart from the link, which includes the snapshots under way.
    pub fn recorder(&self) -> &Recorder<A> {
        &self.recorder
    }

    /// Returns this process's ends of the reliable channels.
    pub fn link(&self) -> &Link<Body<A>> {
        &self.link
    }

    /// Returns whether this is the first member, to which all parts are sent.
    pub(crate) fn is_collector(&self) -> bool {
        self.config.collector() == Some(self.id)
    }
}

impl<A: Application> Node for Snapshot<A> {
    type Config = Config<A::Settings>;
    type Message = Packet<Body<A>>;
    type Timer = Resend;
    type Request = Request<A::Request>;
    type Response = Response<A>;
    type Event = SnapshotEvent<A>;
    type Record = Record<A>;
    type Durable = Disk<A>;
    type View = View<A>;

    fn boot(id: NodeId, config: &Self::Config, disk: Disk<A>, out: &mut Effects<Self>) -> Self {
        let link = out.nest(|inner| Link::boot(id, &config.link, disk.link, inner), translate);
        let mut node = Snapshot { id, config: config.clone(), recorder: disk.recorder, link };
        // Sends the collector any finished part, because the crash may have come after its last marker and
        // before its report.
        node.report(out);
        node
    }

    fn on_message(&mut self, from: NodeId, packet: &Self::Message, out: &mut Effects<Self>) {
        let objection = match packet {
            _ if !self.config.members.contains(&from) => Some(format!("{from} is no member")),
            Packet::Data { body, .. } => self.objection(from, body),
            Packet::Ack { .. } => None,
        };
        if let Some(why) = objection {
            return out.note(SnapshotEvent::Refused { from, why });
        }
        // The packet changes only the link. `take_all` then handles the messages that have become
        // deliverable.
        self.write(None, out, |link, inner| link.on_message(from, packet, inner));
        self.take_all(from, out);
    }

    fn on_timer(&mut self, timer: Resend, out: &mut Effects<Self>) {
        self.write(None, out, |link, inner| link.on_timer(timer, inner));
    }

    fn on_request(&mut self, from: Caller, request: &Self::Request, out: &mut Effects<Self>) {
        match request {
            Request::Application(request) => self.serve(from, request, out),
            Request::Snapshot => self.begin(from, out),
            Request::Last if self.is_collector() => {
                out.reply(from, Response::Last(self.recorder.last.clone()))
            }
            Request::Last => out.redirect(from, self.config.collector()),
        }
    }

    fn view(&self) -> View<A> {
        let Recorder { recorded, open, .. } = &self.recorder;
        let complete = self.recorder.complete();
        View { application: self.state(), recorded: *recorded, open: open.len() as u64, complete }
    }
}
