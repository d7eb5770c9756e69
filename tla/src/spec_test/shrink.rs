//! Shrinks the failing path of a model-based test to a shortest one, and describes it as a `Mismatch`.
//!
//! A path is a list of planned edges of the model's state graph, and a node is the set of states that the code may be in.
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
    walk::{Deviation, Halt, Move, ROOT, Walk},
};

/// The number of all paths grows exponentially, so the last phase gets only this many steps.
const STEPS_FOR_ALL_PATHS: usize = 20_000;

/// The routes that a breadth-first search extends.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Routes {
    OnePerNode,
    All,
}

/// A path, and the way in which the code left the spec at its end.
struct Failure {
    path: Vec<Move>,
    deviation: Deviation,
}

impl Failure {
    fn planned_edges(&self) -> Vec<usize> {
        self.path.iter().map(|it| it.planned_edge).collect()
    }
}

impl Walk<'_, '_> {
    /// Shortens and describes the path that has just failed.
    pub(super) fn mismatch(&mut self, deviation: Deviation) -> Result<Mismatch, TestError> {
        let mut best = Failure { path: self.path.clone(), deviation };
        // An error on another path, such as the memory limit, must not hide the failure.
        let mut is_shortest = self.test.replay.is_none() && self.shrink(&mut best).unwrap_or(false);
        let reproduces = self.attempt(&best.planned_edges())?.is_some();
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
        let Deviation { differences, results, error } = best.deviation;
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
    fn shrink(&mut self, best: &mut Failure) -> Result<bool, TestError> {
        let steps = self.test.max_steps;
        self.cut(best, steps)?;
        self.search(best, steps, Routes::OnePerNode)?;
        self.search(best, steps.min(STEPS_FOR_ALL_PATHS), Routes::All)
    }

    /// Applies the actions of these edges to a fresh object, for as long as the spec enables them.
    fn attempt(&mut self, planned_edges: &[usize]) -> Result<Option<Failure>, TestError> {
        let result = self.run_path(|walk| {
            for &planned_edge in planned_edges {
                // After a cut, the planned edge may not leave the current node.
                let Some(results) = walk.edges_with_same_label(planned_edge)? else { break };
                let edges = &walk.graph.edges;
                let similar = || {
                    let inside =
                        results.iter().cloned().flatten().filter(|it| edges[*it].is_within_constraints);
                    inside.min_by_key(|it| edges[*it].target != edges[planned_edge].target)
                };
                let same = results.iter().any(|it| it.contains(&planned_edge)).then_some(planned_edge);
                let Some(planned_edge) = same.or_else(similar) else { break };
                walk.take(planned_edge)?;
            }
            Ok(())
        });
        match result {
            Ok(()) => Ok(None),
            Err(Halt::Deviation(deviation)) => Ok(Some(Failure { path: self.path.clone(), deviation })),
            Err(Halt::Error(error)) => Err(error),
        }
    }

    fn cut(&mut self, best: &mut Failure, steps: usize) -> Result<(), TestError> {
        let limit = self.coverage.steps.saturating_add(steps);
        let mut size = best.path.len() / 2;
        while size > 0 {
            let (mut start, length) = (1, best.path.len());
            while start + size < best.path.len() && self.coverage.steps < limit {
                let mut planned_edges = best.planned_edges();
                planned_edges.drain(start..start + size);
                match self.attempt(&planned_edges)? {
                    Some(shorter) => *best = shorter,
                    None => start += size.div_ceil(2),
                }
            }
            size = if best.path.len() < length { best.path.len() / 2 } else { size * 3 / 4 };
        }
        Ok(())
    }

    /// Tries shorter paths in the order of their length, until one fails. Returns whether the steps sufficed.
    fn search(&mut self, best: &mut Failure, steps: usize, routes: Routes) -> Result<bool, TestError> {
        let limit = self.coverage.steps.saturating_add(steps);
        let mut level = vec![(ROOT, Vec::new())];
        let mut seen = BTreeSet::new();
        for _ in 1..best.path.len() {
            for (node, route) in std::mem::take(&mut level) {
                for planned_edge in self.candidate_edges(node)? {
                    if self.coverage.steps >= limit {
                        return Ok(false);
                    }
                    let path: Vec<_> = route.iter().copied().chain(iter::once(planned_edge)).collect();
                    if let Some(shorter) = self.attempt(&path)? {
                        *best = shorter;
                        return Ok(true);
                    }
                    if routes == Routes::All || seen.insert(self.at) {
                        level.push((self.at, path));
                    }
                }
            }
        }
        Ok(true)
    }
}
