//! Adapts a cluster to stateright's `Model`, for its depth-first search and its Explorer, a web page for browsing states.
//!
//! Both are large, so they are compiled only once, for the type-erased [`AnyCluster`]. Each state is an `AnyState`, a newtype around a
//! trait object, and an action is an index into the state's list of enabled actions.
//!
//! The type parameter `W: Watch` is the monitor of the algorithm's invariants, whose memory is part of each state.
use std::{
    fmt,
    hash::{Hash, Hasher},
    net::SocketAddr,
    panic,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::Duration,
};

use stateright::{Checker, HasDiscoveries, Model, Property};
use synod_protocol::{Names, Node, Violation};

use crate::{
    Action, CheckError, Cluster, Limits, State, Watch,
    engine::{Counts, Progress, SearchResult},
    erased::{AnyState, ClusterState},
    properties::Properties,
    symmetry_core,
};

/// The operations on a state that only stateright and its Explorer need.
pub(crate) trait Details {
    /// Returns the coverage goals that the last step reached, as bits.
    fn reached_goals(&self) -> u64;
    fn nodes(&self) -> u32;
    fn fingerprint(&self) -> u64;
    fn hash(&self, hasher: &mut dyn Hasher);
    fn state(&self) -> &dyn fmt::Debug;
    fn action(&self, index: usize) -> &dyn fmt::Debug;
    /// Describes an action.
    fn describe_action(&self, index: usize) -> String;
    /// Applies the permutation `names` to the node ids, or returns `None` if the algorithm has no symmetry.
    fn renamed(&self, names: &Names) -> Option<AnyState>;
}

impl<N: Node, W: Watch<N>> Details for ClusterState<N, W> {
    fn reached_goals(&self) -> u64 {
        self.state.reached_goals
    }

    fn nodes(&self) -> u32 {
        self.cluster.scope.nodes
    }

    fn fingerprint(&self) -> u64 {
        self.state.fingerprint()
    }

    fn hash(&self, mut hasher: &mut dyn Hasher) {
        Hash::hash(&self.state, &mut hasher);
    }

    fn state(&self) -> &dyn fmt::Debug {
        &self.state
    }

    fn action(&self, index: usize) -> &dyn fmt::Debug {
        &self.enabled()[index]
    }

    fn describe_action(&self, index: usize) -> String {
        self.enabled()[index].to_string()
    }

    fn renamed(&self, names: &Names) -> Option<AnyState> {
        let symmetry = self.cluster.symmetry?;
        Some(AnyState::new(&self.cluster, (symmetry.renamed)(&self.state, names)))
    }
}

/// A cluster of any algorithm, as a model for stateright.
pub(crate) struct AnyCluster {
    start: AnyState,
    properties: Properties,
    /// The depth limit. stateright's own limit would not check the states at that depth.
    depth_limit: Option<u64>,
    stop: Arc<StopCondition>,
}

/// Ends a search from outside. stateright cannot do this if it runs on one thread: then it does not even look at its time limit.
#[derive(Default)]
struct StopCondition {
    /// If set, no state has actions, so the search ends.
    is_requested: AtomicBool,
    /// Whether `is_requested` or the depth limit has left a state unexpanded.
    is_truncated: AtomicBool,
}

/// A state that the search has reached.
#[derive(Clone, PartialEq, Hash)]
pub(crate) struct StateAtDepth {
    state: AnyState,
    /// How many actions led here from the initial state, if there is a limit to them, and otherwise 0. States of different depths count as
    /// different: if a state was first found at the limit, it is still expanded when a shorter path leads to it.
    depth: u64,
}

/// One of the actions of a state.
#[derive(Clone)]
pub(crate) struct AnyAction {
    state: AnyState,
    action_index: usize,
}

impl fmt::Debug for StateAtDepth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.state.fmt(f)
    }
}

impl Hash for AnyState {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.details().hash(state);
    }
}

impl PartialEq for AnyState {
    fn eq(&self, other: &Self) -> bool {
        self.0.details().fingerprint() == other.0.details().fingerprint()
    }
}

impl fmt::Debug for AnyState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.details().state().fmt(f)
    }
}

impl PartialEq for AnyAction {
    fn eq(&self, other: &Self) -> bool {
        self.action_index == other.action_index && self.state == other.state
    }
}

impl fmt::Debug for AnyAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.state.0.details().action(self.action_index).fmt(f)
    }
}

impl AnyCluster {
    fn new(start: AnyState, properties: Properties, depth_limit: Option<u64>) -> AnyCluster {
        AnyCluster { start, properties, depth_limit, stop: Arc::default() }
    }
}

impl Model for AnyCluster {
    type State = StateAtDepth;
    type Action = AnyAction;

    fn init_states(&self) -> Vec<StateAtDepth> {
        vec![StateAtDepth { state: self.start.clone(), depth: 0 }]
    }

    fn actions(&self, StateAtDepth { state, depth }: &StateAtDepth, actions: &mut Vec<AnyAction>) {
        let action_count = state.0.action_count();
        if self.depth_limit == Some(*depth) || self.stop.is_requested.load(Ordering::Relaxed) {
            if action_count > 0 {
                self.stop.is_truncated.store(true, Ordering::Relaxed);
            }
            return;
        }
        actions
            .extend((0..action_count).map(|action_index| AnyAction { state: state.clone(), action_index }));
    }

    fn next_state(&self, reached: &StateAtDepth, action: AnyAction) -> Option<StateAtDepth> {
        let depth = reached.depth + u64::from(self.depth_limit.is_some());
        Some(StateAtDepth { state: reached.state.0.successor(action.action_index)?, depth })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        stateright_properties(self)
    }

    fn format_action(&self, action: &AnyAction) -> String {
        action.state.0.details().describe_action(action.action_index)
    }
}

/// A model with the algorithm's own types, for callers that run their own engine.
impl<N: Node, W: Watch<N>> Model for Cluster<N, W> {
    type State = State<N, W>;
    type Action = Action<N>;

    fn init_states(&self) -> Vec<State<N, W>> {
        // An algorithm that has a message for reconnections needs links like TCP, which the model checker does not provide.
        assert!(N::reconnected(&self.scope.config).is_none(), "{}", crate::CheckError::NeedsConnections);
        vec![self.start.clone()]
    }

    fn actions(&self, state: &State<N, W>, actions: &mut Vec<Action<N>>) {
        self.enabled(state, actions);
    }

    fn next_state(&self, state: &State<N, W>, action: Action<N>) -> Option<State<N, W>> {
        self.successor(state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        stateright_properties(self)
    }

    fn format_action(&self, action: &Action<N>) -> String {
        action.to_string()
    }
}

/// The data that the property functions read.
trait HasProperties: Model {
    fn property_names(&self) -> &Properties;
    fn violation(state: &Self::State) -> Option<&Violation>;
    fn reached_goals(state: &Self::State) -> u64;
}

impl HasProperties for AnyCluster {
    fn property_names(&self) -> &Properties {
        &self.properties
    }
    fn violation(reached: &StateAtDepth) -> Option<&Violation> {
        reached.state.0.violation()
    }
    fn reached_goals(reached: &StateAtDepth) -> u64 {
        reached.state.0.details().reached_goals()
    }
}

impl<N: Node, W: Watch<N>> HasProperties for Cluster<N, W> {
    fn property_names(&self) -> &Properties {
        &self.properties
    }
    fn violation(state: &State<N, W>) -> Option<&Violation> {
        state.violation()
    }
    fn reached_goals(state: &State<N, W>) -> u64 {
        state.reached_goals
    }
}

/// The number of invariants that stateright knows by their own names.
const INVARIANT_FUNCTIONS: usize = 16;

/// Returns whether the invariant with index `I` holds in the state.
fn holds<M: HasProperties, const I: usize>(model: &M, state: &M::State) -> bool {
    let Some(violation) = M::violation(state) else { return true };
    // A violation whose name is not in the list, or lies beyond the table of functions, counts as one of the first property.
    model
        .property_names()
        .always
        .iter()
        .take(INVARIANT_FUNCTIONS)
        .position(|name| *name == violation.property)
        .unwrap_or(0)
        != I
}

/// Returns whether the step into this state reached the coverage goal with index `I`.
fn reaches_goal<M: HasProperties, const I: usize>(model: &M, state: &M::State) -> bool {
    let reached_goals = M::reached_goals(state);
    reached_goals != 0
        && model.property_names().sometimes.get(I).is_some_and(|(_, bit)| reached_goals & bit != 0)
}

macro_rules! table {
    ($function:ident, $model:ty, $($i:literal)*) => { [$($function::<$model, $i> as fn(&_, &_) -> bool),*] };
}

/// Converts the properties to stateright's form: one function without captures for each name.
fn stateright_properties<M: HasProperties>(model: &M) -> Vec<Property<M>> {
    // The index of a property is a const parameter, so the tables cover 16 invariants and 32 coverage goals.
    let holds: [_; INVARIANT_FUNCTIONS] = table!(holds, M, 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15);
    let reaches_goal = table!(reaches_goal, M, 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31);
    let Properties { always, sometimes } = model.property_names();
    let always = always.iter().zip(holds).map(|(name, holds)| Property::always(name, holds));
    let sometimes = sometimes.iter().zip(reaches_goal);
    always.chain(sometimes.map(|((name, _), is_reached)| Property::sometimes(name, is_reached))).collect()
}

/// How often `progress` is asked whether the search is to go on.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Runs stateright's depth-first search until the first violation or a limit.
///
/// # Errors
/// Fails if `symmetry` is set and the algorithm distinguishes its nodes by id.
pub(crate) fn depth_first(
    start: AnyState,
    properties: Properties,
    symmetry: bool,
    threads: usize,
    limits: &Limits,
    progress: &Progress<'_>,
) -> Result<SearchResult, CheckError> {
    if symmetry {
        symmetry_core::check_symmetry(&start)?;
    }
    let always = properties.always.clone();
    let model = AnyCluster::new(start, properties, limits.depth);
    let stop = model.stop.clone();
    let mut builder = model.checker().threads(threads).finish_when(HasDiscoveries::AnyFailures);
    if symmetry {
        builder = builder.symmetry_fn(|StateAtDepth { state, depth }| StateAtDepth {
            state: symmetry_core::representative(state),
            depth: *depth,
        });
    }
    if let Some(states) = limits.states {
        // stateright treats 0 as no limit.
        builder = builder.target_state_count(usize::try_from(states).unwrap_or(usize::MAX).max(1));
    }
    let mut checker = builder.spawn_dfs();
    let workers = checker.handles();
    let counts = || Counts {
        generated: checker.state_count() as u64,
        unique: checker.unique_state_count() as u64,
        depth: (checker.max_depth() as u64).saturating_sub(1),
    };
    let is_over = AtomicBool::new(false);
    thread::scope(|scope| {
        let watcher = scope.spawn(|| {
            while !is_over.load(Ordering::Relaxed) {
                if !progress(counts()) {
                    stop.is_requested.store(true, Ordering::Relaxed);
                }
                thread::park_timeout(POLL_INTERVAL);
            }
        });
        let ends: Vec<_> = workers.into_iter().map(thread::JoinHandle::join).collect();
        is_over.store(true, Ordering::Relaxed);
        watcher.thread().unpark();
        if let Some(panic) = ends.into_iter().find_map(Result::err) {
            panic::resume_unwind(panic);
        }
    });
    // stateright rebuilds a path by replaying its actions, so they must be enabled.
    stop.is_requested.store(false, Ordering::Relaxed);
    let is_truncated = stop.is_truncated.load(Ordering::Relaxed);
    let found = checker.discoveries().into_iter().filter(|(name, _)| always.contains(name));
    let indices = |(_, path): (_, stateright::Path<_, AnyAction>)| -> Vec<usize> {
        path.into_actions().into_iter().map(|action| action.action_index).collect()
    };
    // Break ties between equally long paths deterministically.
    let path = found.map(indices).min_by_key(|path| (path.len(), path.clone()));
    let counts = counts();
    let is_at_state_limit = limits.states.is_some_and(|max| counts.generated >= max);
    let is_exhausted = path.is_none() && !is_truncated && !is_at_state_limit;
    Ok(SearchResult { counts, path, is_exhausted, goal_paths: Vec::new() })
}

/// Serves the Explorer until the process ends.
pub(crate) fn serve(start: AnyState, properties: Properties, addresses: &[SocketAddr]) {
    AnyCluster::new(start, properties, None).checker().serve(addresses);
}
