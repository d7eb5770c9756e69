//! Raft as in Figure 2 of the paper. A term starts with an empty entry, reads go through the log, a leader backs
//! up by a whole term after a mismatch, and a snapshot travels in one message.
use synod::prelude::*;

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

#[data(Default)]
pub struct Disk {
    term: Term,
    vote: Option<NodeId>,
    snapshot: Snapshot,
    log: Vec<Entry>,
}

impl Disk {
    fn last(&self) -> Index {
        self.snapshot.index + self.log.len()
    }

    fn term_of(&self, index: Index) -> Option<Term> {
        match index.checked_sub(self.snapshot.index)? {
            0 => Some(self.snapshot.term),
            offset => self.log.get(offset - 1).map(|entry| entry.term),
        }
    }

    fn last_term(&self) -> Term {
        self.log.last().map_or(self.snapshot.term, |entry| entry.term)
    }
}

#[data]
pub enum Record {
    Vote(Term, Option<NodeId>),
    /// These entries replace all that follow the index.
    Entries(Index, Vec<Entry>),
    Snapshot(Snapshot),
}

impl Durable for Disk {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Vote(term, vote) => (self.term, self.vote) = (*term, *vote),
            Record::Entries(after, entries) => {
                self.log.truncate(after.saturating_sub(self.snapshot.index));
                self.log.extend(entries.iter().cloned());
            }
            Record::Snapshot(snapshot) => {
                if self.term_of(snapshot.index) == Some(snapshot.term) {
                    self.log.drain(..snapshot.index - self.snapshot.index);
                } else {
                    self.log.clear();
                }
                self.snapshot = snapshot.clone();
            }
        }
    }
}

#[data(Message)]
pub enum Rpc {
    RequestVote { term: Term, last: Index, last_term: Term },
    Vote { term: Term, granted: bool },
    Append { term: Term, prev: Index, prev_term: Term, entries: Vec<Entry>, commit: Index },
    Install { term: Term, snapshot: Snapshot },
    Accepted { term: Term, upto: Index },
    Refused { term: Term, prev: Index, retry: Index },
}

#[data(Copy, PartialOrd, Ord)]
pub enum Timer {
    Election,
    Heartbeat,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    id: NodeId,
    config: Config,
    disk: Stable<Disk>,
    role: RoleName,
    leader: Option<NodeId>,
    votes: BTreeSet<NodeId>,
    next: BTreeMap<NodeId, Index>,
    matched: BTreeMap<NodeId, Index>,
    commit: Index,
    applied: Index,
    machine: Machine,
    waiting: BTreeMap<Index, Caller>,
}

type Out = Effects<Server>;

impl Server {
    fn peers(&self) -> Vec<NodeId> {
        self.config.members.iter().copied().filter(|member| *member != self.id).collect()
    }

    fn quorum(&self) -> usize {
        majority(self.config.members.len())
    }

    fn save(&mut self, record: Record, out: &mut Out) {
        self.disk.write(record, out);
    }

    fn wait_for_leader(&self, out: &mut Out) {
        let timeout = self.config.election_timeout;
        out.set_timer(Timer::Election, timeout..2 * timeout);
    }

    fn enter_term(&mut self, term: Term, out: &mut Out) {
        if self.role == RoleName::Leader {
            self.wait_for_leader(out);
        }
        self.save(Record::Vote(term, None), out);
        self.role = RoleName::Follower;
        self.leader = None;
        self.waiting.clear();
    }

    fn follow(&mut self, leader: NodeId, out: &mut Out) {
        self.role = RoleName::Follower;
        self.leader = Some(leader);
        self.wait_for_leader(out);
    }

    fn stand(&mut self, out: &mut Out) {
        let term = self.disk.term + 1;
        self.save(Record::Vote(term, Some(self.id)), out);
        self.role = RoleName::Candidate;
        self.leader = None;
        self.votes = BTreeSet::from([self.id]);
        for peer in self.peers() {
            let (last, last_term) = (self.disk.last(), self.disk.last_term());
            out.send(peer, Rpc::RequestVote { term, last, last_term });
        }
        self.wait_for_leader(out);
    }

    fn lead(&mut self, out: &mut Out) {
        self.role = RoleName::Leader;
        self.leader = Some(self.id);
        out.cancel_timer(Timer::Election);
        for peer in self.peers() {
            self.next.insert(peer, self.disk.last() + 1);
            self.matched.insert(peer, 0);
        }
        self.push(None, out);
        self.heartbeat(out);
    }

    fn push(&mut self, call: Option<(Caller, Command)>, out: &mut Out) {
        let entry = Entry { term: self.disk.term, call };
        self.save(Record::Entries(self.disk.last(), Vec::from([entry])), out);
    }

    fn heartbeat(&mut self, out: &mut Out) {
        for peer in self.peers() {
            self.replicate(peer, out);
        }
        let interval = self.config.heartbeat_interval;
        out.set_timer(Timer::Heartbeat, interval..interval);
    }

    fn replicate(&mut self, peer: NodeId, out: &mut Out) {
        let (term, prev) = (self.disk.term, self.next[&peer] - 1);
        let Some(prev_term) = self.disk.term_of(prev) else {
            return out.send(peer, Rpc::Install { term, snapshot: self.disk.snapshot.clone() });
        };
        let rest = &self.disk.log[prev - self.disk.snapshot.index..];
        let entries = rest.iter().take(self.config.max_entries).cloned().collect();
        out.send(peer, Rpc::Append { term, prev, prev_term, entries, commit: self.commit });
    }

    fn on_append(
        &mut self,
        prev: Index,
        prev_term: Term,
        entries: &[Entry],
        commit: Index,
        out: &mut Out,
    ) -> Rpc {
        let (term, base) = (self.disk.term, self.disk.snapshot.index);
        if prev < base {
            return Rpc::Accepted { term, upto: base };
        }
        let found = self.disk.term_of(prev);
        if found != Some(prev_term) {
            let mut retry = prev.min(self.disk.last() + 1);
            while retry > base + 1 && self.disk.term_of(retry - 1) == found {
                retry -= 1;
            }
            return Rpc::Refused { term, prev, retry };
        }
        let is_known = |(i, entry): &(usize, &Entry)| self.disk.term_of(prev + 1 + i) == Some(entry.term);
        let known = entries.iter().enumerate().take_while(is_known).count();
        if known < entries.len() {
            self.save(Record::Entries(prev + known, entries[known..].to_vec()), out);
        }
        let upto = prev + entries.len();
        self.commit_to(commit.min(upto), out);
        Rpc::Accepted { term, upto }
    }

    fn on_install(&mut self, snapshot: &Snapshot, out: &mut Out) {
        if snapshot.index > self.commit {
            self.save(Record::Snapshot(snapshot.clone()), out);
            self.machine = snapshot.machine.clone();
            (self.commit, self.applied) = (snapshot.index, snapshot.index);
        }
    }

    fn on_accepted(&mut self, from: NodeId, upto: Index, out: &mut Out) {
        if upto <= self.matched[&from] {
            return;
        }
        self.matched.insert(from, upto);
        self.next.insert(from, upto + 1);
        let mut stored: Vec<Index> = self.matched.values().copied().chain([self.disk.last()]).collect();
        stored.sort();
        let index = stored[stored.len() - self.quorum()];
        if self.disk.term_of(index) == Some(self.disk.term) {
            self.commit_to(index, out);
        }
        if upto < self.disk.last() {
            self.replicate(from, out);
        }
    }

    fn commit_to(&mut self, index: Index, out: &mut Out) {
        self.commit = self.commit.max(index);
        self.apply_committed(out);
    }

    fn apply_committed(&mut self, out: &mut Out) {
        while self.applied < self.commit {
            let entry = &self.disk.log[self.applied - self.disk.snapshot.index];
            self.applied += 1;
            let Some((caller, command)) = &entry.call else { continue };
            let output = self.machine.execute(*caller, command);
            if let (Some(caller), Some(output)) = (self.waiting.remove(&self.applied), output) {
                out.reply(caller, output);
            }
        }
        if self.config.snapshot_after.is_some_and(|limit| self.applied - self.disk.snapshot.index >= limit) {
            let (index, term) = (self.applied, self.term_at(self.applied));
            self.save(Record::Snapshot(Snapshot { index, term, machine: self.machine.clone() }), out);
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
            role: RoleName::Follower,
            leader: None,
            votes: BTreeSet::new(),
            next: BTreeMap::new(),
            matched: BTreeMap::new(),
            commit: disk.snapshot.index,
            applied: disk.snapshot.index,
            machine: disk.snapshot.machine.clone(),
            waiting: BTreeMap::new(),
            disk: Stable::recovered(disk),
        };
        server.wait_for_leader(out);
        server
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Out) {
        match timer {
            Timer::Election => self.stand(out),
            Timer::Heartbeat if self.role == RoleName::Leader => self.heartbeat(out),
            Timer::Heartbeat => {}
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Rpc, out: &mut Out) {
        let (Rpc::RequestVote { term: sent, .. }
        | Rpc::Vote { term: sent, .. }
        | Rpc::Append { term: sent, .. }
        | Rpc::Install { term: sent, .. }
        | Rpc::Accepted { term: sent, .. }
        | Rpc::Refused { term: sent, .. }) = *message;
        if sent > self.disk.term {
            self.enter_term(sent, out);
        }
        let term = self.disk.term;
        let current = sent == term;
        let leads = self.role == RoleName::Leader;
        match *message {
            Rpc::RequestVote { last, last_term, .. } => {
                let up_to_date = (last_term, last) >= (self.disk.last_term(), self.disk.last());
                let granted = current && up_to_date && self.disk.vote.is_none_or(|vote| vote == from);
                if granted {
                    self.save(Record::Vote(term, Some(from)), out);
                    self.wait_for_leader(out);
                }
                out.send(from, Rpc::Vote { term, granted });
            }
            Rpc::Vote { granted: true, .. } if current && self.role == RoleName::Candidate => {
                self.votes.insert(from);
                if self.votes.len() >= self.quorum() {
                    self.lead(out);
                }
            }
            Rpc::Append { .. } | Rpc::Install { .. } if !current => {
                // Only the term of this reply matters, so it must not look like the refusal of a newer message.
                out.send(from, Rpc::Vote { term, granted: false });
            }
            Rpc::Append { prev, prev_term, ref entries, commit, .. } => {
                self.follow(from, out);
                let reply = self.on_append(prev, prev_term, entries, commit, out);
                out.send(from, reply);
            }
            Rpc::Install { ref snapshot, .. } => {
                self.follow(from, out);
                self.on_install(snapshot, out);
                out.send(from, Rpc::Accepted { term, upto: snapshot.index });
            }
            Rpc::Accepted { upto, .. } if current && leads => self.on_accepted(from, upto, out),
            Rpc::Refused { prev, retry, .. } if current && leads && prev + 1 == self.next[&from] => {
                self.next.insert(from, retry.max(self.matched[&from] + 1));
                self.replicate(from, out);
            }
            _ => {}
        }
    }

    fn on_request(&mut self, caller: Caller, command: &Command, out: &mut Out) {
        if self.role != RoleName::Leader {
            return out.redirect(caller, self.leader);
        }
        self.push(Some((caller, command.clone())), out);
        self.waiting.insert(self.disk.last(), caller);
        for peer in self.peers() {
            if self.next[&peer] == self.disk.last() {
                self.replicate(peer, out);
            }
        }
    }

    fn view(&self) -> View {
        View {
            role: self.role,
            current_term: self.disk.term,
            last_log_index: self.disk.last(),
            last_log_term: self.disk.last_term(),
            commit_index: self.commit,
            last_applied: self.applied,
            snapshot_index: self.disk.snapshot.index,
            voted_for: self.disk.vote,
            leader: self.leader,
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
