//! Chain replication whose master is a group of servers that run Raft. The papers about chains ask for such a
//! master (van Renesse & Schneider 2004, §3); here the crate `synod-raft` carries the decisions of the crate
//! `synod-chain-replication`, by that crate's trait `Master`. Neither crate knows of the other.
//!
//! The first three nodes are the masters (in a cluster of up to four nodes, only the first), and all others
//! are servers of the chain. Faults affect both: a leader of the masters may crash, or be cut off from the
//! chain, or from the other masters.
//!
//! | file | contents |
//! |---|---|
//! | `node.rs` | a node: a server of the chain or a master; its messages, records and events are those of the two crates |
//! | `master.rs` | how a master lets Raft decide who is in the chain |
//! | `watch.rs` | the invariants |
//! | `coverage.rs` | coverage goals, and predicates for scenarios |
//! | `summary.rs` | the run summary |
//! | `state_view.rs` | a node's state as rows, for the timeline and the debugger |
//! | `spans.rs` | the grouping of messages into Jaeger traces |
//!
//! Clients use the common workload of the store (`key_value.rs`).
use synod_chain_replication::{self as chain, RoleName};
use synod_chain_replication_lab::chain::{lag, large_values};
use synod_lab_core::Promise;
use synod_protocol::{
    Algorithm, Effect, Input, NodeId, Note, StepKind,
    deployment::{Deployment, Report},
    has_place,
    note::Importance,
};
use synod_raft::{self as raft, RaftEvent};
use synod_simulator::{Draws, Fault, Tolerance};

use crate::{
    Simulated,
    chain::Chain,
    film::{Captions, Described},
    key_value,
    raft::{Raft, captions::refused_entries},
};

mod node;
mod master;
mod watch;
mod coverage;
mod summary;
mod state_view;
mod spans;

pub use master::Master;
pub use node::{ChainRaftNode, Config, Disk, Event, Link, MASTER, Message, Record, Timer, View};
pub(crate) use spans::ChainRaftNarrator;
pub(crate) use summary::ChainRaftSummary;
pub use watch::Watch;

/// Chain replication with replicated masters, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct ChainRaft;

/// Returns how many of `nodes` are masters.
fn masters(nodes: u32) -> u32 {
    if nodes > 4 { 3 } else { 1 }
}

/// Returns the configuration of the chain, which is made of all nodes after the masters. Everything but the
/// nodes' names is taken from `defaults`.
fn chain_config(nodes: u32, defaults: chain::Config) -> chain::Config {
    let masters = masters(nodes);
    let servers = (masters + 1..=nodes).map(NodeId).collect();
    chain::Config { servers, master: MASTER, ..defaults }
}

/// Returns the size of a cluster of `Chain` with as many servers: it has one node more, the master.
fn as_a_chain(nodes: u32) -> u32 {
    nodes - masters(nodes) + 1
}

impl Algorithm for ChainRaft {
    type Node = ChainRaftNode;

    const NAME: &'static str = "chain-raft";
    const IS_BUILT_IN: bool = true;

    const MIN_NODES: u32 = 2;

    fn config(nodes: u32) -> Config {
        let masters = raft::Config::new((1..=masters(nodes)).map(NodeId));
        Config { masters, chain: chain_config(nodes, Chain::config(as_a_chain(nodes))) }
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        let masters = Raft::resized(&config.masters, masters(nodes));
        Config { masters, chain: chain_config(nodes, Chain::resized(&config.chain, as_a_chain(nodes))) }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.masters.validate().map_err(|error| error.to_string())?;
        config.chain.validate().map_err(|error| error.to_string())?;
        has_place(nodes, |node| config.is_master(node) != config.chain.servers.contains(&node))
    }
}

impl Simulated for ChainRaft {
    crate::forward! {
        request: Chain::request,
        is_refusal: key_value::is_refusal,
        load: key_value::read_load,
        random_workload: key_value::drawn,
        parse_request: key_value::short::parse_request,
        renumber: key_value::renumber,
        invariants: Watch::default(),
        properties: Watch::PROPERTIES,
        coverage_goals: coverage::ChainRaftCoverage::default(),
        predicates: coverage::predicates(),
        format_request: ToString::to_string,
        state_renderer: state_view::of,
        summary: ChainRaftSummary::default(),
        narrator: ChainRaftNarrator::default(),
        has_rejoined: has_rejoined,
    }

    fn promise() -> Promise<ChainRaftNode> {
        let large_values = large_values::<ChainRaftNode>()
            .catches_up(|nodes| nodes.iter().find_map(|(_, node)| lag(node.chain()?)));
        key_value::promise().with_large_values(large_values)
    }

    const FAULTS: &'static [Fault] = &Fault::WITH_WIPE;

    /// The failed nodes may all be masters or all be chain servers, so each group must tolerate that many
    /// failures.
    fn tolerance(nodes: u32) -> Tolerance {
        let masters = masters(nodes);
        let lost = ((masters - 1) / 2).min((nodes - masters - 1) / 2);
        let keep_disks = (1..=masters).map(NodeId).collect();
        Tolerance { needed: Some(nodes - lost), keep_disks, ..Tolerance::default() }
    }

    /// The cluster needs all masters and the shortest chain that may serve, because the failed nodes may all
    /// be chain servers.
    fn needed(config: &Config) -> Option<u32> {
        Some((config.masters.members.len() + config.chain.least) as u32)
    }

    fn is_fault_target(node: &ChainRaftNode) -> bool {
        let of_chain = |chain: &chain::Chain<_>| {
            matches!(chain.role(), RoleName::Head | RoleName::Tail | RoleName::Joining)
        };
        node.chain().is_some_and(of_chain) || node.master().is_some_and(raft::Raft::is_leader)
    }

    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let masters = Raft::random_config(masters(nodes), draws);
        Config { masters, chain: chain_config(nodes, Chain::random_config(as_a_chain(nodes), draws)) }
    }

    fn losing_disks(config: Config) -> Config {
        Config { chain: Chain::losing_disks(config.chain), ..config }
    }

    const KINDS: &'static [&'static str] = &[
        "PreVote",
        "PreVoteReply",
        "RequestVote",
        "RequestVoteReply",
        "AppendEntries",
        "AppendEntriesReply",
        "Update",
        "Ack",
        "State",
        "Call",
        "Heartbeat",
        "Hello",
        "Welcome",
        "Confirm",
        "Confirmed",
        "Joined",
        "Configured",
        "Unnamed",
        "Named",
    ];

    fn label(message: &Message) -> String {
        match message {
            Message::Chain(message) => message.to_string(),
            Message::Raft(message) => synod_protocol::Message::kind(message).to_owned(),
        }
    }

    fn describe(event: &Event) -> Note {
        let mut note = match event {
            Event::Chain(event) => return event.describe(),
            Event::Raft(event) => event.describe(),
        };
        // The summary is about the chain, so it reports only the masters' leader.
        match event {
            Event::Raft(RaftEvent::BecameLeader { .. }) => note.because("it now leads the masters"),
            Event::Raft(RaftEvent::LostQuorum { .. }) => note.detail(),
            _ => {
                note.importance = Importance::Minor;
                note
            }
        }
    }

    fn renamed(what: &StepKind<'_, ChainRaftNode>) -> &'static [(&'static str, &'static str)] {
        match what {
            StepKind::Handled { input, .. } => match &**input {
                Input::Message(_, Message::Raft(message)) => crate::raft::renamed(message),
                _ => &[],
            },
            _ => &[],
        }
    }

    fn captions() -> Option<Box<dyn Captions<ChainRaftNode>>> {
        Some(Box::new(Described::<ChainRaftNode> {
            request: |command| Some(key_value::short::written(command)),
            in_step: |step, event| {
                step.what.effects().iter().find_map(|effect| match (event, effect) {
                    (Event::Raft(event), Effect::Send(_, Message::Raft(reply))) => {
                        refused_entries(event, reply)
                    }
                    _ => None,
                })
            },
            // The lecture opens in epoch 4, when the head that crashed is back as the tail.
            opens_lecture: |step| {
                step.what.effects().iter().any(|effect| match effect {
                    Effect::Event(Event::Chain(chain::ChainEvent::Configured {
                        epoch,
                        role: RoleName::Tail,
                        ..
                    })) => epoch.0 > 3,
                    _ => false,
                })
            },
            ..Described::by(Self::describe)
        }))
    }

    const LECTURE: &'static str = include_str!("lecture.toml");

    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new()
            .fixed("masters.members chain.servers chain.master chain.least")
            .free("masters chain")
            .alternatives(|config| {
                let chains = config.chain.alternatives().into_iter();
                chains.map(|chain| Config { chain, ..config.clone() }).collect()
            })
            .leads(|node| {
                node.chain().is_some_and(chain::Chain::leads)
                    || node.master().is_some_and(raft::Raft::is_leader)
            })
            .report(report)
    }
}

/// Describes a master or a server for real nodes.
fn report(node: &ChainRaftNode, config: &Config) -> Report {
    match (node.master(), node.chain()) {
        (Some(master), _) => {
            let role = if master.is_leader() { "leading master" } else { "master" };
            // A master shares the config of the servers, and so their `store_limit`.
            let mut report = synod_raft_lab::raft::report(master).role(role).store_bytes(0);
            let decided = master.state_machine();
            report.needs.push(decided.current.ends_needed());
            decided.note_other_least(&config.chain, report).list("chain", &decided.current.chain)
        }
        (_, Some(server)) => {
            let report =
                synod_chain_replication_lab::chain::report(server, &config.chain, &config.masters.members);
            if report.role.is_some() { report } else { report.role(server.role()) }
        }
        (None, None) => Report::new(),
    }
}

fn has_rejoined(node: &ChainRaftNode) -> bool {
    node.chain().is_none_or(chain::Chain::is_whole)
}
