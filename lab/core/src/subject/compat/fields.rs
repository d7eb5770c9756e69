//! Descriptively named methods that call the function pointers in the public fields of [`Subject`], a
//! type-erased algorithm.
//!
//! The fields are published API, so they keep their short names, and a user's program may replace any of
//! them. Each method therefore calls its field directly. `config` configures the simulator, and `settings`
//! are the nodes' own settings as JSON.
//!
//! A timed run is simulated in virtual time, and an untimed run is a list of actions, such as deliveries and
//! crashes. A successful shrink returns `Found`: the smaller counterexample, and the work that it took.
use std::io::Write;

use serde_json::Value as Json;
use synod_simulator::{Config, ConfigError, Draws, KnobError, Tolerance};

use crate::{
    data::{AutoSteps, Counterexample, Found, Line, Replayed, Scene, Shrunk, Until},
    load::WorkloadParams,
    subject::{Sample, Subject},
    verdict::RunResult,
};

impl Subject {
    /// Returns the path of the algorithm's type, for generated tests.
    pub(crate) fn type_path(&self) -> &'static str {
        (self.path)()
    }

    /// Returns the faults that a cluster of this size tolerates.
    pub(crate) fn fault_tolerance(&self, workload: &WorkloadParams, nodes: u32) -> Tolerance {
        (self.tolerance)(workload, nodes)
    }

    /// Rejects workload parameters that the algorithm does not know.
    pub(crate) fn validate_workload(&self, workload: &WorkloadParams) -> Result<(), KnobError> {
        (self.check_load)(workload)
    }

    /// Draws the workload parameters of a seed.
    pub(crate) fn random_workload(&self, nodes: u32, draws: &mut Draws) -> WorkloadParams {
        (self.drawn_load)(nodes, draws)
    }

    /// Returns the default node settings, adapted to the run's faults.
    pub(crate) fn default_node_settings(&self, config: &Config) -> Json {
        (self.node)(config)
    }

    /// Returns the node settings that the run's seed draws.
    pub(crate) fn random_node_settings(&self, config: &Config) -> Json {
        (self.drawn_node)(config)
    }

    /// Adapts node settings to a cluster of another size.
    pub(crate) fn resized_node_settings(&self, settings: &Json, from_nodes: u32, to_nodes: u32) -> Json {
        (self.resized)(settings, from_nodes, to_nodes)
    }

    /// Checks whether a cluster of this size works with these settings.
    pub(crate) fn validate_node_settings(&self, settings: &Json, nodes: u32) -> Result<(), String> {
        (self.validate)(settings, nodes)
    }

    /// Returns how many nodes must be up, if the settings decide that.
    pub(crate) fn nodes_needed_to_serve(&self, settings: &Json) -> Option<u32> {
        (self.needed)(settings)
    }

    /// Names the properties that are checked with these node settings.
    pub(crate) fn property_names(&self, settings: &Json) -> Vec<&'static str> {
        (self.properties)(settings)
    }

    /// Makes a timed run, and checks it.
    pub(crate) fn simulate(&self, config: &Config, settings: &Json) -> Result<RunResult, ConfigError> {
        (self.run)(config, settings)
    }

    /// Makes a timed run, and measures it.
    pub(crate) fn measure_run(
        &self,
        config: &Config,
        settings: &Json,
        count_bytes: bool,
    ) -> Result<Sample, ConfigError> {
        (self.sample)(config, settings, count_bytes)
    }

    /// Makes a timed run, and lists its calls, faults and unusual delays in a configuration.
    pub(crate) fn record_deviations(&self, config: &Config, settings: &Json) -> Option<Config> {
        (self.deviations)(config, settings)
    }

    /// Makes a timed run, and shrinks its list of actions. The result may also say that nothing is violated,
    /// or that the violation depends on timing.
    pub(crate) fn shrink_timed_run(&self, config: &Config, settings: &Json) -> Shrunk {
        (self.shrink_run)(config, settings)
    }

    /// Makes the untimed runs of a seed, and shrinks the one that ends in a violation.
    pub(crate) fn shrink_untimed_runs(&self, config: &Config) -> Option<Found> {
        (self.shrink_moves)(config)
    }

    /// Shrinks a counterexample that has no times.
    pub(crate) fn shrink_action_list(&self, run: &Counterexample) -> Option<Found> {
        (self.shrink_actions)(run)
    }

    /// Parses the actions of a replay file. An error has the index of its line.
    pub(crate) fn parse_actions(&self, lines: &[&str]) -> Result<Vec<Line>, (usize, serde_json::Error)> {
        (self.actions)(lines)
    }

    /// Replays a counterexample, to its end or to the row of its diagram that `until` names.
    pub(crate) fn replay_until(&self, run: &Counterexample, until: Until) -> Result<Replayed, ConfigError> {
        (self.replay)(run, until)
    }

    /// Replays a counterexample into a trace, and returns its last state.
    pub(crate) fn write_trace(&self, run: &Counterexample, trace: &mut dyn Write) -> Scene {
        let no_further_steps = AutoSteps::default();
        let (last_state, _actions) = (self.stage)(run, &no_further_steps, trace);
        last_state
    }
}
