//! Raft in the style of etcd. One timer ticks, and elections have pre-votes, leader stickiness and a quorum check.
//! The leader pipelines entries and sends them before its own write is done. Followers forward writes, and all
//! servers read by ReadIndex. The commit index is on the disk, and some entries stay behind a snapshot.
use synod::prelude::*;

/// The shortest election timeout has this many ticks.
const ELECTION_TICKS: u32 = 10;
const HEARTBEAT_TICKS: u32 = 2;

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
    commit: Index,
    snapshot: Snapshot,
    /// The log starts after this entry, which the snapshot covers.
    base: Index,
    base_term: Term,
    log: Vec<Entry>,
}

impl Disk {
    fn last(&self) -> Index {
        self.base + self.log.len()
    }

    fn term_of(&self, index: Index) -> Option<Term> {
        match index.checked_sub(self.base)? {
            0 => Some(self.base_term),
            offset => self.log.get(offset - 1).map(|entry| entry.term),
        }
    }

    fn tip(&self) -> (Term, Index) {
        (self.log.last().map_or(self.base_term, |entry| entry.term), self.last())
    }
}

#[data]
pub enum Record {
    Vote(Term, Option<NodeId>),
    /// These entries replace all that follow the index.
    Entries(Index, Vec<Entry>),
    Commit(Index),
    /// The server's own snapshot lets it discard the entries up to the index.
    Compact(Snapshot, Index),
    /// The leader's snapshot replaces the whole log.
    Restore(Snapshot),
}

impl Durable for Disk {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Vote(term, vote) => (self.term, self.vote) = (*term, *vote),
            Record::Entries(after, entries) => {
                self.log.truncate(after.saturating_sub(self.base));
                self.log.extend(entries.iter().cloned());
            }
            Record::Commit(index) => self.commit = *index,
            Record::Compact(snapshot, base) => {
                self.snapshot = snapshot.clone();
                if let Some(term) = self.term_of(*base) {
                    self.log.drain(..base - self.base);
                    (self.base, self.base_term) = (*base, term);
                }
            }
            Record::Restore(snapshot) => {
                self.log.clear();
                (self.base, self.base_term, self.commit) = (snapshot.index, snapshot.term, snapshot.index);
                self.snapshot = snapshot.clone();
            }
        }
    }
}

/// A read may be answered from any store that has applied the index.
#[data]
pub struct Read {
    caller: Caller,
    command: Command,
    index: Index,
}

#[data]
pub enum Body {
    AskPreVote {
        tip: (Term, Index),
    },
    PreVote,
    AskVote {
        tip: (Term, Index),
    },
    Vote,
    /// The receiver is behind, and should adopt the term.
    Outdated,
    Append {
        prev: Index,
        prev_term: Term,
        entries: Vec<Entry>,
        commit: Index,
        round: u64,
    },
    Install(Snapshot),
    Accepted {
        upto: Index,
        round: u64,
    },
    Refused {
        prev: Index,
        last: Index,
    },
    /// The leader tells itself that its log is on the disk up to here.
    Written(Index),
}

#[data(Message)]
pub enum Rpc {
    Raft { term: Term, body: Body },
    Forward { caller: Caller, command: Command },
    ReadAt { read: Read },
}

#[data(Copy, PartialOrd, Ord)]
pub enum Timer {
    Tick,
}

#[data(Default)]
pub struct Progress {
    next: Index,
    matched: Index,
    /// The follower's log is known to match, so the leader does not wait for replies.
    streams: bool,
    is_active: bool,
    round: u64,
}

#[data(Copy)]
pub enum Role {
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    id: NodeId,
    config: Config,
    disk: Stable<Disk>,
    role: Role,
    leader: Option<NodeId>,
    elapsed: u32,
    timeout: u32,
    votes: BTreeSet<NodeId>,
    peers: BTreeMap<NodeId, Progress>,
    written: Index,
    /// This is the index of the empty entry that began the leader's term.
    first: Index,
    round: u64,
    /// Each of these reads waits for a majority to answer its round, and then goes back to the server that asked.
    unconfirmed: Vec<(u64, NodeId, Read)>,
    confirmed: Vec<Read>,
    callers: BTreeMap<ClientId, Caller>,
    applied: Index,
    machine: Machine,
}

type Out = Effects<Server>;

impl Server {
    fn others(&self) -> Vec<NodeId> {
        self.config.members.iter().copied().filter(|member| *member != self.id).collect()
    }

    fn quorum(&self) -> usize {
        majority(self.config.members.len())
    }

    /// Returns the highest value that a majority has reached.
    fn agreed<T: Ord + Copy>(&self, own: T, of: impl Fn(&Progress) -> T) -> T {
        let mut values: Vec<T> = self.peers.values().map(of).chain([own]).collect();
        values.sort();
        values[values.len() - self.quorum()]
    }

    fn send(&self, to: NodeId, body: Body, out: &mut Out) {
        out.send(to, Rpc::Raft { term: self.disk.term, body });
    }

    fn arm(&self, out: &mut Out) {
        let tick = self.config.election_timeout / ELECTION_TICKS;
        out.set_timer(Timer::Tick, tick..tick);
    }

    fn assume(&mut self, role: Role, out: &mut Out) {
        self.role = role;
        self.leader = None;
        self.elapsed = 0;
        self.timeout = ELECTION_TICKS + out.choose(ELECTION_TICKS);
        self.votes = BTreeSet::from([self.id]);
        self.unconfirmed.clear();
    }

    fn tick(&mut self, out: &mut Out) {
        self.elapsed += 1;
        if self.role == Role::Leader {
            if self.elapsed % HEARTBEAT_TICKS == 0 {
                self.broadcast(out);
            }
            if self.elapsed >= 2 * ELECTION_TICKS {
                self.elapsed = 0;
                if !self.agreed(true, |peer| peer.is_active) {
                    self.assume(Role::Follower, out);
                }
                self.peers.values_mut().for_each(|peer| peer.is_active = false);
            }
        } else if self.elapsed >= self.timeout {
            self.assume(Role::PreCandidate, out);
            for peer in self.others() {
                self.send(peer, Body::AskPreVote { tip: self.disk.tip() }, out);
            }
        }
    }

    fn stand(&mut self, out: &mut Out) {
        self.assume(Role::Candidate, out);
        self.disk.write(Record::Vote(self.disk.term + 1, Some(self.id)), out);
        for peer in self.others() {
            self.send(peer, Body::AskVote { tip: self.disk.tip() }, out);
        }
    }

    fn lead(&mut self, out: &mut Out) {
        self.assume(Role::Leader, out);
        self.leader = Some(self.id);
        self.first = self.disk.last() + 1;
        self.written = 0;
        let progress = Progress { next: self.first, ..Progress::default() };
        self.peers = self.others().into_iter().map(|peer| (peer, progress.clone())).collect();
        self.push(None, out);
    }

    fn push(&mut self, call: Option<(Caller, Command)>, out: &mut Out) {
        let entry = Entry { term: self.disk.term, call };
        self.disk.write(Record::Entries(self.disk.last(), Vec::from([entry])), out);
        self.send(self.id, Body::Written(self.disk.last()), out);
        self.broadcast(out);
    }

    fn broadcast(&mut self, out: &mut Out) {
        for peer in self.others() {
            self.replicate(peer, out);
        }
    }

    fn replicate(&mut self, to: NodeId, out: &mut Out) {
        let peer = self.peers.get_mut(&to).expect("a peer");
        let prev = peer.next - 1;
        let Some(prev_term) = self.disk.term_of(prev) else {
            return self.send(to, Body::Install(self.disk.snapshot.clone()), out);
        };
        let rest = &self.disk.log[prev - self.disk.base..];
        let entries = rest[..rest.len().min(self.config.max_entries)].to_vec();
        if peer.streams {
            peer.next += entries.len();
        }
        let body = Body::Append { prev, prev_term, entries, commit: self.disk.commit, round: self.round };
        out.send_early(to, Rpc::Raft { term: self.disk.term, body });
    }

    fn follow(&mut self, leader: NodeId, out: &mut Out) {
        if self.role != Role::Follower {
            self.assume(Role::Follower, out);
        }
        self.leader = Some(leader);
        self.elapsed = 0;
    }

    fn on_raft(&mut self, from: NodeId, term: Term, body: &Body, out: &mut Out) {
        let has_leader = self.role == Role::Leader || self.leader.is_some() && self.elapsed < ELECTION_TICKS;
        if has_leader && matches!(body, Body::AskPreVote { .. } | Body::AskVote { .. }) {
            return;
        }
        if term > self.disk.term {
            self.disk.write(Record::Vote(term, None), out);
            self.assume(Role::Follower, out);
        }
        if term < self.disk.term {
            if matches!(body, Body::Append { .. } | Body::Install(_) | Body::AskPreVote { .. }) {
                self.send(from, Body::Outdated, out);
            }
            return;
        }
        match (self.role, body) {
            (_, Body::AskPreVote { tip }) if *tip >= self.disk.tip() => self.send(from, Body::PreVote, out),
            (_, Body::AskVote { tip }) if *tip >= self.disk.tip() && self.disk.vote.is_none() => {
                self.disk.write(Record::Vote(term, Some(from)), out);
                self.assume(Role::Follower, out);
                self.send(from, Body::Vote, out);
            }
            (Role::PreCandidate, Body::PreVote) | (Role::Candidate, Body::Vote) => {
                self.votes.insert(from);
                if self.votes.len() >= self.quorum() {
                    if self.role == Role::Candidate { self.lead(out) } else { self.stand(out) }
                }
            }
            (_, &Body::Append { prev, prev_term, ref entries, commit, round }) => {
                self.follow(from, out);
                if prev < self.disk.commit {
                    return self.send(from, Body::Accepted { upto: self.disk.commit, round }, out);
                }
                if self.disk.term_of(prev) != Some(prev_term) {
                    return self.send(from, Body::Refused { prev, last: self.disk.last() }, out);
                }
                let upto = prev + entries.len();
                let is_new = |i: &usize| self.disk.term_of(prev + 1 + i) != Some(entries[*i].term);
                if let Some(new) = (0..entries.len()).find(is_new) {
                    self.disk.write(Record::Entries(prev + new, entries[new..].to_vec()), out);
                }
                self.send(from, Body::Accepted { upto, round }, out);
                self.commit_to(commit.min(upto), out);
            }
            (_, Body::Install(snapshot)) => {
                self.follow(from, out);
                if self.disk.term_of(snapshot.index) == Some(snapshot.term) {
                    self.commit_to(snapshot.index, out);
                } else if snapshot.index > self.disk.commit {
                    self.disk.write(Record::Restore(snapshot.clone()), out);
                    (self.applied, self.machine) = (snapshot.index, snapshot.machine.clone());
                }
                self.send(from, Body::Accepted { upto: self.disk.commit, round: 0 }, out);
            }
            (Role::Leader, &Body::Accepted { upto, round }) => {
                let peer = self.peers.get_mut(&from).expect("a peer");
                peer.is_active = true;
                peer.round = peer.round.max(round);
                if upto > peer.matched {
                    (peer.matched, peer.streams) = (upto, true);
                    peer.next = peer.next.max(upto + 1);
                    if peer.next <= self.disk.last() {
                        self.replicate(from, out);
                    }
                }
                self.advance(out);
            }
            (Role::Leader, &Body::Refused { prev, last }) => {
                let peer = self.peers.get_mut(&from).expect("a peer");
                peer.is_active = true;
                if prev > peer.matched && (peer.streams || prev + 1 == peer.next) {
                    peer.next = prev.min(last + 1).max(peer.matched + 1);
                    peer.streams = false;
                    self.replicate(from, out);
                }
            }
            (Role::Leader, &Body::Written(index)) => {
                self.written = self.written.max(index);
                self.advance(out);
            }
            _ => {}
        }
    }

    /// Commits the entries and confirms the reads that have a majority.
    fn advance(&mut self, out: &mut Out) {
        let index = self.agreed(self.written, |peer| peer.matched);
        if index >= self.first && index > self.disk.commit {
            self.commit_to(index, out);
            self.broadcast(out);
        }
        let round = self.agreed(self.round, |peer| peer.round);
        let count = self.unconfirmed.iter().take_while(|(needed, ..)| *needed <= round).count();
        for (_, asker, read) in self.unconfirmed.drain(..count) {
            if asker == self.id { self.confirmed.push(read) } else { out.send(asker, Rpc::ReadAt { read }) }
        }
    }

    fn commit_to(&mut self, index: Index, out: &mut Out) {
        if index > self.disk.commit {
            self.disk.write(Record::Commit(index), out);
            self.apply_committed(out);
        }
    }

    fn apply_committed(&mut self, out: &mut Out) {
        while self.applied < self.disk.commit {
            let entry = &self.disk.log[self.applied - self.disk.base];
            self.applied += 1;
            let Some((caller, command)) = &entry.call else { continue };
            let Some(output) = self.machine.execute(*caller, command) else { continue };
            if let Some(&open) = self.callers.get(&caller.client).filter(|open| open.number == caller.number)
            {
                self.callers.remove(&open.client);
                out.reply(open, output);
            }
        }
        let Some(limit) = self.config.snapshot_after else { return };
        if self.applied - self.disk.snapshot.index >= limit {
            let (index, term) = (self.applied, self.term_at(self.applied));
            let snapshot = Snapshot { index, term, machine: self.machine.clone() };
            self.disk.write(Record::Compact(snapshot, index - limit / 2), out);
        }
    }

    fn answer_reads(&mut self, out: &mut Out) {
        self.confirmed.retain(|read| {
            let is_ready = read.index <= self.applied;
            if is_ready {
                out.reply(read.caller, self.machine.store.query(&read.command));
            }
            !is_ready
        });
    }

    fn serve(&mut self, asker: NodeId, caller: Caller, command: Command, out: &mut Out) {
        if !Store::is_read_only(&command) {
            return self.push(Some((caller, command)), out);
        }
        self.round += 1;
        let index = self.disk.commit.max(self.first);
        self.unconfirmed.push((self.round, asker, Read { caller, command, index }));
        self.broadcast(out);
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
        let mut server = Server {
            id,
            config: config.clone(),
            role: Role::Follower,
            leader: None,
            elapsed: 0,
            timeout: 0,
            votes: BTreeSet::new(),
            peers: BTreeMap::new(),
            written: 0,
            first: 0,
            round: 0,
            unconfirmed: Vec::new(),
            confirmed: Vec::new(),
            callers: BTreeMap::new(),
            applied: disk.snapshot.index,
            machine: disk.snapshot.machine.clone(),
            disk: Stable::recovered(disk),
        };
        server.assume(Role::Follower, out);
        server.apply_committed(out);
        server.arm(out);
        server
    }

    fn on_timer(&mut self, _: Timer, out: &mut Out) {
        self.tick(out);
        self.arm(out);
    }

    fn on_message(&mut self, from: NodeId, message: &Rpc, out: &mut Out) {
        match message {
            Rpc::Raft { term, body } => self.on_raft(from, *term, body, out),
            Rpc::Forward { caller, command } if self.role == Role::Leader => {
                self.serve(from, *caller, command.clone(), out);
            }
            Rpc::Forward { caller, .. } => out.redirect(*caller, self.leader),
            Rpc::ReadAt { read } => self.confirmed.push(read.clone()),
        }
        self.answer_reads(out);
    }

    fn on_request(&mut self, caller: Caller, command: &Command, out: &mut Out) {
        let Some(leader) = self.leader else { return out.redirect(caller, None) };
        if self.callers.get(&caller.client).is_none_or(|open| open.number <= caller.number) {
            self.callers.insert(caller.client, caller);
        }
        if leader == self.id {
            self.serve(leader, caller, command.clone(), out);
        } else {
            out.send(leader, Rpc::Forward { caller, command: command.clone() });
        }
    }

    fn view(&self) -> View {
        View {
            role: match self.role {
                Role::Follower | Role::PreCandidate => RoleName::Follower,
                Role::Candidate => RoleName::Candidate,
                Role::Leader => RoleName::Leader,
            },
            current_term: self.disk.term,
            last_log_index: self.disk.last(),
            last_log_term: self.disk.tip().0,
            commit_index: self.disk.commit,
            last_applied: self.applied,
            snapshot_index: self.disk.base,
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
