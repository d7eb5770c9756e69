//! Paxos for a single value: clients propose values, and all learn the same one. The algorithm is the module
//! `single` of the crate `synod-paxos`. This module connects it to the harnesses.
//!
//! | file | contents |
//! |---|---|
//! | `clients.rs` | the workload and its checker |
//! | `coverage.rs` | coverage goals, and predicates for scenarios |
//! | `phrases.rs` | the sentences that a student reads about events |
//! | `summary.rs` | the run summary |
//! | `state_view.rs` | a server's state as rows, for the timeline and the debugger |
//! | `spans.rs` | the grouping of messages into Jaeger traces |
//! | `scopes.rs` | the model checker's scopes and invariants |
//! | `conform.rs` | steps as actions of the spec `tla/paxos/Paxos.tla` |
use std::time::Duration;

use synod_paxos::{
    QuorumSizes,
    single::{self, Config, PaxosEvent, Phase, Watch},
};
use synod_protocol::{
    Algorithm, ClientId, Effect, NodeId,
    deployment::{Deployment, Report},
    has_place, majority,
};
use synod_simulator::Draws;

use crate::{
    RunDefaults, Simulated,
    film::{Captions, Described, in_sentences},
};

mod clients;
mod coverage;
mod phrases;
mod summary;
mod state_view;
mod spans;
mod scopes;
pub(crate) mod conform;

pub use clients::Proposal;
pub(crate) use spans::PaxosNarrator;
pub(crate) use summary::PaxosSummary;

/// Paxos, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct Paxos;

/// A server.
pub type PaxosNode = single::Paxos<Proposal>;

impl Algorithm for Paxos {
    type Node = PaxosNode;

    const NAME: &'static str = "paxos";
    const IS_BUILT_IN: bool = true;

    fn config(nodes: u32) -> Config {
        Config::new((1..=nodes).map(NodeId))
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { retry: config.retry.clone(), ..Self::config(nodes) }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate().map_err(|error| error.to_string())?;
        has_place(nodes, |node| config.members.contains(&node))
    }
}

impl Simulated for Paxos {
    crate::forward! {
        promise: clients::promise(),
        invariants: Watch::<Proposal>::default(),
        properties: single::invariants::PROPERTIES,
        coverage_goals: coverage::PaxosCoverage::default(),
        predicates: coverage::predicates(),
        label: ToString::to_string,
        describe: PaxosEvent::describe,
        state_renderer: state_view::register,
        summary: PaxosSummary::default(),
        narrator: PaxosNarrator::default(),
        format_request: format_request,
        format_response: format_response,
    }

    fn request(client: ClientId, nth: u64, _: &mut Draws) -> Proposal {
        Proposal { client, nth }
    }

    fn needed(config: &Config) -> Option<u32> {
        larger_than_majority(config.quorums, config.members.len())
    }

    /// Faults prefer proposers that are in the middle of a ballot.
    fn is_fault_target(node: &PaxosNode) -> bool {
        node.phase() != Phase::Idle
    }

    /// Proposers that try again soon overrule each other often.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let ms = Duration::from_millis;
        let retry = draws.pick(&[50..150, 10..300, 20..25]).cloned().unwrap_or(50..150);
        let mut config = Config { retry: ms(retry.start)..ms(retry.end), ..Self::config(nodes) };
        if draws.pick(&[false, true]) == Some(&true) {
            // This is the smallest phase 2 quorum that intersects every phase 1 quorum.
            config.quorums.phase_2 = config.members.len() + 1 - config.quorums.phase_1;
        }
        config
    }

    fn captions() -> Option<Box<dyn Captions<PaxosNode>>> {
        let captions = Described::<PaxosNode> {
            request: |proposal| Some(Self::format_request(proposal)),
            response: |chosen| Some(Self::format_response(chosen)),
            opens_lecture: |step| {
                step.what.effects().iter().any(|effect| {
                    matches!(effect, Effect::Event(PaxosEvent::Proposed { bound_by: Some(_), .. }))
                })
            },
            ..Described::by(Self::describe)
        };
        Some(in_sentences(captions, phrases::phrase))
    }

    fn parse_request(client: ClientId, text: &str) -> Result<Proposal, String> {
        let nth = text.strip_prefix("x=").unwrap_or(text).trim().parse();
        nth.map(|nth| Proposal { client, nth }).map_err(|_| "7, x=7".to_owned())
    }

    const LECTURE: &'static str = include_str!("lecture.toml");

    /// A value is chosen almost at once, and a minute of faults after that would show nothing. So the default
    /// run is short, with two duelling proposers.
    fn run_defaults() -> RunDefaults {
        let defaults = RunDefaults::following::<Paxos>(include_str!("duel.toml"));
        RunDefaults { clients: 10, operations: 120, sim_time: Duration::from_secs(3), ..defaults }
    }

    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new().fixed("members quorums").free("retry").report(|node, config| {
            let report =
                Report::new().term(synod_protocol::Node::view(node).promised.round).voters(&config.members);
            report.needs(config.quorums.phase_1.max(config.quorums.phase_2), &config.members, "acceptors")
        })
    }
}

fn format_request(proposal: &Proposal) -> String {
    format!("propose {proposal}")
}

fn format_response(chosen: &Proposal) -> String {
    format!("chosen: {chosen}")
}

/// Returns how many of these acceptors must be up, if the larger quorum (Flexible Paxos) is more than a
/// majority. `None`: a majority is enough.
pub(crate) fn larger_than_majority(quorums: QuorumSizes, members: usize) -> Option<u32> {
    let larger = quorums.phase_1.max(quorums.phase_2);
    (larger > majority(members)).then_some(larger as u32)
}
