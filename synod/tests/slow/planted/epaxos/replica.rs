//! The state of a replica, its disk and timers, and the dispatch of its inputs.
use synod::prelude::*;

use super::coordinator::Round;
use super::types::{
    Ask, BALLOTS_PER_ROUND, Ballot, Call, Config, Id, Log, Msg, Report, Role, Slot, Timer, Value, View, Vote,
};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Replica {
    pub(super) me: NodeId,
    pub(super) config: Config,
    pub(super) slots: BTreeMap<Id, Slot>,
    pub(super) keys: BTreeMap<u8, Key>,
    pub(super) rounds: BTreeMap<Id, (Ballot, Round)>,
    /// The instances with a timer: how often it has fired, and the highest ballot of a refusal.
    pub(super) watched: BTreeMap<Id, (u32, Ballot)>,
    pub(super) callers: BTreeMap<(ClientId, u64), Caller>,
    highest_round: u32,
    committed: u32,
}

/// The memory of one key. Each vector has an entry for each owner.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Key {
    pub(super) seen: Vec<u32>,
    /// Every instance up to here is committed or has a timer.
    wanted: Vec<u32>,
    pub(super) executed: Vec<u32>,
    pub(super) value: Option<i64>,
    pub(super) sessions: BTreeMap<ClientId, (u64, Option<i64>)>,
}

pub(super) type Out = Effects<Replica>;

impl Node for Replica {
    type Config = Config;
    type Message = Msg;
    type Timer = Timer;
    type Request = Ask;
    type Response = Option<i64>;
    type Event = Report;
    type Record = (Id, Slot);
    type Durable = Log;
    type View = View;

    fn boot(me: NodeId, config: &Config, log: Log, out: &mut Out) -> Self {
        let mut replica = Replica {
            me,
            config: config.clone(),
            slots: BTreeMap::new(),
            keys: BTreeMap::new(),
            rounds: BTreeMap::new(),
            watched: BTreeMap::new(),
            callers: BTreeMap::new(),
            highest_round: 0,
            committed: 0,
        };
        log.0.iter().for_each(|(id, slot)| replica.remember(*id, slot.clone()));
        for (id, slot) in &log.0 {
            match &slot.vote {
                Vote::Committed(value) => replica.watch_dependencies(id.key, &value.deps, out),
                _ => replica.watch(*id, out),
            }
        }
        // The replay of old commands is not reported.
        let mut unreported = Out::default();
        Vec::from_iter(replica.keys.keys().copied())
            .into_iter()
            .for_each(|key| replica.execute(key, &mut unreported));
        replica
    }

    fn on_request(&mut self, from: Caller, ask: &Ask, out: &mut Out) {
        match self.key(ask.key()).sessions.get(&from.client) {
            Some((latest, response)) if *latest == from.number => out.reply(from, *response),
            Some((latest, _)) if *latest > from.number => {}
            _ => {
                if self.callers.insert((from.client, from.number), from).is_none() {
                    self.propose(Call { client: from.client, number: from.number, ask: *ask }, out);
                }
            }
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Msg, out: &mut Out) {
        let id = message.id();
        let is_request = matches!(
            message,
            Msg::PreAccept { .. } | Msg::Accept { .. } | Msg::Recover { .. } | Msg::Validate { .. }
        );
        match (self.decision(id), message) {
            (Some(value), _) if is_request => out.send(from, Msg::Commit { id, value: value.clone() }),
            (Some(_), _) => {}
            (None, Msg::Commit { value, .. }) => {
                self.commit(id, value, out);
                self.follow_up(id, value, out);
            }
            (None, Msg::Refuse { promised, .. }) => {
                if let Some((_, refused)) = self.watched.get_mut(&id) {
                    *refused = *promised.max(refused);
                }
            }
            (None, _) if is_request => {
                if let Some(reply) = self.vote(message, out) {
                    out.send(from, reply);
                }
            }
            (None, _) => self.count(from, message, out),
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Out) {
        match timer {
            Timer::GoSlow(id) => self.go_slow(id, out),
            Timer::Stalled(id) => self.recover(id, out),
        }
    }

    fn view(&self) -> View {
        let role = match self.rounds.values().map(|(ballot, _)| *ballot).max() {
            None => Role::Idle,
            Some(0) => Role::Proposing,
            Some(_) => Role::Recovering,
        };
        let executed = self.keys.values().flat_map(|key| &key.executed).sum();
        View { role, highest_round: self.highest_round, committed: self.committed, executed }
    }
}

impl Replica {
    pub(super) fn has(&self, bug: &str) -> bool {
        self.config.bug == bug
    }

    pub(super) fn others(&self) -> impl Iterator<Item = NodeId> + use<> {
        let me = self.me;
        (1..=self.config.nodes).map(NodeId).filter(move |node| *node != me)
    }

    pub(super) fn key(&mut self, key: u8) -> &mut Key {
        let nodes = self.config.nodes as usize;
        self.keys.entry(key).or_insert_with(|| {
            let zeros = vec![0; nodes];
            Key {
                seen: zeros.clone(),
                wanted: zeros.clone(),
                executed: zeros,
                value: None,
                sessions: BTreeMap::new(),
            }
        })
    }

    pub(crate) fn decision(&self, id: Id) -> Option<&Value> {
        match &self.slots.get(&id)?.vote {
            Vote::Committed(value) => Some(value),
            _ => None,
        }
    }

    /// Updates a slot in memory, and gives up a round that its promise has overtaken.
    pub(super) fn remember(&mut self, id: Id, slot: Slot) {
        if slot.proposal.is_some() || slot.vote != Vote::None {
            let seen = &mut self.key(id.key).seen[id.owner as usize - 1];
            *seen = id.n.max(*seen);
        }
        if self.rounds.get(&id).is_some_and(|(ballot, _)| *ballot < slot.promised) {
            self.rounds.remove(&id);
        }
        self.highest_round = self.highest_round.max(slot.promised / BALLOTS_PER_ROUND);
        self.committed += u32::from(matches!(slot.vote, Vote::Committed(_)));
        self.slots.insert(id, slot);
    }

    pub(super) fn store(&mut self, id: Id, slot: Slot, out: &mut Out) {
        let mut record = slot.clone();
        if self.has("promise-not-stored") {
            record.promised = if let Vote::Accepted { ballot, .. } = slot.vote { ballot } else { 0 };
        }
        out.note(Report::Stores);
        out.persist((id, record));
        self.remember(id, slot);
    }

    /// Starts the timer of an instance again.
    pub(super) fn postpone(&mut self, id: Id, out: &mut Out) {
        let wait = Duration::from_millis(100 << self.watched.entry(id).or_default().0.min(3));
        out.set_timer(Timer::Stalled(id), wait..3 * wait);
    }

    pub(super) fn watch(&mut self, id: Id, out: &mut Out) {
        if !self.watched.contains_key(&id) && self.decision(id).is_none() {
            self.postpone(id, out);
        }
    }

    /// Starts a timer for each dependency, so that the replica also recovers those that it has never seen.
    pub(super) fn watch_dependencies(&mut self, key: u8, deps: &[u32], out: &mut Out) {
        if self.has("unknown-dependency") {
            return;
        }
        for (owner, last) in (1..).zip(deps) {
            let wanted = &mut self.key(key).wanted[owner as usize - 1];
            let first = std::mem::replace(wanted, *last.max(wanted)) + 1;
            (first..=*last).for_each(|n| self.watch(Id { key, owner, n }, out));
        }
    }
}
