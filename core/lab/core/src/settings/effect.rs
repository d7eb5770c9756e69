//! Finds settings that change nothing, by making the run with and without each. This needs no list of which
//! setting depends on which, so it also covers the settings of a user's algorithm.
use serde_json::Value as Json;
use synod_simulator::{Config, Override, Scenario};

use crate::{
    counterexample::{Counterexample, no_violation, recording::TraceHasher},
    subject::Subject,
};

/// These settings are limits and timeouts, which a run need not reach.
const LIMIT_SETTINGS: [&str; 14] = [
    "operations",
    "safety",
    "max_steps",
    "liveness.operations",
    "liveness.within",
    "liveness.overtime",
    "liveness.promise",
    "require.max_outage",
    "require.stable_leader",
    "require.max_memory",
    "require.max_copies",
    "client.try_for",
    "client.give_up_after",
    "client.keeps_id",
];

/// The lengths of the prefixes that are compared step by step. Most settings show in the short one, which
/// saves running the long one.
const PREFIX_STEPS: [usize; 2] = [1_000, 20_000];

/// Longer runs are not compared, because that would take too long.
const MAX_STEPS: &str = "2000000";

/// The settings of the simulator, and those of the algorithm's nodes.
type RunSettings = (Config, Json);

/// Makes the configuration of a seed from a scenario and the settings of the command line. `None`: they are
/// invalid.
type Configure<'a> = dyn Fn(Option<&Scenario>, &[Override], u64) -> Option<RunSettings> + 'a;

/// Returns those settings, of the user's scenario and of the command line, without which each of these seeds
/// makes the same run. A setting that only repeats its default is not among them.
pub fn without_effect(
    algorithm: &Subject,
    (scenario, command_line): (Option<&Scenario>, &[Override]),
    seeds: &[u64],
    configure: &Configure<'_>,
) -> Vec<Override> {
    let mut candidates: Vec<&Override> = Vec::new();
    // A scenario's `load.*` settings are skipped: one may repeat the default only to keep the seeds of a
    // sweep from drawing another value.
    let of_scenario = scenario
        .into_iter()
        .flat_map(|scenario| &scenario.knobs)
        .filter(|(name, _)| !name.starts_with("load."));
    // A setting `target.…` chooses the victims of a fault, which may equal the random ones by chance.
    let of_scenario = of_scenario.filter(|(name, _)| !name.starts_with("target."));
    // A scripted call (`client.call.N`) always has an effect, and a scenario may have thousands.
    for setting in of_scenario.chain(command_line).rev().filter(|(name, _)| !name.starts_with("client.call."))
    {
        let (name, _) = setting;
        // Only the last value of a setting counts.
        if !LIMIT_SETTINGS.contains(&name.as_str())
            && candidates.iter().all(|(later_name, _)| later_name != name)
        {
            candidates.insert(0, setting);
        }
    }

    let has_no_effect = |(name, _): &&Override| {
        let other_settings = |all: &[Override]| {
            all.iter().filter(|(other_name, _)| other_name != name).cloned().collect::<Vec<_>>()
        };
        let scenario_without =
            scenario.map(|scenario| Scenario { knobs: other_settings(&scenario.knobs), ..scenario.clone() });
        let mut is_default = true;
        let runs_are_alike = seeds.iter().all(|seed| {
            let with = configure(scenario, command_line, *seed);
            let without = configure(scenario_without.as_ref(), &other_settings(command_line), *seed);
            let (Some(with), Some(mut without)) = (with, without) else { return false };

            // The scenarios differ by the removed setting, which must not count as a difference between the
            // configurations.
            let (config_with, _) = &with;
            let (config_without, _) = &mut without;
            config_without.scenario.clone_from(&config_with.scenario);
            is_default &= with == without;
            with == without || are_alike(algorithm, &with, &without)
        });
        runs_are_alike && !is_default
    };
    candidates.into_iter().filter(has_no_effect).cloned().collect()
}

/// Returns whether two configurations, each of the simulator and of the nodes, make the same run. They must
/// agree in the checked properties, the first 20,000 steps, the verdict, the length and all counts. The
/// hashes of the whole runs cannot be used, because they cover the settings that nodes keep in their states.
pub fn are_alike(algorithm: &Subject, one: &(Config, Json), other: &(Config, Json)) -> bool {
    // Hashes the first steps of a run. Replaying takes a `Counterexample`, so the run is wrapped in one
    // without a violation.
    let prefix_hash = |(config, node_settings): &RunSettings, steps| {
        let no_violation = no_violation("");
        TraceHasher::of(
            algorithm,
            &Counterexample::timed(config.clone(), node_settings.clone(), no_violation),
            steps,
        )
    };
    // A run that is stopped by the step limit has no final result.
    let final_result = |(config, node_settings): &RunSettings| {
        let mut config = config.clone();
        config.set_knob("max_steps", MAX_STEPS).ok()?;
        let ended = (algorithm.simulate)(&config, node_settings)
            .ok()
            .filter(|ended| !config.reached_step_limit(&ended.counts, ended.end))?;
        Some((ended.violation, ended.counts, ended.end))
    };

    let (_, one_node_settings) = one;
    let (_, other_node_settings) = other;
    (algorithm.property_names)(one_node_settings) == (algorithm.property_names)(other_node_settings)
        && PREFIX_STEPS.into_iter().all(|steps| prefix_hash(one, steps) == prefix_hash(other, steps))
        && final_result(one).is_some_and(|end| Some(end) == final_result(other))
}
