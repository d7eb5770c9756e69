//! A replica of Viewstamped Replication. The section numbers are those of the paper.
use synod::prelude::*;

use super::types::{Ask, Body, Config, Entry, Msg, Record, Report, State, Status, Timer, View};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Replica {
    id: NodeId,
    pub(crate) config: Config,
    incarnation: u64,
    pub(crate) state: State,
    pub(crate) rejoined: bool,
    pub(crate) commit: usize,
    value: Option<i64>,
    table: BTreeMap<ClientId, (u64, Option<i64>)>,
    waiting: BTreeMap<usize, Caller>,
    acks: BTreeMap<NodeId, usize>,
    starts: BTreeSet<NodeId>,
    votes: BTreeMap<NodeId, (u64, Vec<Entry>)>,
    responses: BTreeMap<NodeId, (u64, Option<Vec<Entry>>)>,
}

type Out = Effects<Replica>;
const MS: Duration = Duration::from_millis(1);

impl Replica {
    fn bug(&self, name: &str) -> bool {
        self.config.bug == name
    }

    fn primary(&self, view: u64) -> NodeId {
        NodeId((view % u64::from(self.config.nodes)) as u32 + 1)
    }

    fn quorum(&self) -> usize {
        majority(self.config.nodes as usize)
    }

    pub(crate) fn status(&self) -> Status {
        match &self.state {
            State { recovered: false, .. } if self.incarnation > 0 => Status::Recovering,
            state if state.last_normal < state.view => Status::ViewChange,
            state if self.primary(state.view) == self.id => Status::Primary,
            _ => Status::Backup,
        }
    }

    fn write(&mut self, record: Record, out: &mut Out) {
        self.state.apply(&record);
        if !self.config.diskless {
            out.persist(record);
        }
    }

    fn send(&self, to: NodeId, body: Body, out: &mut Out) {
        out.send(to, Msg { view: self.state.view, crash_vector: self.state.crash_vector.clone(), body });
    }

    fn broadcast(&self, body: Body, out: &mut Out) {
        (1..=self.config.nodes)
            .map(NodeId)
            .filter(|to| *to != self.id)
            .for_each(|to| self.send(to, body.clone(), out));
    }

    fn arm(&self, out: &mut Out) {
        match self.status() {
            Status::Backup => out.cancel_timer(Timer::Resend),
            _ => out.set_timer(Timer::Resend, 40 * MS..50 * MS),
        }
        match self.status() {
            Status::Primary | Status::Recovering => out.cancel_timer(Timer::Timeout),
            _ => out.set_timer(Timer::Timeout, 200 * MS..400 * MS),
        }
    }

    // §4.1 Normal operation.

    fn prepare(&self, out: &mut Out) {
        let op = self.state.log.len();
        let commit = self.commit;
        self.broadcast(Body::Prepare { op, entry: self.state.log[op - 1].clone(), commit }, out);
    }

    fn acknowledge(&self, out: &mut Out) {
        self.send(self.primary(self.state.view), Body::PrepareOk { op: self.state.log.len() }, out);
    }

    fn append(&mut self, entries: &[Entry], out: &mut Out) {
        self.write(Record::Put(self.state.log.len(), entries.to_vec()), out);
    }

    fn count_acks(&mut self, out: &mut Out) {
        let mut ops: Vec<_> = self.acks.values().copied().chain([self.state.log.len()]).collect();
        ops.sort_unstable_by(|a, b| b.cmp(a));
        self.execute(ops.get(self.quorum() - 1).copied().unwrap_or(0), out);
    }

    fn execute(&mut self, commit: usize, out: &mut Out) {
        let commit = commit.min(self.state.log.len());
        if commit > self.commit {
            out.note(Report::Committed { op: commit });
        }
        while self.commit < commit {
            let Entry(client, number, ask) = &self.state.log[self.commit];
            self.commit += 1;
            if let Ask::Put(value) = ask {
                self.value = Some(*value);
            }
            self.table.insert(*client, (*number, self.value));
            if let Some(caller) = self.waiting.remove(&self.commit) {
                out.reply(caller, self.value);
            }
        }
    }

    // §4.2 View changes.

    fn forget_view(&mut self) {
        self.starts.clear();
        self.votes.clear();
        self.acks.clear();
        if !self.bug("deposed-replies") {
            self.waiting.clear();
        }
    }

    fn leave(&mut self, view: u64, out: &mut Out) {
        out.note(Report::Left { view });
        self.write(Record::Leave(view), out);
        self.forget_view();
        self.broadcast(Body::StartViewChange, out);
        self.arm(out);
    }

    fn vote(&mut self, out: &mut Out) {
        let primary = self.primary(self.state.view);
        let State { last_normal, log, .. } = &self.state;
        if self.starts.len() + 1 >= self.quorum() && primary != self.id {
            self.send(primary, Body::DoViewChange { last_normal: *last_normal, log: log.clone() }, out);
        }
    }

    fn lead(&mut self, out: &mut Out) {
        let view = self.state.view;
        let own = (self.state.last_normal, self.state.log.clone());
        let log = self
            .votes
            .values()
            .chain([&own])
            .max_by_key(|(view, log)| (*view, log.len()))
            .expect("it has its own")
            .1
            .clone();
        out.note(Report::Leads { view });
        self.enter(view, &log, out);
        self.broadcast(Body::StartView { log, commit: self.commit }, out);
    }

    fn enter(&mut self, view: u64, log: &[Entry], out: &mut Out) {
        assert!(log.starts_with(&self.state.log[..self.commit]), "view {view} lacks a committed operation");
        if self.bug("cut-not-stored") && log.len() < self.state.log.len() {
            self.write(Record::Enter(view, [log, &self.state.log[log.len()..]].concat()), out);
            self.state.log.truncate(log.len());
        } else {
            self.write(Record::Enter(view, log.to_vec()), out);
        }
        self.forget_view();
        self.arm(out);
    }

    // §4.3 Recovery.

    fn recover(&mut self, out: &mut Out) {
        let view = self.responses.values().map(|(view, _)| *view).max().expect("a response has arrived");
        if self.responses.len() >= self.quorum()
            && let Some((its_view, Some(log))) = self.responses.get(&self.primary(view)).cloned()
            && its_view == view
        {
            self.responses.clear();
            out.note(Report::Recovered { view });
            self.enter(view, &log, out);
            self.rejoin(out);
        }
    }

    fn rejoin(&mut self, out: &mut Out) {
        match self.config.diskless {
            true => self.rejoined = true,
            false => self.send(self.id, Body::Stored { nonce: self.incarnation }, out),
        }
    }

    /// Merges crash vectors, and says whether the sender has lost its state since it sent this.
    fn is_void(&mut self, from: NodeId, message: &Msg, out: &mut Out) -> bool {
        for (node, incarnation) in &message.crash_vector {
            if self.state.crash_vector.get(node) < Some(incarnation) {
                self.write(Record::Incarnation(*node, *incarnation), out);
                self.acks.remove(node);
                self.starts.remove(node);
                self.votes.remove(node);
                self.responses.remove(node);
            }
        }
        message.crash_vector.get(&from) < self.state.crash_vector.get(&from)
    }
}

impl Node for Replica {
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
        let incarnation = out.disk() * if config.diskless { 1_000 } else { 1 } + state.boots;
        if config.diskless {
            out.persist(Record::Boot);
        }
        let rejoined = incarnation == 0 || state.recovered;
        let mut me = Replica {
            id,
            config: config.clone(),
            incarnation,
            state,
            rejoined,
            commit: 0,
            value: None,
            table: BTreeMap::new(),
            waiting: BTreeMap::new(),
            acks: BTreeMap::new(),
            starts: BTreeSet::new(),
            votes: BTreeMap::new(),
            responses: BTreeMap::new(),
        };
        if me.status() == Status::Recovering {
            if !me.bug("paper") {
                me.write(Record::Incarnation(id, incarnation), out);
            }
            me.broadcast(Body::Recovery { nonce: incarnation }, out);
        }
        me.arm(out);
        me
    }

    fn on_request(&mut self, from: Caller, ask: &Ask, out: &mut Out) {
        match self.status() {
            Status::Primary => {}
            Status::Backup => return out.redirect(from, Some(self.primary(self.state.view))),
            _ => return out.redirect(from, None),
        }
        match self.table.get(&from.client) {
            Some((number, value)) if *number == from.number => return out.reply(from, *value),
            Some((number, _)) if *number > from.number => return,
            _ => {}
        }
        let open = &self.state.log[self.commit..];
        match open.iter().rposition(|entry| entry.0 == from.client && entry.1 >= from.number) {
            Some(at) if open[at].1 == from.number => drop(self.waiting.insert(self.commit + at + 1, from)),
            Some(_) => {}
            None => {
                self.append(&[Entry(from.client, from.number, ask.clone())], out);
                self.waiting.insert(self.state.log.len(), from);
                self.prepare(out);
            }
        }
        if self.config.nodes == 1 && !self.bug("solo") {
            self.count_acks(out);
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Msg, out: &mut Out) {
        if self.is_void(from, message, out) {
            return;
        }
        let view = message.view;
        let body = &message.body;
        let changes =
            matches!(body, Body::StartViewChange | Body::DoViewChange { .. }) && view > self.state.view;
        if self.status() == Status::Recovering {
            if changes && self.bug("recovering-votes") {
                self.write(Record::Enter(0, Vec::new()), out);
                self.rejoin(out);
            } else {
                if let Body::RecoveryResponse { nonce, log } = body
                    && (*nonce == self.incarnation || self.bug("no-nonce"))
                {
                    self.responses.insert(from, (view, log.clone()));
                    self.recover(out);
                }
                return;
            }
        }
        if changes {
            self.leave(view, out);
        }
        let status = self.status();
        let last_normal = self.state.last_normal;
        let len = self.state.log.len();
        match body {
            Body::Stored { nonce } => self.rejoined |= *nonce == self.incarnation,
            Body::Recovery { nonce } if status != Status::ViewChange => {
                let log = (status == Status::Primary).then(|| self.state.log.clone());
                self.send(from, Body::RecoveryResponse { nonce: *nonce, log }, out);
            }
            Body::GetState { last_normal: its, op } if status == Status::Primary => {
                match self.state.log.get(*op..) {
                    Some(rest) if *its == last_normal => {
                        self.send(from, Body::NewState { after: *op, entries: rest.to_vec() }, out)
                    }
                    _ => self.send(
                        from,
                        Body::StartView { log: self.state.log.clone(), commit: self.commit },
                        out,
                    ),
                }
            }
            Body::PrepareOk { op }
                if status == Status::Primary && (view == last_normal || self.bug("any-view-ack")) =>
            {
                let known = self.acks.entry(from).or_default();
                *known = *op.max(known);
                self.count_acks(out);
            }
            _ if view < self.state.view => {}
            // §5.2 State transfer.
            Body::Prepare { .. } | Body::Commit { .. } if view > last_normal => {
                if self.bug("early-cut") {
                    self.write(Record::Put(self.commit, Vec::new()), out);
                    self.write(Record::Leave(view), out);
                    self.forget_view();
                    self.arm(out);
                }
                self.send(from, Body::GetState { last_normal, op: len }, out);
            }
            Body::Prepare { op, entry, commit } => {
                if *op == len + 1 {
                    self.append(std::slice::from_ref(entry), out);
                }
                if *op > len + 1 {
                    self.send(from, Body::GetState { last_normal, op: len }, out)
                } else {
                    self.acknowledge(out)
                }
                self.execute(*commit, out);
                self.arm(out);
            }
            Body::Commit { commit } => {
                if *commit > len {
                    self.send(from, Body::GetState { last_normal, op: len }, out);
                }
                self.execute(*commit, out);
                self.arm(out);
            }
            Body::NewState { after, entries }
                if view == last_normal && (*after..after + entries.len()).contains(&len) =>
            {
                self.append(&entries[len - after..], out);
                self.acknowledge(out);
            }
            Body::StartViewChange if status == Status::ViewChange => {
                let is_new = self.starts.insert(from);
                if is_new && self.starts.len() + 1 == self.quorum() {
                    self.vote(out);
                }
            }
            Body::DoViewChange { last_normal, log } if status == Status::ViewChange => {
                self.votes.insert(from, (*last_normal, log.clone()));
                if self.votes.len() + 1 >= self.quorum() {
                    self.lead(out);
                }
            }
            Body::StartView { log, commit } if view > last_normal => {
                self.enter(view, log, out);
                self.acknowledge(out);
                self.execute(*commit, out);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Out) {
        match (timer, self.status()) {
            (Timer::Timeout, _) => return self.leave(self.state.view + 1, out),
            (_, Status::Recovering) if self.bug("recovers-once") => {}
            (_, Status::Recovering) => self.broadcast(Body::Recovery { nonce: self.incarnation }, out),
            (_, Status::ViewChange) => {
                self.broadcast(Body::StartViewChange, out);
                self.vote(out);
            }
            _ if self.commit < self.state.log.len() && !self.bug("no-resend") => self.prepare(out),
            _ => self.broadcast(Body::Commit { commit: self.commit }, out),
        }
        out.set_timer(Timer::Resend, 40 * MS..50 * MS);
    }

    fn view(&self) -> View {
        View { status: self.status(), view: self.state.view, op: self.state.log.len(), commit: self.commit }
    }
}
