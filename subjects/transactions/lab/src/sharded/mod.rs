//! The sharded store, with a Raft log for each group. `synod-transactions` has the state machines and the
//! controller, `synod-raft` has the log, and neither knows of the other.
//!
//! | file | contents |
//! |---|---|
//! | `node.rs`, `control.rs` | a server of a group, and the controller on the leader of group 0 |
//! | `config.rs`, `message.rs`, `data.rs` | the settings, the messages and events, and the data of a shard |
//! | `clients.rs` | the workload, and the guarantee to clients |
//! | `watch.rs`, `scopes.rs`, `conform.rs` | the invariants, the model checker's scopes, and the mapping to the spec |
//! | `coverage.rs`, `pictures.rs` | coverage goals and measurements; rows of timelines, and spans |
//! | `phrases.rs` | the sentences that a student reads about events |
//!
//! A group's snapshot also holds the results of the last 32 entries, each of which may be a whole shard.
use std::time::Duration;

use synod_kv::Output;
use synod_protocol::{
    Algorithm, Message as _,
    deployment::{Deployment, Report},
    readable,
};
use synod_simulator::{Draws, Fault, Group, Tolerance};
use synod_transactions::sharded::{GroupId, Machine, Response};

use crate::{
    RunDefaults, Simulated,
    film::{Captions, Described, in_sentences},
    meter::Meter,
};

mod node;
mod control;
mod config;
mod message;
mod data;
mod clients;
mod watch;
mod scopes;
mod conform;
mod coverage;
mod phrases;
mod pictures;

pub use config::Config;
pub use data::Data;
pub use message::{Event, Message, Timer, View};
pub use node::ShardedNode;
pub use watch::Watch;

/// The sharded store, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct Sharded;

impl Algorithm for Sharded {
    type Node = ShardedNode;

    const NAME: &'static str = "sharded";
    const IS_BUILT_IN: bool = true;

    const MIN_NODES: u32 = 3;

    fn config(nodes: u32) -> Config {
        Config::new(nodes)
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        let defaults = Config::new(nodes);
        let joined = config.joined.map(|joined| joined.min(defaults.groups()));
        Config { group_sizes: defaults.group_sizes, joined, ..config.clone() }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate(nodes)
    }
}

impl Simulated for Sharded {
    crate::forward! {
        request: clients::request,
        renumber: clients::renumber,
        load: clients::load,
        random_workload: clients::random_workload,
        parse_request: clients::parse_request,
        promise: clients::promise(),
        invariants: Watch::default(),
        properties: Watch::PROPERTIES,
        coverage_goals: coverage::CoverageGoals::default(),
        predicates: coverage::predicates(),
        describe: Event::describe,
        format_request: clients::written,
        state_renderer: pictures::rows,
        narrator: pictures::ShardedNarrator,
        has_rejoined: has_rejoined,
        format_response: format_response,
    }

    fn is_refusal(response: &Response<Output>) -> bool {
        match response {
            Response::Output(output) => synod_lab_core::key_value::is_refusal(output),
            other => matches!(other, Response::Denied(_)),
        }
    }

    fn captions() -> Option<Box<dyn Captions<ShardedNode>>> {
        Some(in_sentences(Described::<ShardedNode>::by(Event::describe), phrases::phrase))
    }

    fn takes_effect(response: &Response<Output>) -> bool {
        matches!(response, Response::Output(_))
    }

    /// Describes work that a node must finish once faults and requests have ended.
    fn pending_work(node: &ShardedNode) -> Option<String> {
        let Machine::Configurations(all) = node.machine() else { return None };
        all.next.as_ref().map(|next| format!("has not finished configuration {}", next.number))
    }

    const FAULTS: &'static [Fault] = &Fault::WITH_WIPE;

    /// `groups` requires a majority of each group, so the cluster as a whole needs no limit of its own.
    fn tolerance(_: u32) -> Tolerance {
        Tolerance { needed: Some(1), ..Tolerance::default() }
    }

    fn groups(config: &Config) -> Vec<Group> {
        (0..=config.groups()).map(|group| Group::majority_of(config.members(GroupId(group)))).collect()
    }

    /// Selects the nodes that fault injection prefers.
    fn is_fault_target(node: &ShardedNode) -> bool {
        node.raft().is_leader()
    }

    /// Picks random settings for one seed.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let mut config = Config::new(nodes);
        draws.shuffle(&mut config.group_sizes);
        config.shards = [1, 3, 12][draws.below(3) as usize];
        config.joined = draws.chance(0.3).then_some(1);
        config.retry_interval = Duration::from_millis([5, 30, 100][draws.below(3) as usize]);
        config.snapshot_after_bytes = draws.chance(0.3).then_some(2_000);
        config
    }

    fn real_config(nodes: u32) -> Config {
        Config { snapshot_after_bytes: Some(1 << 20), ..Config::new(nodes) }
    }

    fn meter(_: &Config) -> Option<Box<dyn Meter<ShardedNode>>> {
        Some(Box::new(coverage::Pauses::default()))
    }

    const KINDS: &'static [&'static str] = &[
        "Freeze",
        "Frozen",
        "Install",
        "Installed",
        "Delete",
        "Deleted",
        "Routes",
        "PreVote",
        "PreVoteReply",
        "RequestVote",
        "RequestVoteReply",
        "AppendEntries",
        "AppendEntriesReply",
        "InstallSnapshot",
        "InstallSnapshotReply",
    ];

    fn label(message: &Message) -> String {
        match message {
            Message::Order(order) => format!("{} s{} config={}", message.kind(), order.shard, order.number),
            Message::Report(report) => {
                format!("{} s{} config={}", message.kind(), report.shard, report.number)
            }
            Message::Routes(routes) => format!("Routes config={}", routes.number),
            Message::Raft(message) => message.kind().to_owned(),
        }
    }

    /// The demonstration scenario of `--lecture`.
    const LECTURE: &'static str = include_str!("lecture.toml");

    /// The default size of `synod run`.
    fn run_defaults() -> RunDefaults {
        RunDefaults { nodes: 9, ..RunDefaults::default() }
    }

    /// For real nodes: `fixed` settings must never change, and `free` ones may change at a restart.
    fn deployment() -> Deployment<Self::Node> {
        let free =
            "retry_interval announce_interval election_timeout heartbeat_interval snapshot_after_bytes";
        Deployment::<Self::Node>::new()
            .fixed("group_sizes shards joined")
            .free(free)
            .leads(Self::is_fault_target)
            .for_operators(|request| matches!(request, synod_transactions::sharded::Request::Change(_)))
            .report(|node, config| {
                let view = synod_protocol::Node::view(node);
                let report = Report::new().term(view.current_term.0).follows(
                    view.leader,
                    view.commit_index.0,
                    view.last_log_index.0,
                );
                let shards = (0..config.shards).filter(|shard| view.serving >> shard & 1 == 1);
                report
                    .detail("group", view.group.0)
                    .list("members", config.members(view.group))
                    .list("shards", shards)
            })
    }
}

fn has_rejoined(node: &ShardedNode) -> bool {
    node.raft().has_joined()
}

fn format_response(response: &Response<Output>) -> String {
    match response {
        Response::Output(output) => readable(output),
        Response::Accepted { number } => format!("accepted as configuration {number}"),
        Response::Configurations { current, .. } => format!("configuration {}", current.number),
        Response::Denied(why) => format!("denied: {why}"),
    }
}
