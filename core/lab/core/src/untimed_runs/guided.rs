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
    FailingRun, SEARCH_KEY, Totals,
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

/// The size of a search.
#[derive(Clone, Copy)]
pub(super) struct Budget {
    pub(super) steps: u64,
    /// The size of the cluster, which is otherwise drawn.
    pub(super) nodes: Option<u32>,
    /// Whether the search ends early if it hardly finds new states.
    pub(super) may_dry_up: bool,
}

impl Budget {
    /// Unless `search.steps` is set, only the seeds of `DEFAULT_SEARCHES` search. A user who has set it gets all
    /// those steps.
    pub(super) fn of_seed(config: &Config) -> Budget {
        let default = DEFAULT_SEARCHES.iter().find(|(seed, _)| *seed == config.seed % 1_000);
        let default_steps = if default.is_some() { DEFAULT_STEPS } else { 0 };
        let given = config.sweep.search_steps;
        Budget {
            steps: given.unwrap_or(default_steps),
            nodes: default.map(|(_, nodes)| *nodes),
            may_dry_up: given.is_none(),
        }
    }
}

/// Searches until a walk fails, the budget is spent, or `progress` returns false.
pub(super) fn search<A: Simulated>(
    config: &Config,
    budget: Budget,
    progress: SearchProgress<'_>,
) -> Option<FailingRun<A>> {
    if budget.steps == 0 {
        return None;
    }
    let memory_bytes = config.sweep.search_memory_mib.unwrap_or(DEFAULT_MEMORY_MIB).saturating_mul(1 << 20);

    // The search draws its cluster and workload from a random stream of its own.
    let setup = Setup::<A>::for_search(
        config,
        budget.nodes,
        &mut Draws::new(config.seed, Site::Swarm, SEARCH_KEY, 0),
    )?;

    let mut guide = Guide::new(config.seed, budget.steps, memory_bytes, budget.may_dry_up);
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
        let steps = steps_after_branch - steps_at_start + STEPS_PER_BRANCH;

        // Only a new state is worth the cost of the liveness check.
        let found_new_state = guide.learn(start, *branch, steps, &walker);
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
    let totals = &mut Totals::default();
    setup.run(Checks::SafetyAndLiveness, totals, &|cluster| {
        setup.walk(cluster, &mut Walker::default(), segments)
    })
}
