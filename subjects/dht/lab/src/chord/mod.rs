//! Chord, with its store. The algorithm is the crate `synod-dht`. This module connects it to the harnesses.
//!
//! | file | contents |
//! |---|---|
//! | `clients.rs` | the workload and its checker |
//! | `coverage.rs` | coverage goals, and the hops that `synod measure` counts |
//! | `state_view.rs` | the rows of the timeline, and the spans |
//! | `scopes.rs` | the model checker's scopes |
//! | `conform.rs` | steps as actions of the spec `tla/dht/Chord.tla` |
use std::time::Duration;

use synod_dht::{ChordEvent, Config, Request, Response, Watch, watch};
use synod_protocol::{
    Algorithm, ClientId,
    deployment::{Deployment, Report},
};
use synod_simulator::{Disagreement, Draws, Fault, KnobError, Tolerance};

use crate::{
    RunDefaults, Simulated,
    film::{Captions, Described},
    load::{Load, WorkloadParams},
    meter::Meter,
};

mod clients;
mod coverage;
mod state_view;
mod scopes;
mod conform;

/// Chord, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct Chord;

/// A node of the ring.
pub type ChordNode = synod_dht::Chord;

const MS: fn(u64) -> Duration = Duration::from_millis;

impl Algorithm for Chord {
    type Node = ChordNode;

    const NAME: &'static str = "chord";
    const IS_BUILT_IN: bool = true;
    const MIN_NODES: u32 = 3;

    /// Small clusters have shorter lists, so that some of their nodes are outside the base. `synod torture`
    /// uses these settings too, so the timeout is far longer than a simulated round trip.
    fn config(nodes: u32) -> Config {
        Config::new(nodes, if nodes < 5 { 1 } else { 2 })
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate()?;
        match config.ids.len() {
            ids if ids == nodes as usize => Ok(()),
            ids => Err(format!("ids has {ids} identifiers for {nodes} nodes: give one for each node")),
        }
    }
}

impl Simulated for Chord {
    crate::forward! {
        random_workload: clients::random_workload,
        promise: clients::promise(),
        invariants: Watch::default(),
        properties: &[watch::SILENCE, watch::PRINCIPALS, watch::ORDERED_LISTS, watch::SINGLE_HOLDER],
        coverage_goals: coverage::CoverageGoals,
        label: ToString::to_string,
        describe: ChordEvent::describe,
        format_request: ToString::to_string,
        format_response: ToString::to_string,
        roles: state_view::role,
        state_renderer: state_view::rows,
        narrator: state_view::ChordNarrator,
    }

    fn is_refusal(response: &Response) -> bool {
        matches!(response, Response::NoSuchNode | Response::InBase)
    }

    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Request {
        clients::Mix::DEFAULT.request(client, nth, draws)
    }

    fn renumber(request: &mut Request, number: &mut dyn FnMut(i64) -> i64) {
        if let Request::Put { value, .. } = request {
            *value = number(*value);
        }
    }

    fn load(words: &WorkloadParams) -> Result<Load<ChordNode>, KnobError> {
        let mix = clients::Mix::read(words)?;
        Ok(Load::new(move |client, nth, draws| mix.request(client, nth, draws)))
    }

    /// Once joins and failures stop, the ring becomes ideal, and each key reaches its owner.
    fn disagreement() -> Option<Disagreement<ChordNode>> {
        Some(|nodes| watch::not_ideal(&nodes.iter().map(|(_, node)| node).collect::<Vec<_>>()))
    }

    /// Describes work that a node must finish once faults and requests have ended.
    fn pending_work(node: &ChordNode) -> Option<String> {
        node.disk().outbox.as_ref().map(|(to, _)| format!("has an unconfirmed parcel for {to}"))
    }

    /// Only the store's answers count, because a ring that serves no key can still give the others.
    fn takes_effect(response: &Response) -> bool {
        matches!(response, Response::Done | Response::Value(_))
    }

    /// The ring treats a silent node as dead. So nodes may crash and come back, but a message between two
    /// nodes that are up arrives in time.
    const FAULTS: &'static [Fault] = &[Fault::Duplication, Fault::Crash, Fault::Torn, Fault::CrashLoop];
    const TRUSTS_TIMERS: bool = true;

    /// The base never fails. Every node must come back, because no other node has its keys.
    fn tolerance(nodes: u32) -> Tolerance {
        let spared = Self::config(nodes).base_members().filter(|node| node.0 <= nodes).collect();
        Tolerance { needed: Some(nodes), spared, ..Tolerance::default() }
    }

    /// Faults prefer nodes that are in the middle of a handover.
    fn is_fault_target(node: &ChordNode) -> bool {
        node.disk().outbox.is_some()
    }

    /// The identifiers are drawn, so that neighbours vary. Short times fit many repairs into a short run.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let period = if draws.chance(0.3) { MS(60)..MS(200) } else { MS(150)..MS(300) };
        Config {
            ids: (0..nodes).map(|_| draws.bits()).collect(),
            period,
            timeout: MS(60),
            ..Self::config(nodes)
        }
    }

    /// A busy machine may keep a live process from answering for a long time.
    fn real_config(nodes: u32) -> Config {
        Config { timeout: MS(2_000), period: MS(2_000)..MS(3_000), ..Self::config(nodes) }
    }

    fn meter(_: &Config) -> Option<Box<dyn Meter<ChordNode>>> {
        Some(Box::new(coverage::Hops::default()))
    }

    /// Parses a request from the debugger or a scenario. The error lists valid examples.
    fn parse_request(_: ClientId, text: &str) -> Result<Request, String> {
        clients::parse_request(text).ok_or_else(|| "x=1, get x, find x, leave n3, join n3".to_owned())
    }

    fn captions() -> Option<Box<dyn Captions<ChordNode>>> {
        Some(Box::new(Described::<ChordNode> {
            request: |request| Some(request.to_string()),
            response: |response| Some(response.to_string()),
            in_step: |step, event| {
                let is_served = matches!(event, ChordEvent::Read { .. } | ChordEvent::Wrote { .. });
                let hops = state_view::hops(step).filter(|hops| is_served && *hops > 1)?;
                Some(event.describe().because(format!("the lookup has found it in {hops} hops")))
            },
            opens_lecture: |step| state_view::hops(step) >= Some(3),
            ..Described::by(Self::describe)
        }))
    }

    /// The demonstration scenario of `--lecture`. `opens_lecture` picks the step at which its timeline opens.
    const LECTURE: &'static str = include_str!("lecture.toml");

    /// The default size of `synod run`.
    fn run_defaults() -> RunDefaults {
        RunDefaults { nodes: 7, operations: 600, sim_time: Duration::from_secs(15), ..RunDefaults::default() }
    }

    /// For real nodes: `fixed` settings must never change, and `free` ones may change at a restart.
    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new().fixed("ids base successors").free("period timeout").report(
            |node, config| {
                let view = synod_protocol::Node::view(node);
                Report::new()
                    .detail("position", format!("{:016x}", config.id(node.id())))
                    .list("predecessor", view.predecessor)
                    .list("successors", &view.successors)
                    .detail("keys", view.keys)
                    .unready_if(view.predecessor.is_none(), "it is not in the ring")
            },
        )
    }
}
