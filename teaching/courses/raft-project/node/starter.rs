//! Your Raft. README.md says what to do.
//!
//! You may change everything in this file, as long as `Server` implements `Node` and `Raft`.
use synod::prelude::*;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    id: NodeId,
    config: Config,
    /// Only this field survives a crash. Read it like a `Persistent`, and change it with
    /// `self.disk.write(record, out)`.
    disk: Stable<Persistent>,
    role: RoleName,
    store: Store,
}

#[data(Default)]
pub struct Persistent {
    current_term: Term,
    voted_for: Option<NodeId>,
}

/// One atomic write to the disk.
#[data]
pub enum Record {
    Vote { current_term: Term, voted_for: Option<NodeId> },
}

impl Durable for Persistent {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Vote { current_term, voted_for } => {
                self.current_term = *current_term;
                self.voted_for = *voted_for;
            }
        }
    }
}

/// Add the other messages of Figure 2, and the fields that they need.
#[data(Message)]
pub enum Rpc {
    RequestVote { term: Term },
}

#[data(Copy, PartialOrd, Ord)]
pub enum Timer {
    Election,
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

    /// Starts the server, at first and after each crash.
    fn boot(id: NodeId, config: &Config, disk: Persistent, out: &mut Effects<Self>) -> Self {
        out.set_timer(Timer::Election, config.election_timeout..2 * config.election_timeout);
        let disk = Stable::recovered(disk);
        Server { id, config: config.clone(), disk, role: RoleName::Follower, store: Store::default() }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        todo!("write `on_timer`: a server that gets no message from a leader starts an election");
    }

    fn on_message(&mut self, from: NodeId, message: &Rpc, out: &mut Effects<Self>) {
        todo!("write `on_message`");
    }

    /// No request arrives in the milestone `elections`.
    fn on_request(&mut self, caller: Caller, command: &Command, out: &mut Effects<Self>) {
        todo!("write `on_request`: the milestone `replication` begins here");
    }

    fn view(&self) -> View {
        View {
            role: self.role,
            current_term: self.disk.current_term,
            voted_for: self.disk.voted_for,
            ..View::default()
        }
    }
}

impl Raft for Server {
    /// The grader does not ask while the log is empty.
    fn term_at(&self, index: Index) -> Term {
        0
    }

    fn store(&self) -> &Store {
        &self.store
    }
}
