//! The asynchronous runs of each seed of a sweep: a few random walks, one run with late replies, a few races,
//! and sometimes a guided search or a run in which a replaced disk boots again.
//!
//! In an asynchronous run, any message may be delayed without bound. Single faults rarely lead to two
//! leaders, or to a reply that arrives after the term has changed or a disk was replaced. These schedules
//! reach such cases within thousands of seeds.
//!
//! Each kind of run draws a `Setup` (the cluster and its settings), boots it with an observer of the
//! invariants, generates actions, and checks the result. A check of liveness appends a fault-free phase, in
//! which every client must get a response.
use std::cell::Cell;

use synod_protocol::{ConfigOf, Violation};
use synod_simulator::{
    Config, Draws, Site,
    untimed::{self, WalkSegment, Walker},
};

use crate::{
    counterexample::search::{Found, RunKind, SHRINK_BUDGET, shrink},
    simulated::{Simulated, why_only_timed},
    subject::SearchProgress,
};

mod setup;
use setup::{Checks, Setup};

mod guided;

/// A run whose history got no verdict ends the seed's asynchronous runs under this name, and leaves the seed
/// undecided.
pub(crate) const HISTORIES_ARE_DECIDED: &str = "Every history gets a verdict";

/// The totals of some asynchronous runs.
#[derive(Default)]
pub(crate) struct Totals {
    pub(crate) steps: u64,
    /// Whether any client got a response.
    pub(crate) has_answer: bool,
    /// The reason why a history got no verdict.
    pub(crate) undecided: Option<String>,
}

/// Returns the violation of this seed's asynchronous runs, if any. The guided search calls `progress`, and
/// stops if that returns `false`.
#[inline(never)]
pub(crate) fn violation<A: Simulated>(config: &Config, progress: SearchProgress<'_>) -> Option<Violation> {
    first_failure::<A>(config, &mut Totals::default(), progress).map(|((found, _), _)| found.violation)
}

/// Makes the asynchronous runs of this seed, and shrinks the violation that one ends in.
pub(crate) fn shrunk_violation<A: Simulated>(config: &Config) -> Option<(Found, RunKind)> {
    let ((found, node_config), kind) = first_failure::<A>(config, &mut Totals::default(), &mut |_| true)?;
    if found.violation.property == HISTORIES_ARE_DECIDED {
        return None;
    }
    let byzantine_plan = &config.liars.plan;
    Some((shrink::<A>(found, Some(config.seed), node_config, byzantine_plan, SHRINK_BUDGET)?, kind))
}

/// Makes the asynchronous runs of this seed and the following ones, and then a guided search, until a run
/// fails or all have taken `max_steps`. `should_continue` gets the steps so far.
pub(crate) fn sample<A: Simulated>(
    mut config: Config,
    max_steps: u64,
    should_continue: &dyn Fn(u64) -> bool,
) -> (Totals, Option<(Found, RunKind)>) {
    let mut totals = Totals::default();
    let mut failure = None;
    let guided_steps = max_steps / 3;

    config.sweep.search_steps = Some(0);
    while failure.is_none() && totals.steps < max_steps - guided_steps && should_continue(totals.steps) {
        let steps_before = totals.steps;
        failure = first_failure::<A>(&config, &mut totals, &mut |_| true);
        config.seed += 1;
        // No run is made with a configuration that cannot be read back from JSON.
        if totals.steps == steps_before {
            break;
        }
    }

    if failure.is_none() && should_continue(totals.steps) {
        let blind_steps = totals.steps;
        let budget = guided::Budget { steps: guided_steps, nodes: Some(3), may_dry_up: true };
        let failing = guided::search::<A>(&config, budget, &mut |searched| {
            totals.steps = blind_steps + searched.steps;
            should_continue(totals.steps)
        });
        failure = failing.map(|failing| (failing, RunKind::GuidedSearch));
    }

    let Some(((list, node_config), kind)) = failure else { return (totals, None) };
    let violation = list.violation.clone();
    if violation.property == HISTORIES_ARE_DECIDED {
        totals.undecided = Some(format!("a sampled history got no verdict: {}", violation.message()));
        return (totals, None);
    }
    let found = shrink::<A>(list, None, node_config, &config.liars.plan, SHRINK_BUDGET);
    if found.is_none() {
        totals.undecided = Some(format!("a sampled run failed, and its replay did not: {violation}"));
    }
    (totals, found.map(|found| (found, kind)))
}

/// A run that ends in a violation, and the settings of its nodes.
type FailingRun<A> = (untimed::Counterexample<<A as synod_protocol::Algorithm>::Node>, ConfigOf<A>);

#[inline(never)]
fn first_failure<A: Simulated>(
    config: &Config,
    totals: &mut Totals,
    progress: SearchProgress<'_>,
) -> Option<(FailingRun<A>, RunKind)> {
    let needs_timed_runs = why_only_timed::<A>().is_some();
    if needs_timed_runs {
        return None;
    }

    // The sweep's options may ask only for the runs in which a replaced disk boots again.
    let kinds: &[RunKind] = if config.sweep.only_old_disk {
        &[RunKind::OldDisk]
    } else {
        &[RunKind::Walk, RunKind::LateReplies, RunKind::GuidedSearch, RunKind::OldDisk, RunKind::Race]
    };
    for &kind in kinds {
        let failing = match kind {
            RunKind::Walk => walks::<A>(config, totals),
            RunKind::LateReplies => late_replies::<A>(config, totals),
            RunKind::GuidedSearch => guided::search::<A>(config, guided::Budget::of_seed(config), progress),
            RunKind::OldDisk => old_disk::<A>(config, totals),
            _ => races::<A>(config, totals),
        };
        if let Some(failing) = failing {
            return Some((failing, kind));
        }
    }
    None
}

/// The keys of the draws for the run with late replies, the walks, the guided search, the old disk and the
/// race. `draw.rs` has the others.
const LATE_REPLIES_KEY: u64 = 1_006;
const WALKS_KEY: u64 = 1_009;
const SEARCH_KEY: u64 = 1_010;
const OLD_DISK_KEY: u64 = 1_020;
const RACE_KEY: u64 = 1_021;

/// Returns the random numbers that set up this seed's `nth` run of the kind `key`.
fn setup_draws(config: &Config, key: u64, nth: u64) -> Draws {
    Draws::new(config.seed, Site::Swarm, key, nth)
}

/// The share of seeds that have a run with an old disk, unless `old_disk.share` is set.
const OLD_DISK_SHARE: f64 = 0.25;

/// A seed begins new walks until they have taken this many steps.
const WALKED_STEPS: u64 = 2_000;

/// A race costs less than a tenth of a seed's walks.
const RACES: u64 = 12;

/// This limit ends the walks of a cluster that takes hardly any steps.
const MAX_WALKS: u64 = 8;

/// Runs random walks without the guided search's feedback from coverage, and returns the first that fails.
fn walks<A: Simulated>(config: &Config, totals: &mut Totals) -> Option<FailingRun<A>> {
    let steps = Cell::new(0);
    for nth in 0..MAX_WALKS {
        let draws = &mut setup_draws(config, WALKS_KEY, nth);
        let Some(setup) = Setup::<A>::for_walks(config, draws) else { continue };
        let segments = WalkSegment::blind_walk(draws);
        // The fault-free phase costs about as much as a short walk, so only the first walk has one.
        let checks = if nth == 0 { Checks::SafetyAndLiveness } else { Checks::Safety };
        let failing = setup.run(checks, totals, &|cluster| {
            let actions = setup.walk(cluster, &mut Walker::default(), &segments);
            steps.update(|steps| steps + cluster.steps());
            actions
        });
        if failing.is_some() || steps.get() >= WALKED_STEPS {
            return failing;
        }
    }
    None
}

/// Makes a run in which the reply to an old request arrives just when its receiver waits for such a reply
/// again.
fn late_replies<A: Simulated>(config: &Config, totals: &mut Totals) -> Option<FailingRun<A>> {
    let setup = Setup::<A>::for_late_replies(config, &mut setup_draws(config, LATE_REPLIES_KEY, 0))?;
    setup.run(Checks::SafetyAndLiveness, totals, &|cluster| setup.run_with_late_replies(cluster, config.seed))
}

/// Runs races, in which rival nodes take turns to complete one round trip with a quorum.
fn races<A: Simulated>(config: &Config, totals: &mut Totals) -> Option<FailingRun<A>> {
    (0..RACES).find_map(|nth| {
        let draws = &mut setup_draws(config, RACE_KEY, nth);
        let setup = Setup::<A>::for_race(config, draws)?;
        let seed = draws.bits();
        // A race must stay cheap, so it has no fault-free phase.
        setup.run(Checks::Safety, totals, &|cluster| setup.run_with_race(cluster, seed))
    })
}

/// In some seeds, makes a run in which a node's disk is replaced, and the old disk later boots again.
fn old_disk<A: Simulated>(config: &Config, totals: &mut Totals) -> Option<FailingRun<A>> {
    let draws = &mut setup_draws(config, OLD_DISK_KEY, 0);
    let default_share = || if A::deployment().old_disks_return { OLD_DISK_SHARE } else { 0.0 };
    if !Setup::<A>::may_lose_disks(config)
        || draws.unit() >= config.sweep.old_disk_share.unwrap_or_else(default_share)
    {
        return None;
    }

    let setup = Setup::<A>::for_old_disk(config, draws)?;
    setup.run(Checks::SafetyAndLiveness, totals, &|cluster| setup.run_with_old_disk(cluster, config.seed))
}
