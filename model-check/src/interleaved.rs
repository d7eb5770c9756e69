//! Takes random walks between the levels of a breadth-first search, so that a deep bug is found long before
//! the search could reach it.
//!
//! The walks' share depends only on the counts of complete levels, so the result is the same on any machine
//! and number of threads.
use std::sync::{Arc, atomic::Ordering};

use synod_protocol::Node;

use crate::{
    Action, Cluster, Counts, Limits, PathChecker, Progress, Watch, bfs,
    engine::SearchResult,
    erased::AnyState,
    paths::{self, ViolatingPath},
    walks,
};

/// Nodes may exchange messages for ever, so a walk needs a limit.
const MAX_WALK_LENGTH: u64 = 1_000;

/// The walks get this many steps for each new state while the search is shallow, and one step for this many
/// states afterwards.
const SHARE: u64 = 16;

/// The search counts as shallow while the average walk is at least this many times as deep. A search that
/// gets deeper than that is likely to finish, so the walks then get less time.
const SHALLOW: u64 = 4;

/// Trying to recover costs more than a whole walk, so only one walk in this many does it.
const WALKS_PER_RECOVERY: u64 = 16;

/// A report of progress may make system calls, which cost as much as a walk.
const WALKS_PER_REPORT: u64 = 16;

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
    // Recovery is tried by replaying a state's trail, so a walk from a state without one skips it.
    let start = AnyState::new(cluster, cluster.start.clone());
    let mut without_trail = cluster.start.clone();
    without_trail.trail = None;
    let without_recovery = AnyState::new(cluster, without_trail);

    let mut failed_walk = None;
    let max_length = limits.depth.map_or(MAX_WALK_LENGTH, |depth| depth.min(MAX_WALK_LENGTH));
    let mut walk = |number: u64, steps_left: u64| {
        let start = if number.is_multiple_of(WALKS_PER_RECOVERY) { &start } else { &without_recovery };
        let (indices, has_failed) = walks::single(start, number, max_length.min(steps_left));
        let is_endless = indices.len() as u64 == MAX_WALK_LENGTH;
        cluster.coverage.has_endless_walk.fetch_or(is_endless, Ordering::Relaxed);

        if has_failed {
            failed_walk = Some(cluster.shrunk(&indices));
        } else if let Some(path_checker) = &mut path_checker {
            failed_walk = paths::check_walk(cluster, &indices, path_checker);
        }
        (indices.len() as u64, failed_walk.is_some())
    };

    let plan = cluster.walk_plan.unwrap_or(WalkPlan { steps: 0, min_states: 0, outlasts_search: false });
    let mut sampler =
        Sampler { plan, walk: &mut walk, progress, walks: 0, steps: 0, states: 0, has_failed: false };
    let visited = bfs::Visited::new(limits, progress);
    let searched = bfs::explore(cluster, threads, &visited, &mut |counts| sampler.after_level(counts));
    if plan.outlasts_search && !searched.is_exhausted && searched.path.is_none() {
        sampler.walk_until(plan.steps, searched.counts);
    }
    cluster.coverage.walk_steps.store(sampler.steps, Ordering::Relaxed);

    let failed_path = match path_checker {
        Some(checker) if searched.path.is_none() => {
            paths::check_each_path(cluster, &visited.into_tree(), checker)
        }
        _ => None,
    };
    (searched, failed_path.or(failed_walk))
}

/// Decides when to walk, and for how long.
struct Sampler<'a> {
    plan: WalkPlan,
    /// Takes the walk with a number, within a number of steps. It returns the walk's length, and whether it
    /// failed.
    walk: &'a mut dyn FnMut(u64, u64) -> (u64, bool),
    progress: &'a Progress<'a>,
    walks: u64,
    steps: u64,
    /// The search's states at the end of the previous level.
    states: u64,
    has_failed: bool,
}

impl Sampler<'_> {
    /// Gives the walks their share, and returns whether the search should continue.
    fn after_level(&mut self, counts: Counts) -> bool {
        let new_states = counts.unique - self.states;
        self.states = counts.unique;
        // This is `depth * SHALLOW <= steps / walks` without the division, so it also holds before the first
        // walk.
        let is_shallow = counts.depth * SHALLOW * self.walks <= self.steps;
        let share = if is_shallow { new_states * SHARE } else { new_states / SHARE };

        self.walk_until(self.plan.steps.min(self.steps + share), counts);
        !self.has_failed || counts.unique < self.plan.min_states
    }

    fn walk_until(&mut self, steps: u64, counts: Counts) {
        while self.steps < steps && !self.has_failed {
            if self.walks.is_multiple_of(WALKS_PER_REPORT) && !(self.progress)(counts) {
                return;
            }

            let (length, has_failed) = (self.walk)(self.walks, self.plan.steps - self.steps);
            self.walks += 1;
            self.steps += length;
            self.has_failed = has_failed;

            // A walk without steps uses no budget, so the loop might never end.
            if length == 0 {
                return;
            }
        }
    }
}

/// Shrinking within the model, which also works for properties that the simulator does not know.
impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Removes actions from a failed walk for as long as it still violates the same property.
    fn shrunk(&self, action_indices: &[usize]) -> ViolatingPath<N> {
        let (mut path, last_state) = self.replay(action_indices);
        let Some(mut violation) = last_state.violation().cloned() else {
            return (crate::engine::does_not_repeat(), path);
        };

        // Each pass tries to leave out every action, from last to first. One removal can make another
        // possible, so the passes repeat until the path stops shrinking.
        loop {
            let length = path.len();
            for index in (0..length).rev() {
                let mut others = path.iter().take(index).chain(path.iter().skip(index + 1));
                if let Some((found, shorter)) = self.follow(&mut others)
                    && found.property == violation.property
                {
                    (violation, path) = (found, shorter);
                }
            }
            if path.len() == length {
                return (violation, path);
            }
        }
    }

    /// Takes those of the actions that are still possible, up to the first violation.
    fn follow(&self, actions: &mut dyn Iterator<Item = &Action<N>>) -> Option<ViolatingPath<N>> {
        let mut state = self.start.clone();
        let mut path = Vec::new();
        for wanted in actions {
            let mut enabled = Vec::new();
            self.enabled(&state, &mut enabled);

            // Leaving out an earlier action may have changed this one, so a similar action can stand in for
            // it.
            let same = enabled.iter().find(|action| *action == wanted);
            let Some(action) = same.or_else(|| enabled.iter().find(|action| is_alike(action, wanted))) else {
                continue;
            };
            let Some(after) = self.successor(&state, action.clone()) else { continue };

            path.push(action.clone());
            if let Some(violation) = after.violation() {
                return Some((violation.clone(), path));
            }
            state = after;
        }
        None
    }
}

/// Returns whether both deliver the same kind of packet on the same link. Removing an action may change the
/// content of later packets.
fn is_alike<N: Node>(one: &Action<N>, other: &Action<N>) -> bool {
    let address = |action: &Action<N>| match action {
        Action::Deliver { packet, again } => Some((packet.from, packet.to, packet.kind(), *again)),
        _ => None,
    };
    address(one).is_some() && address(one) == address(other)
}
