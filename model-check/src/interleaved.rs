//! Takes guided walks between the levels of a breadth-first search, so that a deep bug is found long before
//! the search could reach it.
//!
//! The walks' share depends only on the counts of complete levels, so the result is the same on any machine
//! and number of threads.
use std::sync::{Arc, atomic::Ordering};

use synod_protocol::Node;

use crate::{
    Cluster, Counts, Limits, PathChecker, Progress, Watch, bfs,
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

/// A shallow search with this many states is likely to be cut off. The walks with a larger budget begin then,
/// and do not wait for the minutes that it takes to get there.
const LARGE_SEARCH: u64 = 5_000;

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

    /// Gives half of the walks to a cluster that differs from this one only in its larger budget, if the
    /// search is cut off or is likely to be. The goals that those walks reach do not count.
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
        let walked = cluster.further.as_ref().filter(|_| is_further).unwrap_or(cluster);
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
        looks_further: false,
        check_walk: &mut check_walk,
        progress,
        states: 0,
        has_failed: false,
    };
    let visited = bfs::Visited::new(limits, progress);
    let searched = bfs::explore(cluster, threads, &visited, &mut |counts| sampler.after_level(counts));
    if !searched.is_exhausted && searched.path.is_none() {
        sampler.after_cut_off(searched.counts);
    }

    let coverage = &cluster.coverage;
    coverage.walk_steps.store(sampler.within.steps, Ordering::Relaxed);
    coverage.further_steps.store(sampler.further_steps(), Ordering::Relaxed);
    coverage.has_endless_walk.store(sampler.within.has_endless_walk, Ordering::Relaxed);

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
    /// Whether the walks with the larger budget have begun.
    looks_further: bool,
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
        self.looks_further |= is_shallow && counts.unique >= LARGE_SEARCH;

        self.walk_until(self.plan.steps.min(self.steps() + share), counts);
        !self.has_failed || counts.unique < self.plan.min_states
    }

    /// Gives the walks their last steps, after the search has stopped at a limit.
    fn after_cut_off(&mut self, counts: Counts) {
        self.looks_further = true;
        if self.plan.outlasts_search {
            self.walk_until(self.plan.steps, counts);
        } else if self.further.is_some() {
            self.walk_until(self.plan.steps.min(self.steps() + counts.unique * SHARE), counts);
        }
    }

    fn further_steps(&self) -> u64 {
        self.further.as_ref().map_or(0, |guide| guide.steps)
    }

    fn steps(&self) -> u64 {
        self.within.steps + self.further_steps()
    }

    fn walk_until(&mut self, steps: u64, counts: Counts) {
        while self.steps() < steps && !self.has_failed && (self.progress)(counts) {
            let steps_before = self.steps();
            self.take_turn();
            // If no walk can take a step, the loop would never end.
            if self.steps() == steps_before {
                return;
            }
        }
    }

    /// Takes some walks with the budget that has had fewer steps.
    fn take_turn(&mut self) {
        let mut steps_left = self.plan.steps - self.steps();
        let (guide, is_further) = match &mut self.further {
            Some(further) if self.looks_further && further.steps < self.within.steps => (further, true),
            _ => (&mut self.within, false),
        };

        for _ in 0..WALKS_PER_TURN {
            let steps_before = guide.steps;
            let walked = guide.walk(steps_left);
            steps_left -= guide.steps - steps_before;

            self.has_failed = (self.check_walk)(is_further, &walked.path, walked.has_failed);
            if self.has_failed || steps_left == 0 {
                return;
            }
        }
    }
}
