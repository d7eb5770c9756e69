//! A supervision tree. The algorithm is the crate `synod-concurrency`; this module connects it to the lab.
//!
//! | file | contents |
//! |---|---|
//! | `workload.rs` | the random trees of a sweep, and the crashes that clients ask for |
//! | `coverage.rs` | the coverage goals of a sweep and of the model checker |
//! | `display.rs` | events, signals and processes in summaries and timelines |
//! | `spans.rs` | one trace in Jaeger for each restart |
//! | `scopes.rs` | the trees that the model checker explores |
//! | `conform.rs` | steps as actions of the spec `tla/concurrency/Supervisor.tla` |
use synod_concurrency::{Config, Pid, Process, ProcessEvent, Request, Strategy, Watch, at_rest};
use synod_protocol::{
    Algorithm, ClientId, Effect,
    deployment::{Deployment, Report},
};
use synod_simulator::{Disagreement, Draws, Fault, Tolerance};

use crate::{
    RunDefaults, Simulated,
    film::{Captions, Described, Look},
    load::WorkloadParams,
};

mod workload;
mod coverage;
mod display;
mod spans;
mod scopes;
mod conform;

/// The supervision tree, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct Supervisor;

impl Algorithm for Supervisor {
    type Node = Process;

    const NAME: &'static str = "supervisor";
    const IS_BUILT_IN: bool = true;

    const MIN_NODES: u32 = 2;

    /// Returns a binary tree with OTP's defaults, in which n1, n2 and n3 have one strategy each.
    fn config(nodes: u32) -> Config {
        let mut config = Config::with_parents(&(2..=nodes).map(|id| id / 2).collect::<Vec<_>>());
        for (spec, strategy) in config.tree.values_mut().zip(workload::STRATEGIES) {
            spec.strategy = strategy;
        }
        config
    }

    /// A parent has a lower number than its children, so the first places of a tree are a tree.
    fn resized(config: &Config, nodes: u32) -> Config {
        let mut resized = Self::config(nodes);
        resized.tree.values_mut().zip(config.tree.values()).for_each(|(spec, kept)| *spec = *kept);
        resized
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate(nodes)
    }
}

impl Simulated for Supervisor {
    crate::forward! {
        load: workload::load,
        invariants: Watch::default(),
        properties: Watch::PROPERTIES,
        coverage_goals: coverage::CoverageGoals,
        label: display::label,
        describe: display::describe,
        format_request: workload::written,
        roles: display::role,
        state_renderer: display::rows,
        narrator: spans::Restarts::default(),
        format_response: format_response,
    }

    fn request(_: ClientId, _: u64, draws: &mut Draws) -> Request {
        workload::request(workload::PLACES, draws)
    }

    fn random_workload(nodes: u32, _: &mut Draws) -> WorkloadParams {
        WorkloadParams::from([("places".to_owned(), nodes.to_string())])
    }

    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        workload::tree(nodes, draws)
    }

    /// Returns the convergence check: no process waits, no permanent child is missing, and no orphan is left.
    fn disagreement() -> Option<Disagreement<Process>> {
        Some(|nodes| at_rest(&nodes.iter().map(|(_, process)| process).collect::<Vec<_>>()).err())
    }

    /// A tree lives in one VM, where signals may be late and are never lost. Clients crash its processes.
    /// Limited bandwidth is left out, because a full queue loses messages.
    const FAULTS: &'static [Fault] = &[
        Fault::Duplication,
        Fault::Delay,
        Fault::Clock,
        Fault::Pause,
        Fault::SlowNode,
        Fault::ClockJump,
        Fault::ClockStrobe,
        Fault::Clog,
    ];

    fn tolerance(nodes: u32) -> Tolerance {
        Tolerance { needed: Some(nodes), ..Tolerance::default() }
    }

    /// Parses a request that a user typed. The error lists examples.
    fn parse_request(_: ClientId, text: &str) -> Result<Request, String> {
        workload::read(text).ok_or_else(|| "crash, finish n3, start n1, whereis n2".to_owned())
    }

    fn captions() -> Option<Box<dyn Captions<Process>>> {
        Some(Box::new(Described::<Process> {
            request: |request| Some(Self::format_request(request)),
            response: |found| Some(Self::format_response(found)),
            message: |packet| Some((display::label(packet), Look::Plain)),
            opens_lecture: |step| {
                let is_it = |effect: &Effect<Process>| {
                    matches!(
                        effect,
                        Effect::Event(ProcessEvent::Restarts { strategy: Strategy::OneForAll, .. })
                    )
                };
                step.what.effects().iter().any(is_it)
            },
            ..Described::by(Self::describe)
        }))
    }

    /// The scenario of the demonstration run.
    const LECTURE: &'static str = include_str!("lecture.toml");

    /// The default size of a run. Crashes are rare enough that the default restart limit absorbs most of
    /// them.
    fn run_defaults() -> RunDefaults {
        RunDefaults { nodes: workload::PLACES, clients: 2, operations: 24, ..RunDefaults::default() }
    }

    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new().fixed("tree").report(|_, _| Report::new())
    }
}

fn format_response(found: &Option<Pid>) -> String {
    found.map_or("no process".to_owned(), |pid| format!("found {pid}"))
}
