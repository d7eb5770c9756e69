//! Takes guided walks between the levels of a breadth-first search, so that a deep bug is found long before
//! the search could reach it.
//!
//! The walks' share depends only on the counts of complete levels, so the result is the same on any machine
//! and number of threads.
use std::sync::{Arc, atomic::Ordering};

use synod_protocol::Node;

use crate::{
    Cluster, Counts, Coverage, Limits, PathChecker, Progress, Watch, bfs,
    engine::SearchResult,
    erased::AnyState,
    guided::Guide,
    paths::{self, ViolatingPath, WalkReplayer},
};

/// The walks get this many steps for each new state while the search is shallow, and one step for this many
/// states afterwards.
const SHARE: u64 = 16;

/// The search counts as shallow while the average walk is at least this many times as deep. A search that
/// gets deeper than that is likely to finish, so the walks then get less time.
const SHALLOW: u64 = 4;

/// Even a search that finishes says nothing about a larger budget. So those walks get this many steps early,
/// or at the latest after the search.
const MIN_FURTHER_STEPS: u64 = 200_000;

/// After those, they get at least this many steps for each state, which takes about as long as the search.
const FURTHER_SHARE: u64 = 2;

/// The walks with the two budgets take turns of this many walks. The progress is reported between turns,
/// because a report may make system calls.
const WALKS_PER_TURN: u64 = 10;

/// The limits on the walks that accompany a search.
#[derive(Clone, Copy, Debug)]
pub struct WalkPlan {
    /// The maximum number of steps of all walks.
    pub steps: u64,
    /// After a walk has failed, the search goes on until it has this many states, because its counterexample
    /// would be a shortest one.
    pub min_states: u64,
    /// Whether the walks use up their steps when the search stops at its limit of states.
    pub outlasts_search: bool,
}

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Adds random walks to a breadth-first search.
    #[doc(hidden)]
    #[must_use]
    pub fn with_walks(mut self, walk_plan: Option<WalkPlan>) -> Self {
        self.walk_plan = walk_plan;
        self
    }

    /// Gives half of the walks to a cluster that differs from this one only in its larger budget. The goals
    /// that those walks reach do not count.
    #[doc(hidden)]
    #[must_use]
    pub fn with_further(mut self, further: Option<Self>) -> Self {
        self.further = further.map(Arc::new);
        self
    }

    fn guide(self: &Arc<Self>, limits: &Limits) -> Guide {
        // Recovery is tried by replaying a state's trail, so a walk from a state without one skips it.
        let mut start = self.start.clone();
        let with_recovery = start.trail.take().map(|_| AnyState::new(self, self.start.clone()));
        Guide::new(AnyState::new(self, start), with_recovery, limits.depth.unwrap_or(u64::MAX))
    }
}

/// Searches breadth first, with the cluster's walks if it has any. `path_checker` gets each walk, and a path
/// to each state.
pub(crate) fn search<N: Node, W: Watch<N>>(
    cluster: &Arc<Cluster<N, W>>,
    threads: usize,
    limits: &Limits,
    progress: &Progress<'_>,
    mut path_checker: Option<&mut PathChecker<'_, N>>,
) -> (SearchResult, Option<ViolatingPath<N>>) {
    let mut failed_walk = None;
    let mut replayer = WalkReplayer::default();
    let mut was_further = false;
    let mut check_walk = |is_further: bool, indices: &[usize], has_failed: bool| {
        let walked = match &cluster.further {
            Some(further) if is_further => further,
            _ => cluster,
        };
        if std::mem::replace(&mut was_further, is_further) != is_further {
            replayer.forget();
        }

        if has_failed {
            failed_walk = Some(walked.shrunk(indices));
        } else if let Some(path_checker) = &mut path_checker {
            failed_walk = replayer.check(walked, indices, path_checker);
        }
        failed_walk.is_some()
    };

    let plan = cluster.walk_plan.unwrap_or(WalkPlan { steps: 0, min_states: 0, outlasts_search: false });
    let mut sampler = Sampler {
        plan,
        within: cluster.guide(limits),
        further: cluster.further.as_ref().map(|further| further.guide(limits)),
        coverage: &cluster.coverage,
        check_walk: &mut check_walk,
        progress,
        states: 0,
        has_failed: false,
    };
    let visited = bfs::Visited::new(limits, progress);
    let searched = bfs::explore(cluster, threads, &visited, &mut |counts| sampler.after_level(counts));
    if searched.path.is_none() {
        sampler.after_search(&searched);
    }

    let coverage = &cluster.coverage;
    coverage.has_endless_walk.store(sampler.within.has_endless_walk, Ordering::Relaxed);
    if let Some(why) = cluster.further.as_ref().and_then(|further| further.coverage.undecided()) {
        coverage.note_undecided(why);
    }

    let failed_path = match path_checker {
        Some(checker) if searched.path.is_none() => {
            paths::check_each_path(cluster, &visited.into_tree(), checker)
        }
        _ => None,
    };
    // A counterexample of the search takes precedence, because it is a shortest one.
    let is_from_walk = searched.path.is_none() && failed_path.is_none() && failed_walk.is_some();
    coverage.has_failed_further.store(is_from_walk && was_further, Ordering::Relaxed);
    (searched, failed_path.or(failed_walk))
}

/// Receives whether a walk had the larger budget, its action indices, and whether it ends in a violation.
/// Returns whether the walk is a counterexample.
type CheckWalk<'a> = dyn FnMut(bool, &[usize], bool) -> bool + 'a;

/// Decides when to walk, for how long, and with which budget.
struct Sampler<'a> {
    plan: WalkPlan,
    within: Guide,
    further: Option<Guide>,
    coverage: &'a Coverage,
    check_walk: &'a mut CheckWalk<'a>,
    progress: &'a Progress<'a>,
    /// The search's states at the end of the previous level.
    states: u64,
    has_failed: bool,
}

impl Sampler<'_> {
    /// Gives the walks their share, and returns whether the search should continue.
    fn after_level(&mut self, counts: Counts) -> bool {
        let new_states = counts.unique - self.states;
        self.states = counts.unique;
        let is_shallow = self.within.average_length().is_none_or(|length| counts.depth * SHALLOW <= length);
        let share = if is_shallow { new_states * SHARE } else { new_states / SHARE };

        let within = self.within.steps + share / self.budgets();
        let early = MIN_FURTHER_STEPS.min(counts.unique * SHARE / self.budgets());
        self.walk_until(within, within.max(early).max(counts.unique * FURTHER_SHARE), counts);
        !self.has_failed || counts.unique < self.plan.min_states
    }

    /// Gives the walks their last steps, after the search has ended without a violation.
    fn after_search(&mut self, searched: &SearchResult) {
        if self.plan.outlasts_search && !searched.is_exhausted {
            self.walk_until(u64::MAX, u64::MAX, searched.counts);
        } else {
            self.walk_until(0, MIN_FURTHER_STEPS, searched.counts);
        }
    }

    /// Returns the number of budgets that share the steps of the plan equally.
    fn budgets(&self) -> u64 {
        if self.further.is_some() { 2 } else { 1 }
    }

    fn further_steps(&self) -> u64 {
        self.further.as_ref().map_or(0, |guide| guide.steps)
    }

    /// Walks until each budget has had its number of steps, or all that the plan allows it.
    fn walk_until(&mut self, within: u64, further: u64, counts: Counts) {
        let max_steps = self.plan.steps / self.budgets();
        let mut within = within.min(max_steps);
        let mut further = if self.further.is_some() { further.min(max_steps) } else { 0 };

        loop {
            let is_within_due = self.within.steps < within;
            let is_further_due = self.further_steps() < further;
            if self.has_failed || !(is_within_due || is_further_due) || !(self.progress)(counts) {
                return;
            }

            let is_further = is_further_due && (!is_within_due || self.further_steps() < self.within.steps);
            // A budget in which no walk can take a step would never reach its number.
            match (self.take_turn(is_further, max_steps), is_further) {
                (0, true) => further = 0,
                (0, false) => within = 0,
                _ => {}
            }
        }
    }

    /// Takes some walks with one budget, and returns their steps.
    fn take_turn(&mut self, is_further: bool, max_steps: u64) -> u64 {
        let (guide, reported_steps) = match &mut self.further {
            Some(further) if is_further => (further, &self.coverage.further_steps),
            _ => (&mut self.within, &self.coverage.walk_steps),
        };

        let steps_before = guide.steps;
        for _ in 0..WALKS_PER_TURN {
            let walked = guide.walk(max_steps - guide.steps);
            self.has_failed = (self.check_walk)(is_further, &walked.path, walked.has_failed);
            if self.has_failed || guide.steps == max_steps {
                break;
            }
        }
        reported_steps.store(guide.steps, Ordering::Relaxed);
        guide.steps - steps_before
    }
}
