//! A member: its state, and the dispatch of its inputs.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};
use core::time::Duration;

use synod_protocol::{Caller, Effects, Node, NodeId, Stable};

use super::{
    Body, Config, Members, Own, Request, Status, SwimEvent, SwimMessage, Timer, Update, View,
    probe::Unanswered, suspicion::Suspicion,
};

/// One member of the group. Only `own` survives a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Swim {
    pub(super) id: NodeId,
    pub(super) config: Config,
    /// This member's incarnation number, and whether it has left.
    pub(super) own: Stable<Own>,
    pub(super) members: Members,
    /// The number of periods in which this member has probed.
    pub(super) periods: u64,
    /// The members that the current round has yet to probe.
    pub(super) unprobed: Vec<NodeId>,
    /// The addresses that the current round has left out, because they were not listed. It takes them in if
    /// they join.
    pub(super) skipped: BTreeSet<NodeId>,
    /// This period's probe, until its ack arrives.
    pub(super) unanswered: Option<Unanswered>,
    /// There is an entry for each suspect, and for no other member.
    pub(super) suspicions: BTreeMap<NodeId, Suspicion>,
    /// The latest update about each member that is still passed on, and how often it was sent.
    pub(super) news: BTreeMap<NodeId, (u32, Update)>,
    /// The address that `reconnect` has tried last.
    pub(super) last_called: NodeId,
}

impl Swim {
    /// Returns what this member believes about another, or knows about itself.
    pub fn status(&self, member: NodeId) -> Status {
        if member == self.id {
            self.own.status()
        } else {
            self.members.get(member).unwrap_or(Status::UNKNOWN)
        }
    }

    /// Returns the group as this member sees it, itself included. The list of a node that has left is empty.
    pub fn group(&self) -> Vec<NodeId> {
        let all = (1..=self.config.addresses).map(NodeId);
        all.filter(|member| !self.own.has_left && self.status(*member).is_listed()).collect()
    }

    /// Returns the settings that this node booted with.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Returns a node that the packet comes from or names, and that is not a known address.
    fn stranger(&self, from: NodeId, message: &SwimMessage) -> Option<NodeId> {
        let probe = match message.body {
            Body::Ping(probe) | Body::PingReq(probe) | Body::Ack(probe) => [probe.prober, probe.target],
            Body::Join | Body::Members | Body::Leave => [from; 2],
        };
        let updated = message.updates.iter().flat_map(|update| [update.member, update.by]);
        updated.chain(probe).chain([from]).find(|node| self.members.get(*node).is_none())
    }
}

impl Node for Swim {
    type Config = Config;
    type Message = SwimMessage;
    type Timer = Timer;
    type Request = Request;
    type Response = Vec<NodeId>;
    type Event = SwimEvent;
    type Record = Own;
    type Durable = Own;
    type View = View;

    /// Spec: Swim!Restart
    fn boot(id: NodeId, config: &Config, own: Own, out: &mut Effects<Self>) -> Self {
        let mut member = Swim {
            id,
            config: config.clone(),
            own: Stable::recovered(own),
            members: Members::new(config.addresses),
            periods: 0,
            unprobed: Vec::new(),
            skipped: BTreeSet::new(),
            unanswered: None,
            suspicions: BTreeMap::new(),
            news: BTreeMap::new(),
            last_called: id,
        };

        // The founders are the initial members, and begin by listing each other as alive. Any other node has
        // to join.
        if id.0 <= config.founders {
            for founder in (1..=config.founders).map(NodeId).filter(|founder| *founder != id) {
                member.members.set(founder, Own::default().status());
            }
        } else if !own.has_left {
            member.join(out);
        }

        // The periods of different members are not synchronised.
        out.set_timer(Timer::Period, Duration::ZERO..config.period);
        out.set_timer(Timer::Reconnect, config.period..config.period * config.reconnect_every);
        member
    }

    fn on_message(&mut self, from: NodeId, message: &SwimMessage, out: &mut Effects<Self>) {
        if let Some(stranger) = self.stranger(from, message) {
            return out.note(SwimEvent::Ignored { stranger });
        }
        // The updates come first, so that the answer already carries a refutation.
        for update in &message.updates {
            self.on_update(*update, out);
        }
        match message.body {
            Body::Ping(probe) => self.on_ping(from, probe, &message.updates, out),
            Body::PingReq(probe) => self.send(probe.target, Body::Ping(probe), out),
            Body::Ack(probe) => self.on_ack(from, probe, out),
            Body::Join => self.on_join(from, out),
            Body::Members | Body::Leave => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        let Config { period, reconnect_every, .. } = self.config;
        match timer {
            Timer::Period => {
                self.on_period(out);
                out.set_timer(timer, period..period);
            }
            Timer::AckOverdue => self.on_ack_overdue(out),
            Timer::Reconnect => {
                self.reconnect(out);
                out.set_timer(timer, period * reconnect_every..period * reconnect_every);
            }
        }
    }

    fn on_request(&mut self, from: Caller, request: &Request, out: &mut Effects<Self>) {
        match request {
            Request::Members => {}
            Request::Leave => self.leave(out),
            Request::Join => self.rejoin(out),
        }
        out.reply(from, self.group());
    }

    fn view(&self) -> View {
        let Own { incarnation, has_left } = *self.own;
        View {
            incarnation,
            has_left,
            listed: self.members.size() - 1,
            suspects: self.suspicions.len() as u32,
        }
    }
}
