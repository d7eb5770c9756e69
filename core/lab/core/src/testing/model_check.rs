//! A model check with typed options.
use synod_model_check::{Budget, Cluster, ClusterView, Opening, Scope, StateProperty};
use synod_protocol::{ConfigOf, Node};

use super::{
    explored::{check_calls, parse_budget, run_check, test_scope},
    saved_failures::Test,
};
use crate::{
    explore::{
        Recovery, ScopeWithFaults, cluster, faults::with_wipes, recovery::with_recovery, require_clones,
    },
    readable,
    simulated::Simulated,
};

/// Model-checks a small cluster: it tries every order in which messages can arrive, and every fault that a
/// [`Budget`] allows.
///
/// Any message may be delayed for ever. The checker tests the algorithm's
/// [invariants](Simulated::invariants), its [promise](Simulated::promise) and the assertions in its nodes. It
/// tests progress only with [`can_recover`](Self::can_recover). Crashes respect
/// [`max_down`](Simulated::max_down), and the nodes that [`tolerance`](Simulated::tolerance) spares. An
/// invariant that remembers the past sees only one shortest path to each state, so a violation that needs a
/// longer path to the same state is left to sweeps too.
///
/// ```
/// # use synod_lab_core::prelude::*;
/// # enum Request { Read, Write(i64) }
/// # fn test<Register: Simulated<Node: Node<Request = Request>>>() {
/// ModelCheck::<Register>::new(Budget { crashes: 1, requests: 3, ..Budget::default() })
///     .nodes(2)
///     .client([Request::Write(7), Request::Read])
///     .client([Request::Read])
///     .check();
/// # }
/// ```
///
/// The search is breadth first, and so reaches only shallow bugs. [`look_further`](Self::look_further) adds
/// sampling for the deep ones. A counterexample is shrunk, and saved in `synod-failures/`.
///
/// Unlike a sweep, a model check does not try its saved files again, and does not test determinism.
///
/// If the search reaches [`max_states`](Self::max_states) or [`max_memory`](Self::max_memory), the check is
/// inconclusive and fails, unless it asks for sampling with `look_further`, or for a
/// [`min_depth`](Self::min_depth). It then prints what was exhaustive and what was sampled.
#[must_use = "call `check` to run it"]
pub struct ModelCheck<A: Simulated> {
    pub(super) scope: Scope<A::Node>,
    /// Whether the test has chosen the size or the configuration.
    pub(super) is_pinned: bool,
    pub(super) wipes: u8,
    pub(super) max_states: Option<u64>,
    pub(super) max_memory: Option<usize>,
    pub(super) properties: Vec<StateProperty<A::Node>>,
    pub(super) recovery: Option<Recovery>,
    pub(super) looks_further: bool,
    pub(super) min_depth: Option<u64>,
    pub(super) uses_stateright: bool,
}

impl<A: Simulated> ModelCheck<A> {
    /// Starts with no clients and three nodes, or more if the algorithm needs more. Nothing happens that the
    /// budget does not allow: without `timers`, no timer fires.
    pub fn new(budget: Budget) -> Self {
        ModelCheck { is_pinned: false, ..Self::of_scope(test_scope::<A>(budget, Vec::new())) }
    }

    /// Starts from your own scope, which can also set the configuration, and play an [`Opening`] before the
    /// search begins.
    ///
    /// ```
    /// # use synod_lab_core::prelude::*;
    /// # enum Timer { Election }
    /// # fn test<Raft: Simulated<Node: Node<Timer = Timer>>>() {
    /// let budget = Budget { crashes: 1, timers: 1, ..Budget::default() };
    /// let about = "n1 leads, and one node times out";
    /// let mut scope = Scope::new("takeover", about, 3, Raft::config(3), budget);
    /// scope.opening = vec![Opening::Fire(NodeId(1), Timer::Election), Opening::Settle];
    /// ModelCheck::<Raft>::of_scope(scope).check();
    /// # }
    /// ```
    pub fn of_scope(scope: Scope<A::Node>) -> Self {
        ModelCheck {
            scope,
            is_pinned: true,
            wipes: 0,
            max_states: None,
            max_memory: None,
            properties: Vec::new(),
            recovery: None,
            looks_further: false,
            min_depth: None,
            uses_stateright: false,
        }
    }

    /// Sets the size of the cluster, and [resizes](synod_protocol::Algorithm::resized) the configuration.
    /// Call it before [`config`](Self::config).
    pub fn nodes(mut self, nodes: u32) -> Self {
        // `run` reports an invalid size, for which the algorithm need not have a configuration.
        if (A::MIN_NODES.max(1)..=MAX_NODES).contains(&nodes) {
            self.scope.config = A::resized(&self.scope.config, nodes);
        }
        self.scope.nodes = nodes;
        ModelCheck { is_pinned: true, ..self }
    }

    /// Replaces the configuration of the nodes.
    pub fn config(mut self, config: ConfigOf<A>) -> Self {
        self.scope.config = config;
        ModelCheck { is_pinned: true, ..self }
    }

    /// Adds a client that sends these requests in order, each to any node. [`Budget::requests`] limits the
    /// calls of all clients together.
    pub fn client(mut self, requests: impl IntoIterator<Item = <A::Node as Node>::Request>) -> Self {
        self.scope.scripts.push(requests.into_iter().collect());
        self
    }

    /// Lets this many of the budget's crashes lose the whole disk, and raises the crashes if they are fewer.
    /// As in a sweep, the algorithm must list `Fault::Wipe` in [`FAULTS`](Simulated::FAULTS), and a disk is
    /// lost only while all other nodes are up and have rejoined.
    pub fn wipes(self, wipes: u8) -> Self {
        ModelCheck { wipes, ..self }
    }

    /// Adds an invariant over the nodes, the network and the clients' history. It must hold in every state
    /// after the opening.
    ///
    /// ```
    /// # use synod_lab_core::prelude::*;
    /// # fn test<Counter: Simulated<Node: Node<View = usize>>>(check: ModelCheck<Counter>) {
    /// check
    ///     .always("Counts Only Calls", |cluster| {
    ///         cluster.nodes().all(|(_, node)| node.view() <= cluster.calls().len())
    ///     })
    ///     .sometimes("two messages race", |cluster| cluster.messages().count() >= 2)
    ///     .check();
    /// # }
    /// ```
    pub fn always(
        mut self,
        name: &'static str,
        holds: impl Fn(&ClusterView<'_, A::Node>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.properties.push(StateProperty::always(name, Box::new(holds)));
        self
    }

    /// Adds a coverage goal. The check fails if no explored state satisfies it.
    pub fn sometimes(
        mut self,
        name: &'static str,
        holds: impl Fn(&ClusterView<'_, A::Node>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.properties.push(StateProperty::sometimes(name, Box::new(holds)));
        self
    }

    /// Checks that the cluster cannot get stuck. From each state in which all nodes are up and nothing is in
    /// flight, it runs on without faults, and must answer its calls, finish its
    /// [work](Simulated::pending_work) and [converge](Simulated::disagreement).
    ///
    /// Allow [`Budget::drops`], because only a lost message shows a missing retransmission.
    pub fn can_recover(self) -> Self {
        ModelCheck { recovery: self.recovery.or(Some(Recovery::Healed)), ..self }
    }

    /// Checks [`can_recover`](Self::can_recover), and that the other nodes make the same progress while a
    /// crashed minority stays down.
    pub fn non_blocking(self) -> Self {
        ModelCheck { recovery: Some(Recovery::NonBlocking), ..self }
    }

    /// Also makes the asynchronous runs of a sweep, and accepts a search that is cut off at a limit.
    ///
    /// These runs start from boot, and keep to the algorithm's [fault model](Simulated::FAULTS) and
    /// [workload](Simulated::request) instead of the budget and the clients' scripts. They check progress only
    /// with [`can_recover`](Self::can_recover). They vary the size and the configuration, unless this check sets
    /// either. Leave this out if the budget is all that the algorithm tolerates.
    ///
    /// If the algorithm has no asynchronous runs, or the check has properties of its own, a search that is
    /// cut off is followed by random walks within the budget.
    pub fn look_further(self) -> Self {
        ModelCheck { looks_further: true, ..self }
    }

    /// Accepts a search that is cut off at a limit, if it has covered every path of up to this many actions.
    pub fn min_depth(self, actions: u64) -> Self {
        ModelCheck { min_depth: Some(actions), ..self }
    }

    /// Stops the search when the test process uses this many bytes. The default is 8 GiB, but on Linux at
    /// most a third of what the machine, the container and `ulimit` allow.
    pub fn max_memory(self, bytes: usize) -> Self {
        ModelCheck { max_memory: Some(bytes), ..self }
    }

    /// Limits the states of the exhaustive search. The default is three million, or 100,000 with
    /// [`look_further`](Self::look_further), which samples at most twenty steps for each of these states.
    pub fn max_states(self, states: u64) -> Self {
        ModelCheck { max_states: Some(states.max(1)), ..self }
    }

    /// Runs the check as a test, and prints what it left unchecked.
    ///
    /// # Panics
    /// It panics with the error of [`run`](Self::run).
    #[track_caller]
    pub fn check(&self) {
        conclude(self.run());
    }

    /// Runs the check. `Ok(None)` means that it visited every state without a violation, and `Ok(Some(note))`
    /// says what the budget leaves out, or what was only sampled.
    ///
    /// # Errors
    /// A property is violated, and the error has the shrunk counterexample. Or the check is inconclusive,
    /// and the error says why. If the checker reached no verdict on a history, use fewer calls, or let your
    /// own checker return `Kept` for a history that is allowed.
    pub fn run(&self) -> Result<Option<String>, String> {
        validate::<A>(&self.scope)?;
        let calling_test = Test::this();
        run_check(self, &calling_test)
    }

    /// Creates a check from the text of a budget, and each client's requests.
    pub(super) fn parse(budget: &str, scripts: Vec<Vec<<A::Node as Node>::Request>>) -> Result<Self, String> {
        let (budget, wipes) = parse_budget(budget, scripts.iter().map(Vec::len).sum())?;
        Ok(ModelCheck { is_pinned: false, ..Self::of_scope(test_scope::<A>(budget, scripts)).wipes(wipes) })
    }

    pub(super) fn scope_with_faults(&self) -> Result<ScopeWithFaults<A>, String> {
        require_clones::<A>().map_err(|why| format!("{}: {why}", A::NAME))?;
        // Byzantine nodes need the function that mutates this algorithm's messages.
        let liars = crate::byzantine::with_mutator::<A>(self.scope.liars.clone());
        let mut scope = Scope { liars, ..self.scope.clone() };
        let faults = with_wipes::<A>(&mut scope, self.wipes)?;
        Ok((scope, faults))
    }

    /// Returns a check of the same properties with another budget.
    pub(super) fn with_budget(&self, budget: Budget) -> Self {
        ModelCheck {
            scope: Scope { budget, ..self.scope.clone() },
            properties: self.properties.clone(),
            ..*self
        }
    }

    /// Adds the properties that the test has asked for.
    pub(super) fn add_properties(&self, model: Cluster<A::Node, ()>) -> Result<Cluster<A::Node, ()>, String> {
        let mut model = with_recovery::<A, ()>(model, self.recovery)?;
        for property in &self.properties {
            model = model.with_property(property.clone())?;
        }
        Ok(model)
    }
}

/// Ends a test with the result of a check: prints its note, or panics with its report.
#[track_caller]
pub(super) fn conclude(result: Result<Option<String>, String>) {
    match result {
        Ok(None) => {}
        Ok(Some(note)) => super::print_uncaptured(&format!("\n{note}")),
        Err(report) => panic!("{report}"),
    }
}

const MAX_NODES: u32 = 32;

pub(super) fn validate<A: Simulated>(scope: &Scope<A::Node>) -> Result<(), String> {
    let nodes = scope.nodes;
    let min = A::MIN_NODES.max(1);
    if !(min..=MAX_NODES).contains(&nodes) {
        return Err(format!("a model check of {} takes {min} to {MAX_NODES} nodes, not {nodes}", A::NAME));
    }
    A::validate(&scope.config, nodes).map_err(|why| format!("the configuration is invalid: {why}"))?;
    // The plan of the Byzantine nodes must fit a cluster of this size.
    scope.liars.check(nodes)?;
    if scope.scripts.len() > 255 {
        return Err("a model check takes at most 255 clients; two or three find most bugs".to_owned());
    }

    // The checker skips an impossible step of an opening, so the search would start from a state that the
    // user did not intend.
    let mut played = Scope { opening: Vec::new(), ..scope.clone() };
    for (step, number) in scope.opening.iter().zip(1..) {
        type NoInvariants = ();
        let model_after_earlier_steps = cluster::<A, NoInvariants>(played.clone());
        if let Some(why) = model_after_earlier_steps.why_impossible(step) {
            return Err(format!(
                "step {number} of the scripted prefix, {}, cannot happen: {why}",
                readable(step)
            ));
        }
        played.opening.push(step.clone());
    }

    let opening_calls = scope.opening.iter().filter(|step| matches!(step, Opening::Call(..))).count();
    // The opening makes its calls outside the budget, so such a check is useful even without `requests`.
    if opening_calls > 0 && scope.budget.requests == 0 {
        return Ok(());
    }
    // A budget with `requests` needs calls in the scripts, and calls need such a budget.
    check_calls(scope.budget, scope.scripts.iter().map(Vec::len).sum::<usize>().saturating_sub(opening_calls))
}
