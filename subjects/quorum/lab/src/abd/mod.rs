//! Atomic registers: clients read and write at any server, and see one order of all calls. The algorithm is
//! the module `abd` of the crate `synod-quorum`. This module connects it to the harnesses.
//!
//! | file | contents |
//! |---|---|
//! | `clients.rs` | the workload and its checker |
//! | `coverage.rs` | coverage goals, and predicates for scenarios |
//! | `phrases.rs` | the sentences that a student reads about events |
//! | `summary.rs` | the run summary |
//! | `state_view.rs` | a server's state as rows, for the timeline and the debugger |
//! | `spans.rs` | the names of spans |
//! | `scopes.rs` | the model checker's scopes and invariants |
//! | `conform.rs` | steps as actions of the spec `tla/quorum/Abd.tla` |
use std::time::Duration;

use synod_protocol::{
    Algorithm, ClientId, NodeId,
    deployment::{Deployment, Report},
    has_place, majority,
};
use synod_quorum::abd::{self, AbdEvent, Config, Request, Watch};
use synod_simulator::{Draws, KnobError, LivenessPromise};

use crate::{
    ConfirmedReads, RunDefaults, Simulated,
    film::{Captions, Described, in_sentences},
    load::{Load, WorkloadParams},
};

pub(crate) mod clients;
mod coverage;
mod phrases;
mod summary;
mod state_view;
mod spans;
mod scopes;
pub(crate) mod conform;

/// The algorithm of Attiya, Bar-Noy and Dolev, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct Abd;

/// A server.
pub type AbdNode = abd::Abd<i64>;

impl Algorithm for Abd {
    type Node = AbdNode;

    const NAME: &'static str = "abd";
    const IS_BUILT_IN: bool = true;

    fn config(nodes: u32) -> Config {
        Config::new((1..=nodes).map(NodeId))
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { retry: config.retry.clone(), ..Self::config(nodes) }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate()?;
        has_place(nodes, |node| config.members.contains(&node))
    }
}

impl Simulated for Abd {
    crate::forward! {
        random_workload: clients::random_workload,
        parse_request: clients::parse_request,
        promise: clients::promise(),
        invariants: Watch,
        properties: Watch::PROPERTIES,
        coverage_goals: coverage::AbdCoverage::default(),
        predicates: coverage::predicates(),
        label: ToString::to_string,
        describe: AbdEvent::describe,
        format_request: clients::written,
        state_renderer: state_view::copies,
        summary: summary::AbdSummary::default(),
        narrator: spans::AbdNarrator,
        format_response: format_response,
    }

    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Request<i64> {
        clients::Mix::DEFAULT.request(client, nth, draws)
    }

    fn renumber(request: &mut Request<i64>, number: &mut dyn FnMut(i64) -> i64) {
        if let Request::Write { value, .. } = request {
            *value = number(*value);
        }
    }

    fn load(words: &WorkloadParams) -> Result<Load<AbdNode>, KnobError> {
        let mix = clients::Mix::read(words)?;
        Ok(Load::new(move |client, nth, draws| mix.request(client, nth, draws)))
    }

    fn confirmed_reads() -> Option<ConfirmedReads<AbdNode>> {
        let is_read = |request: &Request<i64>| matches!(request, Request::Read { .. });
        Some(ConfirmedReads::new(is_read, |node| Some(node.read_quorum().clone())))
    }

    /// Describes work that a node must finish once faults and requests have ended.
    fn pending_work(node: &AbdNode) -> Option<String> {
        node.running().next().map(|running| format!("still runs a call of {}", running.caller.client))
    }

    /// A write waits for the one server that its client writes through.
    fn liveness() -> LivenessPromise {
        LivenessPromise::Sticky
    }

    /// The time limit of the liveness check. Each client writes through one fixed server, so several clients
    /// in a row may time out before one has a live server.
    const SERVES_WITHIN: Duration = Duration::from_secs(30);

    fn needed(config: &Config) -> Option<u32> {
        // Progress needs as many live servers as the larger quorum. A majority is the default.
        let larger = config.read_quorum.max(config.write_quorum);
        (larger > majority(config.members.len())).then_some(larger as u32)
    }

    /// Faults prefer servers that are in the middle of a write.
    fn is_fault_target(node: &AbdNode) -> bool {
        coverage::stores_a_write(node)
    }

    /// Picks random settings for one seed, by shrinking one of the two quorums as far as they still
    /// intersect. With an even number of servers, that is half of them.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let mut config = Self::config(nodes);
        let min = config.members.len() + 1 - config.read_quorum;
        *(if draws.chance(0.5) { &mut config.read_quorum } else { &mut config.write_quorum }) = min;
        config
    }

    fn captions() -> Option<Box<dyn Captions<AbdNode>>> {
        let captions = Described::<AbdNode> {
            request: |request| Some(Self::format_request(request)),
            opens_lecture: summary::finishes_a_write,
            ..Described::by(Self::describe)
        };
        Some(in_sentences(captions, phrases::phrase))
    }

    /// The demonstration scenario of `--lecture`. `opens_lecture` picks the step at which its timeline opens.
    const LECTURE: &'static str = include_str!("lecture.toml");

    /// The default size of `synod run`. Each call takes two rounds of messages to all servers, so a minute of
    /// them makes a large trace.
    fn run_defaults() -> RunDefaults {
        RunDefaults { operations: 600, sim_time: Duration::from_secs(15), ..RunDefaults::default() }
    }

    /// For real nodes: `fixed` settings must never change, and `free` ones may change at a restart.
    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new().fixed("members read_quorum write_quorum").free("retry").report(
            |_, config| {
                let mut report = Report::new().voters(&config.members);
                // The first member takes the writes of client 1.
                report.coordinators.clone_from(&config.members);
                report.coordinators.rotate_right(1);
                report.needs(config.read_quorum.max(config.write_quorum), &config.members, "servers")
            },
        )
    }
}

fn format_response(value: &Option<i64>) -> String {
    value.map_or("nothing".into(), |value| value.to_string())
}
