//! The names by which scenarios and the command line set the [`ExtraSettings`](super::ExtraSettings). One
//! that ends with a dot is a prefix.
use synod_protocol::fault::FaultKind;

pub(crate) const MAX_STEPS: &str = "max_steps";
/// Overrides which calls the algorithm must answer after the faults.
pub(crate) const PROMISE: &str = "liveness.promise";
/// Limits the time without progress after a missed liveness deadline.
pub(crate) const OVERTIME: &str = "liveness.overtime";
pub(crate) const MAX_OUTAGE: &str = "require.max_outage";
pub(crate) const STABLE_LEADER: &str = "require.stable_leader";
/// Lets a client keep its id after it gives up a call.
pub(crate) const KEEPS_ID: &str = "client.keeps_id";
pub(crate) const RATE: &str = "client.rate";
/// Makes each call write a value of this size.
pub(crate) const VALUE_BYTES: &str = "client.value_bytes";
pub(crate) const SLOW_LINKS: &str = "network.slow_links";
/// Prefixes the number of a scenario's scripted call.
pub(crate) const CALL: &str = "client.call.";
pub(crate) const NEMESIS: &str = "nemesis.";
pub(crate) const TARGET: &str = "target.";
/// Prefixes the name of one of the algorithm's thresholds, to override it.
pub(crate) const THRESHOLD: &str = "threshold.";
/// Sets the share of seeds that add a mixed run, in which nodes differ in their settings.
pub(crate) const MIXED_SHARE: &str = "mixed.share";
/// Prefixes a node setting that gets a new value in a mixed run.
pub(crate) const MIXED_VALUE: &str = "mixed.node.";
/// Limits the steps of each seed's guided search.
pub(crate) const SEARCH_STEPS: &str = "search.steps";
pub(crate) const SEARCH_MEMORY: &str = "search.memory";
/// Sets the share of seeds that add a run in which a replaced disk boots again.
pub(crate) const OLD_DISK_SHARE: &str = "old_disk.share";
/// Sets the share of seeds that add a run with large values on slow links.
pub(crate) const LARGE_VALUES_SHARE: &str = "large_values.share";

/// These settings concern a sweep, and not its timed runs.
pub(super) const OF_SWEEPS: [&str; 5] =
    [SEARCH_STEPS, SEARCH_MEMORY, MIXED_SHARE, OLD_DISK_SHARE, LARGE_VALUES_SHARE];

/// Names the setting that schedules this kind of fault.
pub(crate) fn schedule(kind: FaultKind) -> String {
    format!("{NEMESIS}{kind}")
}

/// Names the setting for the target of a scenario's action. Both numbers count from 1.
pub(crate) fn target(rule: usize, action: usize) -> String {
    format!("{TARGET}{rule}.{action}")
}
