//! Lets a model check look further: it makes the asynchronous runs of a sweep, which reach the bugs that lie
//! too deep for an exhaustive search.
//!
//! These runs keep to the algorithm's fault model and workload, and not to the scope's budget and scripts. A
//! small budget would waste most of their moves.
//!
//! The search first visits up to 100,000 states, or 5,000 if an observer must replay its paths. The untimed
//! runs then take two million steps, or 300,000 if the search has finished, and the last third are a guided
//! search. After that the search goes on to its limit. The runs depend on neither the clock nor the threads.
use synod_model_check::Scope;
use synod_simulator::Config;

use super::{Found, Recovery, invariants};
use crate::{
    byzantine,
    simulated::{Simulated, to_json, why_only_timed},
    untimed_runs::{self, Totals},
};

/// Returns how many states the exhaustive search visits before any sampling. That takes a second or two, and
/// gives a shallow bug a shortest counterexample.
pub(crate) fn states_before_sampling<A: Simulated>() -> u64 {
    let replays_paths = invariants::with_memory::<A>().is_some();
    if replays_paths { 5_000 } else { 100_000 }
}

/// A step of the model checker's own walks costs about as much as this many steps of an asynchronous run.
pub(crate) const STEPS_PER_ACTION: u64 = 10;

/// A sweep beside the check has the low seeds, so these runs add to its own.
const FIRST_SEED: u64 = 1 << 40;

/// Returns the most steps that a check samples, given whether its first search has finished. A low limit on
/// the states lowers this one too.
pub(crate) fn max_steps(max_states: Option<u64>, is_exhausted: bool) -> u64 {
    // An algorithm with so few states has short runs, too.
    let default = if is_exhausted { 300_000 } else { 2_000_000 };
    max_states.map_or(default, |states| states.saturating_mul(20).min(default))
}

/// Samples up to `max_steps` steps, and returns their totals with the first violation. `should_continue` gets
/// the steps so far. An algorithm that trusts its timers has no asynchronous runs, and gets no step.
/// `is_pinned` says that the user has chosen the size or the configuration, even if they are the defaults.
pub(crate) fn untimed_runs<A: Simulated>(
    scope: &Scope<A::Node>,
    is_pinned: bool,
    recovery: Option<Recovery>,
    max_steps: u64,
    should_continue: &dyn Fn(u64) -> bool,
) -> (Totals, Option<Found>) {
    if why_only_timed::<A>().is_some() {
        return (Totals::default(), None);
    }

    let mut config = Config { nodes: scope.nodes, ..Config::new(FIRST_SEED) };
    config.liars.plan = byzantine::with_mutator::<A>(scope.liars.clone());
    // The budget of a model check has no counterpart of an old disk that boots again.
    config.sweep.old_disk_share = Some(0.0);
    if recovery.is_none() {
        config.liveness.operations = 0;
    }

    // Some bugs need more nodes or other settings, so both vary unless the scope has chosen its own.
    let has_own_config = is_pinned || scope.config != A::config(scope.nodes);
    config.sweep.keeps_size = has_own_config || scope.nodes != A::MIN_NODES.max(3);
    config.sweep.node_config = to_json(&scope.config).ok().filter(|_| has_own_config);

    let (totals, found) = untimed_runs::sample::<A>(config, max_steps, should_continue);
    let found = found.map(|(found, kind)| Found {
        depth: found.before.unwrap_or_default(),
        counterexample: found.counterexample,
        can_be_replayed: true,
        sampled_by: Some(kind),
    });
    (totals, found)
}
