//! Chain replication and CRAQ, replicating the key–value store. The algorithm is the crate
//! `synod-chain-replication`. This module connects it to the harnesses.
//!
//! | file | contents |
//! |---|---|
//! | `coverage.rs` | coverage goals, and predicates for scenarios |
//! | `phrases.rs` | the sentences that a student reads about events |
//! | `summary.rs` | the run summary |
//! | `state_view.rs` | a server's state as rows, for the timeline and the debugger |
//! | `spans.rs` | the grouping of messages into Jaeger traces |
//! | `failovers.rs` | a Jaeger trace for each exclusion of servers |
//! | `scopes.rs` | the model checker's scopes and invariants |
//! | `conform.rs` | steps as actions of the specs `tla/chain-replication/ChainReplication.tla` and `Craq.tla` |
//!
//! The last node of a cluster is the master, which decides who is in the chain. It never fails: the papers
//! leave that to a group that runs a consensus algorithm, and `chain_raft` has one. All other nodes are
//! servers.
//!
//! Clients use the common workload of the store (`key_value.rs`).
use std::{collections::BTreeSet, marker::PhantomData, time::Duration};

use synod_chain_replication::{ChainEvent, Config, Reads, RoleName, Watch};
use synod_kv::{Command, Store};
use synod_lab_core::{LargeValues, Promise};
use synod_protocol::{
    Algorithm, Effect, Node, NodeId, Note, Quorum, StateMachine,
    deployment::{Deployment, Report},
    has_place,
};
use synod_simulator::{Draws, Fault, Tolerance};

use crate::{
    ConfirmedReads, Simulated,
    comparison::{Replicates, Victim},
    film::{Captions, Described, in_sentences},
    key_value,
};

mod coverage;
mod phrases;
mod summary;
pub mod state_view;
mod spans;
mod failovers;
mod scopes;
mod conform;

#[doc(hidden)]
pub use failovers::{Failovers, InChain};
pub use spans::ChainNarrator;
pub use summary::ChainSummary;

/// Chain replication, where the tail answers all reads (van Renesse & Schneider 2004).
pub type Chain = ChainReplication<AtTheTail>;

/// CRAQ, where every server answers reads (Terrace & Freedman 2009).
pub type Craq = ChainReplication<AtEveryServer>;

/// A node whose state machine is the key–value store: a server, or the master.
pub type ChainNode = synod_chain_replication::Chain<Store>;

/// Chain replication or CRAQ. They differ in which servers answer reads.
#[derive(Debug)]
pub struct ChainReplication<R>(PhantomData<R>);

/// Selects the servers that answer reads.
pub trait Answered: 'static {
    /// The name of the resulting algorithm.
    const NAME: &'static str;
    const READS: Reads;
}

#[derive(Debug)]
pub struct AtTheTail;

impl Answered for AtTheTail {
    const NAME: &'static str = "chain";
    const READS: Reads = Reads::Tail;
}

#[derive(Debug)]
pub struct AtEveryServer;

impl Answered for AtEveryServer {
    const NAME: &'static str = "craq";
    const READS: Reads = Reads::Apportioned;
}

/// Returns how many servers a cluster has: all nodes but the last. The only node of a cluster of one is a
/// server and its own master.
fn servers(nodes: u32) -> u32 {
    (nodes - 1).max(1)
}

/// Returns how many servers may fail permanently: fewer than half. The others form a chain that is long
/// enough to serve.
fn spare(nodes: u32) -> u32 {
    (servers(nodes) - 1) / 2
}

/// Faults prefer the ends of the chain, and a server that is about to become the tail.
pub(crate) fn is_at_an_end(role: RoleName) -> bool {
    matches!(role, RoleName::Head | RoleName::Tail | RoleName::Alone | RoleName::Joining)
}

impl<R: Answered> Algorithm for ChainReplication<R> {
    type Node = ChainNode;

    const NAME: &'static str = R::NAME;
    const IS_BUILT_IN: bool = true;

    fn config(nodes: u32) -> Config {
        let config = Config::new((1..=servers(nodes)).map(NodeId), NodeId(nodes));
        Config { reads: R::READS, least: spare(nodes) as usize + 1, ..config }
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        let Config { servers, master, least, .. } = Self::config(nodes);
        Config { servers, master, least, ..config.clone() }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate().map_err(|error| error.to_string())?;
        has_place(nodes, |node| config.servers.contains(&node) || config.master == node)
    }
}

impl<R: Answered> Simulated for ChainReplication<R> {
    crate::forward! {
        request: key_value::command,
        is_refusal: key_value::is_refusal,
        load: key_value::read_load,
        random_workload: key_value::drawn,
        parse_request: key_value::short::parse_request,
        renumber: key_value::renumber,
        invariants: Watch::<Store>::default(),
        properties: synod_chain_replication::invariants::PROPERTIES,
        coverage_goals: coverage::ChainCoverage::new(R::READS),
        predicates: coverage::predicates(),
        label: ToString::to_string,
        describe: ChainEvent::describe,
        format_request: ToString::to_string,
        state_renderer: state_view::store_and_updates,
        summary: ChainSummary::default(),
        narrator: ChainNarrator::default(),
        has_rejoined: has_rejoined,
    }

    fn confirmed_reads() -> Option<ConfirmedReads<ChainNode>> {
        let master = |node: &ChainNode| node.confirms_reads().map(|master| Quorum::majority_of(&[master]));
        Some(ConfirmedReads::new(Store::is_read_only, master))
    }

    fn promise() -> Promise<ChainNode> {
        let large_values = large_values().catches_up(|nodes| nodes.iter().find_map(|(_, node)| lag(node)));
        key_value::promise().with_large_values(large_values)
    }

    const FAULTS: &'static [Fault] = &Fault::WITH_WIPE;

    fn tolerance(nodes: u32) -> Tolerance {
        let spared = BTreeSet::from([NodeId(nodes)]);
        Tolerance { needed: Some(nodes - spare(nodes)), spared, ..Tolerance::default() }
    }

    /// The cluster needs the master and the shortest chain that may serve.
    fn needed(config: &Config) -> Option<u32> {
        let separate_masters = if config.servers.contains(&config.master) { 0 } else { 1 };
        Some(config.least as u32 + separate_masters)
    }

    fn is_fault_target(node: &ChainNode) -> bool {
        is_at_an_end(node.role())
    }

    /// With small messages, a lagging server needs many to catch up. With a short detection interval, the
    /// master often suspects servers that are only slow.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let ms = Duration::from_millis;
        let batch = draws.pick(&[1, 2, 64]).copied().unwrap_or(64);
        let detection = draws.pick(&[60, 200, 200, 600]).copied().unwrap_or(200);
        Config {
            max_entries_per_update: batch,
            heartbeat_interval: ms(detection / 5),
            detection_interval: ms(detection),
            ..Self::config(nodes)
        }
    }

    /// A server that lost its disk asks the master to let it rejoin. A single-node cluster has no other node
    /// to ask.
    fn losing_disks(config: Config) -> Config {
        let rejoins = !config.servers.contains(&config.master);
        Config { rejoins, ..config }
    }

    fn captions() -> Option<Box<dyn Captions<ChainNode>>> {
        let captions = Described::<ChainNode> {
            request: |command| Some(key_value::short::written(command)),
            in_step: |_, event| {
                matches!(event, ChainEvent::AskedTail { .. })
                    .then(|| Note::new("gets a DIRTY read, and asks the tail which version is committed"))
            },
            // CRAQ's lecture opens at a dirty read. The chain's opens in epoch 4, when the head that crashed
            // is back as the tail.
            opens_lecture: |step| {
                step.what.effects().iter().any(|effect| match effect {
                    Effect::Event(ChainEvent::AskedTail { .. }) => true,
                    Effect::Event(ChainEvent::Configured { epoch, role: RoleName::Tail, .. }) => epoch.0 > 3,
                    _ => false,
                })
            },
            ..Described::by(Self::describe)
        };
        Some(in_sentences(captions, phrases::phrase))
    }

    const LECTURE: &'static str = match R::READS {
        Reads::Apportioned => include_str!("lecture-craq.toml"),
        _ => include_str!("lecture.toml"),
    };

    fn deployment() -> Deployment<Self::Node> {
        ChainNode::default_deployment().report(|node, config| report(node, config, &[config.master]))
    }
}

/// Promises progress under the limits of real nodes, divided by 128. The slowest link stands for 2 MB/s.
#[doc(hidden)]
pub fn large_values<N: Node<Request = Command>>() -> LargeValues<N> {
    key_value::large_values()
        .settings(&[
            ("threshold.message_bytes", "8192"),
            ("threshold.large_bytes", "8192"),
            ("threshold.piece_bytes", "8192"),
        ])
        .slowest(Duration::from_millis(500))
        .bounded_memory(key_value::LARGE_KEYS)
}

/// Describes a server that has yet to join the chain, or to learn that all its updates are committed.
#[doc(hidden)]
pub fn lag(node: &ChainNode) -> Option<String> {
    let id = node.id();
    if !node.is_master() && !node.configuration().is_member(id) {
        return Some(format!("{id} is not in the chain"));
    }
    (node.acked() < node.last()).then(|| format!("{id} waits for the tail after update {}", node.acked()))
}

fn has_rejoined(node: &ChainNode) -> bool {
    node.is_whole()
}

impl<R: Answered> Replicates for ChainReplication<R> {
    const VICTIMS: &'static [(&'static str, Victim)] =
        &[("the head", Victim::First), ("the middle", Victim::Middle), ("the tail", Victim::Last)];

    fn answers_dirty(event: &ChainEvent) -> bool {
        matches!(event, ChainEvent::AnsweredReads { dirty: 1.., .. })
    }
}

/// Describes a server or a master for real nodes.
#[doc(hidden)]
pub fn report(node: &ChainNode, config: &Config, masters: &[NodeId]) -> Report {
    node.status_report(config, masters).store_bytes(node.state_machine().bytes())
}
