//! A type-erased algorithm: its constants, and the functions that are compiled for it.
//!
//! Sweeps, shrinking, replays and the program are written over a [`Subject`], so they are compiled once for
//! all algorithms. Only the functions here need the node's own type. They take the simulator's settings as a
//! `Config`, and those of the nodes as `Json`.
//!
//! A seed has one timed run, in virtual time, and several untimed runs, which are lists of actions such as
//! deliveries and crashes. The names of the fields are released API: `seed` makes the timed run, `moves` the
//! untimed ones, and `stage` serves the debugger.
use std::{cell::RefCell, io::Write, time::Duration};

use serde_json::Value as Json;
use synod_film::FindInterpreter;
use synod_protocol::{ConfigOf, Observer, Violation, verdicts::Verdicts};
use synod_simulator::{
    Config, ConfigError, Counting, Draws, DynObserver, Fault, KnobError, Liveness, Site, Tally, Tolerance,
    deviations, from_json,
};

use crate::{
    byzantine,
    data::{AutoSteps, Counterexample, Found, Line, Replayed, Scene, Shrunk, Until},
    load::WorkloadParams,
    simulated::{
        self, Simulated, adapted_to_faults, new_config, safety_checks, simulation, to_json, with_hooks,
    },
    verdict::{CheckedRun, OVERLOADED, Properties, RunResult},
};

pub(crate) mod compat;
pub(crate) mod table;
mod sample;
pub use sample::Sample;
pub(crate) use sample::{latency_ns, sample};

/// A type-erased algorithm.
#[allow(
    clippy::type_complexity,
    reason = "each function is named by its field, and its type is written once"
)]
#[derive(Clone, Copy, Debug)]
pub struct Subject {
    /// The algorithm's name on the command line.
    pub name: &'static str,
    /// The path of its type, for tests that are generated.
    pub path: fn() -> &'static str,
    /// The fault classes that are injected by default.
    pub faults: &'static [Fault],
    /// The smallest cluster that works.
    pub least_nodes: u32,
    /// The time within which calls should succeed after the faults end: [`Simulated::SERVES_WITHIN`].
    pub serves_within: Duration,
    /// Says which failures a cluster of this size survives under this workload:
    /// [`Simulated::tolerance_under`].
    pub tolerance: fn(&WorkloadParams, u32) -> Tolerance,
    /// Draws the Byzantine nodes of a run, and holds the private functions of the algorithm.
    pub liars: compat::Traits,
    /// Rejects workload parameters that the algorithm does not know.
    pub check_load: fn(&WorkloadParams) -> Result<(), KnobError>,
    /// Draws a seed's workload parameters ([`Simulated::random_workload`]), and overrides of the size
    /// thresholds in the algorithm's code. The result is meant for [`Config::load`].
    pub drawn_load: fn(u32, &mut Draws) -> WorkloadParams,

    /// Returns the default node settings for this run.
    pub node: fn(&Config) -> Json,
    /// The settings of the nodes that the seed draws.
    pub drawn_node: fn(&Config) -> Json,
    /// Adapts settings of the nodes from a cluster of the first size to one of the second.
    pub resized: fn(node_config: &Json, old_size: u32, new_size: u32) -> Json,
    /// Checks whether settings of the nodes can be read, and says why not.
    pub read_node: fn(&Json) -> Result<(), String>,
    /// Checks whether a cluster of this size works with these settings, and says why not.
    pub validate: fn(&Json, u32) -> Result<(), String>,
    /// How many nodes must be up to serve, if the settings decide that.
    pub needed: fn(&Json) -> Option<u32>,

    /// Runs a seed of a sweep, with these settings of the nodes, or those that it draws.
    pub seed: fn(&Config, Option<&Json>) -> Result<(RunResult, Tally), ConfigError>,
    /// Makes the untimed runs of the seed, with its guided search if it has one, and returns what they
    /// violate.
    pub moves: fn(&Config) -> Option<Violation>,
    /// Makes the same runs, and shrinks the violation that one ends in.
    pub shrink_moves: fn(&Config) -> Option<Found>,
    /// Runs a configuration.
    pub run: fn(&Config, &Json) -> Result<RunResult, ConfigError>,
    /// Runs a configuration and measures it, with or without the bytes of its messages.
    pub sample: fn(config: &Config, node_config: &Json, counts_bytes: bool) -> Result<Sample, ConfigError>,
    /// Runs a configuration, and returns one that lists the run's deviations from a fault-free run, such as
    /// late packets and crashes.
    pub deviations: fn(&Config, &Json) -> Option<Config>,
    /// Runs a configuration, and shrinks its list of actions.
    pub shrink_run: fn(&Config, &Json) -> Shrunk,
    /// Shrinks a list of actions.
    pub shrink_actions: fn(&Counterexample) -> Option<Found>,
    /// Parses the actions of a replay file. An error has the index of the line.
    pub actions: fn(&[&str]) -> Result<Vec<Line>, (usize, serde_json::Error)>,
    /// Plays the actions of a counterexample and then any automatic steps, and writes every step as a trace.
    /// The `Scene` says what can happen next, and each `Line` is an action in the form of a replay file.
    pub stage: fn(&Counterexample, &AutoSteps, &mut dyn Write) -> (Scene, Vec<Line>),
    /// The names of the properties that are checked in runs of nodes with these settings.
    pub properties: fn(&Json) -> Vec<&'static str>,
    /// Finds the interpreter that adds to a timeline what the trace does not say, such as the roles of the
    /// nodes.
    pub interpreter: FindInterpreter,
    /// Replays a counterexample.
    pub replay: fn(&Counterexample, Until) -> Result<Replayed, ConfigError>,
}

/// Selects the random stream for the nodes' settings, among the streams from which a seed draws its
/// configuration (`Site::Swarm`).
const NODE_SETTINGS_KEY: u64 = 1_001;

/// Returns the seed's random node configuration, adapted to the run's faults.
pub(crate) fn random_node_config<A: Simulated>(config: &Config) -> ConfigOf<A> {
    let node_config =
        A::random_config(config.nodes, &mut Draws::new(config.seed, Site::Swarm, NODE_SETTINGS_KEY, 0));
    adapted_to_faults::<A>(config, node_config)
}

pub(crate) fn node_config_to_json<A: Simulated>(node_config: &ConfigOf<A>) -> Json {
    to_json(node_config)
        .unwrap_or_else(|error| panic!("{}: its settings cannot be serialized as JSON: {error}", A::NAME))
}

pub(crate) fn try_node_config_from_json<A: Simulated>(node_config: &Json) -> Result<ConfigOf<A>, String> {
    // The JSON may also hold the plan of the Byzantine nodes, which is no part of the algorithm's settings.
    from_json(byzantine::without_plan(node_config)).map_err(|error| error.to_string())
}

/// Reads settings into the algorithm's own type. The lab has written or validated them, so this cannot fail.
#[doc(hidden)]
pub fn node_config_from_json<A: Simulated>(node_config: &Json) -> ConfigOf<A> {
    try_node_config_from_json::<A>(node_config)
        .unwrap_or_else(|error| panic!("{}: its settings cannot be read back: {error}", A::NAME))
}

/// Runs to the end, under the algorithm's invariants and one more observer, and checks all properties.
pub(crate) fn run<A: Simulated, O: Observer<A::Node>>(
    config: &Config,
    node_config: ConfigOf<A>,
    observer: O,
) -> Result<(RunResult, Verdicts, O), ConfigError> {
    run_with_liveness::<A, O>(config, node_config, observer)
        .map(|(ended, verdicts, observer, _)| (ended, verdicts, observer))
}

/// Does the same as [`run`], and also returns the result of the liveness phase.
fn run_with_liveness<A: Simulated, O: Observer<A::Node>>(
    config: &Config,
    node_config: ConfigOf<A>,
    observer: O,
) -> Result<(RunResult, Verdicts, O, Liveness), ConfigError> {
    let properties = Properties::of::<A>(&node_config);
    let observers = RefCell::new((observer, safety_checks::<A>()));
    let finished = simulation::<A>(config, node_config, &observers)?.run_to_end();
    let (observer, invariants) = observers.into_inner();

    // This checks the clients' history, and gives each property its verdict.
    let CheckedRun { ended, verdicts, .. } =
        CheckedRun::of::<A>(config, &properties, &finished, &|name| invariants.not_checked(name));
    Ok((ended, verdicts, observer, finished.outcome.liveness))
}

/// The result of a seed's timed run.
pub(crate) struct TimedRun {
    pub(crate) ended: RunResult,
    pub(crate) verdicts: Verdicts,
    /// How often the run reached each coverage goal.
    pub(crate) goals: Tally,
}

/// Runs a seed of a sweep. The history is checked at the end, because checking it online would cost a third
/// of the throughput.
#[inline(never)]
pub(crate) fn timed_run<A: Simulated>(
    config: &Config,
    node_config: Option<&Json>,
) -> Result<TimedRun, ConfigError> {
    let node_config = node_config.map_or_else(|| random_node_config::<A>(config), node_config_from_json::<A>);
    let coverage_goals = A::coverage_goals();
    let (ended, verdicts, mut counting, liveness) =
        run_with_liveness::<A, _>(config, node_config, Counting::new(coverage_goals))?;
    // A cluster that served only after its load had stopped violates nothing. Such seeds are counted like a
    // coverage goal.
    if liveness.is_overloaded(&config.liveness) {
        counting.tally.reach(OVERLOADED);
    }
    Ok(TimedRun { ended, verdicts, goals: counting.tally })
}

/// Simulates the run, and returns a configuration that lists its deviations explicitly, so that the shrinker
/// can remove some.
pub(crate) fn deviations<A: Simulated>(config: &Config, node_config: &Json) -> Option<Config> {
    let invariants = RefCell::new(safety_checks::<A>());
    let observer: DynObserver<'_, A::Node> = &invariants;
    let load = simulated::load::<A>(config);
    let node_config = node_config_from_json::<A>(node_config);

    // Some boots of the run may get changed node settings.
    let changed_settings = new_config::<A>(config, &node_config).ok()?;
    let (with_deviations, _) = deviations::record_deviations(config, node_config, load, observer, |run| {
        // The hooks are the algorithm's functions for aiming faults, and for checking liveness and
        // convergence.
        with_hooks::<A>(run).mixed_with(changed_settings)
    })
    .ok()?;
    Some(with_deviations)
}
