//! Raft, as in Figure 2 of Ongaro & Ousterhout, *In Search of an Understandable Consensus Algorithm (Extended
//! Version)*, 2014.
//!
//! The servers elect a leader for a *term*. The leader appends each client command to its log, and copies the
//! log to the others. An entry of the leader's term that a majority has stored is *committed*: every later
//! leader will have it. All servers apply the committed entries in order, so their state machines agree.
//!
//! The file follows the figure's four boxes: State, AppendEntries, RequestVote, and Rules for Servers. A
//! handler does no I/O. It lists its effects in `out`, and **a message leaves only after the writes before it
//! are fsynced**. `out.note` changes nothing; it reports a step to diagrams, and to trace validation against
//! `tla/raft/Raft.tla`.
//!
//! `Deviation:` marks each departure from the figure. There are no snapshots, membership changes or
//! pre-votes, and reads go through the log. A cluster has at least two servers, which trust each other: they
//! do not validate messages.
use synod::prelude::*;

pub type Term = u64;
/// A position in the log. The first entry has index 1, and 0 stands for the empty log.
pub type Index = usize;

#[data]
pub struct Config {
    pub members: Vec<NodeId>,
    /// Each timeout is drawn between this time and twice this time, which makes split votes rare (§5.2).
    pub election_timeout: Duration,
    pub heartbeat_interval: Duration,
    /// One AppendEntries carries at most this many entries.
    pub max_entries: usize,
}

// ---- State ----

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server<S: StateMachine> {
    id: NodeId,
    config: Config,
    /// Only this field survives a crash, and only `disk.write` can change it.
    pub(crate) disk: Stable<Persistent<S::Command>>,
    /// The highest index that this server knows to be committed.
    pub(crate) commit_index: Index,
    last_applied: Index,
    role: Role,
    /// Deviation: the state machine remembers each client's latest call, so that a retried command takes
    /// effect once (§8).
    pub(crate) state_machine: Replicated<S>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Role {
    Follower { leader: Option<NodeId> },
    // The votes are a set, because the network may deliver one vote twice.
    Candidate { votes: BTreeSet<NodeId> },
    Leader { followers: BTreeMap<NodeId, Progress> },
}

/// The leader's knowledge of one follower. Each election resets it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Progress {
    /// The next entry to send. This is a guess, and a wrong one only costs time.
    next_index: Index,
    /// The follower has confirmed the leader's log up to here. Commitment relies on this, so it is never a
    /// guess.
    match_index: Index,
}

#[data]
pub struct Persistent<C> {
    pub current_term: Term,
    pub voted_for: Option<NodeId>,
    pub log: Vec<Entry<C>>,
}

#[data]
pub struct Entry<C> {
    /// The term of the leader that created the entry.
    pub term: Term,
    /// A client's command, or `None` in a leader's first entry.
    pub call: Option<(Caller, C)>,
}

/// One atomic write to the disk.
#[data]
pub enum Record<C> {
    /// Sets both fields together, because a vote is valid only in its own term.
    Vote { current_term: Term, voted_for: Option<NodeId> },
    /// Replaces everything after the index `after` with these entries.
    Append { after: Index, entries: Vec<Entry<C>> },
}

impl<C> Default for Persistent<C> {
    fn default() -> Self {
        Persistent { current_term: 0, voted_for: None, log: Vec::new() }
    }
}

impl<C: Data> Durable for Persistent<C> {
    type Record = Record<C>;

    fn apply(&mut self, record: &Record<C>) {
        match record {
            Record::Vote { current_term, voted_for } => {
                self.current_term = *current_term;
                self.voted_for = *voted_for;
            }
            Record::Append { after, entries } => {
                self.log.truncate(*after);
                self.log.extend_from_slice(entries);
            }
        }
    }
}

impl<C> Persistent<C> {
    /// Returns the term of an entry, or `None` past the end of the log. All logs agree at index 0.
    pub fn term_at(&self, index: Index) -> Option<Term> {
        if index == 0 { Some(0) } else { self.log.get(index - 1).map(|entry| entry.term) }
    }

    /// Returns the term and the index of the last entry.
    pub fn last(&self) -> (Term, Index) {
        (self.log.last().map_or(0, |entry| entry.term), self.log.len())
    }
}

/// The two RPCs and their replies. The network names the sender, so `leaderId` and `candidateId` need no
/// fields.
///
/// Deviation: a reply is a message of its own, and may be late or duplicated. An AppendEntriesReply therefore
/// says what it answers: its `index` is the request's last entry after a success, and the request's
/// `prev_log_index` after a mismatch. It is 0 if the request's term was stale, so that a sender that has
/// since been elected again ignores it.
#[data(Message)]
pub enum Rpc<C> {
    AppendEntries(AppendEntries<C>),
    AppendEntriesReply { term: Term, success: bool, index: Index },
    RequestVote { term: Term, last_log_index: Index, last_log_term: Term },
    RequestVoteReply { term: Term, vote_granted: bool },
}

impl<C> Rpc<C> {
    pub fn term(&self) -> Term {
        match *self {
            Rpc::AppendEntries(AppendEntries { term, .. })
            | Rpc::AppendEntriesReply { term, .. }
            | Rpc::RequestVote { term, .. }
            | Rpc::RequestVoteReply { term, .. } => term,
        }
    }
}

// ---- AppendEntries RPC (§5.3) ----

#[data]
pub struct AppendEntries<C> {
    pub term: Term,
    pub prev_log_index: Index,
    pub prev_log_term: Term,
    pub entries: Vec<Entry<C>>,
    pub leader_commit: Index,
}

impl<S: StateMachine> Server<S> {
    fn on_append_entries(&mut self, from: NodeId, rpc: &AppendEntries<S::Command>, out: &mut Effects<Self>) {
        out.note(Action::HandleAppendEntries);
        let (term, prev) = (self.disk.current_term, rpc.prev_log_index);

        // 1. The sender has been deposed, and learns that from the term of the reply (§5.1).
        if rpc.term < term {
            return out.send(from, Rpc::AppendEntriesReply { term, success: false, index: 0 });
        }
        // The sender leads the current term, so a candidate gives up and a follower keeps waiting (§5.2).
        self.role = Role::Follower { leader: Some(from) };
        self.reset_election_timer(out);

        // 2. If two logs have the same term at one index, they are equal up to there. This check is the
        //    induction step of that claim.
        if self.disk.term_at(prev) != Some(rpc.prev_log_term) {
            return out.send(from, Rpc::AppendEntriesReply { term, success: false, index: prev });
        }

        // 3, 4. Only a conflict truncates the log. A late request must not remove entries that this server
        // has since acknowledged.
        let mut entries = rpc.entries.iter().zip(prev + 1..);
        if let Some(new) = entries.position(|(entry, index)| self.disk.term_at(index) != Some(entry.term)) {
            self.disk.write(Record::Append { after: prev + new, entries: rpc.entries[new..].to_vec() }, out);
        }
        let last_new = prev + rpc.entries.len();
        out.send(from, Rpc::AppendEntriesReply { term, success: true, index: last_new });

        // 5. The request vouches for the log only up to its last entry. Later entries could be left over from
        //    another leader, although `send_entries` always sends enough to overwrite them first.
        self.commit(rpc.leader_commit.min(last_new), out);
    }

    // ---- RequestVote RPC (§5.2, §5.4.1) ----

    fn on_request_vote(&mut self, from: NodeId, term: Term, last: (Term, Index), out: &mut Effects<Self>) {
        let current_term = self.disk.current_term;
        // Each server has one vote in a term, and two majorities overlap. So a term has at most one leader.
        let is_free = self.disk.voted_for.is_none_or(|candidate| candidate == from);
        // For each committed entry, every majority includes a server that has it, and refuses a candidate
        // without it. The later last term wins, and the length only breaks a tie.
        let is_up_to_date = last >= self.disk.last();
        // Deviation: a server that knows the term's leader refuses, as in Raft.tla. The candidate could not
        // win anyway.
        let vote_granted = term == current_term && is_free && is_up_to_date && self.leader().is_none();

        out.note(Action::HandleRequestVote { candidate: from, vote_granted });
        if vote_granted {
            // The write comes before the reply, or a restart could let this server vote twice.
            self.disk.write(Record::Vote { current_term, voted_for: Some(from) }, out);
            // A refusal must not reset the timer, or a candidate with an old log could keep better ones from
            // standing.
            self.reset_election_timer(out);
        }
        out.send(from, Rpc::RequestVoteReply { term: current_term, vote_granted });
    }

    // ---- Rules for all servers ----

    /// Raises the commit index, and applies the newly committed entries (§5.3).
    ///
    /// Deviation: the index never falls. Taken literally, step 5 would let a late request lower it.
    fn commit(&mut self, index: Index, out: &mut Effects<Self>) {
        if index > self.commit_index {
            out.note(Action::Commit { after: self.commit_index, index });
            self.commit_index = index;
        }
        while self.last_applied < self.commit_index {
            self.last_applied += 1;
            let entry = &self.disk.log[self.last_applied - 1];
            let Some((caller, command)) = &entry.call else { continue };
            let result = self.state_machine.apply(caller.client, caller.number, command);
            // The leader that took the call answers it. If that leader is gone, the client retries.
            let took_call = self.is_leader() && entry.term == self.disk.current_term;
            if took_call && let Some(result) = result {
                out.reply(*caller, result);
            }
        }
    }

    /// Becomes a follower if a request or a reply has a later term (§5.1).
    fn update_term(&mut self, term: Term, out: &mut Effects<Self>) {
        if term > self.disk.current_term {
            out.note(Action::UpdateTerm { term });
            self.disk.write(Record::Vote { current_term: term, voted_for: None }, out);
            if self.is_leader() {
                out.cancel_timer(Timer::Heartbeat);
                self.reset_election_timer(out);
            }
            self.role = Role::Follower { leader: None };
        }
    }

    // ---- Rules for followers and candidates (§5.2) ----

    fn reset_election_timer(&self, out: &mut Effects<Self>) {
        out.set_timer(Timer::Election, self.config.election_timeout..2 * self.config.election_timeout);
    }

    /// Runs when the election timer fires: a follower has heard from no leader, or a candidate has not won in
    /// time.
    fn start_election(&mut self, out: &mut Effects<Self>) {
        let term = self.disk.current_term + 1;
        out.note(Action::StartElection { term });
        self.disk.write(Record::Vote { current_term: term, voted_for: Some(self.id) }, out);
        self.role = Role::Candidate { votes: BTreeSet::from([self.id]) };
        self.reset_election_timer(out);

        let (last_log_term, last_log_index) = self.disk.last();
        for peer in self.peers() {
            out.send(peer, Rpc::RequestVote { term, last_log_index, last_log_term });
        }
    }

    fn on_vote(&mut self, voter: NodeId, out: &mut Effects<Self>) {
        let Role::Candidate { votes } = &mut self.role else { return };
        out.note(Action::CountVote { voter, term: self.disk.current_term });
        votes.insert(voter);
        if votes.len() >= majority(self.config.members.len()) {
            self.become_leader(out);
        }
    }

    // ---- Rules for leaders (§5.3, §5.4.2) ----

    fn become_leader(&mut self, out: &mut Effects<Self>) {
        out.note(Action::BecomeLeader { term: self.disk.current_term });
        let progress = Progress { next_index: self.disk.log.len() + 1, match_index: 0 };
        self.role = Role::Leader { followers: self.peers().map(|peer| (peer, progress)).collect() };
        out.cancel_timer(Timer::Election);

        // Deviation: the leader starts with an empty entry (§8). Entries of earlier terms then commit without
        // waiting for a client.
        self.append(None, out);
    }

    fn append(&mut self, call: Option<(Caller, S::Command)>, out: &mut Effects<Self>) {
        let entries = vec![Entry { term: self.disk.current_term, call }];
        self.disk.write(Record::Append { after: self.disk.log.len(), entries }, out);
        self.broadcast(out);
    }

    /// Sends each follower the entries that it lacks, if any. This is both the heartbeat and the retry of
    /// lost messages.
    fn broadcast(&self, out: &mut Effects<Self>) {
        for peer in self.peers() {
            self.send_entries(peer, out);
        }
        out.set_timer(Timer::Heartbeat, self.config.heartbeat_interval..self.config.heartbeat_interval);
    }

    fn send_entries(&self, to: NodeId, out: &mut Effects<Self>) {
        let Role::Leader { followers } = &self.role else { return };
        let prev = followers[&to].next_index - 1;
        let rpc = AppendEntries {
            term: self.disk.current_term,
            prev_log_index: prev,
            prev_log_term: self.disk.term_at(prev).expect("next_index is at most one past the log"),
            entries: self.disk.log[prev..].iter().take(self.config.max_entries).cloned().collect(),
            leader_commit: self.commit_index,
        };
        out.send(to, Rpc::AppendEntries(rpc));
    }

    fn on_append_reply(&mut self, from: NodeId, success: bool, index: Index, out: &mut Effects<Self>) {
        let Role::Leader { followers } = &mut self.role else { return };
        let Some(follower) = followers.get_mut(&from) else { return };
        out.note(Action::HandleAppendReply);
        // A late or duplicated reply is ignored: the follower has already confirmed this index. So is a reply
        // about an entry that this leader never had.
        if index <= follower.match_index || index > self.disk.log.len() {
            return;
        }

        if success {
            *follower = Progress { next_index: index + 1, match_index: index };
            self.advance_commit_index(out);
            if index < self.disk.log.len() {
                self.send_entries(from, out);
            }
        } else if index == follower.next_index - 1 {
            // Deviation: the leader steps back by a full message, and not by one entry, so that a long gap
            // closes sooner.
            follower.next_index = index.saturating_sub(self.config.max_entries).max(follower.match_index) + 1;
            self.send_entries(from, out);
        }
    }

    fn advance_commit_index(&mut self, out: &mut Effects<Self>) {
        let Role::Leader { followers } = &self.role else { return };
        let mut stored: Vec<Index> = followers.values().map(|follower| follower.match_index).collect();
        // The leader may count itself: it fsynced each entry before it sent that entry to any follower.
        stored.push(self.disk.log.len());
        stored.sort_unstable();
        let on_majority = stored[stored.len() - majority(stored.len())];

        // An entry of an earlier term is not safe even on a majority: a server whose last entry has a later
        // term could still win an election and overwrite it (Figure 8). Such an entry commits together with a
        // later entry of the current term.
        if self.disk.term_at(on_majority) == Some(self.disk.current_term) {
            self.commit(on_majority, out);
        }
    }

    pub fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader { .. })
    }

    fn leader(&self) -> Option<NodeId> {
        match self.role {
            Role::Follower { leader } => leader,
            Role::Candidate { .. } => None,
            Role::Leader { .. } => Some(self.id),
        }
    }

    pub(crate) fn peers(&self) -> impl Iterator<Item = NodeId> {
        self.config.members.iter().copied().filter(|member| *member != self.id)
    }
}

// ---- The figure ends here. The rest passes each input to its rule, and shows the server to Synod. ----

impl<S: StateMachine> Node for Server<S> {
    type Config = Config;
    type Message = Rpc<S::Command>;
    type Timer = Timer;
    type Request = S::Command;
    type Response = S::Output;
    type Event = Action;
    type Record = Record<S::Command>;
    type Durable = Persistent<S::Command>;
    type View = View;

    /// A restarted server learns the commit index again, and rebuilds its state machine from the log.
    fn boot(id: NodeId, config: &Config, disk: Self::Durable, out: &mut Effects<Self>) -> Self {
        let server = Server {
            id,
            config: config.clone(),
            disk: Stable::recovered(disk),
            commit_index: 0,
            last_applied: 0,
            role: Role::Follower { leader: None },
            state_machine: Replicated::default(),
        };
        server.reset_election_timer(out);
        server
    }

    fn on_message(&mut self, from: NodeId, message: &Self::Message, out: &mut Effects<Self>) {
        let term = message.term();
        self.update_term(term, out);
        // A reply from an earlier term is about another election, or about a log that may have changed since.
        let is_current = term == self.disk.current_term;

        match *message {
            Rpc::AppendEntries(ref rpc) => self.on_append_entries(from, rpc, out),
            Rpc::AppendEntriesReply { success, index, .. } if is_current => {
                self.on_append_reply(from, success, index, out);
            }
            Rpc::RequestVote { last_log_index, last_log_term, .. } => {
                self.on_request_vote(from, term, (last_log_term, last_log_index), out);
            }
            Rpc::RequestVoteReply { vote_granted: true, .. } if is_current => self.on_vote(from, out),
            Rpc::AppendEntriesReply { .. } | Rpc::RequestVoteReply { .. } => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match timer {
            Timer::Election => self.start_election(out),
            Timer::Heartbeat => self.broadcast(out),
        }
    }

    fn on_request(&mut self, caller: Caller, command: &S::Command, out: &mut Effects<Self>) {
        if !self.is_leader() {
            return out.redirect(caller, self.leader());
        }
        // Reads go through the log too, because this server may have been deposed without knowing it (§8).
        out.note(Action::ClientRequest { caller });
        self.append(Some((caller, command.clone())), out);
    }

    fn view(&self) -> View {
        let role = match self.role {
            Role::Follower { .. } => RoleName::Follower,
            Role::Candidate { .. } => RoleName::Candidate,
            Role::Leader { .. } => RoleName::Leader,
        };
        let Persistent { current_term, voted_for, .. } = *self.disk;
        let (last_log_term, last_log_index) = self.disk.last();
        let (leader, commit_index) = (self.leader(), self.commit_index);
        View { role, current_term, voted_for, leader, last_log_index, last_log_term, commit_index }
    }
}

impl<S: StateMachine> Server<S> {
    /// Lists each follower with its next index and its match index, if this server leads.
    pub(crate) fn follower_indexes(&self) -> Vec<(NodeId, Index, Index)> {
        let Role::Leader { followers } = &self.role else { return Vec::new() };
        followers.iter().map(|(id, progress)| (*id, progress.next_index, progress.match_index)).collect()
    }
}

/// A leader runs only the heartbeat timer, and every other server only the election timer.
#[data(Copy, PartialOrd, Ord)]
pub enum Timer {
    Election,
    Heartbeat,
}

/// The steps that a server reports, each with its action in `Raft.tla`.
#[data(Event)]
pub enum Action {
    #[event(action = "HandleAppendEntriesRequest")]
    HandleAppendEntries,
    #[event(action = "HandleRequestVoteRequest")]
    HandleRequestVote { candidate: NodeId, vote_granted: bool },
    #[event(action = "AdvanceCommitIndex")]
    Commit { after: Index, index: Index },
    #[event(action = "UpdateTerm")]
    UpdateTerm { term: Term },
    #[event(action = "StartElection")]
    StartElection { term: Term },
    #[event(action = "HandleVoteReply")]
    CountVote { voter: NodeId, term: Term },
    #[event(action = "BecomeLeader")]
    BecomeLeader { term: Term },
    #[event(action = "ClientRequest")]
    ClientRequest { caller: Caller },
    #[event(action = "HandleAppendEntriesReply")]
    HandleAppendReply,
}

/// The part of a server's state that a trace records after each step.
#[data]
pub struct View {
    pub role: RoleName,
    pub current_term: Term,
    pub voted_for: Option<NodeId>,
    pub leader: Option<NodeId>,
    pub last_log_index: Index,
    pub last_log_term: Term,
    pub commit_index: Index,
}

#[data]
#[serde(rename_all = "snake_case")]
pub enum RoleName {
    Follower,
    Candidate,
    Leader,
}
