//! A stream with checkpoints by barriers, aligned or unaligned as `node.barriers` says. The algorithm is
//! `synod_snapshot::stream`. This module connects it to the harnesses. n1 is the source, the last two nodes
//! are the join and the sink, and the others are mappers.
//!
//! | file | contents |
//! |---|---|
//! | `display.rs` | messages, events and requests as text, and the line of each checkpoint in the timeline |
//! | `state_view.rs` | a node's state as rows, and its band in the timeline |
//! | `coverage.rs` | coverage goals, and predicates for scenarios |
//! | `summary.rs` | the run summary, and what its checkpoints cost |
//! | `spans.rs` | the grouping of messages into Jaeger traces |
//! | `scopes.rs` | the model checker's scopes |
//! | `conform.rs` | steps as actions of the spec `tla/snapshot/Stream.tla` |
use std::time::Duration;

use synod_protocol::{
    Algorithm, ClientId, Effect, NodeId,
    deployment::{Deployment, Report},
    link,
};
use synod_simulator::{Draws, Tolerance};
use synod_snapshot::stream::{Barriers, Config, Entry, Request, Side, StreamEvent, Watch};

use crate::{
    Exemption, Invariants, RunDefaults, Simulated,
    film::{Captions, Described},
};

mod display;
mod state_view;
mod coverage;
mod summary;
mod spans;
mod scopes;
mod conform;

/// The stream, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct Stream;

pub type StreamNode = synod_snapshot::stream::Stream;

impl Algorithm for Stream {
    type Node = StreamNode;

    const NAME: &'static str = "stream";
    const IS_BUILT_IN: bool = true;

    /// With one mapper the join would have one input, and nothing to align.
    const MIN_NODES: u32 = 5;

    fn config(nodes: u32) -> Config {
        Config::new((1..=nodes).map(NodeId))
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { members: Self::config(nodes).members, ..config.clone() }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate()?;
        crate::are_the_nodes(&config.members, nodes, "checkpoint")
    }
}

impl Simulated for Stream {
    crate::forward! {
        properties: Watch::PROPERTIES,
        coverage_goals: coverage::StreamCoverage,
        predicates: coverage::predicates(),
        label: display::label,
        describe: display::describe,
        format_request: display::format_request,
        format_response: display::format_response,
        roles: state_view::role,
        state_renderer: state_view::rows,
        summary: summary::StreamSummary::default(),
        narrator: spans::StreamNarrator::default(),
    }

    fn request(_: ClientId, _: u64, draws: &mut Draws) -> Request {
        let side = if draws.chance(0.5) { Side::Left } else { Side::Right };
        if draws.below(8) == 0 {
            Request::Read
        } else {
            Request::Append(Entry { side, value: draws.below(10) as u32 })
        }
    }

    fn invariants() -> Box<dyn Invariants<StreamNode>> {
        // The first property is about complete checkpoints, so it counts as unchecked until there is one.
        let none_is_complete =
            Exemption::<StreamNode>::until(&Watch::PROPERTIES[..1], "no checkpoint was completed", |event| {
                matches!(event, StreamEvent::Complete(_))
            });
        Box::new((Watch::default(), none_is_complete))
    }

    /// In the end, clients can read the counts of the whole log. The invariants say that they are the right
    /// ones.
    fn pending_work(node: &StreamNode) -> Option<String> {
        let counted = &node.disk().complete;
        let all = node.disk().log.len();
        (!node.is_settled()).then(|| {
            format!(
                "has {all} entries, but counts for only {}",
                counted.offset.saturating_sub(counted.stored)
            )
        })
    }

    /// Each operator keeps its own copies, so none is lost permanently.
    fn tolerance(nodes: u32) -> Tolerance {
        Tolerance { needed: Some(nodes), ..Tolerance::default() }
    }

    /// Faults prefer operators in the middle of a checkpoint. An operator with more than one copy does not
    /// know yet whether the later checkpoint is complete.
    fn is_fault_target(node: &StreamNode) -> bool {
        node.disk().copies.len() > 1
    }

    /// Picks random settings for one seed.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let mut millis = |among: &[u64]| Duration::from_millis(draws.pick(among).copied().unwrap_or(1));
        let interval = millis(&[10, 50, 200]);
        let skew = millis(&[0, 2, 10, 20]);
        Config {
            barriers: if draws.chance(0.5) { Barriers::Aligned } else { Barriers::Unaligned },
            interval,
            skew,
            link: link::Config {
                window: draws.pick(&[4, 16, 16]).copied().unwrap_or(16),
                ..link::Config::default()
            },
            ..Self::config(nodes)
        }
    }

    const KINDS: &'static [&'static str] = &["Item", "Barrier", "Copied", "Ack", "Lost", "Restore"];

    fn captions() -> Option<Box<dyn Captions<StreamNode>>> {
        Some(Box::new(Described::<StreamNode> {
            request: |request| Some(display::format_request(request)),
            response: |response| Some(display::format_response(response)),
            message: display::arrow,
            snapshots: display::snapshots,
            opens_lecture: |step| {
                step.what
                    .effects()
                    .iter()
                    .any(|it| matches!(it, Effect::Event(StreamEvent::Arrived { is_held: true, .. })))
            },
            ..Described::by(Self::describe)
        }))
    }

    /// Parses a request from the debugger or a scenario. The error lists valid examples.
    fn parse_request(_: ClientId, text: &str) -> Result<Request, String> {
        display::parse_request(text).ok_or_else(|| "left 4, right 7, read".to_owned())
    }

    /// The demonstration scenario of `--lecture`. `opens_lecture` picks the step at which its timeline opens.
    const LECTURE: &'static str = include_str!("lecture.toml");

    /// The default size of `synod run`.
    fn run_defaults() -> RunDefaults {
        RunDefaults {
            clients: 4,
            operations: 400,
            sim_time: Duration::from_secs(10),
            ..RunDefaults::default()
        }
    }

    /// For real nodes: `fixed` settings must never change, and `free` ones may change at a restart.
    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new().fixed("members barriers keys").free("interval skew link").report(
            |node, config| Report::new().voters(&config.members).term(synod_protocol::Node::view(node).epoch),
        )
    }
}
