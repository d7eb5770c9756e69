//! Remote calls under overload. The algorithm is the crate `synod-rpc`. This module connects it to the
//! harnesses.
//!
//! | file | contents |
//! |---|---|
//! | `clients.rs` | the guarantee to clients |
//! | `coverage.rs` | the settings that a sweep draws, and the coverage goals that it should reach |
//! | `phrases.rs` | the sentences that a student reads about events |
//! | `meter.rs` | the columns of `synod measure` |
//! | `spans.rs` | a span for each attempt |
//! | `scopes.rs` | the model checker's scopes |
//! | `conform.rs` | steps as actions of the specs in `tla/rpc` |
use std::time::Duration;

use synod_protocol::{
    Algorithm, ClientId, NodeId, Nodes,
    deployment::{Deployment, Report},
};
use synod_rpc::{
    Config, Earning, History, Outcome, Rpc, RpcEvent, Semantics, View, Watch, Work, policies::Jitter,
};
use synod_simulator::{Draws, Predicates, Tolerance};

use crate::{
    Node, RunDefaults, Simulated,
    film::{Captions, Described, MAX_CELLS, Rank, Role, Roles, Row, StateRenderer, in_sentences},
    meter::Meter,
    series::Series,
};

mod clients;
mod coverage;
mod phrases;
mod meter;
mod spans;
mod scopes;
mod conform;

/// Remote calls, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct RemoteCalls;

impl Algorithm for RemoteCalls {
    type Node = Rpc;

    const NAME: &'static str = "rpc";
    const IS_BUILT_IN: bool = true;
    const MIN_NODES: u32 = 2;

    fn config(nodes: u32) -> Config {
        Config::new(nodes)
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { nodes, layers: config.layers.min(nodes.saturating_sub(1)), ..config.clone() }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        if config.nodes != nodes {
            return Err(format!(
                "the setting `nodes` is {}: give the size of the cluster, {nodes}",
                config.nodes
            ));
        }
        config.validate()
    }
}

impl Simulated for RemoteCalls {
    crate::forward! {
        promise: clients::promise(),
        invariants: Watch::default(),
        coverage_goals: coverage::CoverageGoals::default(),
        label: ToString::to_string,
        describe: RpcEvent::describe,
        narrator: spans::Attempts::default(),
        format_request: format_request,
        format_response: format_response,
    }

    fn request(_: ClientId, _: u64, _: &mut Draws) -> Work {
        Work
    }

    fn properties(config: &Config) -> &'static [&'static str] {
        History::properties(config)
    }

    fn takes_effect(outcome: &Outcome) -> bool {
        outcome.is_ok()
    }

    fn is_in_doubt(outcome: &Outcome) -> bool {
        outcome.is_err()
    }

    /// Every call ends, and gives its permits back.
    fn pending_work(node: &Rpc) -> Option<String> {
        let calls = node.view().calls;
        let permits = node.permits();
        (calls > 0 || permits > 0).then(|| format!("has {calls} calls open and {permits} permits in use"))
    }

    /// No node can take the place of another one.
    fn tolerance(nodes: u32) -> Tolerance {
        Tolerance { needed: Some(nodes), ..Tolerance::default() }
    }

    /// Faults prefer servers at work, because the semantics differ in what a crash does to that work.
    fn is_fault_target(node: &Rpc) -> bool {
        node.view().running > 0
    }

    /// Picks random settings for one seed.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        coverage::random_config(nodes, draws)
    }

    /// The default settings demonstrate a retry storm, so real nodes get deadlines, backoff, a retry budget
    /// and bounded queues.
    fn real_config(nodes: u32) -> Config {
        Config {
            semantics: Semantics::ExactlyOnce,
            deadline: Some(Duration::from_secs(2)),
            backoff: Some(Jitter::Full),
            backoff_waits: Duration::from_millis(50)..Duration::from_secs(1),
            budget: Some(Earning::PerSuccess),
            bulkhead: Some(1_000),
            queue: Some(150),
            ..Config::new(nodes)
        }
    }

    fn meter(config: &Config) -> Option<Box<dyn Meter<Rpc>>> {
        Some(Box::new(meter::Figures::new(config)))
    }

    /// The attempts that matter are those of the callers, and not those of the clients.
    fn count(event: &RpcEvent, series: &mut Series) {
        match event {
            RpcEvent::Attempted { .. } => series.add("attempts", 1),
            RpcEvent::Executed { .. } => series.add("executed", 1),
            _ => {}
        }
    }

    fn predicates() -> Predicates<Rpc> {
        let works = |nodes: Nodes<'_, Rpc>| {
            nodes.iter().find(|(_, node)| Self::is_fault_target(node)).map(|(id, _)| id)
        };
        Predicates::default().with("server_works", works)
    }

    /// Parses a request from the debugger or a scenario. The error lists valid examples.
    fn parse_request(_: ClientId, text: &str) -> Result<Work, String> {
        if text.trim() == "work" { Ok(Work) } else { Err("work".into()) }
    }

    fn captions() -> Option<Box<dyn Captions<Rpc>>> {
        let captions = Described::<Rpc> {
            request: |work| Some(Self::format_request(work)),
            response: |outcome| Some(Self::format_response(outcome)),
            ..Described::by(Self::describe)
        };
        Some(in_sentences(captions, phrases::phrase))
    }

    fn roles() -> Option<Box<dyn Roles<Rpc>>> {
        Some(Box::new(|_: NodeId, view: &View| match view {
            View { is_server: true, queued: 100.., .. } => Role::new("server with a backlog", Rank::Tries),
            View { is_server: true, .. } => Role::new("server", Rank::Plain),
            View { tripped: 0, .. } => Role::new("caller", Rank::Plain),
            View { .. } => Role::new("caller with an open breaker", Rank::Waits),
        }))
    }

    /// Lays out a node's state as rows for the timeline and the debugger.
    fn state_renderer() -> Option<Box<dyn StateRenderer<Rpc>>> {
        Some(Box::new(|node: &Rpc| {
            let View { is_server, calls, queued, .. } = node.view();
            vec![match is_server {
                true => Row::list("queue", node.queued().take(MAX_CELLS)).out_of(queued as usize),
                false => Row::list("open calls", [calls]),
            }]
        }))
    }

    /// The demonstration scenario of `--lecture`.
    const LECTURE: &'static str = include_str!("lecture.toml");

    /// The default size of `synod run`.
    fn run_defaults() -> RunDefaults {
        RunDefaults {
            nodes: 3,
            operations: 1_000,
            sim_time: Duration::from_secs(20),
            ..RunDefaults::default()
        }
    }

    /// For real nodes: `fixed` settings must never change, and `free` ones may change at a restart.
    fn deployment() -> Deployment<Self::Node> {
        let free = "checked_as fan_out timeout attempts deadline backoff backoff_waits budget budget_per_mille budget_ceiling \
                    hedge_after breaker breaker_open_for breaker_probes bulkhead workers service service_time queue order \
                    rate_limit";
        Deployment::<Self::Node>::new()
            .fixed("nodes layers semantics")
            .free(free)
            .alternatives(|config| vec![Config { checked_as: Some(config.checked()), ..config.clone() }])
            .report(|_, _| Report::new())
    }
}

fn format_request(_: &Work) -> String {
    "work".into()
}

fn format_response(outcome: &Outcome) -> String {
    outcome.map_or_else(|why| why.as_str().into(), |receipt| receipt.to_string())
}
