//! MapReduce: clients ask a coordinator for jobs, and workers carry their tasks out. The algorithm is the
//! crate `synod-mapreduce`. This module connects it to the harnesses. Node 1 is the coordinator.
//!
//! | file | contents |
//! |---|---|
//! | `clients.rs` | the workload and its checker |
//! | `coverage.rs` | coverage goals, and predicates for scenarios |
//! | `phrases.rs` | the sentences that a student reads about events |
//! | `summary.rs` | the run summary |
//! | `state_view.rs` | the tasks, as the timeline and the debugger show them |
//! | `spans.rs` | the grouping of messages into Jaeger traces |
//! | `scopes.rs` | the model checker's scopes |
//! | `conform.rs` | steps as actions of the spec |
use std::time::Duration;

use synod_mapreduce::{Config, MapReduceEvent, Response, View, Watch, text::TextJob};
use synod_protocol::{
    Algorithm, ClientId, Effect, NodeId,
    deployment::{Deployment, Report},
    has_place,
};
use synod_simulator::{Draws, Tolerance};

use crate::{
    RunDefaults, Simulated,
    film::{Captions, Described, Rank, Role, Roles, in_sentences},
};

mod clients;
mod coverage;
mod phrases;
mod summary;
mod state_view;
mod spans;
mod scopes;
mod conform;

pub(crate) use spans::MapReduceNarrator;
pub(crate) use summary::MapReduceSummary;

/// MapReduce, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct MapReduce;

/// The coordinator or a worker, of a cluster that counts and finds words.
pub type MapReduceNode = synod_mapreduce::MapReduce<TextJob>;

const COORDINATOR: NodeId = NodeId(1);

impl Algorithm for MapReduce {
    type Node = MapReduceNode;

    const NAME: &'static str = "mapreduce";
    const IS_BUILT_IN: bool = true;

    const MIN_NODES: u32 = 2;

    fn config(nodes: u32) -> Config {
        Config::new(COORDINATOR, (2..=nodes).map(NodeId))
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { workers: Self::config(nodes).workers, ..config.clone() }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate().map_err(|error| error.to_string())?;
        has_place(nodes, |node| config.coordinator == node || config.workers.contains(&node))
    }
}

impl Simulated for MapReduce {
    crate::forward! {
        promise: clients::promise(),
        invariants: Watch::<TextJob>::default(),
        properties: synod_mapreduce::invariants::PROPERTIES,
        coverage_goals: coverage::MapReduceCoverage::default(),
        predicates: coverage::predicates(),
        label: ToString::to_string,
        describe: MapReduceEvent::describe,
        format_request: clients::describe,
        format_response: clients::said,
        state_renderer: state_view::tasks,
        summary: MapReduceSummary::default(),
        narrator: MapReduceNarrator::default(),
    }

    fn request(_: ClientId, _: u64, draws: &mut Draws) -> TextJob {
        clients::request(draws)
    }

    fn captions() -> Option<Box<dyn Captions<MapReduceNode>>> {
        let captions = Described::<MapReduceNode> {
            opens_lecture: |step| {
                step.what
                    .effects()
                    .iter()
                    .any(|it| matches!(it, Effect::Event(MapReduceEvent::LostWorker { maps: 1.., .. })))
            },
            ..Described::by(Self::describe)
        };
        Some(in_sentences(captions, phrases::phrase))
    }

    /// The scenario that demonstrates the algorithm in a lecture.
    const LECTURE: &'static str = include_str!("lecture.toml");

    fn roles() -> Option<Box<dyn Roles<MapReduceNode>>> {
        Some(Box::new(|node: NodeId, view: &View| match view.attempt {
            _ if node == COORDINATOR => Role::new("coordinator", Rank::Leads),
            Some(attempt) => Role::new("works on attempt", Rank::Plain).of(attempt),
            None => Role::new("free", Rank::Plain),
        }))
    }

    fn takes_effect(response: &Response<clients::Output>) -> bool {
        matches!(response, Response::Finished(_))
    }

    /// Describes what a node has left to do at the end of a run: an open job, or regions to delete.
    fn pending_work(node: &MapReduceNode) -> Option<String> {
        match node {
            MapReduceNode::Coordinator(coordinator) => {
                coordinator.ledger().jobs().next().map(|(job, _)| format!("has not finished {job}"))
            }
            MapReduceNode::Worker(worker) => {
                let kept = worker.keeps().len();
                (kept > 0).then(|| format!("keeps regions of {kept} map tasks that no job needs"))
            }
        }
    }

    /// Two nodes must be up: the coordinator and one worker.
    fn tolerance(_: u32) -> Tolerance {
        Tolerance { needed: Some(2), ..Tolerance::default() }
    }

    /// The coordinator may crash, but no other node can replace it.
    fn must_restart(node: NodeId) -> bool {
        node == COORDINATOR
    }

    /// Faults prefer a coordinator with open jobs, and workers with regions, which a crash loses.
    fn is_fault_target(node: &MapReduceNode) -> bool {
        match node {
            MapReduceNode::Coordinator(coordinator) => coordinator.ledger().jobs().next().is_some(),
            MapReduceNode::Worker(worker) => worker.keeps().len() > 0,
        }
    }

    /// Jobs whose clients have given up must not starve the others. That shows only if the load goes on after
    /// the faults. Few seeds starve, so all of them draw this. The asynchronous runs still require an answer
    /// to every call.
    fn random_workload(_: u32, _: &mut Draws) -> crate::load::WorkloadParams {
        let mut params = crate::load::WorkloadParams::new();
        crate::load::require_progress_under_load(&mut params);
        params
    }

    /// Some tasks take longer than a lease lasts, so that it has to be renewed. Some leases are so short that
    /// live workers are declared dead. No task takes so long that the only worker left cannot keep up with
    /// the clients.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let ms = Duration::from_millis;
        let lease = draws.pick(&[40, 200, 200, 600]).copied().unwrap_or(200);
        let work = draws.pick(&[2, 20, 60]).copied().unwrap_or(60);
        Config {
            heartbeat_interval: ms(lease / 5),
            lease: ms(lease),
            work: ms(work / 10)..ms(work),
            backup_after: draws.pick(&[None, Some(1), Some(4)]).copied().unwrap_or_default(),
            regions_survive: draws.chance(0.25),
            ..Self::config(nodes)
        }
    }

    /// The default run has few jobs at a time, so it is easy to follow.
    fn run_defaults() -> RunDefaults {
        RunDefaults {
            clients: 2,
            operations: 100,
            sim_time: Duration::from_secs(20),
            ..RunDefaults::default()
        }
    }

    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new()
            .fixed("coordinator")
            .free("workers heartbeat_interval lease backup_after regions_survive work")
            .alternatives(|config| {
                let mut fewer = config.clone();
                fewer.workers.pop();
                if fewer.workers.is_empty() { Vec::new() } else { vec![fewer] }
            })
            .report(|_, config| {
                Report::new().needs(1, &[config.coordinator], "coordinators").needs(
                    1,
                    &config.workers,
                    "workers",
                )
            })
    }

    /// This setting says whether the workers share a file system, which is true either for all nodes or for
    /// none.
    const SAME_ON_ALL_NODES: &'static str = "regions_survive";
}
