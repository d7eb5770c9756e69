//! Our solution of all five milestones. Section numbers refer to the extended Raft paper (Ongaro and
//! Ousterhout 2014).
use synod::prelude::*;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    id: NodeId,
    config: Config,
    disk: Stable<Persistent>,
    role: Role,
    commit_index: Index,
    last_applied: Index,
    machine: Machine,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Role {
    Follower(Option<NodeId>),
    Candidate(BTreeSet<NodeId>),
    Leader(BTreeMap<NodeId, Progress>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Progress {
    next: Index,
    matched: Index,
}

/// The replicated state: the store, and each client's latest call with its result (§8).
#[data(Default)]
pub struct Machine {
    store: Store,
    latest: BTreeMap<ClientId, (u64, Output)>,
}

impl Machine {
    /// Returns the result of a call, or `None` if its client has gone on to a later one.
    fn execute(&mut self, caller: Caller, command: &Command) -> Option<Output> {
        match self.latest.get(&caller.client) {
            Some((number, _)) if *number > caller.number => None,
            Some((number, output)) if *number == caller.number => Some(output.clone()),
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
    /// A leader's first entry has none.
    call: Option<(Caller, Command)>,
}

/// The machine after the entry with this index and term.
#[data(Default)]
pub struct Snapshot {
    index: Index,
    term: Term,
    machine: Machine,
}

#[data(Default)]
pub struct Persistent {
    term: Term,
    voted_for: Option<NodeId>,
    snapshot: Snapshot,
    /// The entries after the snapshot.
    entries: Vec<Entry>,
}

#[data]
pub enum Record {
    Vote(Term, Option<NodeId>),
    /// Replaces all entries after this index.
    Append(Index, Vec<Entry>),
    /// Stores the snapshot and shortens the log in one write, so that no crash comes between the two.
    Compact(Snapshot),
}

impl Durable for Persistent {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Vote(term, voted_for) => (self.term, self.voted_for) = (*term, *voted_for),
            Record::Append(after, entries) => {
                self.entries.truncate(after - self.snapshot.index);
                self.entries.extend_from_slice(entries);
            }
            Record::Compact(snapshot) => {
                // The server may have acknowledged the entries after a matching one, so it must keep them
                // (§7).
                let matches = self.term_at(snapshot.index) == Some(snapshot.term);
                self.entries = if matches { self.after(snapshot.index).to_vec() } else { Vec::new() };
                self.snapshot = snapshot.clone();
            }
        }
    }
}

impl Persistent {
    fn last_index(&self) -> Index {
        self.snapshot.index + self.entries.len()
    }

    /// Returns the term and the index of the last entry. The more up-to-date log has the greater pair
    /// (§5.4.1).
    fn end(&self) -> (Term, Index) {
        (self.entries.last().map_or(self.snapshot.term, |entry| entry.term), self.last_index())
    }

    /// Returns `None` before the snapshot's last entry, and past the log.
    fn term_at(&self, index: Index) -> Option<Term> {
        match index.checked_sub(self.snapshot.index)? {
            0 => Some(self.snapshot.term),
            nth => self.entries.get(nth - 1).map(|entry| entry.term),
        }
    }

    fn after(&self, index: Index) -> &[Entry] {
        &self.entries[index - self.snapshot.index..]
    }
}

#[data(Message)]
pub enum Rpc {
    RequestVote {
        term: Term,
        end: (Term, Index),
    },
    Vote {
        term: Term,
        granted: bool,
    },
    AppendEntries {
        term: Term,
        prev: (Term, Index),
        entries: Vec<Entry>,
        commit: Index,
    },
    InstallSnapshot {
        term: Term,
        snapshot: Snapshot,
    },
    /// The follower's log equals the leader's up to `index`.
    Stored {
        term: Term,
        index: Index,
    },
    /// The follower lacks the leader's entry `prev`, and has committed its log up to `commit`.
    Mismatch {
        term: Term,
        prev: Index,
        commit: Index,
    },
    /// The request was of an earlier term.
    Stale {
        term: Term,
    },
}

impl Rpc {
    fn term(&self) -> Term {
        match *self {
            Rpc::RequestVote { term, .. }
            | Rpc::Vote { term, .. }
            | Rpc::AppendEntries { term, .. }
            | Rpc::InstallSnapshot { term, .. }
            | Rpc::Stored { term, .. }
            | Rpc::Mismatch { term, .. }
            | Rpc::Stale { term } => term,
        }
    }
}

#[data(Copy, PartialOrd, Ord)]
pub enum Timer {
    Election,
    Heartbeat,
}

/// Elections (§5.2).
impl Server {
    fn others(&self) -> Vec<NodeId> {
        self.config.members.iter().copied().filter(|member| *member != self.id).collect()
    }

    fn restart_election_timer(&self, out: &mut Effects<Self>) {
        out.set_timer(Timer::Election, self.config.election_timeout..2 * self.config.election_timeout);
    }

    fn stand(&mut self, out: &mut Effects<Self>) {
        let term = self.disk.term + 1;
        self.disk.write(Record::Vote(term, Some(self.id)), out);
        self.role = Role::Candidate(BTreeSet::from([self.id]));
        self.restart_election_timer(out);
        for other in self.others() {
            out.send(other, Rpc::RequestVote { term, end: self.disk.end() });
        }
    }

    fn vote(&mut self, candidate: NodeId, end: (Term, Index), out: &mut Effects<Self>) {
        let term = self.disk.term;
        let is_free = self.disk.voted_for.is_none_or(|chosen| chosen == candidate);
        let granted = is_free && end >= self.disk.end();
        if granted {
            self.disk.write(Record::Vote(term, Some(candidate)), out);
            self.restart_election_timer(out);
        }
        out.send(candidate, Rpc::Vote { term, granted });
    }

    fn count_vote(&mut self, voter: NodeId, out: &mut Effects<Self>) {
        let Role::Candidate(votes) = &mut self.role else { return };
        votes.insert(voter);
        if votes.len() >= majority(self.config.members.len()) {
            let progress = Progress { next: self.disk.last_index() + 1, matched: 0 };
            self.role = Role::Leader(self.others().into_iter().map(|other| (other, progress)).collect());
            out.cancel_timer(Timer::Election);
            // This entry commits those of earlier terms, without waiting for a client (§8).
            self.propose(None, out);
        }
    }

    fn enter_term(&mut self, term: Term, out: &mut Effects<Self>) {
        self.disk.write(Record::Vote(term, None), out);
        if let Role::Leader(_) = self.role {
            out.cancel_timer(Timer::Heartbeat);
            self.restart_election_timer(out);
        }
        self.role = Role::Follower(None);
    }

    fn follow(&mut self, leader: NodeId, out: &mut Effects<Self>) {
        self.role = Role::Follower(Some(leader));
        self.restart_election_timer(out);
    }
}

/// The leader's side of replication (§5.3).
impl Server {
    fn propose(&mut self, call: Option<(Caller, Command)>, out: &mut Effects<Self>) {
        let entry = Entry { term: self.disk.term, call };
        self.disk.write(Record::Append(self.disk.last_index(), vec![entry]), out);
        self.heartbeat(out);
    }

    fn heartbeat(&self, out: &mut Effects<Self>) {
        self.others().into_iter().for_each(|follower| self.update(follower, out));
        out.set_timer(Timer::Heartbeat, self.config.heartbeat_interval..self.config.heartbeat_interval);
    }

    /// Sends a follower the next entries that it lacks, or the snapshot if those were discarded.
    fn update(&self, follower: NodeId, out: &mut Effects<Self>) {
        let Role::Leader(followers) = &self.role else { return };
        let term = self.disk.term;
        let index = followers[&follower].next - 1;
        let Some(prev_term) = self.disk.term_at(index) else {
            return out.send(follower, Rpc::InstallSnapshot { term, snapshot: self.disk.snapshot.clone() });
        };
        let entries = self.disk.after(index).iter().take(self.config.max_entries).cloned().collect();
        let prev = (prev_term, index);
        out.send(follower, Rpc::AppendEntries { term, prev, entries, commit: self.commit_index });
    }

    fn on_stored(&mut self, follower: NodeId, index: Index, out: &mut Effects<Self>) {
        let Role::Leader(followers) = &mut self.role else { return };
        // A late or repeated reply says nothing new, and must cause no further message.
        if index <= followers[&follower].matched {
            return;
        }
        followers.insert(follower, Progress { next: index + 1, matched: index });
        let mut stored: Vec<Index> = followers.values().map(|progress| progress.matched).collect();
        stored.push(self.disk.last_index());
        stored.sort_unstable();
        let on_majority = stored[stored.len() - majority(stored.len())];
        // An entry of an earlier term can still be overwritten when a majority has it (Figure 8).
        if self.disk.term_at(on_majority) == Some(self.disk.term) {
            self.commit(on_majority, out);
        }
        if index < self.disk.last_index() {
            self.update(follower, out);
        }
    }

    fn on_mismatch(&mut self, follower: NodeId, prev: Index, commit: Index, out: &mut Effects<Self>) {
        let Role::Leader(followers) = &mut self.role else { return };
        let Progress { next, matched } = followers[&follower];
        if prev == next - 1 && prev > matched {
            // Committed entries are in every leader's log, so the next attempt succeeds.
            followers.insert(follower, Progress { next: commit.max(matched) + 1, matched });
            self.update(follower, out);
        }
    }
}

/// The follower's side of replication, and snapshots (§7).
impl Server {
    /// Returns the reply to an AppendEntries.
    fn take_entries(
        &mut self,
        (prev_term, prev): (Term, Index),
        entries: &[Entry],
        commit: Index,
        out: &mut Effects<Self>,
    ) -> Rpc {
        let term = self.disk.term;
        if prev < self.disk.snapshot.index {
            return Rpc::Stored { term, index: self.commit_index };
        }
        if self.disk.term_at(prev) != Some(prev_term) {
            return Rpc::Mismatch { term, prev, commit: self.commit_index };
        }
        // Only a conflict truncates, because a late message must not remove entries that were acknowledged
        // since.
        let is_held = |(entry, index): &(&Entry, Index)| self.disk.term_at(*index) == Some(entry.term);
        let held = entries.iter().zip(prev + 1..).take_while(is_held).count();
        if held < entries.len() {
            self.disk.write(Record::Append(prev + held, entries[held..].to_vec()), out);
        }
        let index = prev + entries.len();
        self.commit(commit.min(index), out);
        Rpc::Stored { term, index }
    }

    fn install(&mut self, snapshot: &Snapshot, out: &mut Effects<Self>) {
        if snapshot.index > self.commit_index {
            self.disk.write(Record::Compact(snapshot.clone()), out);
            self.machine = snapshot.machine.clone();
            self.commit_index = snapshot.index;
            self.last_applied = snapshot.index;
        }
    }

    fn commit(&mut self, index: Index, out: &mut Effects<Self>) {
        self.commit_index = self.commit_index.max(index);
        while self.last_applied < self.commit_index {
            let entry = &self.disk.after(self.last_applied)[0];
            self.last_applied += 1;
            let Some((caller, command)) = &entry.call else { continue };
            let output = self.machine.execute(*caller, command);
            if let (Role::Leader(_), Some(output)) = (&self.role, output) {
                out.reply(*caller, output);
            }
        }
        let applied_in_log = self.last_applied - self.disk.snapshot.index;
        if self.config.snapshot_after.is_some_and(|limit| applied_in_log >= limit) {
            let index = self.last_applied;
            let snapshot = Snapshot { index, term: self.term_at(index), machine: self.machine.clone() };
            self.disk.write(Record::Compact(snapshot), out);
        }
    }

    fn leader(&self) -> Option<NodeId> {
        match self.role {
            Role::Follower(leader) => leader,
            Role::Candidate(_) => None,
            Role::Leader(_) => Some(self.id),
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
    type Durable = Persistent;
    type Event = Never;

    fn boot(id: NodeId, config: &Config, disk: Persistent, out: &mut Effects<Self>) -> Self {
        let server = Server {
            id,
            config: config.clone(),
            role: Role::Follower(None),
            commit_index: disk.snapshot.index,
            last_applied: disk.snapshot.index,
            machine: disk.snapshot.machine.clone(),
            disk: Stable::recovered(disk),
        };
        server.restart_election_timer(out);
        server
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match timer {
            Timer::Election => self.stand(out),
            Timer::Heartbeat => self.heartbeat(out),
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Rpc, out: &mut Effects<Self>) {
        if message.term() > self.disk.term {
            self.enter_term(message.term(), out);
        }
        let term = self.disk.term;
        match message {
            Rpc::Stale { .. } => {}
            _ if message.term() < term => out.send(from, Rpc::Stale { term }),
            Rpc::RequestVote { end, .. } => self.vote(from, *end, out),
            Rpc::Vote { granted: true, .. } => self.count_vote(from, out),
            Rpc::Vote { granted: false, .. } => {}
            Rpc::AppendEntries { prev, entries, commit, .. } => {
                self.follow(from, out);
                let reply = self.take_entries(*prev, entries, *commit, out);
                out.send(from, reply);
            }
            Rpc::InstallSnapshot { snapshot, .. } => {
                self.follow(from, out);
                self.install(snapshot, out);
                out.send(from, Rpc::Stored { term, index: snapshot.index });
            }
            Rpc::Stored { index, .. } => self.on_stored(from, *index, out),
            Rpc::Mismatch { prev, commit, .. } => self.on_mismatch(from, *prev, *commit, out),
        }
    }

    fn on_request(&mut self, caller: Caller, command: &Command, out: &mut Effects<Self>) {
        match self.role {
            // Reads go through the log too, because this server may have been deposed without knowing it
            // (§8).
            Role::Leader(_) => self.propose(Some((caller, command.clone())), out),
            _ => out.redirect(caller, self.leader()),
        }
    }

    fn view(&self) -> View {
        let (last_log_term, last_log_index) = self.disk.end();
        View {
            role: match self.role {
                Role::Follower(_) => RoleName::Follower,
                Role::Candidate(_) => RoleName::Candidate,
                Role::Leader(_) => RoleName::Leader,
            },
            current_term: self.disk.term,
            last_log_index,
            last_log_term,
            commit_index: self.commit_index,
            last_applied: self.last_applied,
            snapshot_index: self.disk.snapshot.index,
            voted_for: self.disk.voted_for,
            leader: self.leader(),
        }
    }
}

impl Raft for Server {
    fn term_at(&self, index: Index) -> Term {
        self.disk.term_at(index).expect("the index is within the log")
    }

    fn store(&self) -> &Store {
        &self.machine.store
    }
}
