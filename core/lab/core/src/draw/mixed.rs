//! Draws a rolling change of configuration for a sweep. This "mixed run" repeats a seed's ordinary simulation
//! (`base_run`), but each node boots with either the old settings or new ones.
//!
//! Settings often depend on each other in ways that no validation states, so drawing each new value
//! separately could break a correct algorithm. The new settings come from one of four sources instead:
//!
//! 1. The settings that the algorithm draws for another seed, if they differ only where nodes may differ.
//! 2. The old settings, with numbers and durations multiplied by one factor.
//! 3. The old settings with one value changed. This is for an algorithm that draws no settings, whose flags
//!    would never vary otherwise.
//! 4. One of the `alternatives` that the algorithm declares, for what the other sources cannot vary.
use std::{cmp::Ordering, collections::BTreeSet, time::Duration};

use serde_json::Value as Json;
use synod_protocol::NodeId;
use synod_simulator::{Config, Draws, Fault, LivenessPromise, Require, Site};

use super::{Overrides, one_of};
use crate::{
    durations,
    node_fields::{Difference, differences, field, format_value, is_within, leaves},
    node_knobs,
    simulated::dropped_nodes,
    subject::Subject,
};

mod isolated;

/// The key of this module's random stream, among those that draw a seed's configuration (`Site::Swarm`).
/// `draw.rs` has the other keys.
const MIXED_KEY: u64 = 1_011;

/// The settings of this many other seeds are tried.
const OTHER_SEEDS: usize = 48;

/// A node's choice of old or new values is drawn for this many boots. Later boots repeat the last choice.
const RANDOM_BOOTS: usize = 6;

/// Returns the mixed run for this share of the seeds, unless no setting can differ. `overrides` has the
/// settings that the user chose.
pub(crate) fn mixed_run(
    algorithm: &Subject,
    base_run: &Config,
    faults: &[Fault],
    overrides: &Overrides,
    share: f64,
) -> Option<Config> {
    // These rules say in which settings the nodes of one cluster may differ.
    let mixing_rules = &algorithm.mixing;
    let draws = &mut Draws::new(base_run.seed, Site::Swarm, MIXED_KEY, 0);
    // An algorithm declares as "free" the settings that an operator may change in an existing cluster.
    let has_changeable_setting = || (mixing_rules.declared)().free().next().is_some();
    // The base run is already mixed if the user has given both the new values and the nodes that get them.
    if !draws.chance(share) || base_run.mixed.is_on() || !has_changeable_setting() {
        return None;
    }

    // These node settings are `None` unless the user's options change those that the seed draws.
    let overridden_settings = overrides.node(algorithm, base_run).ok()?;
    let old = overridden_settings.unwrap_or_else(|| (algorithm.random_node_settings)(base_run));
    let search = SettingsSearch { algorithm, base_run, overrides, old: &old };

    // In an isolating run, one node is cut off while all others restart with other values.
    let isolates = draws.chance(0.4) && isolated::is_allowed(base_run, faults, overrides);
    // The node that is cut off must rely on its old timeouts for longer than the others need to replace it,
    // which takes a large factor.
    let factor = if isolates { 8 } else { one_of(draws, &[2, 4]) };

    // The user may have given the new values with `mixed.node.SETTING=VALUE`.
    let has_user_values = !base_run.mixed.new_values.is_empty();
    let mut config = if has_user_values {
        base_run.clone()
    } else if let Some(config) = search.with_an_alternative().or_else(|| search.with_one_setting_changed()) {
        config
    } else {
        let config = if draws.chance(if isolates { 0.8 } else { 0.2 }) {
            search.scaled(factor, Duration::ZERO).or_else(|| search.with_settings_of_another_seed(draws))
        } else {
            search.with_settings_of_another_seed(draws).or_else(|| search.scaled(factor, Duration::ZERO))
        };
        config.or_else(|| search.partly_scaled(factor))?
    };
    let new = mixing_rules.new_settings(&config, &old).ok()??;

    if isolates {
        // Scaled values are the larger ones, so a run that starts with them lowers its timeouts.
        let starts_new = !has_user_values || draws.chance(0.5);
        config = isolated::run(&config, mixing_rules.has_leader, starts_new, draws).unwrap_or(config);
    }
    if !config.mixed.is_on() {
        draw_boots(&mut config, draws);
    }
    let is_alternative = (mixing_rules.alternatives)(&old).contains(&new);
    if is_alternative {
        for node in dropped_nodes(&old, &new) {
            config.mixed.set_boots(node, &[]);
        }
    }

    // Requirements such as the longest allowed outage were chosen for the old settings.
    config.require = Require::default();
    config.liveness.promise.take_if(|promise| *promise == LivenessPromise::UnderLoad);
    if is_alternative || may_prevent_progress(&differences(&old, &new)) {
        skip_liveness_check(&mut config);
    }
    Some(config)
}

fn skip_liveness_check(config: &mut Config) {
    config.liveness.operations = 0;
}

/// Starts some nodes with the new values, because many runs have no restart. A restart then changes a node's
/// values in either direction.
fn draw_boots(config: &mut Config, draws: &mut Draws) {
    let mut nodes: Vec<NodeId> = (1..=config.nodes).map(NodeId).collect();
    draws.shuffle(&mut nodes);
    let starting_new = 1 + draws.below(u64::from(config.nodes.max(2) - 1)) as usize;
    for (index, node) in nodes.into_iter().enumerate() {
        let mut is_new_at_boot = vec![index < starting_new];
        is_new_at_boot.resize_with(RANDOM_BOOTS, || draws.chance(0.5));
        config.mixed.set_boots(node, &is_new_at_boot);
    }
}

/// Returns whether a correct cluster may stall, as when one node's heartbeats are too rare for another's
/// timeout. Any changed duration counts. Plain numbers may be times too: if a heartbeat of 1 tick and a
/// timeout of 5 become 4 and 20, a new heartbeat meets an old timeout with a margin of less than a factor of
/// two.
fn may_prevent_progress(changed: &[Difference<'_>]) -> bool {
    let has_duration = |value| !durations::in_settings(value).is_empty();
    let numbers: Vec<(f64, f64)> =
        changed.iter().filter_map(|change| change.old.as_f64().zip(change.new.as_f64())).collect();
    // The first setting is below the second in both versions, like a heartbeat and its timeout. The worst mix
    // pairs its larger value with the smaller value of the second.
    let may_lose_their_margin = |(old, new): (f64, f64), (other_old, other_new): (f64, f64)| {
        old < other_old && new < other_new && 2.0 * old.max(new) > other_old.min(other_new)
    };
    changed.iter().any(|change| has_duration(change.old) || has_duration(change.new))
        || numbers.iter().any(|one| numbers.iter().any(|other| may_lose_their_margin(*one, *other)))
}

/// The search for new values. Its methods return the base run with those values.
struct SettingsSearch<'a> {
    algorithm: &'a Subject,
    base_run: &'a Config,
    overrides: &'a Overrides,
    old: &'a Json,
}

impl SettingsSearch<'_> {
    fn with_settings_of_another_seed(&self, draws: &mut Draws) -> Option<Config> {
        let mut other = self.base_run.clone();
        (0..OTHER_SEEDS).find_map(|_| {
            other.seed = draws.bits();
            let settings_of_other_seed = self.overrides.random_node_settings(self.algorithm, &other);
            self.config_changing_to(settings_of_other_seed)
        })
    }

    /// Picks one of the algorithm's own alternatives. This takes one in four mixed runs of settings that have
    /// any.
    fn with_an_alternative(&self) -> Option<Config> {
        let mixing_rules = &self.algorithm.mixing;
        let draws = &mut Draws::new(self.base_run.seed, Site::Swarm, MIXED_KEY, 2);
        if !draws.chance(0.25) {
            return None;
        }

        let pinned = self.overrides.node_overrides();
        let is_pinned = |setting: &str| {
            let mut names = pinned.iter().map(|(name, _)| name.trim_start_matches(node_knobs::PREFIX));
            names.any(|name| is_within(name, setting) || is_within(setting, name))
        };
        let mut alternatives = (mixing_rules.alternatives)(self.old);
        // An alternative must undo neither what the user has set, nor what the run's faults call for.
        alternatives.retain(|new| {
            !differences(self.old, new).iter().any(|difference| is_pinned(&difference.setting))
                && (mixing_rules.adapted_to_faults)(self.base_run, new).as_ref() == Some(new)
        });
        draws.shuffle(&mut alternatives);
        alternatives.iter().find_map(|new| self.with_new_values(new))
    }

    /// Flips a flag, turns an option off, or halves a number that cannot be doubled. This takes one in four
    /// mixed runs of an algorithm that draws no settings.
    fn with_one_setting_changed(&self) -> Option<Config> {
        let mixing_rules = &self.algorithm.mixing;
        let draws = &mut Draws::new(self.base_run.seed, Site::Swarm, MIXED_KEY, 1);
        let drawn = |seed| (self.algorithm.random_node_settings)(&Config { seed, ..self.base_run.clone() });
        if !draws.chance(0.25) {
            return None;
        }
        let first = drawn(0);
        if (1..OTHER_SEEDS as u64).any(|seed| drawn(seed) != first) {
            return None;
        }

        let try_value = |setting: &str, value: Json| {
            let mut new = self.old.clone();
            *field(&mut new, setting).ok()? = value;
            // This call fails if the new settings are invalid.
            (mixing_rules.has_same_model)(self.old, &new, self.base_run.nodes).ok()?;
            // The algorithm may adjust the settings to the run's clock drift and lost disks.
            self.config_changing_to((mixing_rules.adapted_to_faults)(self.base_run, &new)?)
        };

        let mut settings = leaves(self.old);
        draws.shuffle(&mut settings);
        let mut config =
            settings.into_iter().find_map(|(setting, value)| match (value.as_bool(), value.as_u64()) {
                (Some(flag), _) => try_value(&setting, Json::Bool(!flag)),
                (_, Some(number @ 2..)) if try_value(&setting, number.saturating_mul(2).into()).is_none() => {
                    try_value(&setting, (number / 2).into())
                }
                _ => try_value(&setting, Json::Null),
            })?;
        // The algorithm need not meet the liveness deadline with this value.
        skip_liveness_check(&mut config);
        Some(config)
    }

    /// Scales all but the shortest durations, and exempts as few as possible. This helps where a scaled short
    /// duration would exceed one that must be equal on all nodes.
    fn partly_scaled(&self, factor: u32) -> Option<Config> {
        let lengths: BTreeSet<_> =
            durations::in_settings(self.old).into_iter().map(|(_, range)| range.end).collect();
        lengths.into_iter().find_map(|unscaled_up_to| self.scaled(factor, unscaled_up_to))
    }

    /// Multiplies the integers, and the durations above `unscaled_up_to`. Nothing is divided, because a
    /// shorter timeout or a smaller margin could be wrong for the run's network and clocks.
    fn scaled(&self, factor: u32, unscaled_up_to: Duration) -> Option<Config> {
        let mixing_rules = &self.algorithm.mixing;
        // The result is an error for invalid settings, and `Ok(false)` if they change the fault model or the
        // properties.
        let has_same_model = |new: &Json| (mixing_rules.has_same_model)(self.old, new, self.base_run.nodes);

        // A scaled value that is invalid alone may be valid once the others are scaled too, so `all_scaled`
        // is tried first. The fallback, `valid_alone`, leaves such numbers unscaled.
        let mut all_scaled = self.old.clone();
        let mut valid_alone = self.old.clone();
        for (setting, value) in
            leaves(self.old).into_iter().filter(|(setting, _)| mixing_rules.may_differ(setting))
        {
            let mut scaled = value
                .as_u64()
                .map_or_else(|| value.clone(), |number| number.saturating_mul(factor.into()).into());
            durations::multiply(&mut scaled, factor);
            let mut alone = self.old.clone();
            field(&mut alone, &setting).ok()?.clone_from(&scaled);
            let same_model = has_same_model(&alone);
            let stays_unscaled = !unscaled_up_to.is_zero()
                && durations::in_settings(value).iter().any(|(_, range)| range.end <= unscaled_up_to);
            if value.is_array() || stays_unscaled || same_model == Ok(false) {
                continue;
            }
            if same_model.is_ok() || !value.is_number() {
                field(&mut valid_alone, &setting).ok()?.clone_from(&scaled);
            }
            *field(&mut all_scaled, &setting).ok()? = scaled;
        }

        let mut config =
            [all_scaled, valid_alone].iter().filter(|new| has_same_model(new).is_ok()).find_map(|new| {
                let new = self.with_overrides((mixing_rules.adapted_to_faults)(self.base_run, new)?)?;
                // A lease that is scaled must not outgrow a timeout that is not.
                if order_of_durations(&new) != order_of_durations(self.old) {
                    return None;
                }
                self.config_changing_to(new)
            })?;
        // The algorithm need not meet the liveness deadline with these values.
        skip_liveness_check(&mut config);
        Some(config)
    }

    /// Applies the user's node settings.
    fn with_overrides(&self, settings: Json) -> Option<Json> {
        node_knobs::with_overrides(
            self.algorithm,
            settings,
            self.base_run.nodes,
            &self.overrides.node_overrides(),
        )
        .ok()
    }

    /// Returns the base run with a change to these settings, or `None` if they equal the old ones or cannot
    /// share a cluster with them.
    fn config_changing_to(&self, new: Json) -> Option<Config> {
        let mixing_rules = &self.algorithm.mixing;
        let new = self.with_overrides(new)?;
        let changed = differences(self.old, &new);
        // A list may name nodes, and the fault model depends on their roles.
        if changed.iter().any(|change| {
            change.old.is_array() || change.new.is_array() || !mixing_rules.may_differ(&change.setting)
        }) {
            return None;
        }
        self.with_new_values(&new)
    }

    fn with_new_values(&self, new: &Json) -> Option<Config> {
        let mixing_rules = &self.algorithm.mixing;
        let mut config = self.base_run.clone();
        for Difference { setting, new, .. } in differences(self.old, new) {
            config.mixed.new_values.insert(setting, format_value(new));
        }
        // A run stores only the changed values, as text. Applying them to the old settings must give the new
        // ones again.
        (mixing_rules.new_settings(&config, self.old).ok()?? == *new).then_some(config)
    }
}

/// Compares each duration in the settings with each other one.
fn order_of_durations(settings: &Json) -> Vec<Ordering> {
    let times = durations::in_settings(settings);
    times.iter().flat_map(|(_, one)| times.iter().map(|(_, other)| one.end.cmp(&other.start))).collect()
}
