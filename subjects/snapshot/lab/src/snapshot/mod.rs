//! Snapshots of a bank or of a token, as `node.application` says. The algorithm is the crate
//! `synod-snapshot`. This module connects it to the harnesses.
//!
//! | file | contents |
//! |---|---|
//! | `example.rs` | the two applications as one type, so that each harness is compiled once |
//! | `display.rs` | messages, events and requests as text, and the line of each cut in the timeline |
//! | `state_view.rs` | a process's state as rows, and its band in the timeline |
//! | `coverage.rs` | coverage goals, and predicates for scenarios |
//! | `phrases.rs` | the sentences that a student reads about events |
//! | `summary.rs` | the run summary |
//! | `spans.rs` | the grouping of messages into Jaeger traces |
//! | `scopes.rs` | the model checker's scopes |
//! | `conform.rs` | steps as actions of the spec `tla/snapshot/ChandyLamport.tla` |
use std::time::Duration;

use synod_protocol::{
    Algorithm, ClientId, NodeId,
    deployment::{Deployment, Report},
    link,
};
use synod_simulator::{Disagreement, Draws, Tolerance};
use synod_snapshot::{Body, Channels, Config, Marks, Pay, Request, Response, SnapshotEvent, Watch};

use crate::{
    Exemption, Invariants, RunDefaults, Simulated, differing,
    film::{Captions, Described, in_sentences},
};

mod example;
mod display;
mod state_view;
mod coverage;
mod phrases;
mod summary;
mod spans;
mod scopes;
mod conform;

pub use example::{Cargo, Example, Kind};

/// Snapshots, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct Snapshot;

/// A process of a bank or of a token game.
pub type SnapshotNode = synod_snapshot::Snapshot<Example>;

type Event = SnapshotEvent<Example>;
type Packet = link::Packet<Body<Example>>;

impl Algorithm for Snapshot {
    type Node = SnapshotNode;

    const NAME: &'static str = "snapshot";
    const IS_BUILT_IN: bool = true;

    fn config(nodes: u32) -> Config<Kind> {
        Config::new((1..=nodes).map(NodeId), Kind::Bank)
    }

    fn resized(config: &Config<Kind>, nodes: u32) -> Config<Kind> {
        Config { members: Self::config(nodes).members, ..config.clone() }
    }

    fn validate(config: &Config<Kind>, nodes: u32) -> Result<(), String> {
        config.validate()?;
        crate::are_the_nodes(&config.members, nodes, "snapshot")
    }
}

impl Simulated for Snapshot {
    crate::forward! {
        properties: Watch::<Example>::PROPERTIES,
        coverage_goals: coverage::SnapshotCoverage::default(),
        predicates: coverage::predicates(),
        label: display::label,
        describe: display::describe,
        format_request: display::format_request,
        format_response: display::format_response,
        roles: state_view::role,
        state_renderer: state_view::rows,
        summary: summary::SnapshotSummary::default(),
        narrator: spans::SnapshotNarrator,
    }

    fn is_refusal(response: &Response<Example>) -> bool {
        matches!(response, Response::Refused(_) | Response::UnderWay(_))
    }

    fn is_in_doubt(_: &Response<Example>) -> bool {
        false
    }

    /// A client that reads is sent to the collector and stays there, so only one client of four does.
    fn request(client: ClientId, _: u64, draws: &mut Draws) -> Request<Pay> {
        match draws.below(8) {
            0 => Request::Snapshot,
            1 if client.0 % 4 == 1 => Request::Last,
            _ => Request::Application(Pay { neighbour: draws.below(2) as u32, amount: 1 + draws.below(30) }),
        }
    }

    /// A client stays with its process, and would soon spend its whole balance. A refused client is replaced
    /// by a client of any process, so that the money and the token keep moving.
    fn ends_session(response: &Response<Example>) -> bool {
        matches!(response, Response::Refused(_))
    }

    fn invariants() -> Box<dyn Invariants<SnapshotNode>> {
        // All properties but the first, exactly-once delivery, count as unchecked until a snapshot is
        // complete.
        let of_snapshots = &Watch::<Example>::PROPERTIES[1..];
        let none_is_complete =
            Exemption::<SnapshotNode>::until(of_snapshots, "no snapshot was completed", |event| {
                matches!(event, synod_snapshot::SnapshotEvent::Complete { .. })
            });
        Box::new((Watch::<Example>::default(), none_is_complete))
    }

    /// Each snapshot that has begun reaches every process.
    fn disagreement() -> Option<Disagreement<SnapshotNode>> {
        Some(|nodes| differing(nodes, |node| &node.recorder().recorded))
    }

    /// Each snapshot that has begun is completed, and each message is received.
    fn pending_work(node: &SnapshotNode) -> Option<String> {
        let recorder = node.recorder();
        match (recorder.open.keys().next(), recorder.collected.keys().next(), node.link().unacknowledged()) {
            (Some(snapshot), ..) => Some(format!("still records its channels for snapshot {snapshot}")),
            (_, Some(snapshot), _) => Some(format!("lacks a part of snapshot {snapshot}")),
            (.., 0) => None,
            (.., messages) => Some(format!("has {messages} messages that were not acknowledged")),
        }
    }

    /// A snapshot needs every process, so none is lost permanently.
    fn tolerance(nodes: u32) -> Tolerance {
        Tolerance { needed: Some(nodes), ..Tolerance::default() }
    }

    /// Selects the nodes that fault injection prefers.
    fn is_fault_target(node: &SnapshotNode) -> bool {
        !node.recorder().open.is_empty()
    }

    /// Picks random settings for one seed. Markers (Chandy and Lamport) need FIFO channels. Coloured messages
    /// (Lai and Yang) do not, and mostly get unordered ones.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config<Kind> {
        let marks = if draws.chance(0.5) { Marks::Markers } else { Marks::Colours };
        Config {
            marks,
            ordered: marks == Marks::Markers || draws.chance(0.2),
            channels: if draws.chance(0.3) { Channels::Ring } else { Channels::All },
            application: if draws.chance(0.25) { Kind::Token } else { Kind::Bank },
            link: link::Config {
                window: draws.pick(&[2, 16, 16]).copied().unwrap_or(16),
                ..link::Config::default()
            },
            ..Self::config(nodes)
        }
    }

    const KINDS: &'static [&'static str] = &["Application", "Marker", "Part", "Ack"];

    fn captions() -> Option<Box<dyn Captions<SnapshotNode>>> {
        let captions = Described::<SnapshotNode> {
            request: |request| Some(display::format_request(request)),
            response: |response| Some(display::format_response(response)),
            message: display::arrow,
            snapshots: display::snapshots,
            ..Described::by(Self::describe)
        };
        Some(in_sentences(captions, phrases::phrase))
    }

    /// Parses a request from the debugger or a scenario. The error lists valid examples.
    fn parse_request(_: ClientId, text: &str) -> Result<Request<Pay>, String> {
        display::parse_request(text)
            .ok_or_else(|| "send 10, send 5 to neighbour 2, snapshot, last".to_owned())
    }

    /// The demonstration scenario of `--lecture`.
    const LECTURE: &'static str = include_str!("lecture.toml");

    /// The default size of `synod run`. The run has few messages, so that one can follow them.
    fn run_defaults() -> RunDefaults {
        RunDefaults {
            nodes: 4,
            clients: 4,
            operations: 400,
            sim_time: Duration::from_secs(10),
            ..RunDefaults::default()
        }
    }

    /// For real nodes: `fixed` settings must never change, and `free` ones may change at a restart.
    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new()
            .fixed("members channels marks ordered application")
            .free("link")
            .report(|_, config| Report::new().voters(&config.members))
    }
}
