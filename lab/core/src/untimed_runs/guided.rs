//! The coverage-guided search of a sweep, which continues random walks from states that earlier walks rarely
//! reached.
//!
//! The simulator's `Guide` remembers those states, and issues `Plan`s: a walk to one of them, and several
//! branches from there. This module executes the plans, checks each branch, and reports its states and its
//! cost back to the guide. Branches continue in clones of the cluster. Nodes that wrap a third-party library
//! cannot be cloned, so each of their branches begins at boot.
use std::cell::RefCell;

use synod_simulator::{
    Config, Draws, Site,
    untimed::{Guide, Plan, WalkSegment, Walker},
};

use super::{
    FailingRun, SEARCH_KEY,
    setup::{Checks, Setup},
};
use crate::{simulated::Simulated, subject::SearchProgress};

/// The seeds that run a search if `search.steps` is not set, as `(seed modulo 1,000, number of nodes)`. A
/// search needs a large budget before it has rare states to continue from, so few long searches are better
/// than many short ones.
const DEFAULT_SEARCHES: [(u64, u32); 2] = [(400, 3), (900, 5)];
const DEFAULT_STEPS: u64 = 1_000_000;

/// The default of `search.memory`, in MiB.
const DEFAULT_MEMORY_MIB: u64 = 64;

/// Cloning a cluster costs about as much as this many steps. The charge also ends the search of a cluster
/// that takes no steps.
const STEPS_PER_BRANCH: u64 = 100;

/// Searches until a walk fails, the budget of steps is spent, or `progress` returns false.
pub(super) fn search<A: Simulated>(config: &Config, progress: SearchProgress<'_>) -> Option<FailingRun<A>> {
    let default_nodes =
        DEFAULT_SEARCHES.iter().find(|(seed, _)| *seed == config.seed % 1_000).map(|(_, nodes)| *nodes);
    let settings = config.sweep;
    // Unless `search.steps` is set, only the seeds of `DEFAULT_SEARCHES` search.
    let default_steps = if default_nodes.is_some() { DEFAULT_STEPS } else { 0 };
    let step_budget = settings.search_steps.unwrap_or(default_steps);
    if step_budget == 0 {
        return None;
    }
    let memory_bytes = settings.search_memory_mib.unwrap_or(DEFAULT_MEMORY_MIB).saturating_mul(1 << 20);

    // The search draws its cluster and workload from a random stream of its own.
    let setup = Setup::<A>::for_search(
        config,
        default_nodes,
        &mut Draws::new(config.seed, Site::Swarm, SEARCH_KEY, 0),
    );

    let mut guide = Guide::new(config.seed, step_budget, memory_bytes);
    while let Some(Plan { start, branches }) = guide.plan() {
        let branches_per_boot = if A::CAN_BE_CLONED { branches.len() } else { 1 };
        let failing = branches
            .chunks(branches_per_boot)
            .find_map(|branches| walk_branches(&setup, &mut guide, &start, branches));
        if !progress(guide.searched()) || failing.is_some() {
            return failing;
        }
    }
    None
}

/// Walks to `start`, and from there along each branch.
fn walk_branches<A: Simulated>(
    setup: &Setup<A>,
    guide: &mut Guide,
    start: &[WalkSegment],
    branches: &[WalkSegment],
) -> Option<FailingRun<A>> {
    let invariants = RefCell::new(setup.watch());
    let mut cluster = setup.boot(&invariants);
    // This walker records a summary of each state, from which the guide learns which states are rare.
    let mut walker = Walker::recording_features();
    setup.walk(&mut cluster, &mut walker, start);
    guide.spend(cluster.steps());

    let invariants_at_start = (branches.len() > 1).then(|| invariants.borrow().clone());
    // The last branch takes the cluster itself, so a single branch needs no clone.
    for (branch, (mut cluster, mut walker)) in
        branches.iter().zip(std::iter::repeat_n((cluster, walker), branches.len()))
    {
        let steps_at_start = cluster.steps();
        setup.walk(&mut cluster, &mut walker, &[*branch]);
        let steps_after_branch = cluster.steps();
        guide.spend(steps_after_branch - steps_at_start + STEPS_PER_BRANCH);

        // Only a new state is worth the cost of the liveness check.
        let found_new_state = guide.learn(start, *branch, &walker);
        let checks = if found_new_state { Checks::SafetyAndLiveness } else { Checks::Safety };
        // The list of actions stays empty here, because `walk_from_boot` records it after a failure.
        let fails = setup.check(&mut cluster, &invariants, Vec::new(), checks).is_some();
        guide.spend(cluster.steps() - steps_after_branch);

        if fails {
            match walk_from_boot(setup, &[start, &[*branch]].concat()) {
                // A failure that only a clone shows is counted, and not reported as a violation.
                None => guide.count_unrepeated(),
                failing => return failing,
            }
        }
        if let Some(saved) = &invariants_at_start {
            invariants.replace(saved.clone());
        }
    }
    None
}

/// Repeats a failing walk without any clone, to list its actions. This rules out false positives from clones
/// that share state.
fn walk_from_boot<A: Simulated>(setup: &Setup<A>, segments: &[WalkSegment]) -> Option<FailingRun<A>> {
    let invariants = RefCell::new(setup.watch());
    let mut cluster = setup.boot(&invariants);
    let actions = setup.walk(&mut cluster, &mut Walker::default(), segments);
    setup.check(&mut cluster, &invariants, actions, Checks::SafetyAndLiveness)
}
