//! The untimed runs of each seed of a sweep: a few random walks, one run with late replies, one race, and
//! sometimes a guided search or a run in which a replaced disk boots again.
//!
//! In an untimed run, any message may be delayed without bound. Single faults rarely lead to two leaders, or
//! to a reply that arrives after the term has changed or a disk was replaced. These schedules reach such
//! cases within thousands of seeds.
//!
//! Each kind of run draws a `Setup` (the cluster and its settings), boots it with an observer of the
//! invariants, generates actions, and checks the result. A check of liveness appends a fault-free phase, in
//! which every client must get a response.
use std::cell::RefCell;

use synod_protocol::{ConfigOf, Violation};
use synod_simulator::{
    Config, Draws, Site,
    untimed::{self, WalkSegment, Walker},
};

use crate::{
    counterexample::search::{Found, SHRINK_BUDGET, shrink},
    simulated::{Simulated, why_only_timed},
    subject::SearchProgress,
};

mod setup;
use setup::{Checks, Setup};

mod guided;

/// A run whose history got no verdict ends the seed's untimed runs under this name, and leaves the seed undecided.
pub(crate) const HISTORIES_ARE_DECIDED: &str = "Every history gets a verdict";

/// Returns the violation of this seed's untimed runs, if any. The guided search calls `progress`, and stops
/// if that returns `false`.
#[inline(never)]
pub(crate) fn violation<A: Simulated>(config: &Config, progress: SearchProgress<'_>) -> Option<Violation> {
    first_failure::<A>(config, progress).map(|(found, _)| found.violation)
}

/// Makes the untimed runs of this seed, and shrinks the violation that one ends in.
pub(crate) fn shrunk_violation<A: Simulated>(config: &Config) -> Option<Found> {
    let (found, node_config) = first_failure::<A>(config, &mut |_| true)?;
    if found.violation.property == HISTORIES_ARE_DECIDED {
        return None;
    }
    let byzantine_plan = &config.liars.plan;
    shrink::<A>(found, Some(config.seed), node_config, byzantine_plan, SHRINK_BUDGET)
}

/// A run that ends in a violation, and the settings of its nodes.
type FailingRun<A> = (untimed::Counterexample<<A as synod_protocol::Algorithm>::Node>, ConfigOf<A>);

#[inline(never)]
fn first_failure<A: Simulated>(config: &Config, progress: SearchProgress<'_>) -> Option<FailingRun<A>> {
    let needs_timed_runs = why_only_timed::<A>().is_some();
    if needs_timed_runs {
        return None;
    }
    // The sweep's options may ask only for the runs in which a replaced disk boots again.
    if config.sweep.only_old_disk {
        return old_disk::<A>(config);
    }
    walks::<A>(config)
        .or_else(|| late_replies::<A>(config))
        .or_else(|| guided::search::<A>(config, progress))
        .or_else(|| old_disk::<A>(config))
        .or_else(|| race::<A>(config))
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

/// This limit ends the walks of a cluster that takes hardly any steps.
const MAX_WALKS: u64 = 8;

/// Runs random walks without the guided search's feedback from coverage, and returns the first that fails.
fn walks<A: Simulated>(config: &Config) -> Option<FailingRun<A>> {
    let mut steps = 0;
    for nth in 0..MAX_WALKS {
        let draws = &mut setup_draws(config, WALKS_KEY, nth);
        let setup = Setup::<A>::for_walks(config, draws);
        let invariants = RefCell::new(setup.watch());
        let mut cluster = setup.boot(&invariants);
        let actions = setup.walk(&mut cluster, &mut Walker::default(), &WalkSegment::blind_walk(draws));
        steps += cluster.steps();
        // The fault-free phase costs about as much as a short walk, so only the first walk has one.
        let checks = if nth == 0 { Checks::SafetyAndLiveness } else { Checks::Safety };
        let failing = setup.check(&mut cluster, &invariants, actions, checks);
        if failing.is_some() || steps >= WALKED_STEPS {
            return failing;
        }
    }
    None
}

/// Makes a run in which the reply to an old request arrives just when its receiver waits for such a reply
/// again.
fn late_replies<A: Simulated>(config: &Config) -> Option<FailingRun<A>> {
    let setup = Setup::<A>::for_late_replies(config, &mut setup_draws(config, LATE_REPLIES_KEY, 0));
    let invariants = RefCell::new(setup.watch());
    let mut cluster = setup.boot(&invariants);
    let actions = setup.run_with_late_replies(&mut cluster, config.seed);
    setup.check(&mut cluster, &invariants, actions, Checks::SafetyAndLiveness)
}

/// Runs a race, in which rival nodes take turns to complete one round trip with the same voters.
fn race<A: Simulated>(config: &Config) -> Option<FailingRun<A>> {
    let setup = Setup::<A>::for_walks(config, &mut setup_draws(config, RACE_KEY, 0));
    let invariants = RefCell::new(setup.watch());
    let mut cluster = setup.boot(&invariants);
    let actions = setup.run_with_race(&mut cluster, config.seed);
    // A race must stay cheap, so it has no fault-free phase.
    setup.check(&mut cluster, &invariants, actions, Checks::Safety)
}

/// In some seeds, makes a run in which a node's disk is replaced, and the old disk later boots again.
fn old_disk<A: Simulated>(config: &Config) -> Option<FailingRun<A>> {
    let draws = &mut setup_draws(config, OLD_DISK_KEY, 0);
    let default_share = || if A::deployment().old_disks_return { OLD_DISK_SHARE } else { 0.0 };
    if !Setup::<A>::may_lose_disks(config)
        || draws.unit() >= config.sweep.old_disk_share.unwrap_or_else(default_share)
    {
        return None;
    }

    let setup = Setup::<A>::for_old_disk(config, draws);
    let invariants = RefCell::new(setup.watch());
    let mut cluster = setup.boot(&invariants);
    let actions = setup.run_with_old_disk(&mut cluster, config.seed);
    setup.check(&mut cluster, &invariants, actions, Checks::SafetyAndLiveness)
}
