//! Breadth-first search, level by level.
//!
//! stateright's own BFS lets a later, longer discovery replace an earlier one, and keeps a path per state.
//! Here a level is finished before the next begins, so the first violation is a shortest one. If several
//! steps lead to the same state at its level, the least of them is kept, so that the states, paths and
//! verdicts do not depend on the number of threads.
//!
//! Only [`Frontier`] depends on the algorithm. The set of visited states is not generic, so it is compiled
//! once.
use std::{
    collections::hash_map::Entry,
    mem,
    sync::{
        Mutex,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    vec,
};

use synod_protocol::Node;

use crate::{
    Action, Cluster, Limits, State, Watch,
    engine::{Counts, GoalPath, Progress, SearchResult},
    memo::ByDigest,
    paths::{Edge, Tree},
    threads::{lock, on_threads},
};

/// The transition that first reached a state.
#[derive(Clone, Copy)]
struct Origin {
    parent: u64,
    /// The index among the parent's actions.
    action: u16,
    level: u16,
}

impl Origin {
    /// Orders two transitions of one level, independently of thread scheduling.
    fn is_before(&self, other: &Origin) -> bool {
        self.level == other.level && (self.parent, self.action) < (other.parent, other.action)
    }
}

const SHARDS: usize = 64;
/// How many states a thread takes at a time.
const CHUNK: usize = 256;

/// All states that were found so far, by their fingerprints.
pub(crate) struct Visited<'a> {
    /// A hash map from fingerprint to origin, in shards so that threads rarely share a lock.
    origins: Vec<Mutex<ByDigest<Origin>>>,
    generated: AtomicU64,
    unique: AtomicU64,
    /// The states of this level that violate a property.
    violating: Mutex<Vec<u64>>,
    /// The coverage goals reached so far, as bits, each with the transition that first reached it.
    goal_paths: Mutex<Vec<(u64, Origin)>>,
    stop: AtomicBool,
    limits: &'a Limits,
    progress: &'a Progress<'a>,
}

/// Runs between two levels, on the calling thread, and returns whether the search should continue.
pub(crate) type AfterLevel<'a> = dyn FnMut(Counts) -> bool + 'a;

/// The states of a level, and their successors.
trait Level: Sync {
    /// Expands states until none is left or the search stops. Each thread calls this.
    fn expand(&self, level: u16);
    /// Goes on to the next level. Returns how many states are still to be expanded, including those that a
    /// stopped search has left behind.
    fn advance(&self) -> usize;
}

/// Explores all reachable states, within the limits. The monitor `W` checks each step, and a state carries
/// the violation that it found.
#[inline(never)]
pub(crate) fn explore<N: Node, W: Watch<N>>(
    cluster: &Cluster<N, W>,
    threads: usize,
    visited: &Visited<'_>,
    after_level: &mut AfterLevel<'_>,
) -> SearchResult {
    let frontier = Frontier { cluster, visited, current: Mutex::default(), next: Mutex::default() };
    let mut first = Vec::new();
    frontier.add_if_new(Origin { parent: 0, action: 0, level: 0 }, cluster.start.clone(), &mut first);
    *lock(&frontier.next) = first;
    visited.explore(threads, &frontier, after_level)
}

struct Frontier<'a, N: Node, W> {
    cluster: &'a Cluster<N, W>,
    visited: &'a Visited<'a>,
    /// The unexpanded states of this level.
    current: Mutex<vec::IntoIter<(u64, State<N, W>)>>,
    next: Mutex<Vec<(u64, State<N, W>)>>,
}

impl<N: Node, W: Watch<N>> Frontier<'_, N, W> {
    /// Takes the next states of this level, in order.
    fn chunk(&self) -> Vec<(u64, State<N, W>)> {
        let mut chunk = Vec::with_capacity(CHUNK);
        let mut current = lock(&self.current);
        while chunk.len() < CHUNK
            && let Some(state) = current.next()
        {
            chunk.push(state);
        }
        chunk
    }

    fn add_if_new(&self, origin: Origin, state: State<N, W>, next: &mut Vec<(u64, State<N, W>)>) {
        let fingerprint = state.fingerprint();
        if self.visited.visit(fingerprint, origin, state.reached_goals, state.violation.is_some()) {
            next.push((fingerprint, state));
        }
    }
}

impl<N: Node, W: Watch<N>> Level for Frontier<'_, N, W> {
    fn expand(&self, level: u16) {
        let mut next = Vec::new();
        let mut actions: Vec<Action<N>> = Vec::new();
        while !self.visited.stop.load(Ordering::Relaxed) {
            let chunk = self.chunk();
            if chunk.is_empty() {
                break;
            }

            let mut generated = 0;
            for (parent, state) in chunk {
                self.cluster.enabled(&state, &mut actions);
                for (action, index) in actions.drain(..).zip(0_u16..) {
                    let Some(after) = self.cluster.successor(&state, action) else { continue };
                    generated += 1;
                    self.add_if_new(Origin { parent, action: index, level }, after, &mut next);
                }
            }
            self.visited.count(generated, level);
        }

        let mut all = lock(&self.next);
        // A single thread's states are not copied, because a level may be larger than the free memory.
        if all.is_empty() {
            *all = next;
        } else {
            all.append(&mut next);
        }
    }

    fn advance(&self) -> usize {
        let mut current = lock(&self.current);
        let mut next = lock(&self.next);
        let left = current.len();
        *current = mem::take(&mut *next).into_iter();
        left + current.len()
    }
}

impl<'a> Visited<'a> {
    pub(crate) fn new(limits: &'a Limits, progress: &'a Progress<'a>) -> Self {
        Visited {
            origins: (0..SHARDS).map(|_| Mutex::default()).collect(),
            generated: AtomicU64::new(1),
            unique: AtomicU64::new(0),
            violating: Mutex::default(),
            goal_paths: Mutex::default(),
            stop: AtomicBool::new(false),
            limits,
            progress,
        }
    }

    fn explore(
        &self,
        threads: usize,
        frontier: &dyn Level,
        after_level: &mut AfterLevel<'_>,
    ) -> SearchResult {
        let mut level = 0_u16;
        let (violating_path, is_exhausted) = loop {
            let waiting = frontier.advance();

            // The least fingerprint decides among equally short violations. It covers the violation's
            // message, so a reworded message can make the search report another of them.
            let violating = lock(&self.violating).iter().min().copied();
            if let Some(violating) = violating {
                break (Some(self.path_to(violating)), false);
            }

            let is_too_deep = self.limits.depth.is_some_and(|deepest| u64::from(level) >= deepest);
            let is_over = is_too_deep || self.stop.load(Ordering::Relaxed) || level == u16::MAX;
            if waiting == 0 || is_over {
                break (None, waiting == 0);
            }

            level += 1;
            if !after_level(self.counts(level.into())) {
                break (None, false);
            }
            on_threads(threads, &|| frontier.expand(level));
        };

        let goal_paths = mem::take(&mut *lock(&self.goal_paths)).into_iter();
        let mut goal_paths: Vec<GoalPath> = goal_paths
            .map(|(bit, origin)| GoalPath {
                bit,
                depth: origin.level.into(),
                action_indices: self.path_through(origin),
            })
            .collect();
        goal_paths.sort_unstable_by_key(|first| first.bit);

        // The last level of a complete search is empty.
        let depth = u64::from(level.saturating_sub(u16::from(is_exhausted)));
        SearchResult { counts: self.counts(depth), path: violating_path, is_exhausted, goal_paths }
    }

    /// Returns the search tree: the parent and action that first reached each state.
    pub(crate) fn into_tree(self) -> Tree {
        let mut edges = Vec::new();
        for origins in &self.origins {
            for (&state, &Origin { parent, action, level }) in &*lock(origins) {
                if level > 0 {
                    edges.push(Edge { parent, action, state });
                }
            }
        }
        Tree::new(edges)
    }

    fn counts(&self, depth: u64) -> Counts {
        let generated = &self.generated;
        let unique = &self.unique;
        Counts { generated: generated.load(Ordering::Relaxed), unique: unique.load(Ordering::Relaxed), depth }
    }

    /// Adds the states that one chunk generated to the counts.
    fn count(&self, generated: u64, level: u16) {
        self.generated.fetch_add(generated, Ordering::Relaxed);
        let counts = self.counts(level.into());
        let should_continue = (self.progress)(counts);
        if !should_continue || self.limits.states.is_some_and(|max| counts.unique >= max) {
            self.stop.store(true, Ordering::Relaxed);
        }
    }

    /// Records how a state was reached, and returns whether it is new and free of violations.
    fn visit(&self, fingerprint: u64, origin: Origin, reached_goals: u64, has_violation: bool) -> bool {
        if reached_goals != 0 {
            self.record_goals(reached_goals, origin);
        }

        match lock(&self.origins[fingerprint as usize % SHARDS]).entry(fingerprint) {
            Entry::Vacant(entry) => {
                entry.insert(origin);
            }
            Entry::Occupied(mut entry) => {
                let visited = entry.get_mut();
                if origin.is_before(visited) {
                    *visited = origin;
                }
                return false;
            }
        }

        self.unique.fetch_add(1, Ordering::Relaxed);
        if has_violation {
            lock(&self.violating).push(fingerprint);
        }
        !has_violation
    }

    /// Keeps the first transition to each coverage goal. `reached_goals` has one bit for each goal that this
    /// transition reached.
    fn record_goals(&self, reached_goals: u64, origin: Origin) {
        let mut goal_paths = lock(&self.goal_paths);
        for bit in (0..u64::BITS).map(|bit| 1 << bit).filter(|bit| reached_goals & bit != 0) {
            match goal_paths.iter_mut().find(|(goal, _)| *goal == bit) {
                None => goal_paths.push((bit, origin)),
                // Keep the least transition of a level, so that the number of threads does not matter.
                Some((_, first)) if origin.is_before(first) => *first = origin,
                Some(_) => {}
            }
        }
    }

    /// Returns the action indices of the path that ends with this transition.
    fn path_through(&self, step: Origin) -> Vec<usize> {
        let mut action_indices = self.path_to(step.parent);
        // The first state has no step that leads to it.
        if step.level > 0 {
            action_indices.push(usize::from(step.action));
        }
        action_indices
    }

    /// Returns the action indices of the path from the initial state to this one.
    fn path_to(&self, fingerprint: u64) -> Vec<usize> {
        let mut action_indices = Vec::new();
        let mut at = fingerprint;
        while let Some(origin) = lock(&self.origins[at as usize % SHARDS]).get(&at).copied()
            && origin.level > 0
        {
            action_indices.push(usize::from(origin.action));
            at = origin.parent;
        }
        action_indices.reverse();
        action_indices
    }
}
