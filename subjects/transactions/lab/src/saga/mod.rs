//! Sagas in the lab. The algorithm is the module `saga` of the crate `synod-transactions`.
//!
//! | file | contents |
//! |---|---|
//! | `clients.rs` | the sagas that clients ask for, and the anomalies that they must expect |
//! | `coverage.rs` | coverage goals, and conditions for scenarios |
//! | `pictures.rs` | rows for timelines, and traces for Jaeger |
//! | `scopes.rs` | the model checker's scopes |
//! | `conform.rs` | steps as actions of `tla/saga/Saga.tla` |
use std::time::Duration;

use synod_protocol::{
    Algorithm, ClientId, Effect, Nodes,
    deployment::{Deployment, Report},
};
use synod_simulator::{Disagreement, Draws, Tolerance};
use synod_transactions::saga::{Config, Marks, Plan, Response, SagaEvent, Server, Step, Style, invariants};

use crate::{
    RunDefaults, Simulated,
    film::{Captions, Described},
};

mod clients;
mod coverage;
mod pictures;
mod scopes;
mod conform;

/// Sagas, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct Saga;

impl Algorithm for Saga {
    type Node = Server;

    const NAME: &'static str = "saga";
    const IS_BUILT_IN: bool = true;

    fn config(nodes: u32) -> Config {
        Config::new(nodes)
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { nodes, ..*config }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate()?;
        if config.nodes == nodes {
            Ok(())
        } else {
            Err(format!("node.nodes is {}, but the cluster has {nodes} nodes", config.nodes))
        }
    }
}

impl Simulated for Saga {
    crate::forward! {
        request: clients::request,
        renumber: clients::renumber,
        load: clients::load,
        promise: clients::promise(),
        invariants: invariants::Watch,
        properties: invariants::PROPERTIES,
        coverage_goals: coverage::CoverageGoals,
        predicates: coverage::predicates(),
        label: ToString::to_string,
        describe: SagaEvent::describe,
        format_request: ToString::to_string,
        format_response: ToString::to_string,
        state_renderer: pictures::rows,
        narrator: pictures::Traces,
    }

    /// After the heal, each saga must be completed or compensated, and drop its marks.
    fn pending_work(server: &Server) -> Option<String> {
        if let Some(token) = server.sagas().next() {
            return Some(format!("has begun {}, which is neither completed nor compensated", token.saga));
        }
        let (id, _) = server.marks().next().filter(|_| server.config().marks != Marks::None)?;
        Some(format!("still has the mark of {id}"))
    }

    /// Checks convergence once faults and requests have ended.
    fn disagreement() -> Option<Disagreement<Server>> {
        Some(stocks_add_up)
    }

    fn takes_effect(response: &Response) -> bool {
        matches!(response, Response::Completed { .. })
    }

    /// The time limit of the liveness check. It is long, because marks refuse many sagas on the hot keys.
    const SERVES_WITHIN: Duration = Duration::from_secs(60);

    /// No node may fail permanently, because no key has a second copy.
    fn tolerance(nodes: u32) -> Tolerance {
        Tolerance { needed: Some(nodes), ..Tolerance::default() }
    }

    /// Selects the nodes that fault injection prefers.
    fn is_fault_target(server: &Server) -> bool {
        server.sagas().next().is_some()
    }

    /// Short deadlines let compensations race with their steps.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        Config {
            style: [Style::Orchestrated, Style::Orchestrated, Style::Choreographed][draws.below(3) as usize],
            marks: [Marks::None, Marks::None, Marks::Writers, Marks::All][draws.below(4) as usize],
            resend: Duration::from_millis([30, 100][draws.below(2) as usize]),
            deadline: Duration::from_millis([40, 150, 500][draws.below(3) as usize]),
            ..Config::new(nodes)
        }
    }

    const KINDS: &'static [&'static str] =
        &["Do", "Undo", "Release", "Done", "Refused", "Completed", "Compensated", "Ack"];

    fn captions() -> Option<Box<dyn Captions<Server>>> {
        Some(Box::new(Described::<Server> {
            request: |plan| Some(plan.to_string()),
            response: |response| Some(response.to_string()),
            opens_lecture: |step| {
                step.what.effects().iter().any(|it| {
                    matches!(it, Effect::Event(SagaEvent::Refused { step: Step::Take { key: 0, .. }, .. }))
                })
            },
            ..Described::by(Self::describe)
        }))
    }

    /// Parses a request from the debugger or a scenario. The error lists valid examples.
    fn parse_request(_: ClientId, text: &str) -> Result<Plan, String> {
        clients::parse_request(text).ok_or_else(|| clients::EXAMPLE.to_owned())
    }

    /// The demonstration scenario of `--lecture`. `opens_lecture` picks the step at which its timeline opens.
    const LECTURE: &'static str = include_str!("lecture.toml");

    /// The default size of `synod run`. Sagas overlap only if clients call often.
    fn run_defaults() -> RunDefaults {
        RunDefaults { operations: 1_000, sim_time: Duration::from_secs(10), ..RunDefaults::default() }
    }

    /// For real nodes: `fixed` settings must never change, and `free` ones may change at a restart.
    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new().fixed("nodes style marks stock").free("resend deadline").report(
            |_, config| {
                let mut report = Report::new();
                report.coordinators = (0..config.nodes).map(|client| config.home(ClientId(client))).collect();
                report
            },
        )
    }
}

/// Every saga of the workload gives as much as it takes, unless it is compensated.
fn stocks_add_up(nodes: Nodes<'_, Server>) -> Option<String> {
    let gain: i64 = nodes.iter().flat_map(|(_, server)| server.state().gains.values()).sum();
    (gain != 0).then(|| format!("the stocks together have changed by {gain}"))
}
