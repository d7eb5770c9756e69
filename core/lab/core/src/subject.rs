//! A type-erased algorithm: its constants, and the functions that are compiled for it.
//!
//! Sweeps, shrinking, replays and the program are written over a [`Subject`], so they are compiled once for
//! all algorithms. Only the functions here need the node's own type. They take the simulator's settings as a
//! `Config`, and those of the nodes as `Json`.
//!
//! A seed has one timed run, in virtual time, and several asynchronous runs, which are lists of actions such
//! as deliveries and crashes.
use std::{cell::RefCell, io::Write, time::Duration};

use serde_json::Value as Json;
use synod_film::FindInterpreter;
use synod_protocol::{ClientId, ConfigOf, NodeId, Observer, Violation, verdicts::Verdicts};
use synod_simulator::{
    Config, ConfigError, Counting, Draws, DynObserver, Fault, KnobError, Liveness, Site, Tally, Tolerance,
    deviations, from_json, untimed::Searched,
};

use crate::{
    byzantine::{self, ByzantineModel},
    data::{
        AutoSteps, ConvertedSteps, Counterexample, Found, Line, Replayed, RunKind, Scene, Shrunk, Until,
        live::Cluster,
    },
    load::WorkloadParams,
    promise::Scale,
    simulated::{
        self, Mixing, Simulated, adapted_to_faults, new_config, safety_checks, simulation, to_json,
        with_hooks,
    },
    verdict::{CheckedRun, OVERLOADED, Properties, RunResult},
};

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
    pub type_path: fn() -> &'static str,
    /// The fault classes that are injected by default.
    pub faults: &'static [Fault],
    /// The smallest cluster that works.
    pub min_nodes: u32,
    /// The time within which calls should succeed after the faults end: [`Simulated::SERVES_WITHIN`].
    pub serves_within: Duration,
    /// Says which failures a cluster of this size survives under this workload:
    /// [`Simulated::tolerance_under`].
    pub fault_tolerance: fn(&WorkloadParams, u32) -> Tolerance,
    /// Says how many Byzantine nodes the algorithm tolerates, and which nodes are always correct.
    pub byzantine: ByzantineModel,
    /// Says which settings the nodes of one run may differ in.
    pub mixing: Mixing,
    /// Says at which scale the algorithm promises progress with large values, if it does.
    pub large_values: fn() -> Option<Scale>,
    /// The reason why sweeps make no asynchronous runs of this algorithm, if they make none.
    pub why_only_timed: Option<&'static str>,
    /// The crate with the adapter, if the algorithm is a third-party library. A generated regression test calls
    /// the function `cluster` at its root, because all libraries share one type of algorithm.
    pub adapter_crate: Option<&'static str>,
    /// Rejects workload parameters that the algorithm does not know.
    pub validate_workload: fn(&WorkloadParams) -> Result<(), KnobError>,
    /// Draws a seed's workload parameters ([`Simulated::random_workload`]), and overrides of the size
    /// thresholds in the algorithm's code. The result is meant for [`Config::set_load`].
    pub random_workload: fn(u32, &mut Draws) -> WorkloadParams,

    /// Returns the default node settings for this run.
    pub default_node_settings: fn(&Config) -> Json,
    /// The settings of the nodes that the seed draws.
    pub random_node_settings: fn(&Config) -> Json,
    /// Adapts settings of the nodes from a cluster of the first size to one of the second.
    pub resized_node_settings: fn(node_config: &Json, old_size: u32, new_size: u32) -> Json,
    /// Checks whether settings of the nodes can be read, and says why not.
    pub parse_node_settings: fn(&Json) -> Result<(), String>,
    /// Checks whether a cluster of this size works with these settings, and says why not.
    pub validate_node_settings: fn(&Json, u32) -> Result<(), String>,
    /// How many nodes must be up to serve, if the settings decide that.
    pub nodes_needed_to_serve: fn(&Json) -> Option<u32>,
    /// Returns `nodes_needed_to_serve` for the settings that the seed draws, without converting them to JSON.
    pub nodes_needed_by_seed: fn(&Config) -> Option<u32>,

    /// Runs a seed of a sweep, with these settings of the nodes, or those that it draws.
    pub timed_run: fn(&Config, Option<&Json>) -> Result<TimedRun, ConfigError>,
    /// Makes the asynchronous runs of the seed, with its guided search if it has one, and returns what they
    /// violate.
    pub untimed_runs: fn(&Config, SearchProgress<'_>) -> Option<Violation>,
    /// Makes the same runs, and shrinks the violation that one ends in.
    pub shrink_untimed_runs: fn(&Config) -> Option<(Found, RunKind)>,
    /// Runs a configuration.
    pub simulate: fn(&Config, &Json) -> Result<RunResult, ConfigError>,
    /// Runs a configuration and measures it, with or without the bytes of its messages.
    pub measure_run:
        fn(config: &Config, node_config: &Json, counts_bytes: bool) -> Result<Sample, ConfigError>,
    /// Runs a configuration, and returns one that lists the run's deviations from a fault-free run, such as
    /// late packets and crashes.
    pub record_deviations: fn(&Config, &Json) -> Option<Config>,
    /// Runs a configuration, and shrinks its list of actions.
    pub shrink_timed_run: fn(&Config, &Json) -> Shrunk,
    /// Shrinks a list of actions.
    pub shrink_actions: fn(&Counterexample) -> Option<Found>,
    /// Parses the actions of a replay file. An error has the index of the line.
    pub parse_actions: fn(&[&str]) -> Result<Vec<Line>, (usize, serde_json::Error)>,
    /// Plays the actions of a counterexample and then any automatic steps, and writes every step as a trace.
    /// The `Scene` says what can happen next, and each `Line` is an action in the form of a replay file.
    pub play: fn(&Counterexample, &AutoSteps, &mut dyn Write) -> (Scene, Vec<Line>),
    /// Boots the nodes of a run, and executes none of its actions. The `Counterexample` describes the run,
    /// which need not fail.
    pub boot_debugger: fn(&Counterexample) -> Box<dyn Cluster>,
    /// Parses a request such as `x=1` into the action that sends it to a node. The error has examples.
    pub parse_request: fn(ClientId, NodeId, &str) -> Result<Line, String>,
    /// Formats an action as a person types it, if the action is a request.
    pub format_request: fn(&Line) -> Option<String>,
    /// Converts this many steps of a timed run to actions.
    pub convert_steps: fn(&Config, &Json, u64) -> ConvertedSteps,
    /// The names of the properties that are checked in runs of nodes with these settings.
    pub property_names: fn(&Json) -> Vec<&'static str>,
    /// The property that the algorithm promises its clients, if any.
    pub promised_property: fn() -> Option<&'static str>,
    /// Finds the interpreter that adds to a timeline what the trace does not say, such as the roles of the
    /// nodes.
    pub interpreter: FindInterpreter,
    /// Replays a counterexample.
    pub replay: fn(&Counterexample, Until) -> Result<Replayed, ConfigError>,
}

/// Gets the counts of a guided search from time to time, and returns whether it may go on.
pub type SearchProgress<'a> = &'a mut dyn FnMut(Searched) -> bool;

impl Subject {
    /// Turns the asynchronous runs and their shrinking off. Sweeps report the reason.
    #[must_use]
    pub fn without_untimed_runs(self, reason: &'static str) -> Subject {
        Subject {
            why_only_timed: Some(reason),
            untimed_runs: |_, _| None,
            shrink_untimed_runs: |_| None,
            ..self
        }
    }

    /// Removes the functions of the debugger, so that a test which only sweeps does not compile them.
    #[must_use]
    pub const fn without_debugger(self) -> Subject {
        Subject {
            play: |_, _, _| removed(),
            boot_debugger: |_| removed(),
            parse_request: |_, _, _| removed(),
            format_request: |_| removed(),
            convert_steps: |_, _, _| removed(),
            ..self
        }
    }

    /// Replays a counterexample into a trace, and returns its last state.
    pub(crate) fn write_trace(&self, run: &Counterexample, trace: &mut dyn Write) -> Scene {
        let no_further_steps = AutoSteps::default();
        let (last_state, _actions) = (self.play)(run, &no_further_steps, trace);
        last_state
    }
}

fn removed() -> ! {
    panic!("this function was removed from the `Subject`")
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

/// Runs a configuration with these settings of the nodes. The shrinker does this for each candidate.
#[inline(never)]
pub(crate) fn simulate<A: Simulated>(config: &Config, node_config: &Json) -> Result<RunResult, ConfigError> {
    run::<A, _>(config, node_config_from_json::<A>(node_config), ()).map(|(ended, ..)| ended)
}

/// Does the same as [`run`], and also returns the result of the liveness phase.
fn run_with_liveness<A: Simulated, O: Observer<A::Node>>(
    config: &Config,
    node_config: ConfigOf<A>,
    observer: O,
) -> Result<(RunResult, Verdicts, O, Liveness), ConfigError> {
    let properties = Properties::of::<A>(&node_config);
    let observers = RefCell::new((observer, safety_checks::<A>()));
    let outcome = simulation::<A>(config, node_config, &observers)?.run();
    let (observer, invariants) = observers.into_inner();

    // This checks the clients' history, and gives each property its verdict.
    let CheckedRun { ended, verdicts } =
        CheckedRun::of::<A>(config, &properties, &outcome, &|name| invariants.not_checked(name));
    Ok((ended, verdicts, observer, outcome.liveness))
}

/// The result of a seed's timed run.
pub struct TimedRun {
    /// How the run ended.
    pub ended: RunResult,
    /// The verdict on each property.
    pub verdicts: Verdicts,
    /// How often the run reached each coverage goal.
    pub goals: Tally,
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
