//! Builds a simulation of an algorithm from its [`Simulated`] implementation.
//!
//! `config` configures the simulator. Its scenario, a script of faults, may also contain client calls as
//! text.
use std::cell::RefCell;

use synod_protocol::{Algorithm, ClientId, ConfigOf, Observer};
use synod_simulator::{
    Config, ConfigError, Counting, DynObserver, Fault, Outcome, Scenario, ScenarioError, ScriptedCall,
    Simulation, Vocabulary,
};

use super::{RequestOf, Simulated, new_config, safety_checks};
use crate::{load::Load, monitor::LinearizabilityMonitor};

/// Reads a scenario, whose rules may wait for this algorithm's predicates on the nodes' states, and name its
/// kinds of messages.
///
/// # Errors
/// A line is invalid. The error names it, with the remedy.
pub fn scenario<A: Simulated>(text: &str) -> Result<Scenario, ScenarioError> {
    let predicates = A::predicates().names();
    Scenario::read(text, Vocabulary { predicates: &predicates, kinds: A::KINDS })
}

/// Lets the algorithm adapt its nodes' configuration to this run: to the loss of disks, and to the bound on
/// clock drift, if there is one.
pub(crate) fn adapted_to_faults<A: Simulated>(config: &Config, node_config: ConfigOf<A>) -> ConfigOf<A> {
    let node_config = if config.uses_fault(Fault::Wipe) { A::losing_disks(node_config) } else { node_config };
    let has_bounded_drift = !config.uses_fault(Fault::ClockJump) && !config.uses_fault(Fault::ClockStrobe);
    let max_drift_ppm = has_bounded_drift.then_some(config.clock.drift_ppm);
    A::with_clock_drift(node_config, max_drift_ppm)
}

/// A simulation of the algorithm. Its observers hide behind one type, so that the simulator is compiled once
/// for an algorithm.
pub(crate) type SimulationOf<'a, A> =
    Simulation<<A as Algorithm>::Node, Load<<A as Algorithm>::Node>, DynObserver<'a, <A as Algorithm>::Node>>;

/// Builds a simulation with the configuration's workload.
///
/// # Errors
/// The configuration is invalid.
pub fn simulation<'a, A: Simulated>(
    config: &Config,
    node_config: ConfigOf<A>,
    observer: &'a RefCell<dyn Observer<A::Node> + 'a>,
) -> Result<SimulationOf<'a, A>, ConfigError> {
    simulation_of::<A>(config, node_config, load::<A>(config), observer)
}

/// Returns the configuration's workload.
pub(crate) fn load<A: Simulated>(config: &Config) -> Load<A::Node> {
    // Some requests quote an earlier response, such as a lock's token.
    let reuse_response = A::reuse_response();
    let load = match (config.client.value_bytes, A::promise().large_values) {
        (Some(bytes), Some(large)) => large.load(bytes, config.client.read_burst),
        _ => A::load(&config.load).unwrap_or_else(|_| Load::new(A::request)),
    };
    load.repeating(reuse_response).with_requests(scripted_requests::<A>(config).unwrap_or_default())
}

/// Reads the requests of a scenario's calls.
fn scripted_requests<A: Simulated>(config: &Config) -> Result<Vec<(ClientId, RequestOf<A>)>, ConfigError> {
    let mut requests = Vec::new();
    for (client, _, ScriptedCall { request, .. }) in config.scripted_calls() {
        let parse_error = |examples| ConfigError::NoRequest { request: request.clone(), examples };
        // The algorithm parses the request as a user would type it.
        let parsed = A::parse_request(client, request).map_err(parse_error)?;
        requests.push((client, parsed));
    }
    Ok(requests)
}

/// Builds a simulation with `load` in place of the configuration's workload.
///
/// # Errors
/// The configuration is invalid.
pub fn simulation_of<'a, A: Simulated>(
    config: &Config,
    node_config: ConfigOf<A>,
    load: Load<A::Node>,
    observer: &'a RefCell<dyn Observer<A::Node> + 'a>,
) -> Result<SimulationOf<'a, A>, ConfigError> {
    if A::ASKS_IN_ORDER {
        refuse_open_loop(config)?;
    }
    if config.client.value_bytes.is_some() && A::promise().large_values.is_none() {
        let why =
            "it has no request of a given size (`Promise::with_large_values`); leave client.value_bytes out";
        return Err(ConfigError::Nodes(why.to_owned()));
    }
    let can_read = || A::promise().large_values.is_some_and(|large| large.scale.has_reads);
    if config.client.read_burst.is_some() && !(config.client.value_bytes.is_some() && can_read()) {
        let why = "client.read_burst needs client.value_bytes, and an algorithm with `LargeValues::reads`";
        return Err(ConfigError::Nodes(why.to_owned()));
    }
    scripted_requests::<A>(config)?;
    // A mixed run gives some nodes changed settings, as a rolling update does.
    let changed_config = new_config::<A>(config, &node_config).map_err(ConfigError::Nodes)?;
    Ok(with_hooks::<A>(Simulation::new(config.clone(), node_config, load, observer)?)
        .mixed_with(changed_config))
}

/// Rejects an open loop, in which calls start at a fixed rate regardless of answers. A client may then never
/// call again, so a lock that it holds would look like a failure of the algorithm.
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
    node_config: ConfigOf<A>,
    observer: &mut dyn Observer<A::Node>,
) -> Result<Outcome<A::Node>, ConfigError> {
    let goal_counter = Counting::new(A::coverage_goals());
    let invariants = safety_checks::<A>();
    let consistency_model = A::promise();
    let history_monitor = LinearizabilityMonitor::of(consistency_model, config);
    let observers = RefCell::new((observer, (goal_counter, (invariants, history_monitor))));
    let outcome = simulation::<A>(config, node_config, &observers)?.run();
    let (_, (goal_counter, _)) = observers.into_inner();
    Ok(Outcome { sometimes: goal_counter.tally, ..outcome })
}

/// Passes the algorithm's hooks for fault injection, scenarios, liveness and convergence to the simulator.
pub(crate) fn with_hooks<A: Simulated>(simulation: SimulationOf<'_, A>) -> SimulationOf<'_, A> {
    let value_bytes = simulation.config().client.value_bytes;
    let large_values = value_bytes.and_then(|_| A::promise().large_values);
    let state_bytes = large_values.and_then(|large| large.scale.state_values?.checked_mul(value_bytes?));
    let simulation = match large_values.and_then(|large| large.disagreement).or(A::disagreement()) {
        Some(convergence_check) => simulation.disagreement(convergence_check),
        None => simulation,
    };

    simulation
        // Synod's own algorithms encode their disk records without field names.
        .built_in(A::IS_BUILT_IN)
        // Fault injection prefers these nodes, which are usually the leaders.
        .fault_targets(A::is_fault_target)
        .predicates(A::predicates())
        // No disk is wiped while another node is still recovering its data.
        .has_rejoined(A::has_rejoined)
        .must_restart(A::must_restart)
        .groups(A::groups)
        .max_down(A::max_down)
        .has_leader(A::HAS_LEADER)
        .liveness(A::liveness())
        // The algorithm's consistency model tells writes from reads.
        .writes(|call| A::promise().is_write(call))
        .pending_work(A::pending_work)
        .state_bytes(state_bytes)
        .takes_effect(A::takes_effect)
        // The simulator replaces a client after a response that ends its session.
        .ends_session(A::ends_session)
}

/// Says why the algorithm need not survive asynchronous runs, which fire timers at any moment and cut nodes
/// off.
pub(crate) const fn why_only_timed<A: Simulated>() -> Option<&'static str> {
    if A::TRUSTS_TIMERS {
        return Some("the algorithm's safety depends on its timers");
    }
    let mut faults = A::FAULTS;
    while let [first, rest @ ..] = faults {
        if matches!(first, Fault::Partition) {
            return None;
        }
        faults = rest;
    }
    Some("the algorithm tolerates no partition")
}
