//! Stores newer settings of a run in `Config::load`, the map of strings that otherwise holds the workload's
//! parameters.
//!
//! They belong in fields of their own, but the released `Config` cannot gain a field, and an algorithm's
//! `Simulated::random_workload` can return only this map. The functions here hide the keys and their text
//! from the rest of the lab.
use synod_simulator::Config;

use super::{MIXED_PREFIX, WorkloadParams};

/// The parameter that dictates the size of the cluster.
const CLUSTER_SIZE: &str = "cluster.nodes";

/// With this key, a seed makes only one untimed run: that in which a node's replaced disk boots again.
const OLD_DISK_ONLY: &str = "old_disk.only";

/// The setting that overrides an algorithm's liveness promise in a timed run.
const LIVENESS_PROMISE: &str = "liveness.promise";
const UNDER_LOAD: &str = "under-load";

/// Makes an overload violate liveness in a run with these parameters.
#[doc(hidden)]
pub fn require_progress_under_load(params: &mut WorkloadParams) {
    params.insert(LIVENESS_PROMISE.to_owned(), UNDER_LOAD.to_owned());
}

/// Takes the size of the cluster out of the parameters that were drawn for a seed, if the algorithm chose
/// one.
pub(crate) fn take_size(params: &mut WorkloadParams) -> Option<u32> {
    params.remove(CLUSTER_SIZE)?.parse().ok()
}

/// Removes the override, so that the run checks the liveness guarantee that the algorithm declares.
pub(crate) fn reset_liveness_promise(config: &mut Config) {
    config.load.remove(LIVENESS_PROMISE);
}

/// Removes the bounds on a run's performance: the settings `require.*`, and progress under load.
pub(crate) fn remove_requirements(config: &mut Config) {
    config.load.retain(|name, value| {
        !(name.starts_with("require.") || name == LIVENESS_PROMISE && value == UNDER_LOAD)
    });
}

/// Returns whether any setting `mixed.*` is given. These make the nodes differ in their settings.
pub(crate) fn asks_for_mixing(config: &Config) -> bool {
    config.load.keys().any(|name| name.starts_with(MIXED_PREFIX))
}

/// Removes all settings `mixed.*`.
pub(crate) fn clear_mixing(config: &mut Config) {
    config.load.retain(|name, _| !name.starts_with(MIXED_PREFIX));
}

/// Overrides one of the algorithm's thresholds: a size at which a node takes another path, such as sending
/// its state in pieces.
pub(crate) fn set_threshold(params: &mut WorkloadParams, name: &str, value: usize) {
    params.insert(format!("threshold.{name}"), value.to_string());
}

/// The setting for how long a cluster may make no progress after its liveness deadline.
const OVERTIME: &str = "liveness.overtime";

/// Returns a run that ends at its liveness deadline.
pub(crate) fn without_overtime(config: &Config) -> Option<Config> {
    let mut short = config.clone();
    short.set_knob(OVERTIME, "0s").ok()?;
    Some(short)
}

/// Gives a run the overtime of the original again. The text is copied, so that a replay file has the user's
/// spelling.
pub(crate) fn restore_overtime(config: &mut Config, original: &Config) -> Option<()> {
    config.set_knob(OVERTIME, original.load.get(OVERTIME).map_or("default", String::as_str)).ok()
}

/// The restrictions that the options of a sweep put on its untimed runs.
pub(crate) struct UntimedLimits {
    /// Whether the only untimed run is that in which a replaced disk boots again.
    pub(crate) only_old_disk: bool,
    /// Whether the runs have as many nodes as the timed run. Otherwise each draws its size.
    pub(crate) keeps_size: bool,
}

impl UntimedLimits {
    pub(crate) fn of(config: &Config) -> UntimedLimits {
        UntimedLimits {
            only_old_disk: config.load.contains_key(OLD_DISK_ONLY),
            keeps_size: config.load.contains_key(CLUSTER_SIZE),
        }
    }

    /// Stores the limits in a configuration, from which `of` reads them back.
    pub(crate) fn added_to(self, mut config: Config) -> Config {
        if self.only_old_disk {
            config.load.insert(OLD_DISK_ONLY.to_owned(), true.to_string());
        }
        if self.keeps_size {
            config.load.insert(CLUSTER_SIZE.to_owned(), config.nodes.to_string());
        }
        config
    }
}
