//! A shared board, replicated without a leader: every server applies changes at once, and propagates them
//! later. The servers and the board are the crate `synod-crdt`. This module connects them to the harnesses.
//!
//! | file | contents |
//! |---|---|
//! | `clients.rs` | the workload |
//! | `coverage.rs` | coverage goals, and predicates for scenarios |
//! | `phrases.rs` | the sentences that a student reads about events |
//! | `state_view.rs` | a server's state as rows, for the timeline and the debugger, and what can be typed there |
//! | `spans.rs` | the grouping of messages into Jaeger traces |
//! | `spread.rs` | a Jaeger trace for each update on its way to all replicas |
//! | `scopes.rs` | the model checker's scopes and invariant |
//! | `conform.rs` | steps as actions of the spec `tla/crdt/DeltaSet.tla` |
//!
//! The board is the example document: a vote counter, topics with sets of tags, a title, a text and a tree of
//! folders.
use std::time::Duration;

use synod_crdt::{
    board::{Board, Change, Seen},
    replica::{Config, CrdtEvent, CrdtMessage, History, Replica, Replication, Request, Response, View},
};
use synod_protocol::{
    Algorithm, ClientId, Effect, NodeId, Note,
    deployment::{Deployment, Report},
    has_place,
};
use synod_simulator::{Disagreement, Draws, Tolerance};

use crate::{
    RunDefaults, Simulated, differing,
    film::{Captions, Described, Rank, Role, Roles, in_sentences},
};

mod clients;
mod coverage;
mod phrases;
mod state_view;
mod spans;
mod spread;
mod scopes;
mod meaning;
mod conform;

/// Replicated data types, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct Crdt;

/// A server.
pub type CrdtNode = Replica<Board>;

impl Algorithm for Crdt {
    type Node = CrdtNode;

    const NAME: &'static str = "crdt";
    const IS_BUILT_IN: bool = true;

    fn config(nodes: u32) -> Config {
        Config::new((1..=nodes).map(NodeId))
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { members: Self::config(nodes).members, ..config.clone() }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate()?;
        has_place(nodes, |node| config.members.contains(&node))
    }
}

impl Simulated for Crdt {
    crate::forward! {
        load: clients::load,
        parse_request: state_view::parse_request,
        // `History` checks causal consistency, and that each board is the join of its replica's updates.
        invariants: History::<Board>::default(),
        properties: History::<Board>::PROPERTIES,
        coverage_goals: coverage::CrdtCoverage::default(),
        predicates: coverage::predicates(),
        state_renderer: state_view::elements,
        narrator: spans::CrdtNarrator::default(),
    }

    fn request(_: ClientId, _: u64, draws: &mut Draws) -> Request<Change> {
        clients::request(clients::ALL, draws)
    }

    /// In the timeline, replicas with the same updates have the same colour.
    fn roles() -> Option<Box<dyn Roles<CrdtNode>>> {
        Some(Box::new(|_: NodeId, view: &View| Role::new("has", Rank::Plain).of(&view.updates)))
    }

    /// In the end, no replica may have updates that others lack.
    fn pending_work(node: &CrdtNode) -> Option<String> {
        node.owes().then(|| "has updates that others may lack".to_owned())
    }

    /// When all updates have been propagated, all boards are equal.
    fn disagreement() -> Option<Disagreement<CrdtNode>> {
        Some(|nodes| differing(nodes, |node| node.known()))
    }

    /// One server is enough to serve. But updates that only its disk has would be lost with it, so no disk
    /// fails permanently.
    fn tolerance(nodes: u32) -> Tolerance {
        Tolerance { needed: Some(nodes), ..Tolerance::default() }
    }

    fn takes_effect(response: &Response<Seen>) -> bool {
        !matches!(response, Response::Refused(_))
    }

    /// Faults prefer servers that have updates which others lack.
    fn is_fault_target(node: &CrdtNode) -> bool {
        node.owes()
    }

    /// Draws any of the three replication modes, and small buffers for the updates that others lack.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let ways = [Replication::State, Replication::Delta, Replication::Op];
        Config {
            replication: draws.pick(&ways).copied().unwrap_or(Replication::Delta),
            exchange_interval: Duration::from_millis(draws.pick(&[10, 50, 200]).copied().unwrap_or(50)),
            most_kept: draws.pick(&[2, 16, 256]).copied().unwrap_or(256),
            ..Self::config(nodes)
        }
    }

    fn label(message: &CrdtMessage<Board>) -> String {
        match message {
            CrdtMessage::Interval { up_to, part } => format!("Interval up to {up_to}, with {}", part.updates),
            CrdtMessage::Joined { up_to } => format!("Joined {up_to}"),
            CrdtMessage::Updates(updates) => {
                let names: Vec<String> = updates.iter().map(|update| update.dot().to_string()).collect();
                format!("Updates {}", names.join(" "))
            }
            CrdtMessage::Has(updates) => format!("Has {updates}"),
        }
    }

    fn describe(event: &CrdtEvent) -> Note {
        Note::new(match event {
            CrdtEvent::Changed { update } => format!("makes update {update}"),
            CrdtEvent::Learned { from } | CrdtEvent::Delivered { from } => {
                format!("applies updates from {from}")
            }
            CrdtEvent::Refused { from, why } => format!("refuses the message from {from}: {why}"),
        })
    }

    fn captions() -> Option<Box<dyn Captions<CrdtNode>>> {
        let captions = Described::<CrdtNode> {
            request: |request| Some(state_view::written(request)),
            opens_lecture: |step| {
                let mut effects = step.what.effects().iter();
                effects.any(|effect| matches!(effect, Effect::Event(CrdtEvent::Learned { from: NodeId(1) })))
            },
            ..Described::by(Self::describe)
        };
        Some(in_sentences(captions, phrases::phrase))
    }

    const LECTURE: &'static str = include_str!("lecture.toml");

    /// Runs are short by default. The board grows with each change, and whole states are sent: a minute of
    /// them fills a disk.
    fn run_defaults() -> RunDefaults {
        RunDefaults { operations: 400, sim_time: Duration::from_secs(10), ..RunDefaults::default() }
    }

    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new()
            .fixed("members replication")
            .free("exchange_interval most_kept")
            .converges_on(r#""Read""#)
            .report(|replica, config| {
                let report = Report::new().voters(&config.members);
                // Only operations can be known to exist before they arrive.
                if config.replication == Replication::Op {
                    report.detail("lag", replica.lag())
                } else {
                    report
                }
            })
    }
}
