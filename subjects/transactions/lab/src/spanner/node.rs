//! A node: a server of Spanner, and its replica of the group's Raft log unless the group has one server.
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{
    Caller, Durable, Effect, Effects, Node, NodeId, deployment::Report, macros::Event, majority,
};
use synod_raft::{self as raft, RaftEvent, RaftMessage};
use synod_transactions::spanner::{
    self, Config, Group, Request, Response, Spanner, SpannerEvent, SpannerMessage, View,
};

use super::log::Log;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct SpannerNode {
    server: Spanner,
    /// `None`: the group has one server, whose disk is its log.
    log: Option<Box<Log>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
// The timeline names an arrow by the first variant with a capital, which should be the inner one.
#[serde(rename_all = "snake_case")]
pub enum Message {
    Spanner(SpannerMessage),
    Raft(RaftMessage<spanner::Record>),
}

impl synod_protocol::Message for Message {
    fn kind(&self) -> &'static str {
        match self {
            Message::Spanner(message) => message.kind(),
            Message::Raft(message) => message.kind(),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    Spanner(spanner::Timer),
    Raft(raft::Timer),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum Event {
    Spanner(#[event(nested)] SpannerEvent),
    Raft(#[event(nested)] RaftEvent),
}

/// Lists Spanner's events among these effects.
pub(super) fn events(effects: &[Effect<SpannerNode>]) -> impl Iterator<Item = &SpannerEvent> {
    effects.iter().filter_map(|effect| match effect {
        Effect::Event(Event::Spanner(event)) => Some(event),
        _ => None,
    })
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Record {
    Own(spanner::Record),
    Raft(raft::Record<spanner::Record>),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Disk {
    /// In a Raft group, this only counts the boots.
    own: Group,
    raft: raft::Persistent<spanner::Record>,
}

impl Durable for Disk {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Own(record) => self.own.apply(record),
            Record::Raft(record) => self.raft.apply(record),
        }
    }
}

impl Node for SpannerNode {
    type Config = Config;
    type Message = Message;
    type Timer = Timer;
    type Request = Request;
    type Response = Response;
    type Event = Event;
    type Record = Record;
    type Durable = Disk;
    type View = View;

    fn boot(id: NodeId, config: &Config, disk: Disk, out: &mut Effects<Self>) -> Self {
        let server = out.nest(|inner| Spanner::boot(id, config, disk.own, inner), translate);
        let members = config.members(server.own_group());
        let log =
            (members.len() > 1).then(|| Box::new(Log::boot(id, &raft::Config::new(members), disk.raft, out)));
        SpannerNode { server, log }
    }

    fn clock_bound(config: &Config) -> Option<Duration> {
        Spanner::clock_bound(config)
    }

    fn on_message(&mut self, from: NodeId, message: &Message, out: &mut Effects<Self>) {
        match (message, &mut self.log) {
            (Message::Spanner(message), _) => {
                self.run(out, &mut |server, out| server.on_message(from, message, out))
            }
            (Message::Raft(message), Some(log)) => {
                log.run_raft(out, &mut |raft, out| raft.on_message(from, message, out));
                log.catch_up(&mut self.server, out);
            }
            (Message::Raft(_), None) => out.note(Event::Spanner(SpannerEvent::IgnoredNonsense { from })),
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match (timer, &mut self.log) {
            (Timer::Spanner(timer), _) => self.run(out, &mut |server, out| server.on_timer(timer, out)),
            (Timer::Raft(timer), Some(log)) => {
                log.run_raft(out, &mut |raft, out| raft.on_timer(timer, out));
                log.catch_up(&mut self.server, out);
            }
            (Timer::Raft(_), None) => {}
        }
    }

    fn on_request(&mut self, from: Caller, request: &Request, out: &mut Effects<Self>) {
        self.run(out, &mut |server, out| server.on_request(from, request, out));
    }

    fn view(&self) -> View {
        self.server.view()
    }
}

/// A step of the node `M` inside this node.
pub(super) type Inner<'a, M> = &'a mut dyn FnMut(&mut M, &mut Effects<M>);

impl SpannerNode {
    fn run(&mut self, out: &mut Effects<Self>, step: Inner<'_, Spanner>) {
        match &mut self.log {
            Some(log) => log.run_server(&mut self.server, out, step),
            None => out.nest(|inner| step(&mut self.server, inner), translate),
        }
    }

    /// A node is ready when its own group serves. Calls for the keys of other groups may still wait.
    pub(super) fn report(&self, config: &Config) -> Report {
        let group = self.server.own_group();
        let role = if self.server.leads() { "leader" } else { "follower" };
        let members: Vec<_> = config.members(group).collect();
        let mut report = Report::new().role(role).detail("group", group).list("members", &members);
        if let Some(until) = self.server.waits_until() {
            let why = "its stored timestamps lie in the future, so it waits for its clock to reach them; was the clock set back?";
            report =
                report.unready_if(true, why).detail("waits_until_unix_time", until.0.div_ceil(1_000_000));
        }
        let report = report.needs(majority(members.len()), &members, "members of its group");
        let Some(view) = self.log.as_ref().map(|log| log.raft.view()) else { return report };
        report.term(view.current_term.0).follows(view.leader, view.commit_index.0, view.last_log_index.0)
    }

    /// Returns whether the server's group is a Raft group.
    pub fn is_replicated(&self) -> bool {
        self.log.is_some()
    }
}

impl AsRef<Spanner> for SpannerNode {
    fn as_ref(&self) -> &Spanner {
        &self.server
    }
}

/// Translates an effect of the server into an effect of the node.
pub(super) fn translate(effect: Effect<Spanner>, out: &mut Effects<SpannerNode>) {
    let reply = out.push_mapped(effect, Message::Spanner, Timer::Spanner, Record::Own, Event::Spanner);
    out.push_reply(reply);
}
