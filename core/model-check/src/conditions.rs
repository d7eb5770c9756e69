//! The properties that are evaluated on each state: invariants of the nodes, users' closures, and checks that
//! replay the state's path.
//!
//! A violation becomes part of the state, so every engine finds it, including those of stateright.
use std::{
    array, fmt,
    hash::{Hash, Hasher},
    panic::AssertUnwindSafe,
    sync::{Arc, atomic::Ordering},
};

use synod_protocol::{Digest, Node, Nodes, StatelessCheck, Violation};

use crate::{
    Action, Cluster, ClusterView, State, Watch,
    cluster::{ASSERTION, goal, violated},
    memo::{CACHES, Memo},
    threads::{Padded, lock, worker},
};
use synod_protocol_harness::panics::{Panic, catch_node_panic};

type Predicate<N> = dyn Fn(&ClusterView<'_, N>) -> bool + Send + Sync;

/// Replays a path from the initial state, and returns its violation.
pub type Replay<N> = Box<dyn Fn(Vec<Action<N>>) -> Option<Violation> + Send + Sync>;

/// A user's property of states.
#[derive(Clone)]
pub struct StateProperty<N: Node> {
    /// The name under which reports list the property.
    pub name: &'static str,
    /// Whether the predicate must hold in some state, instead of in every one.
    pub is_goal: bool,
    predicate: Arc<AssertUnwindSafe<Box<Predicate<N>>>>,
}

impl<N: Node> StateProperty<N> {
    /// Creates an invariant.
    pub fn always(name: &'static str, predicate: Box<Predicate<N>>) -> Self {
        StateProperty { name, is_goal: false, predicate: Arc::new(AssertUnwindSafe(predicate)) }
    }

    /// Creates a coverage goal.
    pub fn sometimes(name: &'static str, predicate: Box<Predicate<N>>) -> Self {
        StateProperty { is_goal: true, ..Self::always(name, predicate) }
    }
}

/// All properties of states, with their caches.
pub(crate) struct Conditions<N: Node> {
    invariants: Vec<(&'static str, StatelessCheck<N>)>,
    /// The verdicts of the invariants, by the digest of all nodes. Most states differ from an earlier one
    /// only in their network.
    invariant_cache: Memo<Option<Arc<Violation>>>,
    /// Each thread has a buffer in which it evaluates the invariants.
    buffers: [Padded<NodeBuffer<N>>; CACHES],
    /// The user's properties, each with its bit if it is a goal.
    properties: Vec<(StateProperty<N>, u64)>,
    path_check: Option<AssertUnwindSafe<Replay<N>>>,
    recovery: Option<RecoveryCheck<N>>,
}

/// An invariant takes its nodes as one slice. The digests tell which of these copies are still current.
struct NodeBuffer<N> {
    nodes: Vec<Option<N>>,
    digests: Vec<u64>,
}

struct RecoveryCheck<N: Node> {
    replay: AssertUnwindSafe<Replay<N>>,
    max_down: usize,
    cache: Memo<Option<Arc<Violation>>>,
}

impl<N: Node> Default for Conditions<N> {
    fn default() -> Self {
        Conditions {
            invariants: Vec::new(),
            invariant_cache: Memo::small(),
            buffers: array::from_fn(|_| Padded(NodeBuffer { nodes: Vec::new(), digests: Vec::new() }.into())),
            properties: Vec::new(),
            path_check: None,
            recovery: None,
        }
    }
}

impl<N: Node> fmt::Debug for Conditions<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Conditions")
    }
}

impl<N: Node> Conditions<N> {
    pub(crate) fn has_recovery(&self) -> bool {
        self.recovery.is_some()
    }

    pub(crate) fn replays_paths(&self) -> bool {
        self.path_check.is_some() || self.recovery.is_some()
    }

    pub(crate) fn has_users_properties(&self) -> bool {
        !self.properties.is_empty()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.invariants.is_empty() && !self.has_users_properties() && !self.replays_paths()
    }
}

/// A path as a linked list from its last action backwards, so that states share their common prefix.
#[derive(Clone)]
pub(crate) struct Trail<N: Node>(Option<Arc<(Trail<N>, Action<N>)>>);

impl<N: Node> Trail<N> {
    pub(crate) fn followed_by(&self, action: Action<N>) -> Self {
        Trail(Some(Arc::new((self.clone(), action))))
    }

    fn actions(&self) -> Vec<Action<N>> {
        let mut actions = Vec::new();
        let mut trail = self;
        while let Some((earlier, action)) = trail.0.as_deref() {
            actions.push(action.clone());
            trail = earlier;
        }
        actions.reverse();
        actions
    }
}

/// The derived destructor would recurse, and a long path would overflow the stack.
impl<N: Node> Drop for Trail<N> {
    fn drop(&mut self) {
        while let Some((mut earlier, _)) = self.0.take().and_then(Arc::into_inner) {
            self.0 = earlier.0.take();
        }
    }
}

/// Adding properties.
impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Adds an invariant, which must hold in every state after the opening.
    ///
    /// # Panics
    /// Another property has this name, or the model already has 64 invariants.
    #[must_use]
    pub fn with_always(
        self,
        name: &'static str,
        holds: impl Fn(&ClusterView<'_, N>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.with_property(StateProperty::always(name, Box::new(holds))).unwrap_or_else(|why| panic!("{why}"))
    }

    /// Adds a coverage goal, which some state after the opening should satisfy.
    ///
    /// # Panics
    /// Another property has this name, or the model already has 56 goals besides the checker's own.
    #[must_use]
    pub fn with_sometimes(
        self,
        name: &'static str,
        holds: impl Fn(&ClusterView<'_, N>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.with_property(StateProperty::sometimes(name, Box::new(holds)))
            .unwrap_or_else(|why| panic!("{why}"))
    }

    /// # Errors
    /// The name is taken, or the model has no room for another property of this kind.
    #[doc(hidden)]
    pub fn with_property(mut self, property: StateProperty<N>) -> Result<Self, String> {
        let added_goals = self.conditions.properties.iter().filter(|(other, _)| other.is_goal).count();
        let next_goal = goal::NAMES.len() + W::SOMETIMES.len() + added_goals;
        let bit = self.properties.add(property.name, property.is_goal.then_some(next_goal))?;
        self.conditions.properties.push((property, bit));
        Ok(self.with_start_evaluated())
    }

    /// Adds invariants that also hold during the opening, which is therefore played again. They must precede
    /// all other additions.
    #[doc(hidden)]
    #[must_use]
    pub fn with_invariants(mut self, invariants: Vec<(&'static str, StatelessCheck<N>)>) -> Self {
        self.conditions.invariants = invariants;
        self.start = State::unbooted(&self.scope, &self.placeholder_disk);
        self.starts.clear();
        self.opening.clear();
        self.build_initial_states();
        self
    }

    /// Lists these names first among the invariants.
    #[doc(hidden)]
    #[must_use]
    pub fn with_invariant_names(mut self, names: &[&'static str]) -> Self {
        for name in names.iter().rev() {
            self.properties.always.retain(|other| other != name);
            self.properties.always.insert(0, name);
        }
        self
    }

    /// Passes `replay` the path of every transition. Unlike [`check_paths`](Self::check_paths), this works in
    /// any engine, but is slower.
    #[doc(hidden)]
    #[must_use]
    pub fn with_path_check(mut self, replay: Replay<N>) -> Self {
        self.conditions.path_check = Some(AssertUnwindSafe(replay));
        self.start.trail = Some(Trail(None));
        self.with_start_evaluated()
    }

    /// Passes `replay` a path to each quiescent state: no packet can be delivered, and at most `max_down`
    /// nodes are down.
    #[doc(hidden)]
    #[must_use]
    pub fn with_recovery(mut self, names: &[&'static str], max_down: usize, replay: Replay<N>) -> Self {
        self.properties.always.extend(names);
        self.conditions.recovery =
            Some(RecoveryCheck { replay: AssertUnwindSafe(replay), max_down, cache: Memo::large() });
        self.start.trail = Some(Trail(None));
        self.with_start_evaluated()
    }

    fn with_start_evaluated(mut self) -> Self {
        if !self.is_unbooted(&self.start) {
            let mut start = self.start.clone();
            self.evaluate(&mut start);
            self.start = start;
        }
        self
    }
}

/// Evaluating properties.
impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Records in a new state its first violation, and the goals that it reaches.
    #[inline(never)]
    pub(crate) fn evaluate(&self, state: &mut State<N, W>) {
        self.check_invariants(state);
        self.probe_settled(state);
        if self.conditions.has_users_properties() {
            self.check_properties(state);
        }

        // The checks that need the path to this state run only if no other check has failed.
        if let (Some(trail), None) = (&state.trail, &state.violation) {
            let on_path = self.conditions.path_check.as_ref().and_then(|replay| replay.0(trail.actions()));
            state.violation = on_path.map(Arc::new).or_else(|| self.failure_to_recover(state, trail));
        }

        self.note_goals(state.reached_goals);
    }

    pub(crate) fn note_goals(&self, goals: u64) {
        // All threads share this word, so it is written only when a goal is reached for the first time.
        if goals & !self.reached_goals.load(Ordering::Relaxed) != 0 {
            self.reached_goals.fetch_or(goals, Ordering::Relaxed);
        }
    }

    pub(crate) fn check_invariants(&self, state: &mut State<N, W>) {
        if self.conditions.invariants.is_empty() || state.violation.is_some() {
            return;
        }

        let mut key = const { Digest::new(0) };
        for server in &state.servers {
            key.word(server.digest());
        }
        state.violation = self
            .conditions
            .invariant_cache
            .get_or_insert_with(key.finish(), || self.violated_invariant(state));
    }

    fn violated_invariant(&self, state: &State<N, W>) -> Option<Arc<Violation>> {
        // The invariants need the nodes in one slice. A reused buffer saves cloning those that have not
        // changed.
        let mut buffer = lock(&self.conditions.buffers[worker() % CACHES].0);
        buffer.nodes.resize(state.servers.len(), None);
        buffer.digests.resize(state.servers.len(), 0);
        for (index, server) in state.servers.iter().enumerate() {
            if buffer.digests[index] != server.digest() {
                buffer.digests[index] = server.digest();
                buffer.nodes[index] = server.node().cloned();
            }
        }

        let nodes = Nodes::new(&buffer.nodes).with_liars(self.scope.liars.bits()).correct();
        for (name, check) in &self.conditions.invariants {
            match catch_node_panic(|| check(nodes)) {
                Ok(Ok(())) => {}
                Ok(Err(message)) => return violated(name, message),
                Err(Panic { message, location }) => {
                    let violation = Violation::new(name, format!("its function panicked: {message}"));
                    return Some(Arc::new(violation.raised_at(location)));
                }
            }
        }
        None
    }

    fn check_properties(&self, state: &mut State<N, W>) {
        for (property, bit) in &self.conditions.properties {
            if state.violation.is_some() {
                return;
            }

            let view = ClusterView::new(&self.scope, state);
            let result = catch_node_panic(|| property.predicate.0(&view));
            if view.has_shown_network() {
                self.reductions.give_up(&self.reductions.skips);
            }

            // A false predicate is a violation only for an invariant. A goal may still be reached in another
            // state.
            match result {
                Ok(true) => state.reached_goals |= bit,
                Ok(false) if property.is_goal => {}
                Ok(false) => {
                    state.violation = violated(
                        property.name,
                        format!("it is false in this state:\n{state:?}").trim_end().to_owned(),
                    )
                }
                Err(Panic { message, location }) => {
                    let message = format!("the closure of {:?} panicked: {message}", property.name);
                    state.violation = Some(Arc::new(Violation::new(ASSERTION, message).raised_at(location)));
                }
            }
        }
    }

    fn failure_to_recover(&self, state: &State<N, W>, trail: &Trail<N>) -> Option<Arc<Violation>> {
        let recovery = self.conditions.recovery.as_ref()?;
        if !ClusterView::new(&self.scope, state).is_quiescent() {
            return None;
        }
        let nodes_down = state.servers.iter().filter(|server| !server.is_up()).count();
        if nodes_down > recovery.max_down {
            return None;
        }

        // Without further faults, the future depends on neither the disks nor the budget.
        let mut key = Digest::new(0);
        for server in &state.servers {
            (server.digest(), &server.timers).hash(&mut key);
        }
        state.clients.hash(&mut key);
        recovery.cache.get_or_insert_with(key.finish(), || {
            self.coverage.note_recovery(nodes_down);
            recovery.replay.0(trail.actions()).map(Arc::new)
        })
    }
}
