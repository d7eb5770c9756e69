//! This Raft server replicates a key-value store.
//!
//! A leader begins its term with an empty entry. It keeps reads out of the log, and confirms them with a
//! numbered round of messages. A snapshot travels in one message.
use synod::prelude::*;

#[data]
pub struct Entry {
    term: Term,
    /// The first entry of a term has no call.
    call: Option<(Caller, Command)>,
}

/// The machine is the state that the log builds.
#[data(Default)]
pub struct Machine {
    store: Store,
    /// This table holds the number and the output of each client's latest write.
    latest: BTreeMap<ClientId, (u64, Output)>,
}

impl Machine {
    /// A call takes effect at most once. A call that its client has left behind gets no output.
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

#[data(Default)]
pub struct Snapshot {
    index: Index,
    term: Term,
    machine: Machine,
}

#[data(Default)]
pub struct Persistent {
    term: Term,
    vote: Option<NodeId>,
    snapshot: Snapshot,
    /// These entries follow the snapshot.
    log: Vec<Entry>,
}

impl Persistent {
    fn last_index(&self) -> Index {
        self.snapshot.index + self.log.len()
    }

    fn last_term(&self) -> Term {
        self.log.last().map_or(self.snapshot.term, |entry| entry.term)
    }

    /// The term is unknown before the snapshot's last entry and after the end of the log.
    fn term_of(&self, index: Index) -> Option<Term> {
        match index.checked_sub(self.snapshot.index)? {
            0 => Some(self.snapshot.term),
            offset => self.log.get(offset - 1).map(|entry| entry.term),
        }
    }

    fn entries_after(&self, index: Index) -> &[Entry] {
        &self.log[index - self.snapshot.index..]
    }
}

#[data]
pub enum Record {
    Ballot { term: Term, vote: Option<NodeId> },
    /// The entries replace all that follows the index `after`.
    Entries { after: Index, entries: Vec<Entry> },
    /// The entries after the snapshot stay if the log has the snapshot's last entry.
    Snapshot { snapshot: Snapshot },
}

impl Durable for Persistent {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Ballot { term, vote } => (self.term, self.vote) = (*term, *vote),
            Record::Entries { after, entries } => {
                self.log.truncate(after - self.snapshot.index);
                self.log.extend(entries.iter().cloned());
            }
            Record::Snapshot { snapshot } => {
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

#[data(Copy)]
pub enum Outcome {
    /// The follower's log equals the leader's up to this index.
    Matches(Index),
    /// The leader should send the entries from this index on.
    RetryFrom(Index),
}

#[data(Message)]
pub enum Rpc {
    AskVote { term: Term, last_term: Term, last_index: Index },
    Vote { term: Term, granted: bool },
    Append { term: Term, round: u64, after: Index, after_term: Term, entries: Vec<Entry>, commit: Index },
    Install { term: Term, round: u64, snapshot: Snapshot },
    Ack { term: Term, round: u64, outcome: Outcome },
}

impl Rpc {
    fn term(&self) -> Term {
        match self {
            Rpc::AskVote { term, .. }
            | Rpc::Vote { term, .. }
            | Rpc::Append { term, .. }
            | Rpc::Install { term, .. }
            | Rpc::Ack { term, .. } => *term,
        }
    }
}

#[data(Copy, PartialOrd, Ord)]
pub enum Timer {
    Election,
    Heartbeat,
}

/// A leader knows this much about a follower.
#[data(Copy)]
pub struct Progress {
    next: Index,
    matched: Index,
    /// The follower has answered a message of this round.
    round: u64,
}

/// A read waits until a majority has answered its round.
#[data]
pub struct Read {
    caller: Caller,
    command: Command,
    round: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    id: NodeId,
    config: Config,
    disk: Stable<Persistent>,
    role: RoleName,
    leader: Option<NodeId>,
    /// The entries up to here are committed, and the machine has applied them.
    commit: Index,
    machine: Machine,
    voters: BTreeSet<NodeId>,
    followers: BTreeMap<NodeId, Progress>,
    round: u64,
    reads: Vec<Read>,
}

type Out = Effects<Server>;

// These methods elect a leader.
impl Server {
    fn peers(&self) -> Vec<NodeId> {
        self.config.members.iter().copied().filter(|member| *member != self.id).collect()
    }

    fn quorum(&self) -> usize {
        majority(self.config.members.len())
    }

    fn restart_election_timer(&self, out: &mut Out) {
        out.set_timer(Timer::Election, self.config.election_timeout..2 * self.config.election_timeout);
    }

    fn step_down(&mut self, out: &mut Out) {
        if self.role == RoleName::Leader {
            out.cancel_timer(Timer::Heartbeat);
            self.restart_election_timer(out);
        }
        for read in self.reads.drain(..) {
            out.redirect(read.caller, None);
        }
        self.role = RoleName::Follower;
        self.leader = None;
    }

    fn stand(&mut self, out: &mut Out) {
        let term = self.disk.term + 1;
        self.disk.write(Record::Ballot { term, vote: Some(self.id) }, out);
        self.role = RoleName::Candidate;
        self.leader = None;
        self.voters = BTreeSet::from([self.id]);
        let (last_term, last_index) = (self.disk.last_term(), self.disk.last_index());
        for peer in self.peers() {
            out.send(peer, Rpc::AskVote { term, last_term, last_index });
        }
        self.restart_election_timer(out);
    }

    fn on_ask_vote(&mut self, from: NodeId, term: Term, last: (Term, Index), out: &mut Out) {
        let up_to_date = last >= (self.disk.last_term(), self.disk.last_index());
        let free = self.disk.vote.is_none() || self.disk.vote == Some(from);
        let granted = term == self.disk.term && free && up_to_date;
        if granted {
            self.disk.write(Record::Ballot { term, vote: Some(from) }, out);
            self.restart_election_timer(out);
        }
        out.send(from, Rpc::Vote { term: self.disk.term, granted });
    }

    fn on_vote(&mut self, from: NodeId, term: Term, granted: bool, out: &mut Out) {
        if self.role == RoleName::Candidate && term == self.disk.term && granted {
            self.voters.insert(from);
            if self.voters.len() >= self.quorum() {
                self.take_office(out);
            }
        }
    }

    fn take_office(&mut self, out: &mut Out) {
        self.role = RoleName::Leader;
        self.leader = Some(self.id);
        out.cancel_timer(Timer::Election);
        let next = self.disk.last_index() + 1;
        for peer in self.peers() {
            self.followers.insert(peer, Progress { next, matched: 0, round: 0 });
        }
        self.append_own(None, out);
        self.heartbeat(out);
    }
}

// These methods belong to a leader.
impl Server {
    fn append_own(&mut self, call: Option<(Caller, Command)>, out: &mut Out) {
        let entries = Vec::from([Entry { term: self.disk.term, call }]);
        self.disk.write(Record::Entries { after: self.disk.last_index(), entries }, out);
    }

    fn heartbeat(&mut self, out: &mut Out) {
        self.broadcast(out);
        let interval = self.config.heartbeat_interval;
        out.set_timer(Timer::Heartbeat, interval..interval + Duration::from_millis(1));
    }

    fn broadcast(&mut self, out: &mut Out) {
        for peer in self.peers() {
            self.replicate(peer, out);
        }
    }

    fn replicate(&mut self, peer: NodeId, out: &mut Out) {
        let (term, round, commit) = (self.disk.term, self.round, self.commit);
        let after = (self.followers[&peer].next - 1).min(self.disk.last_index());
        let Some(after_term) = self.disk.term_of(after) else {
            return out.send(peer, Rpc::Install { term, round, snapshot: self.disk.snapshot.clone() });
        };
        let entries: Vec<Entry> =
            self.disk.entries_after(after).iter().take(self.config.max_entries).cloned().collect();
        out.send(peer, Rpc::Append { term, round, after, after_term, entries, commit });
    }

    fn on_ack(&mut self, from: NodeId, term: Term, round: u64, outcome: Outcome, out: &mut Out) {
        if self.role != RoleName::Leader || term != self.disk.term {
            return;
        }
        let Some(progress) = self.followers.get_mut(&from) else { return };
        progress.round = progress.round.max(round);
        let before = progress.next;
        match outcome {
            Outcome::Matches(index) => {
                progress.matched = progress.matched.max(index);
                progress.next = progress.next.max(index + 1);
            }
            Outcome::RetryFrom(index) => progress.next = progress.next.min(index).max(progress.matched + 1),
        }
        // Only news causes another message, so a duplicate starts no second exchange.
        let send_more = progress.next != before && progress.next <= self.disk.last_index();
        self.advance_commit(out);
        self.answer_reads(out);
        if send_more {
            self.replicate(from, out);
        }
    }

    /// The leader counts itself, because it wrote each entry before it sent it.
    fn advance_commit(&mut self, out: &mut Out) {
        let mut matched: Vec<Index> = self.followers.values().map(|progress| progress.matched).collect();
        matched.push(self.disk.last_index());
        matched.sort_unstable();
        let index = matched[matched.len() - self.quorum()];
        if self.disk.term_of(index) == Some(self.disk.term) {
            self.commit_up_to(index, out);
        }
    }

    fn answer_reads(&mut self, out: &mut Out) {
        // A new leader knows what is committed only when it has committed an entry of its own.
        if self.disk.term_of(self.commit) != Some(self.disk.term) {
            return;
        }
        for read in core::mem::take(&mut self.reads) {
            let confirmed = self.followers.values().filter(|progress| progress.round >= read.round).count();
            if confirmed + 1 >= self.quorum() {
                out.reply(read.caller, self.machine.store.query(&read.command));
            } else {
                self.reads.push(read);
            }
        }
    }
}

// These methods follow a leader, and apply the log.
impl Server {
    /// The result says whether the sender leads the current term. A sender that does not is told so.
    fn follow(&mut self, from: NodeId, term: Term, out: &mut Out) -> bool {
        if term < self.disk.term {
            // A refused vote carries the term, and no leader can mistake it for news about a log.
            out.send(from, Rpc::Vote { term: self.disk.term, granted: false });
            return false;
        }
        self.role = RoleName::Follower;
        self.leader = Some(from);
        self.restart_election_timer(out);
        true
    }

    fn accept(&mut self, after: Index, after_term: Term, entries: &[Entry], out: &mut Out) -> Outcome {
        if after < self.disk.snapshot.index {
            return Outcome::Matches(self.disk.snapshot.index);
        }
        let Some(own_term) = self.disk.term_of(after) else {
            return Outcome::RetryFrom(self.disk.last_index() + 1);
        };
        if own_term != after_term {
            let mut first = after;
            while first > self.commit + 1 && self.disk.term_of(first - 1) == Some(own_term) {
                first -= 1;
            }
            return Outcome::RetryFrom(first);
        }
        let own = self.disk.entries_after(after);
        let known = own.iter().zip(entries).take_while(|(ours, theirs)| ours.term == theirs.term).count();
        if known < entries.len() {
            let record = Record::Entries { after: after + known, entries: entries[known..].to_vec() };
            self.disk.write(record, out);
        }
        Outcome::Matches(after + entries.len())
    }

    fn install(&mut self, snapshot: &Snapshot, out: &mut Out) -> Outcome {
        if snapshot.index > self.commit {
            self.disk.write(Record::Snapshot { snapshot: snapshot.clone() }, out);
            self.machine = snapshot.machine.clone();
            self.commit = snapshot.index;
        }
        Outcome::Matches(snapshot.index)
    }

    fn acknowledge(&mut self, leader: NodeId, round: u64, outcome: Outcome, out: &mut Out) {
        out.send(leader, Rpc::Ack { term: self.disk.term, round, outcome });
    }

    fn commit_up_to(&mut self, index: Index, out: &mut Out) {
        while self.commit < index {
            let entry = self.disk.entries_after(self.commit)[0].clone();
            self.commit += 1;
            let Some((caller, command)) = entry.call else { continue };
            let output = self.machine.execute(caller, &command);
            if let (Some(output), RoleName::Leader) = (output, self.role) {
                out.reply(caller, output);
            }
        }
        self.compact(out);
    }

    fn compact(&mut self, out: &mut Out) {
        let applied = self.commit - self.disk.snapshot.index;
        if self.config.snapshot_after.is_some_and(|limit| applied >= limit.max(1)) {
            let (index, machine) = (self.commit, self.machine.clone());
            let snapshot = Snapshot { index, term: self.term_at(index), machine };
            self.disk.write(Record::Snapshot { snapshot }, out);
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

    fn boot(id: NodeId, config: &Config, disk: Persistent, out: &mut Out) -> Self {
        let server = Server {
            id,
            config: config.clone(),
            role: RoleName::Follower,
            leader: None,
            commit: disk.snapshot.index,
            machine: disk.snapshot.machine.clone(),
            voters: BTreeSet::new(),
            followers: BTreeMap::new(),
            round: 0,
            reads: Vec::new(),
            disk: Stable::recovered(disk),
        };
        server.restart_election_timer(out);
        server
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Out) {
        match (timer, self.role) {
            (Timer::Heartbeat, RoleName::Leader) => self.heartbeat(out),
            (Timer::Election, RoleName::Follower | RoleName::Candidate) => self.stand(out),
            _ => {}
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Rpc, out: &mut Out) {
        if message.term() > self.disk.term {
            self.disk.write(Record::Ballot { term: message.term(), vote: None }, out);
            self.step_down(out);
        }
        match *message {
            Rpc::AskVote { term, last_term, last_index } => {
                self.on_ask_vote(from, term, (last_term, last_index), out);
            }
            Rpc::Vote { term, granted } => self.on_vote(from, term, granted, out),
            Rpc::Append { term, round, after, after_term, ref entries, commit } => {
                if self.follow(from, term, out) {
                    let outcome = self.accept(after, after_term, entries, out);
                    if let Outcome::Matches(index) = outcome {
                        self.commit_up_to(commit.min(index), out);
                    }
                    self.acknowledge(from, round, outcome, out);
                }
            }
            Rpc::Install { term, round, ref snapshot } => {
                if self.follow(from, term, out) {
                    let outcome = self.install(snapshot, out);
                    self.acknowledge(from, round, outcome, out);
                }
            }
            Rpc::Ack { term, round, outcome } => self.on_ack(from, term, round, outcome, out),
        }
    }

    fn on_request(&mut self, caller: Caller, command: &Command, out: &mut Out) {
        if self.role != RoleName::Leader {
            return out.redirect(caller, self.leader);
        }
        if Store::is_read_only(command) {
            self.round += 1;
            self.reads.push(Read { caller, command: command.clone(), round: self.round });
        } else {
            self.append_own(Some((caller, command.clone())), out);
        }
        self.broadcast(out);
    }

    fn view(&self) -> View {
        View {
            role: self.role,
            current_term: self.disk.term,
            last_log_index: self.disk.last_index(),
            last_log_term: self.disk.last_term(),
            commit_index: self.commit,
            last_applied: self.commit,
            snapshot_index: self.disk.snapshot.index,
            voted_for: self.disk.vote,
            leader: self.leader,
        }
    }
}

impl Raft for Server {
    fn term_at(&self, index: Index) -> Term {
        self.disk.term_of(index).expect("the index lies between the snapshot and the end of the log")
    }

    fn store(&self) -> &Store {
        &self.machine.store
    }
}
