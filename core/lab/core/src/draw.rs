//! Draws a small run from a seed, with its own cluster, workload and faults.
//!
//! A fixed configuration finds only the bugs that it exposes. So each seed draws the numbers of nodes and
//! clients, the classes, severity and rate of faults, and the algorithm's settings (swarm testing, Groce et
//! al. 2012). Faults may come faster than elections, because leadership bugs need several leaders within a
//! few calls, and leaders that fail right after a write.
//!
//! Each key has a random stream of its own, so one choice does not shift the others. A run has a phase with
//! faults, and then a liveness phase without new ones.
use std::{hash::Hasher, ops::Range, path::PathBuf, time::Duration};

use serde_json::Value as Json;
use synod_protocol::Digest;
use synod_simulator::{
    Client, Config, ConfigError, Delay, Draws, Fault, LivenessGoal, Override, Priorities, Scenario, Site,
    Strikes,
};

use crate::{
    byzantine,
    load::{LARGE_VALUES_PREFIX, MIXED_PREFIX, OLD_DISK_PREFIX, SEARCH_PREFIX, WorkloadParams, take_size},
    node_knobs,
    subject::Subject,
};

mod mixed;
pub(crate) use mixed::mixed_run;
mod slow_network;

/// The scenario and the settings that the user gave. They replace what a seed draws.
#[derive(Clone, Debug, Default)]
pub struct Overrides {
    /// The scenario and the path of its file.
    pub scenario: Option<(PathBuf, Scenario)>,
    /// Settings of the simulator and of the nodes, which are applied after all draws.
    pub set: Vec<Override>,
}

impl Overrides {
    /// Returns the node settings that the seed draws, with the overrides applied. Returns `None` if no
    /// override concerns the nodes.
    ///
    /// # Errors
    /// Fails if the resulting settings are invalid.
    pub fn node(&self, subject: &Subject, config: &Config) -> Result<Option<Json>, ConfigError> {
        let set = self.node_overrides();
        // A long `network.delay` concerns the nodes too, because all drawn times are then multiplied by the
        // slowdown.
        if set.is_empty() && self.slowdown() == 1 {
            return Ok(None);
        }
        let drawn = self.random_node_settings(subject, config);
        node_knobs::with_overrides(subject, drawn, config.nodes, &set).map(Some).map_err(ConfigError::Nodes)
    }

    /// Returns the settings of the scenario and then those of the command line.
    fn settings(&self) -> impl Iterator<Item = &Override> {
        self.scenario.iter().flat_map(|(_, scenario)| &scenario.knobs).chain(&self.set)
    }

    fn node_overrides(&self) -> Vec<Override> {
        node_knobs::node_overrides(self.scenario.as_ref().map(|(_, scenario)| scenario), &self.set)
    }

    /// Lists the overrides for the sweep report. Only reports with equal lists can be merged. A scenario
    /// appears with its file name and a digest of its content, but without its directory.
    pub fn in_words(&self) -> Vec<String> {
        let scenario = self.scenario.iter().map(|(file, scenario)| {
            let mut digest = Digest::new(0);
            digest.write(serde_json::to_string(scenario).unwrap_or_default().as_bytes());
            let name = file.file_name().unwrap_or_default().to_string_lossy();
            format!("--scenario {name} ({:016x})", digest.finish())
        });
        scenario.chain(self.set.iter().map(|(name, value)| format!("--set {name}={value}"))).collect()
    }
}

/// Separates the classes that a seed may draw from the two that every seed gets, and returns the settings that
/// enable those.
pub fn split_faults(faults: &[Fault]) -> (Vec<Fault>, Vec<Override>) {
    let mut drawn = Vec::new();
    let mut settings = Vec::new();
    for fault in faults {
        let (name, value) = match fault {
            // The schedule is fast, because the runs of a sweep last only seconds.
            Fault::PowerFailure => ("nemesis.power-failure", "every 20ms..1s for 20ms..1s"),
            Fault::OldDisk => (OLD_DISK_SHARE, "100%"),
            _ => {
                drawn.push(*fault);
                continue;
            }
        };
        settings.push((name.to_owned(), value.to_owned()));
    }
    (drawn, settings)
}

/// The setting for the share of a sweep's seeds that add a run in which a replaced disk boots again.
pub const OLD_DISK_SHARE: &str = "old_disk.share";

const MS: fn(u64) -> Duration = Duration::from_millis;

/// The keys of the random streams. Smaller keys belong to the classes of faults, and 1,001 to the settings of
/// the nodes.
const CLUSTER_KEY: u64 = 1_000;
const FAULT_TIMING_KEY: u64 = 1_002;
const PRIORITIES_KEY: u64 = 1_003;
const COMMON_FAULTS_ONLY_KEY: u64 = 1_004;
const WORKLOAD_KEY: u64 = 1_005;
const CLIENT_DEADLINE_KEY: u64 = 1_007;
const CRASHES_ONLY_KEY: u64 = 1_008;

/// Draws the run of this seed, with faults of these classes. The run follows the scenario, if any, and
/// overrides apply after all draws.
pub fn draw(subject: &Subject, seed: u64, faults: &[Fault], overrides: &Overrides) -> Config {
    let mut config = draw_settings(subject, seed, faults, overrides);
    // Nothing can be derived from an invalid size. `try_draw` reports it.
    let has_valid_size = check_size(subject, &config).is_ok();
    if has_valid_size {
        // The tolerance limits the faults: it says how many nodes must be up for progress, and which never
        // fail or lose their disks.
        config.tolerance = (subject.fault_tolerance)(&config.load, config.nodes);
    }

    // A node may lose its disk only if the algorithm lists that among the faults that it survives.
    config.process.may_wipe = subject.faults.contains(&Fault::Wipe);
    // The number of nodes `needed` for progress may depend on their settings, as with a large write quorum.
    if has_valid_size && let Ok(node_config) = overrides.node(subject, &config) {
        let needed = match node_config {
            Some(node_config) => (subject.nodes_needed_to_serve)(&node_config),
            None => (subject.nodes_needed_by_seed)(&config),
        };
        config.tolerance.needed = config.tolerance.needed.max(needed);
    }

    if has_valid_size {
        // This call chooses the Byzantine nodes and their behaviour. The seed may add some without a
        // `liars.*` setting only if the user has not changed the algorithm's list of faults.
        subject.byzantine.plan(&mut config, faults == subject.faults);
    }
    config
}

/// Draws the run of a seed as [`draw`] does, validates it, and also returns the settings of its nodes.
///
/// # Errors
/// Fails if the overrides are invalid, or do not fit what the seed draws.
pub fn try_draw(
    subject: &Subject,
    seed: u64,
    faults: &[Fault],
    overrides: &Overrides,
) -> Result<(Config, Json), String> {
    let config = draw(subject, seed, faults, overrides);
    check_size(subject, &config)?;
    (subject.validate_workload)(&config.load).map_err(|error| error.to_string())?;

    // The user's `node.*` overrides apply on top of the drawn settings.
    let node_config = node_knobs::with_overrides(
        subject,
        overrides.random_node_settings(subject, &config),
        config.nodes,
        &overrides.node_overrides(),
    )?;
    // Some nodes may boot with other settings (`mixed.node.*`), which must be valid too.
    subject.mixing.new_settings(&config, &node_config)?;
    Ok((config, node_config))
}

/// Validates the sizes and times from which other settings are derived. Call this before any of the
/// algorithm's hooks, which may allocate memory for each node.
pub(crate) fn check_size(subject: &Subject, config: &Config) -> Result<(), String> {
    let name = subject.name;
    let min = subject.min_nodes;
    let nodes = config.nodes;
    if nodes < min {
        return Err(format!("nodes={nodes}: {name} needs {min} nodes at least"));
    }
    // Only the sizes and times are checked here, so all other settings keep their defaults.
    let Config { clients, safety, liveness, client, .. } = config.clone();
    Config { nodes, clients, safety, liveness, client, ..Config::new(0) }
        .check()
        .map_err(|error| error.to_string())
}

/// Returns twice the longest time that the clients' pauses can add up to before they have made the calls of
/// the liveness phase.
pub(crate) fn time_for_liveness(config: &Config) -> Duration {
    const A_YEAR: f64 = 365.0 * 86_400.0;
    let calls_each = config.liveness.operations as f64 / f64::from(config.clients.max(1));
    // Whole seconds keep the rounding of a derived pace from changing the limit.
    Duration::from_secs((2.0 * calls_each * config.client.think.end.as_secs_f64()).min(A_YEAR) as u64)
}

/// Lengthens the liveness phase if it would end while the clients think.
pub(crate) fn make_time_for_liveness(config: &mut Config) {
    config.liveness.within = config.liveness.within.max(time_for_liveness(config));
}

/// Draws the settings of the simulator. `draw` adds the algorithm's fault tolerance afterwards, because the
/// algorithm cannot compute it for a cluster below its minimum size, which the user may have set.
pub(crate) fn draw_settings(subject: &Subject, seed: u64, faults: &[Fault], overrides: &Overrides) -> Config {
    let mut draws = Draws::new(seed, Site::Swarm, CLUSTER_KEY, 0);
    let base = Config::new(seed);

    // Half of the seeds omit the rarer classes, because a cluster under many simultaneous faults makes little
    // progress.
    let common_faults_only = Draws::new(seed, Site::Swarm, COMMON_FAULTS_ONLY_KEY, 0).chance(0.5);
    // A Byzantine node that builds messages from earlier ones (`composes`) needs a cluster that makes much
    // progress, so some of these seeds have no faults but crashes.
    let crashes_only = subject.byzantine.composes
        && faults == subject.faults
        && Draws::new(seed, Site::Swarm, CRASHES_ONLY_KEY, 0).chance(0.2);
    // The rarer classes are those that `Fault` lists after `Clock`.
    let is_drawn = |fault: &Fault| {
        if crashes_only { *fault == Fault::Crash } else { !common_faults_only || *fault <= Fault::Clock }
    };
    let faults: Vec<Fault> = faults.iter().copied().filter(is_drawn).collect();

    let mut config = Config {
        nodes: one_of(&mut draws, &[3, 3, 3, 3, 5, 5, 5, 5, 4, 7]),
        clients: one_of(&mut draws, &[1, 2, 4, 8]),
        operations: one_of(&mut draws, &[20, 60, 150, 400]),
        safety: MS(one_of(&mut draws, &[3_000, 6_000, 12_000])),
        // After the faults, five calls must succeed within the time that the algorithm declares.
        liveness: LivenessGoal::new(5, subject.serves_within),
        client: Client {
            think: MS(0)..MS(one_of(&mut draws, &[2, 50, 400])),
            // This is the timeout of one attempt.
            try_for: MS(one_of(&mut draws, &[100, 400])),
            ..base.client.clone()
        },
        ..base
    }
    // This enables a random subset of the fault classes, each with a random intensity.
    .swarm(&faults);

    // Packets that travel as long as an election takes may arrive when another node leads.
    if let Delay::Bimodal { far: long_delay, far_probability: long_delay_probability, .. } =
        &mut config.network.delay
    {
        *long_delay = MS(10)..MS(one_of(&mut draws, &[50, 150, 500, 1_500]));
        *long_delay_probability = one_of(&mut draws, &[0.02, 0.1, 0.3, 0.6]);
    }
    config.nemesis.at_favourite = one_of(&mut draws, &[0.0, 0.5, 0.9, 1.0]);
    draw_fault_timing(&mut config, seed);
    config.network.priorities = draw_priorities(seed, &faults);

    config.nodes = config.nodes.max(subject.min_nodes);
    if let Some((_, scenario)) = &overrides.scenario {
        fit_to_scenario(subject, &mut config, scenario);
    }
    let mut params =
        (subject.random_workload)(config.nodes, &mut Draws::new(seed, Site::Swarm, WORKLOAD_KEY, 0));
    // A drawn workload may dictate the size of the cluster.
    config.nodes = take_size(&mut params).unwrap_or(config.nodes);
    // A drawn workload may itself remove the leader, or transfer its leadership.
    if overrides.settings().any(|(name, value)| name == "require.stable_leader" && value == "true") {
        params.clear();
    }
    config.set_load(params);

    if config.client.keeps_id {
        // These clients call again under the same id after giving up. That matters most when they give up
        // sooner than a cluster replaces its leader.
        config.client.give_up_after =
            MS(one_of(&mut Draws::new(seed, Site::Swarm, CLIENT_DEADLINE_KEY, 0), &[120, 400, 1_500]));
    }

    // A drawn workload may tighten the liveness check, so that the algorithm must keep up with it. Once the
    // user changes the load, the algorithm's default check applies again. Only the settings with these
    // prefixes leave the load unchanged. They configure Byzantine nodes, the guided search, nodes with
    // different settings, replaced disks that boot again, and the runs with large values.
    let keeps_load = |name: &str| {
        [byzantine::PREFIX, SEARCH_PREFIX, MIXED_PREFIX, OLD_DISK_PREFIX, LARGE_VALUES_PREFIX]
            .iter()
            .any(|prefix| name.starts_with(prefix))
    };
    if overrides.settings().any(|(name, _)| !keeps_load(name)) {
        config.liveness.promise = None;
    }

    // If the user has set a long `network.delay`, the clients' times, the phases and the faults are stretched
    // to fit it.
    slow_network::slow_down(&mut config, overrides.slowdown());
    if let Some((_, scenario)) = &overrides.scenario {
        // The times in a scenario are fractions of the safety phase. So this phase ends by time and not after
        // a number of calls, unless the scenario says otherwise, and the calls that were drawn are spread
        // over it.
        let time_per_call =
            config.fault_phase().mul_f64(f64::from(config.clients) / config.operations as f64);
        config.client.think = Duration::ZERO..config.client.think.end.max(2 * time_per_call);
        config.operations = u64::MAX;
        config = config.with_scenario(scenario.clone());
    }

    for (name, value) in overrides.set.iter().filter(|setting| !node_knobs::is_node_setting(setting)) {
        // The names and values were validated when they were parsed.
        let _ = config.set_knob(name, value);
    }
    let overridden_names: Vec<&str> = overrides.settings().map(|(name, _)| name.as_str()).collect();
    let changes_pace =
        ["clients", "client.think", "liveness.operations"].iter().any(|name| overridden_names.contains(name));
    if changes_pace && !overridden_names.contains(&"liveness.within") {
        make_time_for_liveness(&mut config);
    }
    config
}

/// Draws for each class of faults how long a fault lasts, and the pause between two of them.
fn draw_fault_timing(config: &mut Config, seed: u64) {
    for (fault, strikes) in &mut config.nemesis.strikes {
        let draws = &mut Draws::new(seed, Site::Swarm, FAULT_TIMING_KEY, *fault as u64);
        *strikes = match fault {
            Fault::Crash => {
                Strikes { pause: duration_range(draws, 20, 3_000), lasts: duration_range(draws, 20, 2_000) }
            }
            _ => {
                Strikes { pause: duration_range(draws, 100, 5_000), lasts: duration_range(draws, 200, 5_000) }
            }
        };
    }
}

/// Gives some seeds priority-based scheduling of deliveries (PCT, Burckhardt et al. 2010), which finds orders
/// that random delays do not.
fn draw_priorities(seed: u64, faults: &[Fault]) -> Option<Priorities> {
    let draws = &mut Draws::new(seed, Site::Swarm, PRIORITIES_KEY, 0);
    // Priorities can delay a packet without a bound, so they are drawn only together with the fault of
    // delays.
    if !draws.chance(0.1) || !faults.contains(&Fault::Delay) {
        return None;
    }

    let change_points = draws.below(5) as u32;
    let first_deliveries = one_of(draws, &[100, 1_000, 10_000]);
    let time_between_deliveries =
        Duration::from_micros(50)..Duration::from_micros(one_of(draws, &[100, 500, 2_000]));
    Some(Priorities { change_points, among: first_deliveries, slot: time_between_deliveries })
}

/// Makes the cluster large enough and the run long enough for a scenario, unless the scenario sets the number
/// of nodes or the time itself.
fn fit_to_scenario(subject: &Subject, config: &mut Config, scenario: &Scenario) {
    const MAX_NODES: u32 = 99;
    for (_, at, call) in config.clone().with_scenario(scenario.clone()).scripted_calls() {
        let called_node = call.via;
        config.nodes = config.nodes.max(called_node.0.min(MAX_NODES));
        let at = Duration::from_nanos(at.0);
        if at >= config.safety {
            config.safety += at;
        }
    }

    loop {
        let tolerance = (subject.fault_tolerance)(&config.load, config.nodes);
        let scripted = Config { tolerance, ..config.clone() }.with_scenario(scenario.clone());
        let same_nodes = scripted.nodes == config.nodes;
        let same_time = scripted.safety == config.safety;
        match scripted.check() {
            Err(ConfigError::NoNode { node, .. }) if same_nodes && node <= MAX_NODES => config.nodes = node,
            // The scenario targets the node that never fails. In a larger cluster, that is another node.
            Err(ConfigError::NeverFails { .. }) if same_nodes && config.nodes < MAX_NODES => {
                config.nodes += 1
            }
            // The scenario injects a fault, or heals, after the end of the safety phase.
            Err(ConfigError::StrikesTooLate { at, .. } | ConfigError::HealsTooLate { at, .. })
                if same_time && at >= config.safety =>
            {
                config.safety = at + config.safety;
            }
            _ => return,
        }
    }
}

/// Lowers some of the algorithm's size thresholds, so that a short run crosses them. `thresholds` pairs each
/// name with a small value. Only one seed in three does this, because most runs should be like real ones.
pub(crate) fn with_thresholds(
    mut params: WorkloadParams,
    thresholds: &[(&str, usize)],
    draws: &mut Draws,
) -> WorkloadParams {
    let lowers_thresholds = draws.below(3) == 0;
    for (name, small) in thresholds {
        if lowers_thresholds && draws.chance(0.6) {
            params.insert(format!("threshold.{name}"), small.to_string());
        }
    }
    params
}

/// Picks an element uniformly. Callers repeat a value to make it more likely.
fn one_of<T: Copy>(draws: &mut Draws, among: &[T]) -> T {
    among[draws.below(among.len() as u64) as usize]
}

/// Draws a range of times. It ends at `min_ms` milliseconds, or at twice, four times, … as many, up to
/// `max_ms`. It begins at an eighth of its end.
fn duration_range(draws: &mut Draws, min_ms: u64, max_ms: u64) -> Range<Duration> {
    let doublings = u64::from((max_ms / min_ms).max(1).ilog2());
    let longest = min_ms << draws.below(doublings + 1);
    MS(longest / 8)..MS(longest)
}
