//! Finds settings that change nothing, by making the run with and without each. This needs no list of which setting depends on
//! which, so it also covers the settings of a user's algorithm.
//!
//! A `(Config, Json)` holds the settings of the simulator and of the nodes. An `Override` is a name and a value.
use serde_json::Value as Json;
use synod_simulator::{Config, Override, Scenario};

use crate::{
    counterexample::{Counterexample, nothing, recording::TraceHasher},
    subject::Subject,
};

/// These settings are limits and timeouts, which a run need not reach.
const LIMIT_SETTINGS: [&str; 12] = [
    "operations",
    "safety",
    "max_steps",
    "liveness.operations",
    "liveness.within",
    "liveness.overtime",
    "liveness.promise",
    "require.max_outage",
    "require.stable_leader",
    "client.try_for",
    "client.give_up_after",
    "client.keeps_id",
];

/// The lengths of the prefixes that are compared step by step. Most settings show in the short one, which saves running the long one.
const PREFIX_STEPS: [usize; 2] = [1_000, 20_000];

/// Longer runs are not compared, because that would take too long.
const MAX_STEPS: &str = "2000000";

/// Makes the configuration of a seed from a scenario and the settings of the command line. `None`: they are invalid.
type Configure<'a> = dyn Fn(Option<&Scenario>, &[Override], u64) -> Option<(Config, Json)> + 'a;

/// Returns those settings, of the user's scenario and of the command line, without which each of these seeds makes the same run.
/// A setting that only repeats its default is not among them.
pub fn without_effect(
    subject: &Subject,
    (scenario, set): (Option<&Scenario>, &[Override]),
    seeds: &[u64],
    configure: &Configure<'_>,
) -> Vec<Override> {
    let mut given: Vec<&Override> = Vec::new();
    // A scenario may fix the load at its default, so that the seeds of a sweep draw no other.
    let of_scenario = scenario.into_iter().flat_map(|it| &it.knobs).filter(|it| !it.0.starts_with("load."));
    // A scripted call always has an effect, and a scenario may have thousands. The target of a rule may equal a random one by chance.
    let of_scenario = of_scenario.filter(|it| !it.0.starts_with("target."));
    for setting in of_scenario.chain(set).rev().filter(|it| !it.0.starts_with("client.call.")) {
        if !LIMIT_SETTINGS.contains(&&*setting.0) && given.iter().all(|later| later.0 != setting.0) {
            given.insert(0, setting);
        }
    }
    let has_no_effect = |(name, _): &&Override| {
        let others = |all: &[Override]| all.iter().filter(|it| it.0 != *name).cloned().collect::<Vec<_>>();
        let smaller = scenario.map(|it| Scenario { knobs: others(&it.knobs), ..it.clone() });
        let mut is_default = true;
        let runs_are_alike = seeds.iter().all(|seed| {
            let both = configure(scenario, set, *seed).zip(configure(smaller.as_ref(), &others(set), *seed));
            let Some((with, mut without)) = both else { return false };
            without.0.scenario.clone_from(&with.0.scenario);
            is_default &= with == without;
            with == without || are_alike(subject, &with, &without)
        });
        runs_are_alike && !is_default
    };
    given.into_iter().filter(has_no_effect).cloned().collect()
}

/// Says whether two configurations make the same run: they check the same properties, their first 20,000 steps are equal, and so are their verdicts, their lengths
/// and all their counts. The trace hashes cannot tell, because they cover the settings that nodes keep in their states.
pub fn are_alike(subject: &Subject, one: &(Config, Json), other: &(Config, Json)) -> bool {
    // Hashes the first steps of a run. Replaying takes a `Counterexample`, so the run is wrapped in one without a violation.
    let prefix_hash = |(config, node): &(Config, Json), steps| {
        TraceHasher::of(subject, &Counterexample::timed(config.clone(), node.clone(), nothing("")), steps)
    };
    let ending = |(config, node): &(Config, Json)| {
        let mut config = config.clone();
        config.set_knob("max_steps", MAX_STEPS).ok()?;
        let ended = (subject.run)(&config, node).ok().filter(|it| !config.has_stopped(&it.counts, it.end))?;
        Some((ended.violation, ended.counts, ended.end))
    };
    (subject.properties)(&one.1) == (subject.properties)(&other.1)
        && PREFIX_STEPS.into_iter().all(|steps| prefix_hash(one, steps) == prefix_hash(other, steps))
        && ending(one).is_some_and(|end| Some(end) == ending(other))
}
