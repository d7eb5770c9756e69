//! Runs a check with one of the search engines.
//!
//! A check looks for a violation of an invariant, and notes which coverage goals any path reaches. An engine
//! returns its paths as indices of actions, which are replayed here to build the counterexample.
use std::{
    sync::{Arc, atomic::Ordering},
    time::{Duration, Instant},
};

use synod_protocol::{Node, Violation};
use thiserror::Error;

#[cfg(feature = "stateright")]
use crate::with_stateright::{self, Order};
use crate::{
    Action, Cluster, State, Watch, bfs,
    choices::TOO_MANY_CHOICES,
    cluster::{DOES_NOT_REPEAT, READS_THE_CLOCK},
    erased::AnyState,
    paths::{self, PathChecker, ViolatingPath},
    simulation,
};

/// The search strategy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Engine {
    /// Breadth-first search, which finds a shortest counterexample. It uses the cluster's
    /// [symmetry](Cluster::with_symmetry) if that holds.
    Bfs,
    /// stateright's depth-first search, which finds deep violations sooner, but not by a shortest path. With
    /// `symmetry`, states that differ only in node ids count once. It needs the feature `stateright`.
    Dfs {
        /// This needs a cluster [with a symmetry](Cluster::with_symmetry), whose crashes choose only the lost
        /// records ([`CrashModel::Records`](crate::CrashModel::Records)).
        symmetry: bool,
    },
    /// Random walks from the initial state to a terminal one. They are never exhaustive.
    Simulation {
        /// The same seed gives the same walks, on any number of threads.
        seed: u64,
    },
}

/// The limits at which a search stops early.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Limits {
    /// The approximate maximum number of states, which is checked periodically. Random walks count generated
    /// states.
    pub states: Option<u64>,
    /// The maximum number of actions from the initial state.
    pub depth: Option<u64>,
    /// The wall-clock time, which is checked periodically.
    pub time: Option<Duration>,
}

/// The size of a search.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// The number of generated states, including repeats and the initial state.
    pub generated: u64,
    /// The number of distinct states. Random walks count every state as distinct.
    pub unique: u64,
    /// The length of the longest explored path.
    pub depth: u64,
}

/// A callback that periodically receives the current counts, and returns whether the search should continue.
pub type Progress<'a> = dyn Fn(Counts) -> bool + Sync + 'a;

/// The result of a check.
#[derive(Clone, Debug)]
pub struct Checked<N: Node> {
    /// The size of the search up to its end, which may be a violation or a limit.
    pub counts: Counts,
    /// Whether every state within the budget was explored. This holds if neither a violation nor a limit
    /// ended the check.
    pub is_exhausted: bool,
    /// Whether states that differ only in their node ids were counted once.
    pub has_used_symmetry: bool,
    /// `None` proves the invariants only if the search `is_exhausted`.
    pub counterexample: Option<Counterexample<N>>,
    /// The names of the invariants.
    pub always: Vec<&'static str>,
    /// The checker's own coverage goals that the budget allows, and those of [`Watch::SOMETIMES`].
    pub sometimes: Vec<GoalResult>,
    /// A shortest path to the [wanted goal](Cluster::with_wanted_goal). There is none if the goal was not reached,
    /// or if the search was not breadth first.
    pub goal_path: Option<ActionPath<N>>,
}

/// The result for one coverage goal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GoalResult {
    /// A sentence, such as `a crash lost a record`.
    pub name: &'static str,
    /// Whether any path reached the goal.
    pub did: bool,
    /// The length of the shortest path to the goal. Only breadth-first search sets this.
    pub depth: Option<u64>,
}

/// A violation, with the path that leads to it from the first boot.
#[derive(Clone, Debug)]
pub struct Counterexample<N: Node> {
    /// The property that the last action violates.
    pub violation: Violation,
    /// The path, starting with the opening.
    pub actions: Vec<Action<N>>,
}

/// A path from the first boot to a coverage goal, starting with the opening.
pub type ActionPath<N> = Vec<Action<N>>;

/// The reason why a check cannot run.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum CheckError {
    /// A node without a [clock bound](Node::clock_bound) has read its clock. The text names the node and its
    /// input.
    #[error(
        "{0}; the model checker has no clock, and fires any armed timer at any time: check a node without leases, or simulate this one"
    )]
    ReadsTheClock(String),
    /// The search is to use symmetry, but the cluster has none, or its faults, clocks or Byzantine nodes rule
    /// it out.
    #[error("symmetry: this algorithm distinguishes its nodes by their ids; check it without symmetry")]
    NoSymmetry,
    /// The search is to use symmetry, which only `CrashModel::Records` allows.
    #[error(
        "symmetry: in this scope a crash cuts a node's outputs in sending order, which depends on the receivers' ids; check it without symmetry"
    )]
    OutputsInOrder,
    /// The declared symmetry does not hold for the step with this description.
    #[error("symmetry: `{0}` has a different result when the nodes are renamed; check without symmetry")]
    TellsNodesApart(String),
    /// [`Engine::Dfs`] needs the feature `stateright`.
    #[error(
        "depth-first search needs stateright, and this program was built without it: build synod-model-check with its feature `stateright`, or search breadth first"
    )]
    WithoutStateright,
    /// One step, or all first boots together, have more than 1,024 combinations of choices. The text names
    /// the step.
    #[error(
        "{0}; the checker tries every one: check a smaller cluster, or choose among the candidates instead of drawing until one fits"
    )]
    TooManyChoices(String),
    /// The invariants are an observer of runs, and the nodes have a clock bound.
    #[error(
        "the model checker cannot check the invariants of runs for nodes with a clock bound (`Node::clock_bound`): test them with a sweep, or write them as a `Watch` and implement `Explored`"
    )]
    InvariantsWithClocks,
    /// The scope's Byzantine nodes cannot behave as it asks, for this reason.
    #[error("{0}")]
    Liars(String),
}

/// The result of a search, independent of the algorithm's types.
pub(crate) struct SearchResult {
    pub(crate) counts: Counts,
    /// The path from the initial state to a violation. Each number is the index of an action among those of
    /// its state.
    pub(crate) path: Option<Vec<usize>>,
    pub(crate) is_exhausted: bool,
    /// The first path to each coverage goal, if the engine records paths.
    pub(crate) goal_paths: Vec<GoalPath>,
}

/// The first path to a coverage goal.
pub(crate) struct GoalPath {
    /// The goal's bit in the mask of reached goals.
    pub(crate) bit: u64,
    pub(crate) depth: u64,
    /// The action indices, as in [`SearchResult`].
    pub(crate) action_indices: Vec<usize>,
}

/// Returns the violation for a counterexample that does not fail again when it is replayed.
pub(crate) fn does_not_repeat() -> Violation {
    Violation::new(
        DOES_NOT_REPEAT,
        "a path violated a property during the search, but not when it was replayed",
    )
}

/// Symmetry costs time in proportion to the number of permutations, so larger clusters use it only on request.
const MAX_SYMMETRIC_NODES: u32 = 5;

/// Searches breadth first. `path_checker` then gets a path to each state.
fn breadth_first<N: Node, W: Watch<N>>(
    cluster: &Cluster<N, W>,
    threads: usize,
    limits: &Limits,
    progress: &Progress<'_>,
    path_checker: Option<&mut PathChecker<'_, N>>,
) -> (SearchResult, Option<ViolatingPath<N>>) {
    let visited = bfs::Visited::new(limits, progress);
    let searched = bfs::explore(cluster, threads, &visited);
    let failed_path = match path_checker {
        Some(checker) if searched.path.is_none() => {
            paths::check_each_path(cluster, &visited.into_tree(), checker)
        }
        _ => None,
    };
    (searched, failed_path)
}

/// Searches for a violation, and starts again whenever the search has had to change its model.
pub(crate) fn search_to_the_end<N: Node, W: Watch<N>>(
    cluster: &Arc<Cluster<N, W>>,
    engine: Engine,
    threads: usize,
    limits: &Limits,
    progress: &Progress<'_>,
    mut path_checker: Option<&mut PathChecker<'_, N>>,
) -> Result<(SearchResult, Option<ViolatingPath<N>>), CheckError> {
    let began = Instant::now();
    let must_restart = &cluster.reductions.must_restart;
    let should_continue = |counts| {
        !must_restart.load(Ordering::Relaxed)
            && progress(counts)
            && limits.time.is_none_or(|max| began.elapsed() < max)
    };

    loop {
        // Branching over the nodes' random choices is slow, so it is off until a node makes one, which ends the
        // attempt.
        let has_branched = cluster.branch_if_needed();
        must_restart.store(false, Ordering::Relaxed);
        let found = search(cluster, engine, threads, limits, &should_continue, path_checker.as_deref_mut())?;

        if let (Engine::Dfs { .. }, Some(step)) = (engine, cluster.group.counterexample.get()) {
            return Err(CheckError::TellsNodesApart(step.clone()));
        }
        if !must_restart.load(Ordering::Relaxed) && cluster.branch_if_needed() == has_branched {
            return Ok(found);
        }
    }
}

/// Searches for a violation with this engine.
fn search<N: Node, W: Watch<N>>(
    cluster: &Arc<Cluster<N, W>>,
    engine: Engine,
    threads: usize,
    limits: &Limits,
    progress: &Progress<'_>,
    path_checker: Option<&mut PathChecker<'_, N>>,
) -> Result<(SearchResult, Option<ViolatingPath<N>>), CheckError> {
    // The engines other than BFS take a type-erased initial state.
    let start = || AnyState::new(cluster, cluster.start.clone());
    match (engine, path_checker) {
        #[cfg(feature = "stateright")]
        (Engine::Bfs, None) if cluster.uses_stateright => {
            let (properties, threads) = (cluster.properties.clone(), 1);
            Ok((
                with_stateright::search(start(), properties, Order::BreadthFirst, threads, limits, progress),
                None,
            ))
        }
        (Engine::Bfs, path_checker) => Ok(breadth_first(cluster, threads, limits, progress, path_checker)),
        (Engine::Simulation { seed }, None) => {
            Ok((simulation::search(&start(), seed, threads, limits, progress), None))
        }
        (Engine::Simulation { seed }, Some(path_checker)) => {
            let mut failed_walk = None;
            let searched =
                simulation::search_checking_paths(&start(), seed, limits, progress, &mut |action_indices| {
                    let (actions, _) = cluster.replay(action_indices);
                    let failure = path_checker(0, &actions);
                    failed_walk = failure.map(|(length, violation)| (violation, actions[..length].to_vec()));
                    failed_walk.is_none()
                });
            Ok((searched, failed_walk))
        }
        #[cfg(feature = "stateright")]
        (Engine::Dfs { .. }, path_checker) => {
            let properties = cluster.properties.clone();
            let mut searched =
                with_stateright::search(start(), properties, Order::DepthFirst, threads, limits, progress);
            if path_checker.is_none() || searched.path.is_some() {
                return Ok((searched, None));
            }

            // stateright keeps no paths, so a second search finds them.
            let (second, failed_path) = breadth_first(cluster, threads, limits, progress, path_checker);
            searched.is_exhausted &= second.is_exhausted;
            Ok((searched, failed_path))
        }
        #[cfg(not(feature = "stateright"))]
        (Engine::Dfs { .. }, _) => Err(CheckError::WithoutStateright),
    }
}

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Explores all reachable states, within the limits.
    ///
    /// # Errors
    /// The node cannot be checked.
    pub fn check(
        self,
        engine: Engine,
        threads: usize,
        limits: &Limits,
        progress: &Progress<'_>,
    ) -> Result<Checked<N>, CheckError> {
        self.run_check(engine, threads, limits, progress, None)
    }

    /// Asks a check for a shortest path to the coverage goal of this name: see [`Checked::goal_path`].
    #[must_use]
    pub fn with_wanted_goal(mut self, goal: Option<&'static str>) -> Self {
        self.wanted_goal = goal;
        self
    }

    /// Refers to the functions in which a search spends its time, so that the calling crate instantiates
    /// them, and the crates that depend on it reuse that code.
    #[doc(hidden)]
    pub fn name_hot_loops() {
        std::hint::black_box([bfs::explore::<N, W> as *const (), AnyState::new::<N, W> as *const ()]);
    }

    /// Returns the names of the coverage goals.
    pub fn sometimes(&self) -> impl Iterator<Item = &'static str> {
        self.properties.sometimes.iter().map(|(name, _)| *name)
    }

    /// Runs a check, and also passes `path_checker` the path to every state, or every random walk. Use it for
    /// invariants whose state a [`Watch`] cannot hold.
    ///
    /// # Errors
    /// The node cannot be checked.
    pub fn check_paths(
        self,
        engine: Engine,
        threads: usize,
        limits: &Limits,
        progress: &Progress<'_>,
        path_checker: &mut PathChecker<'_, N>,
    ) -> Result<Checked<N>, CheckError> {
        self.run_check(engine, threads, limits, progress, Some(path_checker))
    }

    /// Runs the search, and replays its paths to build the result.
    fn run_check(
        mut self,
        engine: Engine,
        threads: usize,
        limits: &Limits,
        progress: &Progress<'_>,
        path_checker: Option<&mut PathChecker<'_, N>>,
    ) -> Result<Checked<N>, CheckError> {
        self.prepare(engine, path_checker.is_some())?;
        let cluster = Arc::new(self);
        let (found, path_violation) =
            search_to_the_end(&cluster, engine, threads, limits, progress, path_checker)?;

        // Recovery is tried only from quiescent states, so it is not checked on a path that has none.
        if cluster.conditions.has_recovery() && found.path.is_none() {
            let start = AnyState::new(&cluster, State { trail: None, ..cluster.start.clone() });
            cluster.coverage.has_endless_walk.store(simulation::has_endless_walk(&start), Ordering::Relaxed);
        }

        let with_opening = |path: Vec<Action<N>>| cluster.opening.iter().cloned().chain(path).collect();
        let goal_bit = cluster
            .properties
            .sometimes
            .iter()
            .find(|(name, _)| Some(*name) == cluster.wanted_goal)
            .map(|(_, bit)| *bit);
        let goal_path = found.goal_paths.iter().find(|path| Some(path.bit) == goal_bit);
        let goal_path = goal_path.map(|path| {
            let (actions, _) = cluster.replay(&path.action_indices);
            with_opening(actions)
        });

        // The engine's own violation takes precedence over that of the path checker.
        let has_violation = found.path.is_some();
        let (path, last_state) = cluster.replay(&found.path.unwrap_or_default());
        let violation = last_state.violation().cloned().or_else(|| has_violation.then(does_not_repeat));
        let failure = violation.map(|violation| (violation, path)).or(path_violation);

        // The model stops the search with one of these two violations if it cannot check the node. Neither is
        // a bug of the algorithm.
        if let Some((violation, _)) = &failure {
            if violation.property == READS_THE_CLOCK {
                return Err(CheckError::ReadsTheClock(violation.message().to_owned()));
            }
            if violation.property == TOO_MANY_CHOICES {
                return Err(CheckError::TooManyChoices(violation.message().to_owned()));
            }
        }

        let reached_goals = cluster.reached_goals.load(Ordering::Relaxed);
        Ok(Checked {
            counts: found.counts,
            is_exhausted: found.is_exhausted && failure.is_none(),
            has_used_symmetry: cluster.reductions.uses_symmetry.load(Ordering::Relaxed),
            counterexample: failure
                .map(|(violation, path)| Counterexample { violation, actions: with_opening(path) }),
            always: cluster.properties.always.clone(),
            sometimes: cluster.properties.goal_results(reached_goals, &found.goal_paths),
            goal_path,
        })
    }

    /// Rejects a scope that the model or the engine does not support, and chooses the reductions.
    pub(crate) fn prepare(&mut self, engine: Engine, has_path_checker: bool) -> Result<(), CheckError> {
        // Byzantine nodes that are to corrupt messages need a function that does so.
        self.scope.liars.check_mutator().map_err(CheckError::Liars)?;

        let may_reduce = !has_path_checker && !self.reductions.are_forbidden;
        // No test of the symmetry calls `Watch::quiet` or `Watch::disk_lost`.
        let is_tested = !(W::JUDGES_QUIET_STATES || (self.has_watch && self.faults.wipes > 0));
        match engine {
            Engine::Dfs { symmetry: true } if has_path_checker => return Err(CheckError::NoSymmetry),
            Engine::Dfs { symmetry: true } if cfg!(feature = "stateright") => self.use_symmetry()?,
            Engine::Bfs if may_reduce && is_tested && self.scope.nodes <= MAX_SYMMETRIC_NODES => {
                // Without a symmetry, the search visits all states.
                let _ = self.use_symmetry();
            }
            _ => {}
        }

        // The first state may be the only one in which a property looks at the network.
        self.skip_if(may_reduce);
        self.evaluate(&mut self.start.clone());
        Ok(())
    }
}
