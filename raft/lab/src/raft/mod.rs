//! Raft, replicating the key–value store. The algorithm is the crate `synod-raft`. This module connects it to
//! the harnesses.
//!
//! | file | contents |
//! |---|---|
//! | `full.rs` | the settings and faults of [`FullRaft`]; those of [`Raft`] are in this file |
//! | `clients.rs` | the workload: commands of the store, membership changes and leadership transfers |
//! | `coverage.rs` | coverage goals, and predicates for scenarios |
//! | `phrases.rs` | the sentences that a student reads about events |
//! | `summary.rs` | the run summary |
//! | `state_view.rs` | a server's state as rows, for the timeline and the debugger |
//! | `spans.rs` | the grouping of messages into Jaeger traces |
//! | `scopes.rs` | the model checker's scopes |
//! | `memory.rs` | the model checker's invariants |
//! | `conform.rs` | steps as actions of the specs `tla/raft/Raft.tla` and `FullRaft.tla` |
//!
//! Citations refer to the extended Raft paper (Ongaro & Ousterhout 2014).
use std::{fmt::Display, time::Duration};

use synod_kv::Store;
use synod_protocol::{Algorithm, Input, NodeId, StateMachine, StepKind, has_place};
use synod_raft::{AsServer, Config, RaftEvent, RaftMessage, Watch};
use synod_simulator::Draws;

use crate::{
    ConfirmedReads, Simulated,
    comparison::{Replicates, Victim},
    film::{Captions, Described, StateRenderer, in_sentences},
    key_value,
};

mod full;
mod clients;
mod coverage;
mod phrases;
mod summary;
pub mod captions;
pub mod state_view;
/// The released name of [`state_view`].
pub use state_view as rows;
mod spans;
mod scopes;
mod memory;
mod wire;
mod conform;

pub use full::report;
pub use memory::MemoryOf;
pub(crate) use spans::NarratorOf;
pub(crate) use summary::SummaryOf;

/// Raft with snapshots, membership changes, leases and all other extensions. The command line calls it
/// `raft`.
#[derive(Debug)]
pub struct FullRaft;

/// A server of [`FullRaft`] whose state machine is the key–value store.
pub type FullNode = synod_raft::Server<Store>;

/// [`FullNode`] or [`RaftNode`]: both have the same messages and events, and so the same summaries, spans and
/// invariants.
pub trait EitherNode: AsServer<Store, Request: Display, Config: From<Config>> {}
impl EitherNode for FullNode {}
impl EitherNode for RaftNode {}

pub type Memory = MemoryOf<RaftNode>;
pub(crate) type RaftNarrator = NarratorOf<RaftNode>;
pub(crate) type RaftSummary = SummaryOf<RaftNode>;

/// Raft with fixed members and its whole log, whose requests are commands.
#[derive(Debug)]
pub struct Raft;

/// A server whose state machine is the key–value store.
pub type RaftNode = synod_raft::Raft<Store>;

impl Algorithm for Raft {
    type Node = RaftNode;

    const NAME: &'static str = "raft";
    const IS_BUILT_IN: bool = true;

    fn config(nodes: u32) -> Config {
        Config::new((1..=nodes).map(NodeId))
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { members: Raft::config(nodes).members, ..config.clone() }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate().map_err(|error| error.to_string())?;
        has_place(nodes, |node| config.members.contains(&node))
    }
}

impl Simulated for Raft {
    crate::forward! {
        request: key_value::command,
        is_refusal: key_value::is_refusal,
        load: key_value::read_load,
        random_workload: key_value::drawn,
        parse_request: key_value::short::parse_request,
        renumber: key_value::renumber,
        promise: key_value::promise(),
        invariants: Watch::<Store>::default(),
        properties: synod_raft::invariants::PROPERTIES,
        coverage_goals: coverage::RaftCoverage::default(),
        predicates: coverage::predicates(),
        label: ToString::to_string,
        describe: RaftEvent::describe,
        format_request: ToString::to_string,
        summary: RaftSummary::default(),
        narrator: RaftNarrator::default(),
    }

    fn confirmed_reads() -> Option<ConfirmedReads<RaftNode>> {
        Some(ConfirmedReads::new(Store::is_read_only, |node| Some(node.quorum().clone())))
    }

    const HAS_LEADER: bool = true;

    fn is_fault_target(node: &RaftNode) -> bool {
        node.is_leader()
    }

    /// Messages of one entry show a mistake that longer ones hide: a leader that commits an entry of an
    /// earlier term before one of its own (§5.4.2). Election timeouts that hardly differ split votes, and
    /// short ones change leaders often.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let batch = draws.pick(&[1, 1, 2, 256]).copied().unwrap_or(256);
        let in_flight = draws.pick(&[1, 4]).copied().unwrap_or(4);
        let timeout = draws.pick(&[150..300, 150..160, 60..90]).cloned().unwrap_or(150..300);
        let ms = Duration::from_millis;
        Config {
            max_entries_per_append: batch,
            max_appends_in_flight: in_flight,
            heartbeat_interval: ms(timeout.start / 3),
            election_timeout: ms(timeout.start)..ms(timeout.end),
            ..Raft::config(nodes)
        }
    }

    const KINDS: &'static [&'static str] = &[
        "PreVote",
        "PreVoteReply",
        "RequestVote",
        "RequestVoteReply",
        "AppendEntries",
        "AppendEntriesReply",
    ];

    fn renamed(what: &StepKind<'_, RaftNode>) -> &'static [(&'static str, &'static str)] {
        renamed_in(what)
    }

    fn captions() -> Option<Box<dyn Captions<RaftNode>>> {
        let captions = Described::<RaftNode> {
            request: |command| Some(key_value::short::written(command)),
            in_step: captions::in_step,
            ..Described::by(Self::describe)
        };
        Some(in_sentences(captions, phrases::phrase))
    }

    fn state_renderer() -> Option<Box<dyn StateRenderer<RaftNode>>> {
        Some(Box::new(|node: &RaftNode| state_view::with_store(node.server(), key_value::short::written)))
    }

    const LECTURE: &'static str = crate::lecture::LEADER;
}

/// Returns the events of this step that the timeline relabels, as pairs of the old and the new name.
fn renamed_in(what: &StepKind<'_, impl EitherNode>) -> &'static [(&'static str, &'static str)] {
    if let StepKind::Handled { input, .. } = what
        && let Input::Message(_, message) = &**input
    {
        renamed(message)
    } else {
        &[]
    }
}

/// A server emits the same event for the response to a pre-vote as to a vote. Only the message distinguishes
/// them.
pub fn renamed<C>(message: &RaftMessage<C>) -> &'static [(&'static str, &'static str)] {
    if wire::is_pre_vote_reply(&message.body) { &[("GotVote", "GotPreVote")] } else { &[] }
}

impl Replicates for Raft {
    const VICTIMS: &'static [(&'static str, Victim)] = &[("the leader", Victim::Favourite)];
}
