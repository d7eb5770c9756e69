//! Dynamo: clients get, put and delete at any server, and receive all conflicting values. The algorithm is
//! the module `dynamo` of the crate `synod-quorum`. This module connects it to the harnesses.
//!
//! | file | contents |
//! |---|---|
//! | `clients.rs` | the workload, which passes contexts back, and its checker |
//! | `coverage.rs` | coverage goals, and predicates for scenarios |
//! | `phrases.rs` | the sentences that a student reads about events |
//! | `summary.rs` | the run summary |
//! | `state_view.rs` | a server's state as rows, for the timeline and the debugger |
//! | `spans.rs` | the grouping of messages into Jaeger traces |
//! | `scopes.rs` | the model checker's scopes and invariants |
//! | `conform.rs` | steps as actions of the spec `tla/quorum/Dynamo.tla` |
use std::time::Duration;

use synod_protocol::{
    Algorithm, ClientId, NodeId, Note,
    deployment::{Deployment, Need, Report},
    has_place, majority,
};
use synod_quorum::dynamo::{
    self, Config, DynamoEvent, Request, Response, View, Watch,
    invariants::{self, DELETED_STAYS_DELETED, NO_WRITE_IS_LOST, READS_ARE_FRESH, WRITES_HAVE_W_COPIES},
};
use synod_simulator::{Disagreement, Draws, Fault, KnobError, ReuseResponse};

use crate::{
    RunDefaults, Simulated,
    film::{Captions, Described, Rank, Role, Roles, in_sentences},
    key_value::short,
    load::{Load, WorkloadParams},
};

mod clients;
mod coverage;
mod phrases;
mod summary;
mod state_view;
mod spans;
mod scopes;
mod conform;

/// Dynamo, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct Dynamo;

/// A server.
pub type DynamoNode = dynamo::Dynamo<i64>;

impl Algorithm for Dynamo {
    type Node = DynamoNode;

    const NAME: &'static str = "dynamo";
    const IS_BUILT_IN: bool = true;

    fn config(nodes: u32) -> Config {
        Config::new((1..=nodes).map(NodeId))
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        let replicas = config.replicas.min(nodes as usize);
        Config {
            members: Self::config(nodes).members,
            replicas,
            read_quorum: config.read_quorum.min(replicas),
            write_quorum: config.write_quorum.min(replicas),
            ..config.clone()
        }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate()?;
        has_place(nodes, |node| config.members.contains(&node))
    }
}

impl Simulated for Dynamo {
    crate::forward! {
        parse_request: clients::parse_request,
        promise: clients::promise(),
        invariants: Watch::default(),
        coverage_goals: coverage::DynamoCoverage::default(),
        predicates: coverage::predicates(),
        label: ToString::to_string,
        format_request: clients::written,
        format_response: clients::response_text,
        state_renderer: state_view::versions,
        summary: summary::DynamoSummary::default(),
        narrator: spans::DynamoNarrator::default(),
    }

    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Request<i64> {
        clients::Mix::DEFAULT.request(client, nth, draws)
    }

    fn renumber(request: &mut Request<i64>, number: &mut dyn FnMut(i64) -> i64) {
        if let Request::Put { value: Some(value), .. } = request {
            *value = number(*value);
        }
    }

    /// Copies the context from an earlier response into a request.
    fn reuse_response() -> Option<ReuseResponse<DynamoNode>> {
        Some(clients::with_context)
    }

    fn load(words: &WorkloadParams) -> Result<Load<DynamoNode>, KnobError> {
        let mix = clients::Mix::read(words)?;
        Ok(Load::new(move |client, nth, draws| mix.request(client, nth, draws)))
    }

    fn random_workload(_: u32, draws: &mut Draws) -> WorkloadParams {
        let mut words = crate::abd::clients::random_workload(draws);
        words.extend(
            draws.pick(&["10", "30", "70"]).map(|deletes| ("deletes".to_owned(), (*deletes).to_owned())),
        );
        words
    }

    fn properties(config: &Config) -> &'static [&'static str] {
        &PROPERTIES[..if config.reads_are_fresh() { 4 } else { 3 }]
    }

    /// Checks convergence once faults and requests have ended.
    fn disagreement() -> Option<Disagreement<DynamoNode>> {
        Some(invariants::disagreement)
    }

    fn takes_effect(response: &Response<i64>) -> bool {
        !matches!(response, Response::Refused(_))
    }

    const FAULTS: &'static [Fault] = &Fault::WITH_WIPE;

    /// Turns off the collection of tombstones in runs that wipe disks, because it relies on durable state.
    fn losing_disks(config: Config) -> Config {
        Config { collects: false, ..config }
    }

    /// Returns how many servers must be up for progress, if a majority is not enough. With strict quorums,
    /// the worst case is that all servers that are down are homes of one key.
    fn needed(config: &Config) -> Option<u32> {
        let others = if config.sloppy { 0 } else { config.members.len() - config.replicas };
        let needed = others + config.read_quorum.max(config.write_quorum);
        (needed > majority(config.members.len())).then_some(needed as u32)
    }

    /// Faults prefer servers that hold hints for others.
    fn is_fault_target(node: &DynamoNode) -> bool {
        !node.hints().is_empty()
    }

    /// Picks random settings for one seed. When faults end, only a majority of the servers is sure to be up.
    /// Strict quorums can rely on that only if all servers are homes, so the other configurations use sloppy
    /// quorums.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let all = nodes as usize;
        let max = majority(nodes as usize);
        let shapes = [(3, 2, 2), (3, 2, 2), (2, 1, 2), (3, 1, 1), (all, all + 1 - max, max)];
        let (replicas, read_quorum, write_quorum) = shapes[draws.below(5) as usize];
        let often = Duration::from_millis(if draws.chance(0.5) { 50 } else { 500 });
        let config = Config {
            points: if draws.chance(0.5) { 1 } else { 16 },
            replicas,
            read_quorum,
            write_quorum,
            sloppy: replicas < all,
            tree_levels: 1 + draws.below(3) as u32,
            collect_every: often..3 * often,
            ..Self::config(nodes)
        };
        Self::resized(&config, nodes)
    }

    fn describe(event: &DynamoEvent) -> Note {
        event.describe(short::name)
    }

    fn captions() -> Option<Box<dyn Captions<DynamoNode>>> {
        let captions = Described::<DynamoNode> {
            request: |request| Some(Self::format_request(request)),
            response: |response| Some(Self::format_response(response)),
            opens_lecture: summary::stands_in,
            ..Described::by(Self::describe)
        };
        Some(in_sentences(captions, phrases::phrase))
    }

    fn roles() -> Option<Box<dyn Roles<DynamoNode>>> {
        Some(Box::new(|_: NodeId, view: &View| match view.hints {
            0 => Role::new("server", Rank::Plain),
            _ => Role::new("stand-in", Rank::Waits),
        }))
    }

    /// The demonstration scenario of `--lecture`. `opens_lecture` picks the step at which its timeline opens.
    const LECTURE: &'static str = include_str!("lecture.toml");

    /// The default size of `synod run`. Stand-ins, repairs and siblings occur within seconds, and a longer
    /// summary only repeats them.
    fn run_defaults() -> RunDefaults {
        RunDefaults { operations: 400, sim_time: Duration::from_secs(10), ..RunDefaults::default() }
    }

    /// For real nodes: `fixed` settings must never change, and `free` ones may change at a restart.
    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new()
            .fixed("members points replicas read_quorum write_quorum")
            .free("sloppy collects tree_levels patience hand_off_every compare_every collect_every")
            .alternatives(|config| {
                // Strict quorums keep every property of sloppy ones, but not the other way round.
                vec![
                    Config { sloppy: false, ..config.clone() },
                    Config { collects: !config.collects, ..config.clone() },
                ]
            })
            .report(|node, config| {
                let mut report = Report::new().voters(&config.members);
                report.needs.extend(node.refills_from().map(|from| Need::Refill { from }));
                report.needs(config.read_quorum.max(config.write_quorum), &config.members, "servers")
            })
    }
}

/// The last property holds only if quorums intersect.
const PROPERTIES: &[&str] = &[NO_WRITE_IS_LOST, WRITES_HAVE_W_COPIES, DELETED_STAYS_DELETED, READS_ARE_FRESH];
