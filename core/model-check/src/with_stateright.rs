//! Adapts a cluster to stateright's `Model`, for its searches.
//!
//! These are large, so they are compiled only once, for the type-erased [`AnyCluster`], whose actions are
//! indices into a state's list of enabled actions.
use std::{
    fmt,
    hash::{Hash, Hasher},
    panic,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    thread,
    time::Duration,
};

use stateright::{Checker, HasDiscoveries, Model, Path, Property};
use synod_protocol::{Node, Violation};

use crate::{
    Action, Cluster, Limits, State, Watch, bfs,
    engine::{Counts, Progress, SearchResult},
    erased::AnyState,
    explorer::{Event, sequence_diagram},
    properties::{MAX_PROPERTIES, Properties},
};

/// The searches of stateright.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Order {
    BreadthFirst,
    DepthFirst,
}

/// A cluster of any algorithm, as a model for stateright.
pub(crate) struct AnyCluster {
    start: AnyState,
    properties: Properties,
    order: Order,
    /// The depth limit. stateright's own limit would not check the states at that depth.
    depth_limit: Option<u64>,
    stop: Arc<StopCondition>,
}

/// Ends a search from outside. stateright offers no way to do this on one thread, where it does not even
/// check its time limit.
#[derive(Default)]
struct StopCondition {
    /// If set, no state has actions, so the search ends.
    is_requested: AtomicBool,
    /// Whether `is_requested` or the depth limit has left a state unexpanded.
    is_truncated: AtomicBool,
    /// How many more states may be expanded. stateright's own limit counts steps instead.
    states_left: AtomicU64,
}

impl StopCondition {
    fn count_state(&self) {
        if self.states_left.fetch_sub(1, Ordering::Relaxed) == 0 {
            self.is_requested.store(true, Ordering::Relaxed);
        }
    }
}

/// A state that the search has reached.
#[derive(Clone, Debug, PartialEq, Hash)]
pub(crate) struct StateAtDepth {
    state: AnyState,
    /// How many actions led here from the initial state, if there is a limit to them, and otherwise 0. States
    /// of different depths count as different: if a state was first found at the limit, it is still expanded
    /// when a shorter path leads to it.
    depth: u64,
}

impl Hash for AnyState {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.0.fingerprint());
    }
}

impl PartialEq for AnyState {
    fn eq(&self, other: &Self) -> bool {
        self.0.fingerprint() == other.0.fingerprint()
    }
}

impl fmt::Debug for AnyState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0.fingerprint())
    }
}

impl AnyCluster {
    fn new(start: AnyState, properties: Properties, order: Order, limits: &Limits) -> AnyCluster {
        let stop = StopCondition {
            states_left: limits.states.unwrap_or(u64::MAX).into(),
            ..StopCondition::default()
        };
        AnyCluster { start, properties, order, depth_limit: limits.depth, stop: Arc::new(stop) }
    }
}

impl Model for AnyCluster {
    type State = StateAtDepth;
    type Action = usize;

    fn init_states(&self) -> Vec<StateAtDepth> {
        vec![StateAtDepth { state: self.start.clone(), depth: 0 }]
    }

    fn actions(&self, StateAtDepth { state, depth }: &StateAtDepth, actions: &mut Vec<usize>) {
        let action_count = state.0.action_count();
        if self.order == Order::DepthFirst {
            self.stop.count_state();
        }

        // Offering no actions ends the search here. It is incomplete only if the state had successors.
        if self.depth_limit == Some(*depth) || self.stop.is_requested.load(Ordering::Relaxed) {
            if action_count > 0 {
                self.stop.is_truncated.store(true, Ordering::Relaxed);
            }
            return;
        }
        actions.extend(0..action_count);
    }

    fn next_state(&self, reached: &StateAtDepth, action: usize) -> Option<StateAtDepth> {
        // The depth is counted only if there is a limit to compare it with.
        let depth = if self.depth_limit.is_some() { reached.depth + 1 } else { reached.depth };
        let state = reached.state.0.successor(action)?;
        // One expansion adds many states to the queue of a breadth-first search, so there each step counts.
        if self.order == Order::BreadthFirst {
            self.stop.count_state();
        }
        Some(StateAtDepth { state, depth })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        stateright_properties(self)
    }
}

/// A model with the algorithm's own types, for callers that run their own engine.
impl<N: Node, W: Watch<N>> Model for Cluster<N, W> {
    type State = State<N, W>;
    type Action = Action<N>;

    fn init_states(&self) -> Vec<State<N, W>> {
        self.reductions.for_stateright.call_once(|| self.skip_without_restarts());
        vec![self.start.clone()]
    }

    fn actions(&self, state: &State<N, W>, actions: &mut Vec<Action<N>>) {
        let mut enabled = Vec::new();
        self.enabled(state, &mut enabled);
        // stateright's random walks record even an action without a successor, and then cannot follow their
        // own path.
        for action in enabled {
            if self.skipped(state, &action).is_some() {
                continue;
            }
            if matches!(action, Action::Deliver { .. }) || self.apply(&mut state.clone(), &action) {
                actions.push(action);
            }
        }
    }

    fn next_state(&self, state: &State<N, W>, action: Action<N>) -> Option<State<N, W>> {
        self.after(state, &action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        stateright_properties(self)
    }

    fn format_action(&self, action: &Action<N>) -> String {
        self.describe_action(action)
    }

    fn format_step(&self, before: &State<N, W>, action: Action<N>) -> Option<String> {
        Some(self.describe_step(before, &self.after(before, &action)?))
    }

    fn as_svg(&self, path: Path<State<N, W>, Action<N>>) -> Option<String> {
        let event = |(before, action): (_, Option<_>)| Some(self.event(&before, &action?));
        let events: Vec<Event> = path.into_vec().into_iter().filter_map(event).collect();
        Some(sequence_diagram(self.scope.nodes, &events))
    }
}

/// The size of the search that finds out whether a user's own search may skip actions.
const MAX_TRIAL_STATES: u64 = 200_000;

/// The size of the search that finds out which goals are reachable.
const PROBED_STATES: u64 = 2_000;

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Turns skipping on if nothing can come to need the skipped states, because a user's own search cannot
    /// start again.
    fn skip_without_restarts(&self) {
        self.skip_if(true);
        let skips = || self.reductions.skips.load(Ordering::Relaxed);
        if skips() && (self.has_watch || self.conditions.has_users_properties()) {
            self.evaluate(&mut self.start.clone());
            let limits = Limits { states: Some(MAX_TRIAL_STATES), ..Limits::default() };
            let trial = bfs::explore(self, 1, &bfs::Visited::new(&limits, &|_| skips()));
            self.skip_if(skips() && trial.is_exhausted);
        }
    }

    /// Lets stateright do the search of [`Engine::Bfs`](crate::Engine::Bfs). The limit of states then also
    /// counts repeated ones. On several threads, stateright does not finish a level before it begins the next,
    /// so it gets one.
    #[doc(hidden)]
    #[must_use]
    pub fn searched_by_stateright(mut self) -> Self {
        self.uses_stateright = true;
        self
    }

    /// Keeps only the `required` goals, and those that a short search reaches. stateright fails a model with
    /// an unreached goal, but correct code need not reach them all: a node without records never loses one.
    #[doc(hidden)]
    #[must_use]
    pub fn with_reachable_goals(mut self, required: &[&str]) -> Self {
        let of_opening = (self.reached_goals.load(Ordering::Relaxed), self.start.fingerprint());
        let mut witnesses = vec![of_opening];

        let limits = Limits { states: Some(PROBED_STATES), ..Limits::default() };
        let threads = 1;
        // A state of the reduced search is also one of the whole.
        self.skip_if(true);
        let probe = bfs::explore(&self, threads, &bfs::Visited::new(&limits, &|_| true));
        for path in probe.goal_paths {
            // If the last action is skipped, the state before it stands for the goal.
            let (actions, _) = self.replay(&path.action_indices);
            let mut state = self.start.clone();
            for action in &actions {
                state = self.successor(&state, action).unwrap_or(state);
            }
            witnesses.push((path.bit, state.fingerprint()));
        }

        let reachable = self.reached_goals.load(Ordering::Relaxed);
        self.properties.sometimes.retain(|(name, bit)| reachable & bit != 0 || required.contains(name));
        self.properties.witnesses = witnesses;
        self
    }
}

/// The data that the property functions read.
trait HasProperties: Model {
    fn property_names(&self) -> &Properties;
    fn violation(state: &Self::State) -> Option<&Violation>;
    fn reaches(&self, state: &Self::State, goal_bit: u64) -> bool;
}

impl HasProperties for AnyCluster {
    fn property_names(&self) -> &Properties {
        &self.properties
    }
    fn violation(reached: &StateAtDepth) -> Option<&Violation> {
        reached.state.0.violation()
    }
    fn reaches(&self, _: &StateAtDepth, _: u64) -> bool {
        false
    }
}

impl<N: Node, W: Watch<N>> HasProperties for Cluster<N, W> {
    fn property_names(&self) -> &Properties {
        &self.properties
    }
    fn violation(state: &State<N, W>) -> Option<&Violation> {
        state.violation()
    }
    fn reaches(&self, state: &State<N, W>, goal_bit: u64) -> bool {
        let is_witness =
            |(bits, witness): &(u64, u64)| bits & goal_bit != 0 && *witness == state.fingerprint();
        state.reached_goals & goal_bit != 0 || self.properties.witnesses.iter().any(is_witness)
    }
}

/// Returns whether the invariant with this index holds in the state.
#[inline(never)]
fn holds<M: HasProperties>(model: &M, state: &M::State, index: usize) -> bool {
    let Some(violation) = M::violation(state) else { return true };
    // A violation whose name is not in the list counts as one of the first property.
    let mut names = model.property_names().always.iter().take(MAX_PROPERTIES);
    names.position(|name| *name == violation.property).unwrap_or(0) != index
}

/// Returns whether the step into this state reached the coverage goal with this index.
#[inline(never)]
fn reaches_goal<M: HasProperties>(model: &M, state: &M::State, index: usize) -> bool {
    model.reaches(state, model.property_names().sometimes[index].1)
}

/// A function for each index of a property, because stateright takes no closure that captures one.
type Table<M> = [fn(&M, &<M as Model>::State) -> bool; MAX_PROPERTIES];

macro_rules! table {
    ($function:ident) => {
        table!($function:
            0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31
            32 33 34 35 36 37 38 39 40 41 42 43 44 45 46 47 48 49 50 51 52 53 54 55 56 57 58 59 60 61 62 63)
    };
    ($function:ident: $($index:literal)*) => { [$(|model, state| $function(model, state, $index)),*] };
}

/// Converts the properties to stateright's form.
fn stateright_properties<M: HasProperties>(model: &M) -> Vec<Property<M>> {
    let holds: Table<M> = table!(holds);
    let reaches_goal: Table<M> = table!(reaches_goal);
    let Properties { always, sometimes, .. } = model.property_names();
    let always = always.iter().zip(holds).map(|(name, holds)| Property::always(name, holds));
    let sometimes = sometimes.iter().zip(reaches_goal);
    always.chain(sometimes.map(|((name, _), is_reached)| Property::sometimes(name, is_reached))).collect()
}

/// How often `progress` is asked whether the search is to go on.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Runs one of stateright's searches until the first violation or a limit.
pub(crate) fn search(
    start: AnyState,
    mut properties: Properties,
    order: Order,
    threads: usize,
    limits: &Limits,
    progress: &Progress<'_>,
) -> SearchResult {
    // The cluster itself notes which coverage goals are reached.
    properties.sometimes.clear();
    let model = AnyCluster::new(start, properties, order, limits);
    let builder = model.checker().threads(threads).finish_when(HasDiscoveries::AnyFailures);
    match order {
        Order::BreadthFirst => finish(builder.spawn_bfs(), progress),
        Order::DepthFirst => finish(builder.spawn_dfs(), progress),
    }
}

/// Waits for a search to end, and returns its result.
fn finish(mut checker: impl Checker<AnyCluster> + Sync, progress: &Progress<'_>) -> SearchResult {
    let stop = checker.model().stop.clone();
    let workers = checker.handles();
    let counts = || Counts {
        generated: checker.state_count() as u64,
        unique: checker.unique_state_count() as u64,
        depth: (checker.max_depth() as u64).saturating_sub(1),
    };
    join_workers(workers, &stop, &|| progress(counts()));

    // stateright rebuilds a path by replaying its actions, so they must be enabled.
    stop.is_requested.store(false, Ordering::Relaxed);
    stop.states_left.store(u64::MAX, Ordering::Relaxed);
    let is_truncated = stop.is_truncated.load(Ordering::Relaxed);
    let found = checker.discoveries().into_iter();
    // Break ties between equally long paths deterministically.
    let path = found.map(|(_, path)| path.into_actions()).min_by_key(|path| (path.len(), path.clone()));

    let counts = counts();
    let is_exhausted = path.is_none() && !is_truncated;
    SearchResult { counts, path, is_exhausted, goal_paths: Vec::new() }
}

/// Waits for the workers of a search, and asks them to stop once `should_continue` returns false. A worker's
/// panic propagates to the caller.
fn join_workers(
    workers: Vec<thread::JoinHandle<()>>,
    stop: &StopCondition,
    should_continue: &(dyn Fn() -> bool + Sync),
) {
    let is_over = AtomicBool::new(false);
    thread::scope(|scope| {
        let watcher = scope.spawn(|| {
            while !is_over.load(Ordering::Relaxed) {
                if !should_continue() {
                    stop.is_requested.store(true, Ordering::Relaxed);
                }
                thread::park_timeout(POLL_INTERVAL);
            }
        });

        // A worker's panic is raised only after the watcher is told to stop, or the scope would never end.
        let ends: Vec<_> = workers.into_iter().map(thread::JoinHandle::join).collect();
        is_over.store(true, Ordering::Relaxed);
        watcher.thread().unpark();
        if let Some(panic) = ends.into_iter().find_map(Result::err) {
            panic::resume_unwind(panic);
        }
    });
}
