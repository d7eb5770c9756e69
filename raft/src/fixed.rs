//! Raft for a cluster whose members never change: requests are the state machine's commands, and the whole
//! log is kept.
use core::{convert::identity, fmt, ops::Deref};

use synod_protocol::{
    Answer, Caller, DiskId, Effect, Effects, Names, Node, NodeId, Quorum, Renamed, Replicated, StateMachine,
};

use crate::{
    Config, Index, Log, Persistent, RaftEvent, RaftMessage, Record, Response, RoleName, Server, Term, Timer,
    View,
};

/// A [`Server`] with nothing but a [`Config`]: Figure 2, pre-vote, sessions that never expire, and ReadIndex.
///
/// It reads no clock, sends nothing before an fsync or to itself, takes no snapshots, and applies entries in
/// the step that commits them. That suits a lecture, and a group with few writes that is embedded in another
/// algorithm.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Raft<S: StateMachine> {
    server: Server<S>,
    quorum: Quorum,
}

/// `synod replay --state` prints this, so it leaves out the fields that stay unused without further settings.
impl<S: StateMachine> fmt::Debug for Raft<S> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Server { id, persistent, role, campaigns, commit_index, replicated, .. } = &self.server;
        formatter
            .debug_struct("Raft")
            .field("id", id)
            .field("quorum", &self.quorum)
            .field("persistent", persistent)
            .field("role", role)
            .field("campaigns", campaigns)
            .field("commit_index", commit_index)
            .field("replicated", replicated)
            .finish()
    }
}

/// A node that is a [`Server`] or wraps one. Invariants and other observers access the server through this
/// trait.
pub trait AsServer<S: StateMachine>:
    Node<
        Message = RaftMessage<S::Command>,
        Timer = Timer,
        Event = RaftEvent,
        Record = Record<S::Command>,
        Durable = Persistent<S::Command>,
        Request: From<S::Command>,
    >
{
    /// Returns the [`Server`] that this node is or wraps.
    fn server(&self) -> &Server<S>;
    /// Returns the command in a request, if it is one.
    fn command(request: &Self::Request) -> Option<&S::Command>;
    /// Reduces a view to the state of Figure 2.
    fn basic_view(view: &Self::View) -> View;
}

impl<S: StateMachine> AsServer<S> for Server<S> {
    fn server(&self) -> &Server<S> {
        self
    }

    fn command(request: &Self::Request) -> Option<&S::Command> {
        if let crate::Request::Command(command) = request { Some(command) } else { None }
    }

    fn basic_view(status: &Self::View) -> View {
        let crate::Status {
            role,
            current_term,
            voted_for,
            leader,
            last_log_index,
            last_log_term,
            commit_index,
            ..
        } = *status;
        View { role, current_term, voted_for, leader, last_log_index, last_log_term, commit_index }
    }
}

impl<S: StateMachine> AsServer<S> for Raft<S> {
    fn server(&self) -> &Server<S> {
        &self.server
    }

    fn command(command: &S::Command) -> Option<&S::Command> {
        Some(command)
    }

    fn basic_view(view: &View) -> View {
        *view
    }
}

impl<S: StateMachine> Node for Raft<S> {
    type Config = Config;
    type Message = RaftMessage<S::Command>;
    type Timer = Timer;
    type Request = S::Command;
    type Response = S::Output;
    type Event = RaftEvent;
    type Record = Record<S::Command>;
    type Durable = Persistent<S::Command>;
    type View = View;

    fn boot(id: NodeId, config: &Config, durable: Self::Durable, out: &mut Effects<Self>) -> Self {
        let server = out.nest(|out| Server::boot(id, &config.clone().into(), durable, out), translate);
        Raft { server, quorum: Quorum::majority_of(&config.members) }
    }

    fn on_message(&mut self, from: NodeId, message: &Self::Message, out: &mut Effects<Self>) {
        out.nest(|out| self.server.on_message(from, message, out), translate);
    }

    fn fences(&self, from: NodeId, disk: DiskId, message: &Self::Message) -> bool {
        self.server.fences(from, disk, message)
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        out.nest(|out| self.server.on_timer(timer, out), translate);
    }

    fn on_request(&mut self, from: Caller, command: &S::Command, out: &mut Effects<Self>) {
        out.nest(|out| self.server.on_client_request(from, command, out), translate);
    }

    fn view(&self) -> View {
        Server::<S>::basic_view(&self.server.view())
    }
}

fn translate<S: StateMachine>(effect: Effect<Server<S>>, out: &mut Effects<Raft<S>>) {
    match out.push_mapped(effect, identity, identity, identity, identity) {
        Some((to, Answer::Done(Response::Output(output)))) => out.reply(to, output),
        Some((to, Answer::Elsewhere(hint))) => out.redirect(to, hint),
        // A command gets a different response only if its session has expired, and sessions never expire
        // here.
        Some((_, Answer::Done(_))) | None => {}
    }
}

/// `Deref` alone would not let a caller pass these by path, as `Raft::is_leader`.
macro_rules! as_of_the_server {
    ($($name:ident: $result:ty),*) => {$(
        #[doc = concat!("As [`Server::", stringify!($name), "`].")]
        pub fn $name(&self) -> $result {
            self.server.$name()
        }
    )*};
}

impl<S: StateMachine> Raft<S> {
    /// Returns the quorum that the server needs to be elected, to commit and to answer a read.
    pub fn quorum(&self) -> &Quorum {
        &self.quorum
    }

    as_of_the_server! {
        id: NodeId, current_term: Term, voted_for: Option<NodeId>, log: &Log<S::Command>, commit_index: Index,
        state_machine: &S, replicated: &Replicated<S>, role_name: RoleName, is_leader: bool, leader: Option<NodeId>
    }
}

impl<S: StateMachine> Deref for Raft<S> {
    type Target = Server<S>;
    fn deref(&self) -> &Server<S> {
        &self.server
    }
}

impl<S: StateMachine> Renamed for Raft<S> {
    fn renamed(&self, names: &Names) -> Self {
        Raft { server: self.server.renamed(names), quorum: self.quorum.renamed(names) }
    }
}
