//! The one path from a user's settings to the configuration of a run: merge all of them, validate the result,
//! and then derive what was not given. So a setting makes the same run as a flag, with `--set` or `--over`,
//! and in a scenario.
//!
//! The sources are, in rising priority: the algorithm's defaults, the settings (`knobs`) of a fault-injection
//! scenario, and the command line. The result is the simulator's `Config`, and the nodes' own configuration
//! as JSON.
use serde_json::Value as Json;
use synod_simulator::{Config, Fault, Override, Scenario};

use crate::{
    commands::format_duration,
    draw::{check_size, make_time_for_liveness, time_for_liveness},
    node_knobs,
    run::{configure, spread_calls},
    simulated::RunDefaults,
    subject::Subject,
};

mod effect;
pub use effect::{are_alike, without_effect};

/// The user's settings for a run. Later fields override earlier ones.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Settings {
    /// The defaults. Their scenario applies unless the user gives faults or a scenario.
    pub usual: RunDefaults,
    /// `None`: all faults that the algorithm tolerates, or only those of the scenario.
    pub faults: Option<Vec<Fault>>,
    /// The user's scenario.
    pub scenario: Option<Scenario>,
    /// The settings of the simulator and of the nodes, by name.
    pub set: Vec<Override>,
    /// Whether the run is a small one for teaching, with a short liveness phase in which all nodes are
    /// healed.
    pub is_lecture: bool,
}

impl Settings {
    /// Creates settings that leave everything at these defaults.
    pub fn new(defaults: RunDefaults) -> Settings {
        Settings { usual: defaults, faults: None, scenario: None, set: Vec::new(), is_lecture: false }
    }

    /// Returns the configuration of the simulator and of each node.
    ///
    /// # Errors
    /// Fails if a setting is unknown, has an invalid value, or does not fit the others.
    pub fn resolve(&self, algorithm: &Subject, seed: u64) -> Result<(Config, Json), String> {
        let mut config = self.merge(algorithm, seed)?;
        // The numbers of nodes and clients and the durations are validated first, because other settings
        // derive from them.
        check_size(algorithm, &config)?;
        self.derive_pace(&mut config);

        let node_overrides = node_knobs::node_overrides(self.active_scenario(), &self.set);
        // This also stores the algorithm's fault tolerance in the configuration.
        let node_config = configure(algorithm, &mut config, &node_overrides)?;
        if self.is_lecture {
            // At the end, a run heals only the nodes that are needed, and cuts off the others. A lecture is
            // about one fault.
            config.tolerance.needed = Some(config.nodes);
        }

        // Add Byzantine nodes only if the settings ask for them.
        let draws_byzantine_by_default = false;
        algorithm.byzantine.plan(&mut config, draws_byzantine_by_default);
        config.check().map_err(|error| error.to_string())?;
        Ok((config, node_config))
    }

    fn active_scenario(&self) -> Option<&Scenario> {
        match (&self.scenario, &self.faults) {
            (Some(scenario), _) => Some(scenario),
            (None, None) => self.usual.scenario.as_ref(),
            (None, Some(_)) => None,
        }
    }

    fn is_given(&self, name: &str) -> bool {
        let of_scenario = self.active_scenario().into_iter().flat_map(|scenario| &scenario.knobs);
        of_scenario.chain(&self.set).any(|(given, _)| given == name)
    }

    /// Builds the simulator's configuration from all sources. Settings of the nodes are left out.
    fn merge(&self, algorithm: &Subject, seed: u64) -> Result<Config, String> {
        let faults = match (&self.faults, self.active_scenario()) {
            (Some(faults), _) => &faults[..],
            (None, Some(_)) => &[],
            (None, None) => algorithm.faults,
        };

        let RunDefaults { nodes, clients, operations, sim_time: fault_phase, .. } = self.usual;
        // The times in a user's scenario are fractions of the run, so by default its faults end with the time
        // and not with the calls.
        let operations = if self.scenario.is_some() { u64::MAX } else { operations };
        let mut config = Config {
            nodes,
            clients,
            operations,
            safety: fault_phase,
            ..Config::new(seed).with_faults(faults)
        };
        if self.is_lecture {
            config.liveness.operations = 2;
        }

        if let Some(scenario) = self.active_scenario() {
            config = config.with_scenario(scenario.clone());
        }
        for (name, value) in self.set.iter().filter(|setting| !node_knobs::is_node_setting(setting)) {
            config.set_knob(name, value).map_err(|error| format!("--set {name}={value}: {error}"))?;
        }
        Ok(config)
    }

    /// Derives the clients' think time between calls, and the time that the liveness phase allows for calls
    /// at that pace.
    fn derive_pace(&self, config: &mut Config) {
        if !self.is_given("client.think") {
            let mut paced = config.clone();
            // Calls without a limit cannot be spread over the run, and keep the default pace. An open loop,
            // in which calls arrive at `client.rate`, has no limit.
            if config.operations == u64::MAX || config.is_open_loop() {
                let RunDefaults { clients, operations, sim_time, .. } = self.usual;
                paced.clients = clients;
                paced.operations = operations;
                paced.safety = sim_time;
            }
            // With this think time, the calls fill most of the phase with faults.
            spread_calls(&mut paced);
            config.client.think = paced.client.think;
        }
        if !self.is_given("liveness.within") {
            make_time_for_liveness(config);
        }
    }
}

/// Returns warnings about settings that cannot do what they say. `set` has those of the command line, and
/// `config` is the result.
pub fn warnings(config: &Config, set: &[Override]) -> Vec<String> {
    let mut warnings = Vec::new();
    // Of several values for one setting, the last wins.
    for (index, (name, value)) in set.iter().enumerate() {
        let last_override = set[index + 1..].iter().rfind(|(other, _)| other == name);
        if let Some((_, last)) = last_override.filter(|(_, last)| last != value) {
            warnings.push(format!("{name} is given twice: {last} replaces {value}"));
        }
    }

    if config.is_open_loop() && set.iter().any(|(name, _)| name == "operations") {
        warnings.push(
            "operations (--ops) has no effect beside client.rate, whose calls last for the whole run"
                .to_owned(),
        );
    }

    // `time_for_liveness` includes a margin of a factor of two, which the warning leaves out.
    let total_think_time = time_for_liveness(config) / 2;
    if config.liveness.within < total_think_time {
        let within = format_duration(config.liveness.within);
        let think = format_duration(config.client.think.end);
        warnings.push(format!(
            "clients think for up to {think}, so they may not make {} calls in liveness.within={within}, and a correct cluster may \
             be reported as overloaded; raise liveness.within, or leave it out",
            config.liveness.operations
        ));
    }
    warnings
}
