//! Raft with small records and batches. The term, the vote, a truncation and each entry have records of their own.
//! A term starts without an empty entry, calls are batched on a timer, a leader backs up by one entry at a time,
//! and a snapshot travels in pieces. A retried call is answered from the table of latest calls, at any server.
use synod::prelude::*;

const BATCH_TIME: Duration = Duration::from_millis(8);

/// The replicated state: the store, and the number and the output of each client's latest call.
#[data(Default)]
pub struct Machine {
    store: Store,
    latest: BTreeMap<ClientId, (u64, Output)>,
}

impl Machine {
    /// Executes a call unless that has happened. A call that its client has left behind has no output.
    fn execute(&mut self, caller: Caller, command: &Command) -> Option<Output> {
        match self.latest.get(&caller.client) {
            Some((number, _)) if caller.number < *number => None,
            Some((number, output)) if caller.number == *number => Some(output.clone()),
            _ => {
                let output = self.store.apply(command);
                self.latest.insert(caller.client, (caller.number, output.clone()));
                Some(output)
            }
        }
    }
}

#[data]
pub struct Entry {
    term: Term,
    call: Option<(Caller, Command)>,
}

#[data(Default)]
pub struct Snapshot {
    index: Index,
    term: Term,
    machine: Machine,
}

#[data]
pub enum Piece {
    Store(Store),
    Latest(ClientId, u64, Output),
}

#[data(Default)]
pub struct Disk {
    term: Term,
    vote: Option<NodeId>,
    snapshot: Snapshot,
    log: BTreeMap<Index, Entry>,
}

impl Disk {
    fn tip(&self) -> (Term, Index) {
        let covered = (self.snapshot.term, self.snapshot.index);
        self.log.last_key_value().map_or(covered, |(index, entry)| (entry.term, *index))
    }

    fn last(&self) -> Index {
        self.tip().1
    }

    fn term_of(&self, index: Index) -> Option<Term> {
        let covered = (index == self.snapshot.index).then_some(self.snapshot.term);
        covered.or(self.log.get(&index).map(|entry| entry.term))
    }
}

#[data]
pub enum Record {
    /// A new term starts without a vote.
    Term(Term),
    Vote(Option<NodeId>),
    /// This removes the entries from the index on.
    Truncate(Index),
    Entry(Index, Entry),
    Snapshot(Snapshot),
}

impl Durable for Disk {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Term(term) => (self.term, self.vote) = (*term, None),
            Record::Vote(vote) => self.vote = *vote,
            Record::Truncate(from) => drop(self.log.split_off(from)),
            Record::Entry(index, entry) => drop(self.log.insert(*index, entry.clone())),
            Record::Snapshot(snapshot) => {
                self.log = self.log.split_off(&(snapshot.index + 1));
                self.snapshot = snapshot.clone();
            }
        }
    }
}

#[data(Message)]
pub enum Rpc {
    RequestVote { term: Term, tip: (Term, Index) },
    Vote { term: Term, granted: bool },
    Append { term: Term, prev: (Term, Index), entries: Vec<Entry>, commit: Index },
    Piece { term: Term, covers: (Term, Index), number: usize, count: usize, piece: Piece },
    Accepted { term: Term, upto: Index },
    Refused { term: Term, prev: Index },
}

#[data(Copy, PartialOrd, Ord)]
pub enum Timer {
    Election,
    Heartbeat,
    Batch,
}

#[data]
pub enum Role {
    Follower(Option<NodeId>),
    Candidate(Vec<NodeId>),
    Leader,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    id: NodeId,
    config: Config,
    disk: Stable<Disk>,
    role: Role,
    /// The leader keeps the next index to send, and the last index known to match, for each follower.
    progress: BTreeMap<NodeId, (Index, Index)>,
    batch: Vec<(Caller, Command)>,
    /// The pieces belong to the snapshot that ends at this index.
    receiving: Index,
    pieces: BTreeMap<usize, Piece>,
    applied: Index,
    machine: Machine,
}

type Out = Effects<Server>;

impl Server {
    fn peers(&self) -> Vec<NodeId> {
        self.config.members.iter().copied().filter(|member| *member != self.id).collect()
    }

    fn is_majority(&self, count: usize) -> bool {
        count >= majority(self.config.members.len())
    }

    fn reset_election(&self, out: &mut Out) {
        out.set_timer(Timer::Election, self.config.election_timeout..2 * self.config.election_timeout);
    }

    fn enter_term(&mut self, term: Term, out: &mut Out) {
        self.disk.write(Record::Term(term), out);
        self.role = Role::Follower(None);
        for (caller, _) in self.batch.drain(..) {
            out.redirect(caller, None);
        }
    }

    fn stand(&mut self, out: &mut Out) {
        self.enter_term(self.disk.term + 1, out);
        self.disk.write(Record::Vote(Some(self.id)), out);
        self.role = Role::Candidate(Vec::from([self.id]));
        for peer in self.peers() {
            out.send(peer, Rpc::RequestVote { term: self.disk.term, tip: self.disk.tip() });
        }
    }

    fn on_vote(&mut self, from: NodeId, out: &mut Out) {
        let Role::Candidate(votes) = &mut self.role else { return };
        if !votes.contains(&from) {
            votes.push(from);
        }
        let count = votes.len();
        if self.is_majority(count) {
            self.role = Role::Leader;
            self.progress = self.peers().into_iter().map(|peer| (peer, (self.disk.last() + 1, 0))).collect();
            self.broadcast(out);
        }
    }

    fn broadcast(&mut self, out: &mut Out) {
        for peer in self.peers() {
            self.replicate(peer, out);
        }
        out.set_timer(Timer::Heartbeat, self.config.heartbeat_interval..self.config.heartbeat_interval);
    }

    fn replicate(&mut self, to: NodeId, out: &mut Out) {
        let (term, next) = (self.disk.term, self.progress[&to].0);
        let Some(prev_term) = self.disk.term_of(next - 1) else { return self.send_snapshot(to, out) };
        let rest = self.disk.log.range(next..).map(|(_, entry)| entry.clone());
        let entries = rest.take(self.config.max_entries).collect();
        out.send(to, Rpc::Append { term, prev: (prev_term, next - 1), entries, commit: self.applied });
    }

    fn send_snapshot(&self, to: NodeId, out: &mut Out) {
        let Snapshot { index, term, machine } = &self.disk.snapshot;
        let (covers, count) = ((*term, *index), machine.latest.len() + 1);
        let calls =
            machine.latest.iter().map(|(client, call)| Piece::Latest(*client, call.0, call.1.clone()));
        for (number, piece) in [Piece::Store(machine.store.clone())].into_iter().chain(calls).enumerate() {
            out.send(to, Rpc::Piece { term: self.disk.term, covers, number, count, piece });
        }
    }

    fn on_append(&mut self, prev: (Term, Index), entries: &[Entry], commit: Index, out: &mut Out) -> Rpc {
        let (term, base) = (self.disk.term, self.disk.snapshot.index);
        if prev.1 >= base && self.disk.term_of(prev.1) != Some(prev.0) {
            return Rpc::Refused { term, prev: prev.1 };
        }
        for (index, entry) in (prev.1 + 1..).zip(entries) {
            if index > base && self.disk.term_of(index) != Some(entry.term) {
                if index <= self.disk.last() {
                    self.disk.write(Record::Truncate(index), out);
                }
                self.disk.write(Record::Entry(index, entry.clone()), out);
            }
        }
        let upto = prev.1 + entries.len();
        self.apply_to(commit.min(upto), out);
        Rpc::Accepted { term, upto }
    }

    fn install(&mut self, (term, index): (Term, Index), out: &mut Out) {
        let mut machine = Machine::default();
        for piece in core::mem::take(&mut self.pieces).into_values() {
            match piece {
                Piece::Store(store) => machine.store = store,
                Piece::Latest(client, number, output) => {
                    drop(machine.latest.insert(client, (number, output)))
                }
            }
        }
        // Entries that follow a conflict go first, so that the log is sound after each record.
        if self.disk.term_of(index) != Some(term) {
            self.disk.write(Record::Truncate(index), out);
        }
        self.disk.write(Record::Snapshot(Snapshot { index, term, machine: machine.clone() }), out);
        (self.applied, self.machine) = (index, machine);
    }

    fn on_accepted(&mut self, from: NodeId, upto: Index, out: &mut Out) {
        if upto <= self.progress[&from].1 {
            return;
        }
        self.progress.insert(from, (upto + 1, upto));
        let committed = (self.applied + 1..=upto).rev().find(|index| {
            let copies = 1 + self.progress.values().filter(|(_, matched)| matched >= index).count();
            self.is_majority(copies) && self.disk.term_of(*index) == Some(self.disk.term)
        });
        self.apply_to(committed.unwrap_or(0), out);
        if upto < self.disk.last() {
            self.replicate(from, out);
        }
    }

    fn apply_to(&mut self, commit: Index, out: &mut Out) {
        while self.applied < commit {
            self.applied += 1;
            let Some((caller, command)) = &self.disk.log[&self.applied].call else { continue };
            let output = self.machine.execute(*caller, command);
            if let (Role::Leader, Some(output)) = (&self.role, output) {
                out.reply(*caller, output);
            }
        }
        if self.config.snapshot_after.is_some_and(|limit| self.applied - self.disk.snapshot.index >= limit) {
            let (index, term) = (self.applied, self.term_at(self.applied));
            self.disk.write(Record::Snapshot(Snapshot { index, term, machine: self.machine.clone() }), out);
        }
    }

    fn leader(&self) -> Option<NodeId> {
        match self.role {
            Role::Follower(leader) => leader,
            Role::Candidate(_) => None,
            Role::Leader => Some(self.id),
        }
    }
}

impl Node for Server {
    type Config = Config;
    type Request = Command;
    type Response = Output;
    type View = View;
    type Message = Rpc;
    type Timer = Timer;
    type Record = Record;
    type Durable = Disk;
    type Event = Never;

    fn boot(id: NodeId, config: &Config, disk: Disk, out: &mut Out) -> Self {
        let server = Server {
            id,
            config: config.clone(),
            role: Role::Follower(None),
            progress: BTreeMap::new(),
            batch: Vec::new(),
            receiving: 0,
            pieces: BTreeMap::new(),
            applied: disk.snapshot.index,
            machine: disk.snapshot.machine.clone(),
            disk: Stable::recovered(disk),
        };
        server.reset_election(out);
        server
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Out) {
        match (timer, self.role == Role::Leader) {
            (Timer::Election, leads) => {
                if !leads {
                    self.stand(out);
                }
                self.reset_election(out);
            }
            (Timer::Heartbeat, true) => self.broadcast(out),
            (Timer::Batch, true) => {
                for call in core::mem::take(&mut self.batch) {
                    let entry = Entry { term: self.disk.term, call: Some(call) };
                    self.disk.write(Record::Entry(self.disk.last() + 1, entry), out);
                }
                self.broadcast(out);
            }
            _ => {}
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Rpc, out: &mut Out) {
        let (Rpc::RequestVote { term, .. }
        | Rpc::Vote { term, .. }
        | Rpc::Append { term, .. }
        | Rpc::Piece { term, .. }
        | Rpc::Accepted { term, .. }
        | Rpc::Refused { term, .. }) = *message;
        if term > self.disk.term {
            self.enter_term(term, out);
        }
        if term < self.disk.term {
            if matches!(message, Rpc::RequestVote { .. } | Rpc::Append { .. }) {
                out.send(from, Rpc::Vote { term: self.disk.term, granted: false });
            }
            return;
        }
        if matches!(message, Rpc::Append { .. } | Rpc::Piece { .. }) {
            self.role = Role::Follower(Some(from));
            self.reset_election(out);
        }
        match *message {
            Rpc::RequestVote { tip, .. } => {
                if self.disk.vote.is_none() && tip >= self.disk.tip() {
                    self.disk.write(Record::Vote(Some(from)), out);
                    self.reset_election(out);
                }
                out.send(from, Rpc::Vote { term, granted: self.disk.vote == Some(from) });
            }
            Rpc::Vote { granted: true, .. } => self.on_vote(from, out),
            Rpc::Append { prev, ref entries, commit, .. } => {
                let reply = self.on_append(prev, entries, commit, out);
                out.send(from, reply);
            }
            Rpc::Piece { covers, number, count, ref piece, .. } => {
                if covers.1 > self.applied {
                    if covers.1 != self.receiving {
                        self.receiving = covers.1;
                        self.pieces.clear();
                    }
                    self.pieces.insert(number, piece.clone());
                    if self.pieces.len() < count {
                        return;
                    }
                    self.install(covers, out);
                }
                out.send(from, Rpc::Accepted { term, upto: covers.1 });
            }
            Rpc::Accepted { upto, .. } if self.role == Role::Leader => self.on_accepted(from, upto, out),
            Rpc::Refused { prev, .. } if self.role == Role::Leader => {
                let (next, matched) = self.progress[&from];
                if prev + 1 == next && prev > matched {
                    self.progress.insert(from, (prev, matched));
                    self.replicate(from, out);
                }
            }
            _ => {}
        }
    }

    fn on_request(&mut self, caller: Caller, command: &Command, out: &mut Out) {
        match self.machine.latest.get(&caller.client) {
            Some((number, output)) if *number == caller.number => return out.reply(caller, output.clone()),
            Some((number, _)) if *number > caller.number => return,
            _ if self.role != Role::Leader => return out.redirect(caller, self.leader()),
            _ => {}
        }
        if self.batch.is_empty() {
            out.set_timer(Timer::Batch, BATCH_TIME..BATCH_TIME);
        }
        self.batch.push((caller, command.clone()));
    }

    fn view(&self) -> View {
        View {
            role: match self.role {
                Role::Follower(_) => RoleName::Follower,
                Role::Candidate(_) => RoleName::Candidate,
                Role::Leader => RoleName::Leader,
            },
            current_term: self.disk.term,
            last_log_index: self.disk.last(),
            last_log_term: self.disk.tip().0,
            commit_index: self.applied,
            last_applied: self.applied,
            snapshot_index: self.disk.snapshot.index,
            voted_for: self.disk.vote,
            leader: self.leader(),
        }
    }
}

impl Raft for Server {
    fn term_at(&self, index: Index) -> Term {
        self.disk.term_of(index).expect("the log holds the index")
    }

    fn store(&self) -> &Store {
        &self.machine.store
    }
}
