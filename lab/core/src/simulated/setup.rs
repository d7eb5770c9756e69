//! Builds a simulation of an algorithm from its [`Simulated`] implementation.
//!
//! `config` configures the simulator, and `node` the algorithm's nodes. A scenario is a fault-injection script, which may also script
//! calls as text for `A::typed` to parse. In an open loop, calls start at a fixed rate whether or not earlier ones were answered.
use std::cell::RefCell;

use synod_protocol::{Algorithm, ClientId, ConfigOf, Observer};
use synod_simulator::{
    Config, ConfigError, Counting, DynObserver, Fault, Outcome, Scenario, ScenarioError, ScriptedCall,
    Simulation, Vocabulary,
};

use super::{RequestOf, Simulated, new_config, safety_checks};
use crate::{load::Load, monitor::LinearizabilityMonitor};

/// Reads a scenario, with the predicates and the kinds of messages of this algorithm.
///
/// # Errors
/// A line is invalid. The error names it, with the remedy.
pub fn scenario<A: Simulated>(text: &str) -> Result<Scenario, ScenarioError> {
    let predicates = A::predicates().names();
    Scenario::read(text, Vocabulary { predicates: &predicates, kinds: A::KINDS })
}

/// Adapts the configuration of the nodes to the faults of this run.
pub(crate) fn adapted_to_faults<A: Simulated>(config: &Config, node: ConfigOf<A>) -> ConfigOf<A> {
    let node = if config.uses_fault(Fault::Wipe) { A::losing_disks(node) } else { node };
    let has_bound = !config.uses_fault(Fault::ClockJump) && !config.uses_fault(Fault::ClockStrobe);
    A::on_clocks(node, has_bound.then_some(config.clock.drift_ppm))
}

/// A simulation of the algorithm. Its observers hide behind one type, so that the simulator is compiled once for an algorithm.
pub(crate) type SimulationOf<'a, A> =
    Simulation<<A as Algorithm>::Node, Load<<A as Algorithm>::Node>, DynObserver<'a, <A as Algorithm>::Node>>;

/// Builds a simulation with the configuration's workload.
///
/// # Errors
/// The configuration is invalid.
pub fn simulation<'a, A: Simulated>(
    config: &Config,
    node: ConfigOf<A>,
    observer: &'a RefCell<dyn Observer<A::Node> + 'a>,
) -> Result<SimulationOf<'a, A>, ConfigError> {
    simulation_of::<A>(config, node, load::<A>(config), observer)
}

/// Returns the configuration's workload.
pub(crate) fn load<A: Simulated>(config: &Config) -> Load<A::Node> {
    let load = A::load(&config.workload()).unwrap_or_else(|_| Load::new(A::request)).repeating(A::repeats());
    load.with_requests(scripted_requests::<A>(config).unwrap_or_default())
}

/// Reads the requests of a scenario's calls.
fn scripted_requests<A: Simulated>(config: &Config) -> Result<Vec<(ClientId, RequestOf<A>)>, ConfigError> {
    let mut requests = Vec::new();
    for ScriptedCall { client, request, .. } in config.scripted_calls() {
        let wrong = |examples: String| {
            ConfigError::other(format!("the call \"{request}\" is not a request; examples: {examples}"))
        };
        requests.push((client, A::typed(client, &request).map_err(wrong)?));
    }
    Ok(requests)
}

/// Builds a simulation with `load` in place of the configuration's workload.
///
/// # Errors
/// The configuration is invalid.
pub fn simulation_of<'a, A: Simulated>(
    config: &Config,
    node: ConfigOf<A>,
    load: Load<A::Node>,
    observer: &'a RefCell<dyn Observer<A::Node> + 'a>,
) -> Result<SimulationOf<'a, A>, ConfigError> {
    if A::ASKS_IN_ORDER {
        refuse_open_loop(config)?;
    }
    scripted_requests::<A>(config)?;
    let new = new_config::<A>(config, &node).map_err(ConfigError::Nodes)?;
    Ok(with_hooks::<A>(Simulation::new(config.clone(), node, load, observer)?).mixed_with(new))
}

/// In an open loop a client may never call again, so that a lock which it holds would look like a failure of the algorithm.
fn refuse_open_loop(config: &Config) -> Result<(), ConfigError> {
    let why = "its clients ask in order (ASKS_IN_ORDER), and an open loop may drop a client after any call; leave client.rate out";
    if config.is_open_loop() { Err(ConfigError::Nodes(why.to_owned())) } else { Ok(()) }
}

/// Runs a configuration under the algorithm's invariants and one more observer.
///
/// # Errors
/// The configuration is invalid.
pub fn simulate<A: Simulated>(
    config: &Config,
    node: ConfigOf<A>,
    observer: &mut dyn Observer<A::Node>,
) -> Result<Outcome<A::Node>, ConfigError> {
    let counting = Counting::new(A::sometimes());
    let observers = RefCell::new((
        observer,
        (counting, (safety_checks::<A>(), LinearizabilityMonitor::of(A::promise(), config))),
    ));
    let outcome = simulation::<A>(config, node, &observers)?.run();
    let (_, (counting, _)) = observers.into_inner();
    Ok(Outcome { sometimes: counting.tally, ..outcome })
}

/// Passes the algorithm's hooks for fault injection, scenarios, liveness and convergence to the simulator.
pub(crate) fn with_hooks<A: Simulated>(simulation: SimulationOf<'_, A>) -> SimulationOf<'_, A> {
    let simulation = match A::disagreement() {
        Some(disagreement) => simulation.disagreement(disagreement),
        None => simulation,
    };
    simulation
        .built_in(A::IS_BUILT_IN)
        .fault_targets(A::is_favourite)
        .predicates(A::predicates())
        .has_rejoined(A::has_rejoined)
        .comes_back(A::comes_back)
        .groups(A::groups)
        .max_down(A::max_down)
        .has_leader(A::HAS_LEADER)
        .liveness(A::liveness())
        .writes(|call| A::promise().is_write(call))
        .unsettled(A::unsettled)
        .takes_effect(A::takes_effect)
        .ends_session(A::ends_session)
}
