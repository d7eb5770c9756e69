//! The state of a server, the register that it replicates, and the dispatch of its inputs.
use synod::prelude::*;

use super::leader::Learner;
use super::types::{Ask, Body, Config, Msg, Rank, Record, Report, Role, State, Timer, Txn, View, Zxid};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Server {
    pub(super) id: NodeId,
    pub(super) config: Config,
    pub(super) state: State,
    pub(super) role: Role,

    /// How many transactions of the log the register has applied.
    pub(super) delivered: usize,
    value: Option<i64>,
    /// The number and the result of each client's latest call, so that a retry takes no effect.
    results: BTreeMap<ClientId, (u64, Option<i64>)>,

    /// The ranks that other servers have announced in this election.
    pub(super) ranks: BTreeMap<NodeId, Rank>,

    /// A follower's session. It need not be durable, because a restart breaks all connections.
    pub(super) session: u64,
    /// The changes to a follower's log that wait for `NewLeader`.
    pub(super) pending: Vec<Record>,

    /// The servers that have asked to follow this one.
    pub(super) learners: BTreeMap<NodeId, Learner>,
    pub(super) waiting: BTreeMap<Zxid, Caller>,
}

pub(super) type Out = Effects<Server>;
const MS: Duration = Duration::from_millis(1);

impl Node for Server {
    type Config = Config;
    type Message = Msg;
    type Timer = Timer;
    type Request = Ask;
    type Response = Option<i64>;
    type Event = Report;
    type Record = Record;
    type Durable = State;
    type View = View;

    fn boot(id: NodeId, config: &Config, state: State, out: &mut Out) -> Self {
        let mut me = Server {
            id,
            config: config.clone(),
            state,
            role: Role::Looking,
            delivered: 0,
            value: None,
            results: BTreeMap::new(),
            ranks: BTreeMap::new(),
            session: 0,
            pending: Vec::new(),
            learners: BTreeMap::new(),
            waiting: BTreeMap::new(),
        };
        me.look(out);
        me
    }

    fn reconnected(_: &Config) -> Option<Msg> {
        Some(Msg { session: 0, body: Body::Reconnected })
    }

    fn on_request(&mut self, from: Caller, ask: &Ask, out: &mut Out) {
        match self.role {
            Role::Leading => {}
            Role::Following(leader) => return out.redirect(from, Some(leader)),
            _ => return out.redirect(from, None),
        }
        match self.results.get(&from.client) {
            Some((number, value)) if *number == from.number => return out.reply(from, *value),
            Some((number, _)) if *number > from.number => return,
            _ => {}
        }
        if *ask == Ask::Get && self.bug("read-without-quorum") {
            return out.reply(from, self.value);
        }
        let open = &self.state.log[self.delivered..];
        match open.iter().rfind(|txn| txn.client == from.client && txn.number >= from.number) {
            Some(txn) if txn.number == from.number => drop(self.waiting.insert(txn.zxid, from)),
            Some(_) => {}
            None => self.propose(from, ask, out),
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Msg, out: &mut Out) {
        let Msg { session, body } = message;
        match body {
            Body::Reconnected if self.role == Role::Following(from) => self.look(out),
            Body::Reconnected => {
                self.ranks.remove(&from);
                self.learners.remove(&from);
            }
            Body::Notification { rank } => self.on_notification(from, *rank, out),
            Body::Leading if self.role == Role::Looking => self.follow(from, out),
            Body::Leading => {}
            Body::FollowerInfo { accepted_epoch } => {
                self.on_follower_info(from, *session, *accepted_epoch, out)
            }
            Body::AckEpoch { .. } | Body::AckLeader { .. } | Body::Ack { .. } | Body::Pong => {
                self.on_learner_message(from, *session, body, out)
            }
            _ if self.role == Role::Following(from) && *session == self.session => {
                self.on_leader_message(from, body, out)
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Out) {
        match (timer, self.role) {
            (Timer::Tick, Role::Looking) => self.decide(out),
            (Timer::Tick, _) => self.ping(out),
            (Timer::Timeout, Role::Leading) => self.check_quorum(out),
            (Timer::Timeout, _) => self.look(out),
        }
    }

    fn view(&self) -> View {
        View {
            role: self.role,
            accepted_epoch: self.state.accepted_epoch,
            current_epoch: self.state.current_epoch,
            logged: self.state.log.len(),
            committed: self.delivered,
        }
    }
}

impl Server {
    /// Applies the transactions up to `commit` to the register, and answers the clients that wait for them.
    pub(super) fn deliver(&mut self, commit: Zxid, out: &mut Out) {
        let before = self.delivered;
        while let Some(txn) = self.state.log.get(self.delivered).filter(|txn| txn.zxid <= commit) {
            self.delivered += 1;
            if let Ask::Put(value) = txn.ask {
                self.value = Some(value);
            }
            self.results.insert(txn.client, (txn.number, self.value));
            if let Some(caller) = self.waiting.remove(&txn.zxid) {
                out.reply(caller, self.value);
            }
        }
        if self.delivered > before {
            out.note(Report::Committed { zxid: commit });
        }
    }

    pub(super) fn committed(&self) -> &[Txn] {
        &self.state.log[..self.delivered]
    }

    pub(super) fn write(&mut self, record: Record, out: &mut Out) {
        self.apply(&record);
        out.persist(record);
    }

    pub(super) fn apply(&mut self, record: &Record) {
        self.state.apply(record);
        assert!(self.delivered <= self.state.log.len(), "the log keeps every committed transaction");
    }

    pub(super) fn bug(&self, name: &str) -> bool {
        self.config.bug == name
    }

    /// Says whether this server and the given number of others form a quorum.
    pub(super) fn is_quorum_with(&self, others: usize) -> bool {
        others + 1 >= majority(self.config.nodes as usize)
    }
}

pub(super) fn arm(timer: Timer, out: &mut Out) {
    match timer {
        Timer::Tick => out.set_timer(timer, 40 * MS..60 * MS),
        Timer::Timeout => out.set_timer(timer, 300 * MS..500 * MS),
    }
}
