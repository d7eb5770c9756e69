//! The interface between an algorithm that replicates a user's state machine and the real node that hosts it.
//!
//! An algorithm cannot catch a panic or start a thread, so it asks its [`Host`]. Simulated nodes have none. A
//! host never changes which commands a log executes, so nodes with and without one can form a cluster.
use alloc::{boxed::Box, vec::Vec};
use core::{any::Any, fmt::Debug, panic::RefUnwindSafe, task::Poll, time::Duration};

use crate::{
    Caller, ClientId, Effects, Node, NodeId, Replicated, StateMachine,
    replica::{CommandOf, Replica},
    state_digest::StateDigest,
};

/// A command, a state or a job's result, without its type.
pub type AnyValue = Box<dyn Any + Send>;
/// A client and the number of one of its calls.
pub type CallId = (ClientId, u64);

/// The services of a real node. A position counts the entries, slots or updates of the log.
pub trait Host: Debug + Send + Sync + RefUnwindSafe {
    /// Runs the query of a confirmed read, and catches its panic. A caller that only asks for the read index
    /// gets that instead.
    fn run_query(&self, caller: Caller, read_index: u64, query: &mut dyn FnMut());

    /// Notes a command that has taken effect.
    fn executed(&self, command: &dyn Any);
    /// Notes that the commands since the last call have taken the state machine from one position to another.
    fn advanced(&self, from: u64, to: u64, machine: &dyn Any);

    /// Returns the length of a command's encoding.
    fn command_bytes(&self, command: &dyn Any) -> usize;
    /// Returns the size of the state when it was last measured, or 0.
    fn state_bytes(&self) -> usize;

    /// Runs a job on another thread. A node has one job at a time.
    fn start_job(&self, job: Box<dyn FnOnce() -> AnyValue + Send>);
    /// Takes the job's result if it is ready. Returns `None` if there is no job.
    fn poll_job(&self) -> Option<Poll<AnyValue>>;
}

/// A replica's position in the log and its leader, as it reports them to its host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// This is false for a node that never has a state, such as the master of a chain.
    pub holds_state: bool,
    /// The state machine has the commands up to here. This is `None` without a whole state.
    pub position: Option<u64>,
    /// The leader and its term, which no other leader has. A node names itself only once it has applied all
    /// entries that earlier leaders committed.
    pub leader: Option<(NodeId, u64)>,
    /// An idle session keeps its output at least this long.
    pub output_lifetime: Option<Duration>,
}

/// The [`Progress::output_lifetime`] of an algorithm that has no setting for it.
pub const OUTPUT_LIFETIME: Duration = Duration::from_secs(3_600);

/// A replica that works with a [`Host`].
pub trait HostedReplica: Replica {
    fn progress(&self) -> Progress;
    fn replicated(&self) -> &Replicated<Self::Machine>;

    /// Confirms a read as for a query, or redirects the caller. The placeholder may be any command: it is
    /// neither executed nor sent.
    fn ask_read_index(&mut self, caller: Caller, placeholder: &CommandOf<Self>, out: &mut Effects<Self>);

    /// Calls [`Replicated::expire_outputs`].
    fn expire_outputs(&mut self, calls: &[CallId]);
    /// Does the same to a copy of the durable state, if that has the current sessions.
    fn expire_stored_outputs(_: &mut Self::Durable, _: &[CallId]) {}
}

/// The methods of a [`HostedReplica`], for code that knows it only as a [`Node`].
pub struct ReplicaFunctions<N: Node> {
    pub state: fn(&N) -> (Progress, &dyn Any),
    pub is_read: fn(&N::Request) -> bool,
    pub placeholder: fn() -> N::Request,
    pub ask_read_index: fn(&mut N, Caller, &N::Request, &mut Effects<N>),
    pub sessions: fn(&N) -> Vec<CallId>,
    pub expire_outputs: fn(&mut N, &[CallId]),
    pub expire_stored_outputs: fn(&mut N::Durable, &[CallId]),
    pub machine: MachineFunctions,
}

/// The operations on a state machine and its commands, for code that does not know their types.
#[derive(Clone, Copy, Debug)]
pub struct MachineFunctions {
    pub type_name: &'static str,
    pub clone_state: fn(&dyn Any) -> AnyValue,
    pub clone_command: fn(&dyn Any) -> AnyValue,
    pub command_bytes: fn(&dyn Any) -> usize,
    pub digest: fn(&dyn Any) -> Option<StateDigest>,
}

impl<N: HostedReplica> ReplicaFunctions<N> {
    pub fn new(placeholder: fn() -> N::Request, command_bytes: fn(&dyn Any) -> usize) -> Self {
        ReplicaFunctions {
            state: |node| (node.progress(), node.machine()),
            is_read: |request| N::command_in(request).is_some_and(N::Machine::is_read_only),
            placeholder,
            ask_read_index: |node, caller, request, out| {
                node.ask_read_index(caller, N::command_in(request).expect("a placeholder is a command"), out);
            },
            sessions: |node| node.replicated().sessions().collect(),
            expire_outputs: N::expire_outputs,
            expire_stored_outputs: N::expire_stored_outputs,
            machine: MachineFunctions {
                type_name: core::any::type_name::<N::Machine>(),
                clone_state: |state| Box::new(typed::<N::Machine>(state).clone()),
                clone_command: |command| Box::new(typed::<CommandOf<N>>(command).clone()),
                command_bytes,
                digest: |state| StateDigest::of_machine(typed::<N::Machine>(state)),
            },
        }
    }
}

/// Gives a state or a command its type back.
pub fn typed<T: Any>(value: &dyn Any) -> &T {
    value.downcast_ref().expect("a host hands back what its replica has made")
}
