//! A node: a server of one Raft group, which puts calls and orders into the group's log and passes on their
//! outcomes.
//!
//! Applying an entry produces an outcome: an event and a reply. The node reads outcomes from Raft's session
//! table, which keeps the last `OUTCOMES` of them. Raft applies no more entries than that in one step.
use synod_kv::{Command, Output};
use synod_protocol::{Caller, ClientId, DiskId, Effect, Effects, Node, NodeId, Seen, Shared};
use synod_raft::{self as raft, Index, RaftEvent, Server};
use synod_transactions::sharded::{
    Configuration, Denial, Entry, GroupId, Holding, Machine, Outcome, Reply, Request, Response,
};

use super::{Config, Data, Event, Message, Timer, View, config::OUTCOMES, control::Control};

type Raft = Server<Machine<Data>>;
pub(super) type Out = Effects<ShardedNode>;

/// A server of group 0 or of a group that holds shards.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ShardedNode {
    pub(super) config: Shared<Config>,
    pub(super) group: GroupId,
    pub(super) raft: Raft,
    /// The latest configuration that this server has heard of. It only guides clients: the group's log
    /// decides what is served.
    pub(super) routes: Shared<Configuration>,
    /// The change that this server works on, while it leads group 0.
    pub(super) control: Option<Control>,
}

impl Node for ShardedNode {
    type Config = Config;
    type Message = Message;
    type Timer = Timer;
    type Request = Request<Command>;
    type Response = Response<Output>;
    type Event = Event;
    type Record = raft::Record<Entry<Data>>;
    type Durable = raft::Persistent<Entry<Data>>;
    type View = View;

    fn boot(id: NodeId, config: &Config, disk: Self::Durable, out: &mut Out) -> Self {
        let group = config.group_of(id).expect("valid settings give each node a group");
        let boot = |inner: &mut _| Raft::boot(id, &config.raft(group), disk, inner);
        let raft = out.nest(boot, |effect, out| translate(group, effect, out));
        let routes = Shared::new(config.first());
        let config = Shared::new(config.clone());
        ShardedNode { config, group, raft, routes, control: None }
    }

    fn on_message(&mut self, from: NodeId, message: &Message, out: &mut Out) {
        match (message, self.config.group_of(from)) {
            (Message::Raft(message), _) => {
                self.run(out, &mut |raft, out| raft.on_message(from, message, out))
            }
            (Message::Order(order), Some(GroupId::CONTROLLERS)) => {
                self.propose(Entry::Order { controller: from, order: order.clone() }, out);
            }
            (Message::Report(report), Some(group)) => self.on_report(group, report, out),
            (Message::Routes(routes), Some(GroupId::CONTROLLERS)) => self.learn(routes),
            _ => out.note(Event::Raft(self.group, RaftEvent::IgnoredNonsense { from })),
        }
    }

    fn fences(&self, from: NodeId, disk: DiskId, message: &Message) -> bool {
        matches!(message, Message::Raft(message) if self.raft.fences(from, disk, message))
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Out) {
        match timer {
            Timer::Raft(timer) => self.run(out, &mut |raft, out| raft.on_timer(timer, out)),
            Timer::Retry => self.retry(out),
            Timer::Announce => self.announce(out),
        }
    }

    fn on_request(&mut self, caller: Caller, request: &Self::Request, out: &mut Out) {
        let (entry, group) = match request {
            Request::Command(Command::List { .. }) => {
                return out.reply(caller, Response::Denied(Denial::SpansShards));
            }
            Request::Command(command) => {
                let key = command.key();
                (Entry::Call { caller, key, command: command.clone() }, self.group_for(key))
            }
            Request::Change(change) => {
                (Entry::Change { caller, change: *change }, Some(GroupId::CONTROLLERS))
            }
            Request::Query => (Entry::Query { caller }, Some(GroupId::CONTROLLERS)),
        };
        if group != Some(self.group) || !self.propose(entry, out) {
            out.redirect(caller, group.and_then(|group| self.whom_to_ask(group)));
        }
    }

    fn view(&self) -> View {
        let (serving, frozen) = self.holdings();
        View {
            group: self.group,
            role: self.raft.role_name(),
            current_term: self.raft.current_term(),
            leader: self.raft.leader(),
            last_log_index: self.raft.log().last_index(),
            commit_index: self.raft.commit_index(),
            serving,
            frozen,
        }
    }
}

/// Routing.
impl ShardedNode {
    /// Returns the group that seems to serve a key. `None`: the shard is moving away from here, and the
    /// client should pause.
    fn group_for(&self, key: u64) -> Option<GroupId> {
        match self.machine() {
            Machine::Shards(shards) if shards.serves(key) => Some(self.group),
            _ => self.routes.owner_of(key).filter(|owner| *owner != self.group),
        }
    }

    /// Names the first server of another group, because a client that gets no answer goes on with the next
    /// node. A server without a leader gives no hint: it may be cut off, and its old routes could send the
    /// client in a circle.
    fn whom_to_ask(&self, group: GroupId) -> Option<NodeId> {
        let leader = self.raft.leader()?;
        match group == self.group {
            true => Some(leader).filter(|leader| *leader != self.raft.id()),
            false => self.config.members(group).next(),
        }
    }

    pub(super) fn learn(&mut self, routes: &Configuration) {
        if routes.number > self.routes.number {
            self.routes = Shared::new(routes.clone());
        }
    }
}

/// The log.
impl ShardedNode {
    /// Appends an entry if this server leads and has room, and returns whether it did.
    pub(super) fn propose(&mut self, entry: Entry<Data>, out: &mut Out) -> bool {
        if !self.raft.is_leader() {
            return false;
        }
        let index = self.raft.log().last_index().next();
        let caller = Caller { client: client_for(index), number: index.0, via: self.raft.id() };
        let request = raft::Request::Command(entry);
        self.run(out, &mut |raft, out| raft.on_request(caller, &request, out));
        self.raft.log().last_index() >= index
    }

    /// Lets Raft take a step, and acts on what it has applied.
    fn run(&mut self, out: &mut Out, step: &mut dyn FnMut(&mut Raft, &mut Effects<Raft>)) {
        let group = self.group;
        let led = self.raft.is_leader();
        let before = self.raft.last_applied();
        out.nest(|inner| step(&mut self.raft, inner), |effect, out| translate(group, effect, out));
        let after = self.raft.last_applied();
        for index in (before.0.max(after.0.saturating_sub(OUTCOMES)) + 1..=after.0).map(Index) {
            if let Seen::Latest(outcome) = self.raft.replicated().seen(client_for(index), index.0) {
                self.pass_on(index, outcome, out);
            }
        }
        if !led && self.raft.is_leader() {
            self.on_elected(out);
        }
        // Starts or stops this server's work as the controller, as its role and the applied configurations
        // require.
        self.follow_configurations(out);
    }

    fn on_elected(&mut self, out: &mut Out) {
        let group = self.group;
        if group == GroupId::CONTROLLERS {
            self.announce_soon(out);
        }
        // A group's state machine is blank until a `Begin` entry tells it its group and the first
        // configuration.
        if matches!(self.machine(), Machine::Blank) {
            self.propose(
                Entry::Begin { group, first: self.config.first(), groups: self.config.groups() },
                out,
            );
        }
    }

    /// Only the leader that appended an entry replies. If it has been deposed, the client or the controller
    /// tries again.
    fn pass_on(&self, index: Index, outcome: &Outcome<Data>, out: &mut Out) {
        let is_own = self.raft.is_leader() && self.raft.log().term(index) == Some(self.raft.current_term());
        if let Some(event) = outcome.event.clone() {
            out.note(Event::Applied { group: self.group, index, is_own, event });
        }
        match outcome.reply.as_ref().filter(|_| is_own) {
            Some(Reply::Answer(caller, response)) => out.reply(*caller, response.clone()),
            Some(Reply::WrongGroup(caller)) => out.redirect(*caller, None),
            Some(Reply::Report(controller, report)) => out.send(*controller, Message::Report(report.clone())),
            None => {}
        }
    }
}

/// The node's state, as checkers read it.
impl ShardedNode {
    pub fn group(&self) -> GroupId {
        self.group
    }

    pub fn raft(&self) -> &Server<Machine<Data>> {
        &self.raft
    }

    pub fn machine(&self) -> &Machine<Data> {
        self.raft.state_machine()
    }

    /// Returns the shards that are served and those that are frozen, as bits.
    pub(super) fn holdings(&self) -> (u64, u64) {
        let Machine::Shards(shards) = self.machine() else { return (0, 0) };
        shards.iter().take(64).fold((0, 0), |(serving, frozen), (shard, holding)| match holding {
            Holding::Serving(_) => (serving | 1 << shard, frozen),
            Holding::Frozen(_) => (serving, frozen | 1 << shard),
            Holding::Absent => (serving, frozen),
        })
    }
}

/// Returns the client id under which Raft sees an entry. Each entry is a separate call, numbered by its
/// index. A few clients take turns, so Raft's session table never mistakes an attempt for a duplicate, stays
/// small, and has the outcomes of all entries that one step applied.
fn client_for(index: Index) -> ClientId {
    ClientId((index.0 % OUTCOMES) as u32)
}

fn translate(group: GroupId, effect: Effect<Raft>, out: &mut Out) {
    // Raft's reply is dropped, because `pass_on` replies from the outcomes.
    out.push_mapped(effect, Message::Raft, Timer::Raft, |record| record, |event| Event::Raft(group, event));
}
