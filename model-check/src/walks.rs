//! Random walks from the initial state to a terminal one. They go deeper than an exhaustive search, but are
//! incomplete.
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
};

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

/// Takes the walk with this number. Returns its action indices, and whether it ends in a violation.
pub(crate) fn single(start: &AnyState, number: u64, max_depth: u64) -> (Vec<usize>, bool) {
    let seed = 0;
    let limits = Limits { depth: Some(max_depth), ..Limits::default() };
    let walks = Walks::new(start, seed, &limits, &|_| true);
    let path = walks.walk(number);
    (path, walks.into_result().path.is_some())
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
    ///
    /// With uniform choices, a walk would spend its budget of faults before there is anything for a crash to
    /// damage, and would eventually deliver every message. So only some steps pick among all actions. The
    /// others deliver a message on a fast link, if there is one.
    fn walk(&self, number: u64) -> Vec<usize> {
        let mut state = self.start.clone();
        let mut path = Vec::new();
        let mut random = mix64(self.seed ^ mix64(number));

        // On average, one step in 1, 2, 4 or 8 picks among all actions.
        let unrestricted_one_in = 1 << (random % 4);
        let has_slow_links = (random >> 8) & 1 == 1;
        // In half of the walks, a hash makes a quarter of the network's links slow.
        let is_slow = |link: u64| has_slow_links && mix64(link ^ mix64(number)).is_multiple_of(4);
        // Faults, timers and requests have no link.
        let is_fast_delivery =
            |state: &AnyState, index: usize| state.0.link(index).is_some_and(|link| !is_slow(link));

        while !self.is_at_limit(path.len() as u64) {
            // The indices of the candidate actions.
            let mut actions: Vec<usize> = (0..state.0.action_count()).collect();
            random = mix64(random);
            if !random.is_multiple_of(unrestricted_one_in)
                && actions.iter().any(|index| is_fast_delivery(&state, *index))
            {
                actions.retain(|index| is_fast_delivery(&state, *index));
            }

            let (action, after) = loop {
                if actions.is_empty() {
                    return path;
                }
                random = mix64(random);
                let action = actions.swap_remove((random % actions.len() as u64) as usize);
                // An action that changes nothing has no successor, so the walk draws another.
                if let Some(after) = state.0.successor(action) {
                    break (action, after);
                }
            };

            path.push(action);
            state = after;
            self.generated.fetch_add(1, Ordering::Relaxed);
            if state.0.violation().is_some() {
                self.record_violation(number, path.clone());
                return path;
            }
        }
        path
    }

    fn is_at_limit(&self, depth: u64) -> bool {
        let has_enough_states =
            self.limits.states.is_some_and(|max| self.generated.load(Ordering::Relaxed) >= max);
        if has_enough_states {
            self.stop.store(true, Ordering::Relaxed);
        }
        has_enough_states || self.limits.depth.is_some_and(|max_depth| depth >= max_depth)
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
