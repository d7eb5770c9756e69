//! Lets a user's state machine be simulated, model-checked and run on real nodes, whichever algorithm
//! replicates it.
//!
//! A user implements `Workload` for a machine such as `Bank`, and then names a type such as `Raft<Bank>`. The
//! lab crates of Raft, Multi-Paxos and chain replication implement [`Replication`] for such types, with the
//! hidden functions here. Users find all of it in `synod::machine`.
use synod_model_check::{Budget, Opening, Scope};
use synod_protocol::{
    Algorithm, ClientId, StateMachine,
    deployment::Deployment,
    host::{self, HostedReplica, ReplicaFunctions},
    replica::{CommandOf, Replica},
};
use synod_protocol_codec as codec;
use synod_simulator::{Draws, Site};

use crate::{Entry, ModelCheck, explore::Explored, readable};

pub(crate) mod checks;
#[doc(hidden)]
pub use checks::{MachineChecks, check_snapshot, check_state};
mod invariants;
#[doc(hidden)]
pub use invariants::{ApplicationInvariants, PropertyNames};
mod linearizable;
#[doc(hidden)]
pub use linearizable::linearizable;
mod name;
#[doc(hidden)]
pub use name::Name;
#[cfg(feature = "nodes")]
#[doc(hidden)]
pub mod restore;

/// Names a state machine, and draws commands for it. That is all that tests and real nodes need besides the
/// [`StateMachine`].
pub trait Workload: StateMachine {
    /// The name of the application, such as `bank`. On Raft, it is `bank-raft` in command lines, traces and
    /// data folders.
    const NAME: &'static str;

    /// Replaces the whole name. Set it to keep the data folders of a cluster that had an [`Algorithm::NAME`]
    /// of its own.
    const FULL_NAME: Option<&'static str> = None;

    /// The rules of the application, such as `("No job is leased twice", |queue| …)`. Sweeps and model checks
    /// test each replica's state against them after every step that changes it. Real nodes do not.
    const INVARIANTS: &'static [Invariant<Self>] = &[];

    /// Draws a command. Equal draws must give equal commands.
    ///
    /// Use few keys, so that commands conflict. Draw reads too: they show lost writes, and a backup begins
    /// with one.
    fn draw(draws: &mut Draws) -> Self::Command;
}

/// The name of a rule, and a function that says whether a state keeps it.
pub type Invariant<M> = (&'static str, fn(&M) -> bool);

/// An algorithm that replicates a user's state machine, such as `Raft<Bank>`. The supertrait lets it be
/// model-checked.
pub trait Replication: Explored<Node: Replica<Machine: Workload>> {
    /// A one-line description.
    #[doc(hidden)]
    const ABOUT: &'static str;

    /// The functions for backups.
    #[cfg(feature = "nodes")]
    #[doc(hidden)]
    const RESTORABLE: Option<crate::restore::Restorable> = None;

    /// Returns the fixed steps with which a model check begins, such as an election. After them, a cluster of
    /// three nodes takes calls.
    #[doc(hidden)]
    fn opening() -> Vec<Opening<Self::Node>>;
}

/// The commands of the state machine that an algorithm replicates.
pub type Command<A> = CommandOf<<A as Algorithm>::Node>;

/// Prepares a model check of three nodes that are ready for calls. Each client sends its commands in order,
/// and one node may crash.
///
/// The number of states grows quickly, so two or three commands are enough. [`ModelCheck::of_scope`] takes
/// other bounds.
pub fn model_check<A: Replication>(
    clients: impl IntoIterator<Item: IntoIterator<Item = Command<A>>>,
) -> ModelCheck<A> {
    ModelCheck::of_scope(small_scope::<A>(clients))
}

/// Returns the bounds of a model check: the cluster, the fixed steps before the search, each client's
/// requests, and the allowed faults.
fn small_scope<A: Replication>(
    clients: impl IntoIterator<Item: IntoIterator<Item = Command<A>>>,
) -> Scope<A::Node> {
    let scripts =
        clients.into_iter().map(|commands| Vec::from_iter(commands.into_iter().map(A::Node::request_for)));
    let scripts = Vec::from_iter(scripts);
    let requests = scripts.iter().map(Vec::len).sum::<usize>().try_into().unwrap_or(u8::MAX);
    let budget = Budget { crashes: 1, requests, ..Budget::default() };
    let nodes = 3;
    let description = "concurrent commands, while a node crashes";
    Scope {
        opening: A::opening(),
        scripts,
        ..Scope::new("small", description, nodes, A::config(nodes), budget)
    }
}

/// Returns the scopes of `synod check`: one client writes, and another reads if the workload has reads.
#[doc(hidden)]
pub fn scopes<A: Replication>() -> Vec<Scope<A::Node>> {
    let example_command = example_command::<<A::Node as Replica>::Machine>;
    vec![small_scope::<A>(
        [false, true].map(|is_read| example_command(is_read).or_else(|| example_command(!is_read))),
    )]
}

/// Finds a read or a write among the first commands of the workload.
fn example_command<M: Workload>(is_read: bool) -> Option<M::Command> {
    let seed = 0;
    let client = 0;
    let draw = |nth| M::draw(&mut Draws::new(seed, Site::Workload, client, nth));
    (1..=10_000).map(draw).find(|command| M::is_read_only(command) == is_read)
}

/// Returns an algorithm's entry in the registry of a command-line program that has several: see
/// `synod::machine::main_of`.
pub const fn listing<A: Replication>() -> Entry {
    Entry {
        has_own_machine: true,
        #[cfg(feature = "nodes")]
        restorable: A::RESTORABLE,
        ..Entry::of::<A>(A::ABOUT).with_model_checking::<A>()
    }
}

/// Implements [`Simulated::deployment`](crate::Simulated::deployment).
#[doc(hidden)]
pub fn deployment<N: HostedReplica<Machine: Workload>>() -> Deployment<N> {
    // The placeholder request appears in traces as a call, so a read is preferred.
    let placeholder = || {
        let command = [true, false].into_iter().find_map(example_command::<N::Machine>);
        N::request_for(command.expect("a command is a read or a write"))
    };

    let mut deployment = N::default_deployment();
    deployment.replica = Some(ReplicaFunctions::new(placeholder, |command| {
        codec::rough_length(host::typed::<CommandOf<N>>(command), u64::MAX) as usize
    }));
    deployment
}

/// Implements [`Simulated::request`](crate::Simulated::request).
#[doc(hidden)]
pub fn request<N: Replica<Machine: Workload>>(_: ClientId, _: u64, draws: &mut Draws) -> N::Request {
    N::request_for(N::Machine::draw(draws))
}

/// Implements [`Simulated::parse_request`](crate::Simulated::parse_request): it reads a command as JSON. A
/// variant without fields needs no quotation marks. The text is what a user has typed, and the error lists
/// examples of valid commands.
#[doc(hidden)]
pub fn parse_request<N: Replica<Machine: Workload>>(text: &str) -> Result<N::Request, String> {
    let quoted =
        || if text.is_empty() { None } else { codec::from_text_strictly(&format!("\"{text}\"")).ok() };
    codec::from_text_strictly(text).ok().or_else(quoted).map(N::request_for).ok_or_else(|| {
        // The examples are one write and one read, as far as the workload has them.
        let examples = [false, true].into_iter().filter_map(example_command::<N::Machine>);
        Vec::from_iter(examples.filter_map(|command| serde_json::to_string(&command).ok())).join(" or ")
    })
}

/// Formats a request as its command alone.
#[doc(hidden)]
pub fn format_request<N: Replica>(request: &N::Request) -> String {
    N::command_in(request).map_or_else(|| readable(request), |command| readable(command))
}

/// Formats a response as its output alone.
#[doc(hidden)]
pub fn format_response<N: Replica>(response: &N::Response) -> String {
    N::output_in(response).map_or_else(|| readable(response), |output| readable(output))
}
