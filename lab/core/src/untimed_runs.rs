//! The untimed runs of each seed of a sweep: a few random walks, one run with late replies, one race, and sometimes a guided search or a
//! run in which a replaced disk boots again.
//!
//! In an untimed run, any message may be delayed without bound. Single faults rarely lead to two leaders, or to a reply that
//! comes a term or a disk too late; these schedules do within thousands of seeds.
use std::cell::RefCell;

use synod_protocol::{ConfigOf, Violation};
use synod_simulator::{
    Config, Draws, Site,
    untimed::{self, Judge as _, WalkSegment, Walker},
};

use crate::{
    counterexample::search::{Found, SHRINK_BUDGET, shrink},
    load::compat::UntimedLimits,
    simulated::{Simulated, why_only_timed},
    subject::table::SearchProgress,
};

mod setup;
use setup::{Checks, Setup};

mod guided;

/// Returns the violation of this seed's untimed runs, if any.
#[inline(never)]
pub(crate) fn violation<A: Simulated>(config: &Config, progress: SearchProgress<'_>) -> Option<Violation> {
    first_failure::<A>(config, progress).map(|(found, _)| found.violation)
}

/// Makes the untimed runs of this seed, and shrinks the violation that one ends in.
pub(crate) fn shrunk_violation<A: Simulated>(config: &Config) -> Option<Found> {
    let (found, node) = first_failure::<A>(config, &mut |_| true)?;
    shrink::<A>(found, Some(config.seed), node, &config.liars.plan, SHRINK_BUDGET)
}

/// A run that ends in a violation, and the settings of its nodes.
type FailingRun<A> = (untimed::Counterexample<<A as synod_protocol::Algorithm>::Node>, ConfigOf<A>);

#[inline(never)]
fn first_failure<A: Simulated>(config: &Config, progress: SearchProgress<'_>) -> Option<FailingRun<A>> {
    if why_only_timed::<A>().is_some() {
        return None;
    }
    if UntimedLimits::of(config).only_old_disk {
        return old_disk::<A>(config);
    }
    walks::<A>(config)
        .or_else(|| late_replies::<A>(config))
        .or_else(|| guided::search::<A>(config, progress))
        .or_else(|| old_disk::<A>(config))
        .or_else(|| race::<A>(config))
}

/// The keys of the draws for the run with late replies, the walks, the guided search, the old disk and the race. `draw.rs` has the others.
const LATE_REPLIES_KEY: u64 = 1_006;
const WALKS_KEY: u64 = 1_009;
const SEARCH_KEY: u64 = 1_010;
const OLD_DISK_KEY: u64 = 1_020;
const RACE_KEY: u64 = 1_021;

/// The default of `old_disk.share`.
const OLD_DISK_SHARE: f64 = 0.25;

/// A seed begins new walks until they have taken this many steps.
const WALKED_STEPS: u64 = 2_000;

/// A cluster may take hardly any step in a walk.
const MAX_WALKS: u64 = 8;

fn walks<A: Simulated>(run: &Config) -> Option<FailingRun<A>> {
    let mut steps = 0;
    for nth in 0..MAX_WALKS {
        let draws = &mut Draws::new(run.seed, Site::Swarm, WALKS_KEY, nth);
        let setup = Setup::<A>::for_walks(run, draws);
        let invariants = RefCell::new(setup.checker.watch());
        let mut cluster = setup.boot(&invariants);
        let actions = setup.walk(&mut cluster, &mut Walker::default(), &WalkSegment::blind_walk(draws));
        steps += cluster.steps();
        // The fault-free phase costs about as much as a short walk, so only the first walk has one.
        let checks = if nth == 0 { Checks::SafetyAndLiveness } else { Checks::Safety };
        let failing = setup.check(&mut cluster, actions, checks);
        if failing.is_some() || steps >= WALKED_STEPS {
            return failing;
        }
    }
    None
}

fn late_replies<A: Simulated>(run: &Config) -> Option<FailingRun<A>> {
    let setup =
        Setup::<A>::for_late_replies(run, &mut Draws::new(run.seed, Site::Swarm, LATE_REPLIES_KEY, 0));
    let invariants = RefCell::new(setup.checker.watch());
    let mut cluster = setup.boot(&invariants);
    let actions = setup.run_with_late_replies(&mut cluster, run.seed);
    setup.check(&mut cluster, actions, Checks::SafetyAndLiveness)
}

/// Runs a race, in which rival nodes take turns to complete one round trip with the same voters.
fn race<A: Simulated>(run: &Config) -> Option<FailingRun<A>> {
    let setup = Setup::<A>::for_walks(run, &mut Draws::new(run.seed, Site::Swarm, RACE_KEY, 0));
    let invariants = RefCell::new(setup.checker.watch());
    let mut cluster = setup.boot(&invariants);
    let actions = setup.run_with_race(&mut cluster, run.seed);
    // A race must stay cheap, so it has no fault-free phase.
    setup.check(&mut cluster, actions, Checks::Safety)
}

fn old_disk<A: Simulated>(run: &Config) -> Option<FailingRun<A>> {
    let draws = &mut Draws::new(run.seed, Site::Swarm, OLD_DISK_KEY, 0);
    let default = || if A::deployment().old_disks_return { OLD_DISK_SHARE } else { 0.0 };
    if !Setup::<A>::may_lose_disks(run) || draws.unit() >= run.extra().old_disk_share.unwrap_or_else(default)
    {
        return None;
    }
    let setup = Setup::<A>::for_old_disk(run, draws);
    let invariants = RefCell::new(setup.checker.watch());
    let mut cluster = setup.boot(&invariants);
    let actions = setup.run_with_old_disk(&mut cluster, run.seed);
    setup.check(&mut cluster, actions, Checks::SafetyAndLiveness)
}
