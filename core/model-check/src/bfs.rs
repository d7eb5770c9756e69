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
    collections::{VecDeque, hash_map::Entry},
    mem,
    sync::{
        Mutex,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

use synod_protocol::Node;

use crate::{
    Action, Cluster, Limits, State, Watch,
    engine::{Counts, GoalPath, Progress, SearchResult},
    memo::ByDigest,
    paths::{Edge, Tree},
    threads::{Padded, lock, on_threads, worker},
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
    origins: Vec<Padded<ByDigest<Origin>>>,
    generated: AtomicU64,
    unique: AtomicU64,
    /// The states of this level that violate a property.
    violating: Mutex<Vec<u64>>,
    /// The coverage goals reached so far, as bits, each with the transition that first reached it.
    goal_paths: Mutex<Vec<(u64, Origin)>>,
    /// The bits of the goals that earlier levels have reached.
    earlier_goals: AtomicU64,
    stop: AtomicBool,
    limits: &'a Limits,
    progress: &'a Progress<'a>,
}

/// The states of a level, and their successors.
trait Level: Sync {
    /// Expands states until none is left or the search stops. Each thread calls this.
    fn expand(&self, level: u16);
    /// Goes on to the next level. Returns whether any state is still to be expanded, including those that a
    /// stopped search has left behind.
    fn advance(&self) -> bool;
    /// Returns the indices of the actions that lead through the states with these fingerprints, and then to the
    /// coverage goal with this bit, if there is one.
    fn actions_along(&self, fingerprints: &[u64], goal: Option<u64>) -> Vec<usize>;
}

/// Explores all reachable states, within the limits. The monitor `W` checks each step, and a state carries
/// the violation that it found.
#[inline(never)]
pub(crate) fn explore<N: Node, W: Watch<N>>(
    cluster: &Cluster<N, W>,
    threads: usize,
    visited: &Visited<'_>,
) -> SearchResult {
    let queues = || (0..threads.max(1)).map(|_| Padded::default()).collect();
    let frontier = Frontier { cluster, visited, current: queues(), next: queues() };

    let mut first = Vec::new();
    frontier.add_if_new(Origin { parent: 0, action: 0, level: 0 }, &cluster.start, &mut first);
    visited.unique.store(1, Ordering::Relaxed);
    lock(&frontier.next[0].0).push_back(first);
    visited.explore(threads, &frontier)
}

/// Some states with their fingerprints.
type Chunk<N, W> = Vec<(u64, State<N, W>)>;

/// Each thread has its own queues, because the parts of its states come from its own caches.
struct Frontier<'a, N: Node, W> {
    cluster: &'a Cluster<N, W>,
    visited: &'a Visited<'a>,
    /// The unexpanded states of this level.
    current: Vec<Padded<VecDeque<Chunk<N, W>>>>,
    next: Vec<Padded<VecDeque<Chunk<N, W>>>>,
}

impl<N: Node, W: Watch<N>> Frontier<'_, N, W> {
    /// Takes this thread's next states, or else the last ones of another thread.
    fn take_chunk(&self) -> Option<Chunk<N, W>> {
        if let Some(own) = lock(&self.current[worker()].0).pop_front() {
            return Some(own);
        }

        let mut stolen = self.current.iter().find_map(|Padded(queue)| lock(queue).pop_back())?;
        for (_, state) in &mut stolen {
            state.unshare();
        }
        Some(stolen)
    }

    /// Queues a copy of the state if it is new and violates nothing. Returns whether it is new.
    fn add_if_new(&self, origin: Origin, state: &State<N, W>, next: &mut Chunk<N, W>) -> bool {
        let fingerprint = self.cluster.fingerprint(state);
        self.visited.record_goals(state.reached_goals, origin);
        if !self.visited.visit(fingerprint, origin) {
            return false;
        }

        if state.violation.is_some() {
            lock(&self.visited.violating).push(fingerprint);
        } else {
            next.push((fingerprint, state.clone()));
        }
        true
    }
}

impl<N: Node, W: Watch<N>> Level for Frontier<'_, N, W> {
    fn expand(&self, level: u16) {
        let cluster = self.cluster;
        let Padded(queue) = &self.next[worker()];
        let mut next = Vec::new();
        let mut actions: Vec<Action<N>> = Vec::new();
        // Most successors are known already, so they are all built in this one place.
        let mut after = cluster.start.clone();

        while !self.visited.stop.load(Ordering::Relaxed)
            && let Some(chunk) = self.take_chunk()
        {
            let (mut generated, mut unique) = (0, 0);
            for (parent, state) in chunk {
                cluster.enabled(&state, &mut actions);
                for (action, index) in actions.drain(..).zip(0_u16..) {
                    let origin = Origin { parent, action: index, level };
                    if let Some(goals) = cluster.skipped(&state, &action) {
                        self.visited.record_goals(goals, origin);
                        continue;
                    }

                    after.reset_to(&state);
                    if cluster.advance(&mut after, &action) {
                        generated += 1;
                        unique += u64::from(self.add_if_new(origin, &after, &mut next));
                    }
                    if next.len() == CHUNK {
                        lock(queue).push_back(mem::replace(&mut next, Vec::with_capacity(CHUNK)));
                    }
                }
            }
            self.visited.count(generated, unique, level);
        }
        lock(queue).push_back(next);
    }

    fn advance(&self) -> bool {
        let mut has_states = false;
        for (Padded(current), Padded(next)) in self.current.iter().zip(&self.next) {
            let mut current = lock(current);
            current.append(&mut lock(next));
            current.retain(|chunk| !chunk.is_empty());
            has_states |= !current.is_empty();
        }
        has_states
    }

    // The stored indices cannot be used: under symmetry, they may be those of a renamed state.
    fn actions_along(&self, fingerprints: &[u64], goal: Option<u64>) -> Vec<usize> {
        let cluster = self.cluster;
        let find_action = |state: &State<N, W>, is_wanted: &dyn Fn(&State<N, W>) -> bool| {
            let mut actions = Vec::new();
            cluster.enabled(state, &mut actions);
            actions.iter().enumerate().find_map(|(index, action)| {
                Some((index, cluster.after(state, action).filter(|after| is_wanted(after))?))
            })
        };

        let mut indices = Vec::new();
        let mut state = cluster.start.clone();
        for fingerprint in fingerprints {
            // A nondeterministic node may have reached a different state this time.
            let Some((index, after)) =
                find_action(&state, &|after| cluster.fingerprint(after) == *fingerprint)
            else {
                return indices;
            };
            indices.push(index);
            state = after;
        }

        let last = goal.and_then(|bit| find_action(&state, &|after| after.reached_goals & bit != 0));
        indices.extend(last.map(|(index, _)| index));
        indices
    }
}

impl<'a> Visited<'a> {
    pub(crate) fn new(limits: &'a Limits, progress: &'a Progress<'a>) -> Self {
        Visited {
            origins: (0..SHARDS).map(|_| Padded::default()).collect(),
            generated: AtomicU64::new(1),
            unique: AtomicU64::new(0),
            violating: Mutex::default(),
            goal_paths: Mutex::default(),
            earlier_goals: AtomicU64::new(0),
            stop: AtomicBool::new(false),
            limits,
            progress,
        }
    }

    fn explore(&self, threads: usize, frontier: &dyn Level) -> SearchResult {
        let mut level = 0_u16;
        let (violating_path, is_exhausted) = loop {
            let has_states = frontier.advance();

            // The least fingerprint decides among equally short violations. It covers the violation's
            // message, so a reworded message can make the search report another of them.
            let violating = lock(&self.violating).iter().min().copied();
            if let Some(violating) = violating {
                break (Some(frontier.actions_along(&self.path_to(violating), None)), false);
            }

            let is_too_deep = self.limits.depth.is_some_and(|deepest| u64::from(level) >= deepest);
            let is_over = is_too_deep || self.stop.load(Ordering::Relaxed) || level == u16::MAX;
            if !has_states || is_over {
                break (None, !has_states);
            }

            level += 1;
            let goals = lock(&self.goal_paths).iter().fold(0, |goals, (bit, _)| goals | bit);
            self.earlier_goals.store(goals, Ordering::Relaxed);
            on_threads(threads, &|| frontier.expand(level));
        };

        let mut goal_paths = Vec::new();
        for &(bit, Origin { parent, level, .. }) in &*lock(&self.goal_paths) {
            // No action leads to the first state.
            let action_indices = frontier.actions_along(&self.path_to(parent), (level > 0).then_some(bit));
            goal_paths.push(GoalPath { bit, depth: level.into(), action_indices });
        }

        // The last level of a complete search is empty.
        let depth = u64::from(level.saturating_sub(u16::from(is_exhausted)));
        SearchResult { counts: self.counts(depth), path: violating_path, is_exhausted, goal_paths }
    }

    /// Returns the search tree: the parent and action that first reached each state.
    pub(crate) fn into_tree(self) -> Tree {
        let mut edges = Vec::new();
        for Padded(origins) in &self.origins {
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
    fn count(&self, generated: u64, unique: u64, level: u16) {
        self.generated.fetch_add(generated, Ordering::Relaxed);
        self.unique.fetch_add(unique, Ordering::Relaxed);
        let counts = self.counts(level.into());
        let should_continue = (self.progress)(counts);
        if !should_continue || self.limits.states.is_some_and(|max| counts.unique >= max) {
            self.stop.store(true, Ordering::Relaxed);
        }
    }

    /// Records how a state was reached, and returns whether it is new.
    fn visit(&self, fingerprint: u64, origin: Origin) -> bool {
        match lock(self.shard_of(fingerprint)).entry(fingerprint) {
            Entry::Vacant(entry) => {
                entry.insert(origin);
                true
            }
            Entry::Occupied(mut entry) => {
                if origin.is_before(entry.get()) {
                    entry.insert(origin);
                }
                false
            }
        }
    }

    fn shard_of(&self, fingerprint: u64) -> &Mutex<ByDigest<Origin>> {
        // The hash table uses the low bits for its bucket and the top bits for its tag, so shards use the
        // middle.
        &self.origins[(fingerprint >> 32) as usize % SHARDS].0
    }

    /// Keeps the first transition to each coverage goal. `reached_goals` has one bit for each goal that this
    /// transition reached.
    fn record_goals(&self, reached_goals: u64, origin: Origin) {
        let new_goals = reached_goals & !self.earlier_goals.load(Ordering::Relaxed);
        if new_goals == 0 {
            return;
        }

        let mut goal_paths = lock(&self.goal_paths);
        for bit in (0..u64::BITS).map(|bit| 1 << bit).filter(|bit| new_goals & bit != 0) {
            match goal_paths.iter_mut().find(|(goal, _)| *goal == bit) {
                None => goal_paths.push((bit, origin)),
                // Keep the least transition of a level, so that the number of threads does not matter.
                Some((_, first)) if origin.is_before(first) => *first = origin,
                Some(_) => {}
            }
        }
    }

    /// Returns the fingerprints of the states after the initial one, up to this one.
    fn path_to(&self, fingerprint: u64) -> Vec<u64> {
        let mut path = Vec::new();
        let mut at = fingerprint;
        while let Some(origin) = lock(self.shard_of(at)).get(&at).copied()
            && origin.level > 0
        {
            path.push(at);
            at = origin.parent;
        }
        path.reverse();
        path
    }
}
