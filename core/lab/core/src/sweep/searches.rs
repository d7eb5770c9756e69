//! Follows the guided searches of a sweep, and reports whether they still found new states.
//!
//! A guided search is a long untimed exploration that continues from rare states. Its counts go into the
//! sweep's report, the `Tally`. Late states are those that it found in the last quarter of its budget.
use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use serde_json::{Map, Value};
use synod_protocol::Violation;
use synod_simulator::untimed::Searched as SearchCounts;

use super::tally::Tally;
use crate::{
    styles::{count, grouped},
    subject::SearchProgress,
};

/// Gets a seed and the steps that its search has taken so far, on the thread that searches. It returns
/// whether the search may go on.
pub type SearchMonitor = Arc<dyn Fn(u64, u64) -> bool + Send + Sync>;

/// The keys in a tally's counts. Only seeds that search have them.
const SEARCHES: &str = "searches";
const STEPS: &str = "search_steps";
const STATES: &str = "search_states";
const LATE_STATES: &str = "search_late_states";
const AT_MEMORY_LIMIT: &str = "searches_at_memory_limit";
/// This key counts the failures that a search saw in a clone of the cluster, and could not reproduce from the
/// first boot.
const UNREPEATED: &str = "search_unrepeated_failures";

/// Returns a monitor that also ends each search once the flag is set.
pub(super) fn cancellable(has_ended: Arc<AtomicBool>, monitor: SearchMonitor) -> SearchMonitor {
    Arc::new(move |seed, steps| monitor(seed, steps) && !has_ended.load(Ordering::Relaxed))
}

/// The monitor has stopped a search before a violation, so that its seed has no result.
pub(super) struct Interrupted;

/// Makes the asynchronous runs of a seed, and adds the counts of its search, if it has one.
///
/// `untimed_runs` receives a callback, to which a search periodically passes its counts. The callback returns
/// whether to continue.
pub(super) fn run_and_count(
    seed: u64,
    monitor: &SearchMonitor,
    counts: &mut Map<String, Value>,
    untimed_runs: impl FnOnce(SearchProgress<'_>) -> Option<Violation>,
) -> Result<Option<Violation>, Interrupted> {
    let mut latest_progress = None;
    let violation = untimed_runs(&mut |searched: SearchCounts| {
        let may_continue = monitor(seed, searched.steps);
        latest_progress = Some((searched, may_continue));
        may_continue
    });

    let Some((searched, may_continue)) = latest_progress else { return Ok(violation) };
    let values = [
        (SEARCHES, 1),
        (STEPS, searched.steps),
        (STATES, searched.states),
        (LATE_STATES, searched.late_states),
        (AT_MEMORY_LIMIT, searched.is_full.into()),
        (UNREPEATED, searched.unrepeated),
    ];
    counts.extend(values.map(|(name, value)| (name.to_owned(), value.into())));
    if may_continue || violation.is_some() { Ok(violation) } else { Err(Interrupted) }
}

impl Tally {
    /// Describes the guided searches, if any seed made one, and says whether a larger budget would reach more
    /// states.
    pub fn searches(&self) -> Option<String> {
        let get = |name| self.counts.get(name).and_then(Value::as_u64).unwrap_or(0);
        let [seeds, steps, states, late_states, seeds_at_memory_limit] =
            [SEARCHES, STEPS, STATES, LATE_STATES, AT_MEMORY_LIMIT].map(get);
        let totals = format!(
            "{} searched {} steps and kept {} states",
            count(seeds, "seed"),
            grouped(steps),
            grouped(states)
        );

        // A larger budget is worthwhile if the late states are more than 2% of the kept ones.
        let is_still_finding_states = 50 * late_states > states;
        let advice = if seeds_at_memory_limit > 0 {
            format!(
                "; {} reached the memory limit, which search.memory raises",
                count(seeds_at_memory_limit, "seed")
            )
        } else if !self.violated.is_empty() {
            // A search that ends at a violation may never reach the last quarter of its budget.
            String::new()
        } else if is_still_finding_states {
            format!(
                "; the last quarter of the budget still found {}, so a larger search.steps reaches more",
                grouped(late_states)
            )
        } else {
            format!(
                "; the last quarter of the budget found {}, so more steps will hardly help",
                grouped(late_states)
            )
        };
        (seeds > 0).then(|| totals + &advice)
    }

    /// Describes the failures that a search saw and could not repeat, if there are any.
    pub(super) fn unrepeated_failures(&self) -> Option<String> {
        let failures = self.counts.get(UNREPEATED)?.as_u64().filter(|count| *count > 0)?;
        Some(format!(
            "the guided search saw {} that appeared only in a clone of the cluster; check that clones of a node or of an invariant share no state",
            count(failures, "failure")
        ))
    }
}
