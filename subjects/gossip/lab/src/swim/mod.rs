//! SWIM: clients ask for the member list, and occasionally tell a node to leave or to join again. The
//! algorithm is the module `swim` of the crate `synod-gossip`. This module connects it to the harnesses.
//!
//! | file | contents |
//! |---|---|
//! | `detection.rs` | the guarantees of the failure detector, which only runs check |
//! | `coverage.rs` | the coverage goals of a sweep, and the conditions that scenarios can wait for |
//! | `phrases.rs` | the sentences that a student reads about events |
//! | `summary.rs` | the summary of a run, and the rows of the timeline |
//! | `meter.rs` | detection times, false alarms and load, for `synod measure` |
//! | `spans.rs` | the grouping of messages into Jaeger traces |
//! | `scopes.rs` | the model checker's scopes |
//! | `conform.rs` | steps as actions of the spec `tla/gossip/Swim.tla` |
use std::time::Duration;

use synod_gossip::swim::{
    self, Body, Config, Request, SwimEvent, View,
    invariants::{self, Watch},
};
use synod_protocol::{
    Algorithm, ClientId, Effect, NodeId, Note, Step,
    deployment::{Deployment, Report},
    has_place, note,
};
use synod_simulator::{Disagreement, Draws, KnobError, Tolerance};

use crate::{
    RunDefaults, Simulated, events,
    film::{Captions, Described, Rank, Role, Roles, in_sentences},
    load::{Load, WorkloadParams},
    meter::Meter,
    only_setting,
};

mod detection;
mod coverage;
mod phrases;
mod summary;
mod meter;
mod spans;
mod scopes;
mod conform;

/// SWIM, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct Swim;

/// A member.
pub type SwimNode = swim::Swim;

impl Algorithm for Swim {
    type Node = SwimNode;

    const NAME: &'static str = "swim";
    const IS_BUILT_IN: bool = true;

    fn config(nodes: u32) -> Config {
        Config::new(nodes)
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { addresses: nodes, founders: config.founders.min(nodes), ..config.clone() }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate()?;
        has_place(nodes, |node| node.0 <= config.addresses)
    }
}

/// Draws a request. Of 100 calls, `leaves` ask a node to leave and five times as many to join, so most nodes
/// are members.
fn request(leaves: u64, draws: &mut Draws) -> Request {
    match draws.below(100) {
        drawn if drawn < leaves => Request::Leave,
        drawn if drawn < 6 * leaves => Request::Join,
        _ => Request::Members,
    }
}

const DEFAULT_LEAVE_PERCENT: u64 = 3;

impl Simulated for Swim {
    crate::forward! {
        invariants: (Watch::default(), detection::Detection::default()),
        coverage_goals: coverage::SwimCoverage,
        predicates: coverage::predicates(),
        label: ToString::to_string,
        describe: SwimEvent::describe,
        state_renderer: summary::rows,
        summary: summary::SwimSummary::default(),
        narrator: spans::SwimNarrator::default(),
        format_request: format_request,
        format_response: format_response,
    }

    fn request(_: ClientId, _: u64, draws: &mut Draws) -> Request {
        request(DEFAULT_LEAVE_PERCENT, draws)
    }

    fn load(words: &WorkloadParams) -> Result<Load<SwimNode>, KnobError> {
        let leaves = only_setting(words, "leaves", (100, "a percentage of the calls, from 0 to 100"))?;
        Ok(Load::new(move |_, _, draws| request(leaves.unwrap_or(DEFAULT_LEAVE_PERCENT), draws)))
    }

    fn random_workload(_: u32, draws: &mut Draws) -> WorkloadParams {
        draws
            .pick(&["0", "3", "10"])
            .map(|leaves| ("leaves".to_owned(), (*leaves).to_owned()))
            .into_iter()
            .collect()
    }

    fn properties(_: &Config) -> &'static [&'static str] {
        &[
            invariants::STATUSES_ONLY_RISE,
            invariants::NO_UPDATE_IS_LOST,
            invariants::INCARNATIONS_ARE_OWNED,
            detection::BOUNDED_DETECTION,
            detection::ROUND_ROBIN,
            detection::RESTARTS_CATCH_UP,
            detection::ANSWERS_ARE_THE_LIST,
        ]
    }

    /// Checks convergence once faults and requests have ended.
    fn disagreement() -> Option<Disagreement<SwimNode>> {
        Some(invariants::disagreement)
    }

    /// Each member serves alone.
    fn tolerance(_: u32) -> Tolerance {
        Tolerance { needed: Some(1), ..Tolerance::default() }
    }

    /// Picks random settings for one seed. Short suspicions (`alpha`) and few retransmissions (`lambda`) make
    /// lists differ more often.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        Config {
            founders: if draws.chance(0.5) { nodes } else { 1 + draws.below(nodes.into()) as u32 },
            k: draws.below(4) as u32,
            alpha: [0, 1, 2, 5][draws.below(4) as usize],
            lifeguard: draws.chance(0.5),
            lambda: if draws.chance(0.5) { 1 } else { 3 },
            updates_per_packet: if draws.chance(0.5) { 1 } else { 6 },
            ..Self::config(nodes)
        }
    }

    fn meter(config: &Config) -> Option<Box<dyn Meter<SwimNode>>> {
        Some(Box::new(meter::Detection::new(config)))
    }

    /// Parses a request from the debugger or a scenario. The error lists valid examples.
    fn parse_request(_: ClientId, text: &str) -> Result<Request, String> {
        let mut requests = [Request::Members, Request::Leave, Request::Join].into_iter();
        requests
            .find(|it| Self::format_request(it) == text.trim())
            .ok_or_else(|| "members, leave, join".into())
    }

    fn captions() -> Option<Box<dyn Captions<SwimNode>>> {
        let captions = Described::<SwimNode> {
            request: |request| Some(Self::format_request(request)),
            response: |response| Some(Self::format_response(response)),
            in_step: indirect_probe,
            opens_lecture: |step| events(step).any(|event| matches!(event, SwimEvent::Confirmed { .. })),
            ..Described::by(Self::describe)
        };
        Some(in_sentences(captions, phrases::phrase))
    }

    fn roles() -> Option<Box<dyn Roles<SwimNode>>> {
        Some(Box::new(|_: NodeId, view: &View| match (view.has_left, view.suspects) {
            (true, _) => Role::new("has left", Rank::Waits),
            (false, 0) => Role::new(format!("lists {}", view.listed + 1), Rank::Plain),
            (false, suspects) => Role::new(format!("suspects {suspects}"), Rank::Tries),
        }))
    }

    /// The demonstration scenario of `--lecture`. `opens_lecture` picks the step at which its timeline opens.
    const LECTURE: &'static str = include_str!("lecture.toml");

    /// The default size of `synod run`. The calls only look at the lists, so a few are enough.
    fn run_defaults() -> RunDefaults {
        RunDefaults {
            clients: 2,
            operations: 100,
            sim_time: Duration::from_secs(20),
            ..RunDefaults::default()
        }
    }

    /// For real nodes: `fixed` settings must never change, and `free` ones may change at a restart.
    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new()
            .fixed("addresses founders")
            .free("period round_trip k alpha lifeguard lambda updates_per_packet reconnect_every")
            .report(|node, _| Report::new().list("members", node.group()))
    }
}

fn format_request(request: &Request) -> String {
    format!("{request:?}").to_lowercase()
}

fn format_response(group: &[NodeId]) -> String {
    match group.len() {
        0 => "it has left".into(),
        1..=8 => group.iter().map(ToString::to_string).collect::<Vec<_>>().join(" "),
        size => format!("{size} members"),
    }
}

/// Names the members that a node asks to ping its target. With `k = 0`, or in a group of two, there are none.
fn indirect_probe(step: &Step<'_, SwimNode>, event: &SwimEvent) -> Option<Note> {
    let SwimEvent::AskedOthers { target } = event else { return None };
    let helpers = step.what.effects().iter().filter_map(|effect| match effect {
        Effect::Send(helper, message) if matches!(message.body, Body::PingReq(_)) => Some(helper.to_string()),
        _ => None,
    });
    let helpers = helpers.collect::<Vec<_>>().join(" and ");
    (!helpers.is_empty()).then(|| note!("asks {helpers} to ping {target}").because("its own ping has no ack"))
}
