//! Finds a shortest path that fails.
//!
//! The code may have state that the spec lacks, so another route to the same state of the model need not fail. Therefore each candidate
//! runs on a fresh object. There are three phases, each with a limit of steps:
//!
//! 1. Cut pieces out of the failing path.
//! 2. Search breadth first, with one route to each node. Without hidden state, that finds a shortest path.
//! 3. Try all shorter paths. Only this phase proves that the path is a shortest one.
use std::{collections::BTreeSet, iter};

use super::{
    Mismatch, TestError,
    walk::{Fault, Halt, Move, ROOT, Walk},
};

/// The number of all paths grows exponentially, so the last phase gets only this many steps.
const STEPS_FOR_ALL_PATHS: usize = 20_000;

struct Failure {
    path: Vec<Move>,
    fault: Fault,
}

impl Failure {
    fn aims(&self) -> Vec<usize> {
        self.path.iter().map(|it| it.aim).collect()
    }
}

impl Walk<'_, '_> {
    /// Shortens and describes the path that has just failed.
    pub(super) fn mismatch(&mut self, fault: Fault) -> Result<Mismatch, TestError> {
        let mut best = Failure { path: self.path.clone(), fault };
        // An error on another path, such as the memory limit, must not hide the failure.
        let mut is_shortest = self.test.replay.is_none() && self.shorten(&mut best).unwrap_or(false);
        let reproduces = self.attempt(&best.aims())?.is_some();
        let (mut path, mut changes, mut before) = (Vec::new(), Vec::new(), Vec::new());
        for step in best.path.iter().map(|it| self.graph.step(it.taken)) {
            let state = step.state_text();
            let changed: Vec<_> = state
                .iter()
                .filter(|it| !before.contains(*it))
                .map(|(name, it)| format!("{name} = {it}"))
                .collect();
            changes.push(if changed.is_empty() { "(no change)".into() } else { changed.join(", ") });
            path.push(step.to_string());
            before = state;
        }
        let Fault { differences, results, error } = best.fault;
        is_shortest &= reproduces;
        Ok(Mismatch {
            path: path.split_off(1),
            differences,
            error,
            is_shortest,
            reproduces,
            changes,
            results,
            open_choice: self.graph.open_choice(best.path.iter().rev().skip(1).map(|it| it.taken)),
        })
    }

    /// Returns whether the path has proved to be a shortest one.
    fn shorten(&mut self, best: &mut Failure) -> Result<bool, TestError> {
        let steps = self.test.max_steps;
        self.cut(best, steps)?;
        self.search(best, steps, true)?;
        self.search(best, steps.min(STEPS_FOR_ALL_PATHS), false)
    }

    /// Applies the actions of these edges to a fresh object, for as long as the spec enables them.
    fn attempt(&mut self, aims: &[usize]) -> Result<Option<Failure>, TestError> {
        let result = self.on_a_path(|walk| {
            for &aim in aims {
                let Some(results) = walk.results(aim)? else { break };
                let edges = &walk.graph.edges;
                let similar = || {
                    let inside = results.iter().cloned().flatten().filter(|it| edges[*it].is_inside);
                    inside.min_by_key(|it| edges[*it].target != edges[aim].target)
                };
                let same = results.iter().any(|it| it.contains(&aim)).then_some(aim);
                let Some(aim) = same.or_else(similar) else { break };
                walk.take(aim)?;
            }
            Ok(())
        });
        match result {
            Ok(()) => Ok(None),
            Err(Halt::Fault(fault)) => Ok(Some(Failure { path: self.path.clone(), fault })),
            Err(Halt::Error(error)) => Err(error),
        }
    }

    fn cut(&mut self, best: &mut Failure, steps: usize) -> Result<(), TestError> {
        let limit = self.coverage.steps.saturating_add(steps);
        let mut size = best.path.len() / 2;
        while size > 0 {
            let (mut start, length) = (1, best.path.len());
            while start + size < best.path.len() && self.coverage.steps < limit {
                let mut aims = best.aims();
                aims.drain(start..start + size);
                match self.attempt(&aims)? {
                    Some(shorter) => *best = shorter,
                    None => start += size.div_ceil(2),
                }
            }
            size = if best.path.len() < length { best.path.len() / 2 } else { size * 3 / 4 };
        }
        Ok(())
    }

    /// Tries shorter paths in the order of their length, until one fails. Returns whether the steps sufficed.
    fn search(&mut self, best: &mut Failure, steps: usize, merges_routes: bool) -> Result<bool, TestError> {
        let limit = self.coverage.steps.saturating_add(steps);
        let mut level = vec![(ROOT, Vec::new())];
        let mut seen = BTreeSet::new();
        for _ in 1..best.path.len() {
            for (node, route) in std::mem::take(&mut level) {
                for aim in self.aims(node)? {
                    if self.coverage.steps >= limit {
                        return Ok(false);
                    }
                    let path: Vec<_> = route.iter().copied().chain(iter::once(aim)).collect();
                    if let Some(shorter) = self.attempt(&path)? {
                        *best = shorter;
                        return Ok(true);
                    }
                    if !merges_routes || seen.insert(self.at) {
                        level.push((self.at, path));
                    }
                }
            }
        }
        Ok(true)
    }
}
