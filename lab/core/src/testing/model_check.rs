//! A model check with typed options.
//!
//! A `Scope` is the configuration to check: the cluster, the budget, a script of requests for each client, and an opening of fixed first
//! steps. `SearchLimits` bounds the three stages of the search: a `first` short one, random walks (`walked`), and the full one (`most`).
use synod_model_check::{Budget, Opening, Scope};
use synod_protocol::{ConfigOf, Node};

use super::{
    explored::{SearchLimits, check_calls, check_scope, test_scope},
    saved_failures::Test,
};
use crate::{explore::cluster, readable, simulated::Simulated};

/// Model-checks a small cluster: it tries every order in which messages can arrive, and every fault that a [`Budget`] allows.
///
/// Any message may be delayed for ever. The checker tests the algorithm's [invariants](Simulated::invariants), its
/// [promise](Simulated::promise) and the assertions in its nodes. It does not test liveness; a [`Sweep`](super::Sweep) does.
/// Crashes respect [`max_down`](Simulated::max_down), and the nodes that [`tolerance`](Simulated::tolerance) spares.
/// An invariant that remembers the past sees only one shortest path to each state, so a violation that needs a longer path to the same
/// state is left to sweeps too.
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
/// If there are more than [`max_states`](Self::max_states) states, it checks the shortest paths and then random walks. Such a check
/// passes if it finds nothing, and prints how far it got and which budget it can exhaust.
#[must_use = "call `check` to run it"]
pub struct ModelCheck<A: Simulated> {
    scope: Scope<A::Node>,
    wipes: u8,
    search_limits: SearchLimits,
}

impl<A: Simulated> ModelCheck<A> {
    /// Starts with no clients and three nodes, or more if the algorithm needs more. Nothing happens that the budget does not allow:
    /// without `timers`, no timer fires.
    pub fn new(budget: Budget) -> Self {
        Self::of_scope(test_scope::<A>(budget, Vec::new()))
    }

    /// Starts from your own scope, which can also set the configuration, and play an [`Opening`] before the search begins.
    ///
    /// ```
    /// # use synod_lab_core::prelude::*;
    /// # enum Timer { Election }
    /// # fn test<Raft: Simulated<Node: Node<Timer = Timer>>>() {
    /// let budget = Budget { crashes: 1, timers: 1, ..Budget::default() };
    /// let mut scope = Scope::new("takeover", "n1 leads, and one node times out", 3, Raft::config(3), budget);
    /// scope.opening = vec![Opening::Fire(NodeId(1), Timer::Election), Opening::Settle];
    /// ModelCheck::<Raft>::of_scope(scope).check();
    /// # }
    /// ```
    pub fn of_scope(scope: Scope<A::Node>) -> Self {
        ModelCheck { scope, wipes: 0, search_limits: SearchLimits::default() }
    }

    /// Sets the size of the cluster, and [resizes](synod_protocol::Algorithm::resized) the configuration. Call it before
    /// [`config`](Self::config).
    pub fn nodes(mut self, nodes: u32) -> Self {
        // `run` reports an invalid size, for which the algorithm need not have a configuration.
        if (A::LEAST_NODES.max(1)..=MAX_NODES).contains(&nodes) {
            self.scope.config = A::resized(&self.scope.config, nodes);
        }
        self.scope.nodes = nodes;
        self
    }

    /// Replaces the configuration of the nodes.
    pub fn config(mut self, config: ConfigOf<A>) -> Self {
        self.scope.config = config;
        self
    }

    /// Adds a client that sends these requests in order, each to any node. [`Budget::requests`] limits the calls of all clients together.
    pub fn client(mut self, requests: impl IntoIterator<Item = <A::Node as Node>::Request>) -> Self {
        self.scope.scripts.push(requests.into_iter().collect());
        self
    }

    /// Lets this many of the budget's crashes lose the whole disk, and raises the crashes if they are fewer. As in a sweep, the algorithm
    /// must list `Fault::Wipe` in [`FAULTS`](Simulated::FAULTS), and a disk is lost only while all other nodes are up and have rejoined.
    pub fn wipes(self, wipes: u8) -> Self {
        ModelCheck { wipes, ..self }
    }

    /// Limits the exhaustive search. The default of three million states needs less than a gigabyte for small nodes.
    pub fn max_states(mut self, states: u64) -> Self {
        let SearchLimits { first, walked, .. } = SearchLimits::default();
        let max_states = states.max(1);
        self.search_limits =
            SearchLimits { first: first.min(max_states), walked: walked.min(max_states), most: max_states };
        self
    }

    /// Runs the check as a test, and prints what it left unchecked.
    ///
    /// # Panics
    /// It panics with the error of [`run`](Self::run).
    #[track_caller]
    pub fn check(&self) {
        conclude(self.run());
    }

    /// Runs the check. `Ok(None)` means that it visited every state without a violation, and `Ok(Some(note))` says what was left unchecked.
    ///
    /// # Errors
    /// A property is violated, and the error has the shrunk counterexample. Or the check would test nothing, and the error says why.
    pub fn run(&self) -> Result<Option<String>, String> {
        validate::<A>(&self.scope)?;
        let calling_test = Test::this();
        check_scope::<A>(self.scope.clone(), self.wipes, &calling_test, self.search_limits)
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

fn validate<A: Simulated>(scope: &Scope<A::Node>) -> Result<(), String> {
    let nodes = scope.nodes;
    let min = A::LEAST_NODES.max(1);
    if !(min..=MAX_NODES).contains(&nodes) {
        return Err(format!("a model check of {} takes {min} to {MAX_NODES} nodes, not {nodes}", A::NAME));
    }
    A::validate(&scope.config, nodes).map_err(|why| format!("the configuration is invalid: {why}"))?;
    // The plan of the Byzantine nodes must fit a cluster of this size.
    scope.liars.check(nodes)?;
    if scope.scripts.len() > 255 {
        return Err("a model check takes at most 255 clients; two or three find most bugs".to_owned());
    }
    // The checker skips an impossible step of an opening, so the search would start from a state that the user did not intend.
    let mut played = Scope { opening: Vec::new(), ..scope.clone() };
    for (step, number) in scope.opening.iter().zip(1..) {
        type NoInvariants = ();
        let model_after_earlier_steps = cluster::<A, NoInvariants>(played.clone());
        if let Some(why) = model_after_earlier_steps.why_impossible(step) {
            return Err(format!("step {number} of the opening, {}, cannot happen: {why}", readable(step)));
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
