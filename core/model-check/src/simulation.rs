//! [`Engine::Simulation`](crate::Engine::Simulation): independent random walks from the initial state, on any
//! number of threads.
//!
//! stateright has random walks, too. But it adds an action to the path even if the action changes nothing, as
//! many do here, and then cannot follow the path again.
use std::{
    mem,
    sync::{
        Mutex,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

use synod_protocol::mix64;

use crate::{
    Limits,
    engine::{Counts, Progress, SearchResult},
    erased::AnyState,
    threads::{lock, on_threads},
    walks::Walk,
};

/// Nodes may exchange messages for ever, and the time limit is checked only between walks.
const DEFAULT_MAX_DEPTH: u64 = 10_000;

/// The state that the threads of one search share.
struct Walks<'a> {
    /// The initial state.
    start: &'a AnyState,
    seed: u64,
    limits: &'a Limits,
    /// The callback receives the counts after a walk, and returns `false` to stop the search.
    progress: &'a Progress<'a>,
    /// The number of walks that all threads have started, which is also the number of the next one.
    started: AtomicU64,
    generated: AtomicU64,
    max_depth: AtomicU64,
    stop: AtomicBool,
    /// The number of the first walk that found a violation, and its path.
    first_failure: Mutex<Option<(u64, Vec<usize>)>>,
}

/// Walks until it finds a violation or reaches a limit. The first failing walk is the same for any number of
/// threads.
pub(crate) fn search(
    start: &AnyState,
    seed: u64,
    threads: usize,
    limits: &Limits,
    progress: &Progress<'_>,
) -> SearchResult {
    let walks = Walks::new(start, seed, limits, progress);
    on_threads(threads, &|| walks.walk_until_stopped(&mut |_| true));
    walks.into_result()
}

/// Searches on one thread. `should_continue` receives the action indices of each walk without a violation,
/// and returns `false` to stop.
pub(crate) fn search_checking_paths(
    start: &AnyState,
    seed: u64,
    limits: &Limits,
    progress: &Progress<'_>,
    should_continue: &mut dyn FnMut(&[usize]) -> bool,
) -> SearchResult {
    let walks = Walks::new(start, seed, limits, progress);
    walks.walk_until_stopped(should_continue);
    walks.into_result()
}

/// Returns whether one of a few walks still has actions after a thousand of them, although its budget is
/// finite.
pub(crate) fn has_endless_walk(start: &AnyState) -> bool {
    (0..100).any(|seed| {
        let mut walk = Walk::new(start.clone(), seed);
        (0..1_000).all(|_| walk.step().is_some())
    })
}

impl<'a> Walks<'a> {
    fn new(start: &'a AnyState, seed: u64, limits: &'a Limits, progress: &'a Progress<'a>) -> Self {
        Walks {
            start,
            seed,
            limits,
            progress,
            started: AtomicU64::new(0),
            generated: AtomicU64::new(1),
            max_depth: AtomicU64::new(0),
            stop: AtomicBool::new(false),
            first_failure: Mutex::new(None),
        }
    }

    fn into_result(self) -> SearchResult {
        let path = mem::take(&mut *lock(&self.first_failure)).map(|(_, path)| path);
        SearchResult { counts: self.counts(), path, is_exhausted: false, goal_paths: Vec::new() }
    }

    fn walk_until_stopped(&self, should_continue: &mut dyn FnMut(&[usize]) -> bool) {
        while !self.stop.load(Ordering::Relaxed) {
            let number = self.started.fetch_add(1, Ordering::Relaxed);
            // Walks with lower numbers still run to their end. One of them may fail too, and the lowest
            // number wins whichever thread finishes first.
            if self.has_earlier_failure(number) {
                return;
            }

            let path = self.walk(number);
            self.max_depth.fetch_max(path.len() as u64, Ordering::Relaxed);
            let has_violation = lock(&self.first_failure).is_some();
            // If the initial state has no actions, every walk is empty.
            if path.is_empty()
                || !(self.progress)(self.counts())
                || !(has_violation || should_continue(&path))
            {
                self.stop.store(true, Ordering::Relaxed);
            }
        }
    }

    /// Takes the walk with this number, and returns its action indices.
    fn walk(&self, number: u64) -> Vec<usize> {
        let mut walk = Walk::new(self.start.clone(), self.seed ^ mix64(number));
        let mut path = Vec::new();
        while !self.is_at_limit(path.len() as u64)
            && let Some(index) = walk.step()
        {
            path.push(index);
            self.generated.fetch_add(1, Ordering::Relaxed);
        }

        if walk.has_failed() {
            self.record_violation(number, path.clone());
        }
        path
    }

    fn is_at_limit(&self, depth: u64) -> bool {
        let has_enough_states =
            self.limits.states.is_some_and(|max| self.generated.load(Ordering::Relaxed) >= max);
        if has_enough_states {
            self.stop.store(true, Ordering::Relaxed);
        }
        has_enough_states || depth >= self.limits.depth.unwrap_or(DEFAULT_MAX_DEPTH)
    }

    fn record_violation(&self, number: u64, path: Vec<usize>) {
        let mut found = lock(&self.first_failure);
        if found.as_ref().is_none_or(|(first, _)| number < *first) {
            *found = Some((number, path));
        }
    }

    fn has_earlier_failure(&self, number: u64) -> bool {
        let found = lock(&self.first_failure);
        found.as_ref().is_some_and(|(first, _)| number > *first)
    }

    /// Walks do not remember the states that they have seen, so each generated state counts as a different
    /// one.
    fn counts(&self) -> Counts {
        let generated = self.generated.load(Ordering::Relaxed);
        Counts { generated, unique: generated, depth: self.max_depth.load(Ordering::Relaxed) }
    }
}
