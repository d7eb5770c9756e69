//! Checks the simulator's invariants by replaying each path of the model checker.
//!
//! [`Invariants`] observe the steps of a run, and the model checker emits none. Each path is therefore replayed in an [`UntimedCluster`], which does.
//! Paths share prefixes, so that cluster is saved at each state of the path, and a state costs only one step.
//!
//! The scope is the configuration under check, and its opening is the fixed steps before the search. `goal` names the coverage goal to
//! which a path is wanted, or is empty.
use std::cell::RefCell;

use synod_model_check::{Action, CheckError, Cluster, Engine, Limits, Progress, Scope, Watch};
use synod_protocol::{
    Algorithm, Node as _, Observer as _, Violation,
    verdicts::{Verdict, Verdicts},
};
use synod_simulator::{
    DynObserver,
    untimed::{RandomChoices, UntimedCluster},
};

use super::{SearchResult, to_actions::Translator};
use crate::simulated::{self, Invariants, Simulated};

/// Searches a model, and checks the algorithm's invariants if it has any. `skipped` gets those that were not checked on every path.
pub(crate) fn check<A: Simulated, M: Watch<A::Node>>(
    model: Cluster<A::Node, M>,
    goal: &str,
    engine: Engine,
    threads: usize,
    limits: &Limits,
    progress: &Progress<'_>,
    skipped: &mut Verdicts,
) -> SearchResult<A::Node> {
    let Some(invariants) = simulated::invariants::<A>() else {
        // Without invariants, the search needs no replay.
        return model.check_with_goal_path(goal, engine, threads, limits, progress);
    };
    // An untimed cluster's clocks differ from the model checker's, so it cannot replay the paths of nodes that read them.
    if A::Node::clock_bound(&model.scope().config).is_some() {
        return Err(CheckError::InvariantsWithClocks);
    }
    let scope = model.scope().clone();
    let opening = model.opening().to_vec();
    let current =
        RefCell::new(Box::new(simulated::CorrectNodesOnly(invariants)) as Box<dyn Invariants<A::Node>>);
    let mut replayer = PathReplayer::<A>::new(&scope, &opening, &current);
    // `check_paths` makes the same search, and passes each path to the closure.
    let searched =
        model.check_paths(goal, engine, threads, limits, progress, &mut |shared_prefix, actions| {
            replayer.check_path(shared_prefix, actions)
        });
    for InvariantCoverage { name, reason, .. } in replayer.coverage {
        skipped.set(name, Verdict::holds_unless_unchecked(reason));
    }
    searched
}

/// Tracks whether the search may report an invariant as checked. Some path must have exercised it, for example with a read, and no path
/// may have switched it off afterwards (`has_stopped`). `reason` says why it does not count as checked.
struct InvariantCoverage {
    name: &'static str,
    has_stopped: bool,
    reason: Option<String>,
}

impl InvariantCoverage {
    /// Takes the reasons for not checking the invariant that the observer gives before and after a step.
    fn step(&mut self, before: &dyn Fn() -> Option<String>, after: Option<String>) {
        match after {
            _ if self.has_stopped => {}
            None => self.reason = None,
            Some(_) if before().is_none() => (self.has_stopped, self.reason) = (true, after),
            Some(_) => {}
        }
    }
}

/// The path under check, with the cluster after each action.
struct PathReplayer<'a, A: Simulated> {
    scope: &'a Scope<A::Node>,
    /// The invariants that all clusters report to. Each step first restores them from its checkpoint.
    current: &'a RefCell<Box<dyn Invariants<A::Node>>>,
    /// The invariants before the first boot.
    initial: Box<dyn Invariants<A::Node>>,
    checkpoints: Vec<Checkpoint<'a, A>>,
    coverage: Vec<InvariantCoverage>,
}

type ObservedCluster<'a, A> = UntimedCluster<<A as Algorithm>::Node, DynObserver<'a, <A as Algorithm>::Node>>;

/// A copy of the replay after one action of the path.
struct Checkpoint<'a, A: Simulated> {
    cluster: ObservedCluster<'a, A>,
    /// The state of the invariants at this point.
    invariants: Box<dyn Invariants<A::Node>>,
    /// Converts the model checker's actions to the cluster's, and remembers how many calls each client has made.
    translator: Translator,
}

impl<'a, A: Simulated> PathReplayer<'a, A> {
    fn new(
        scope: &'a Scope<A::Node>,
        opening: &[Action<A::Node>],
        current: &'a RefCell<Box<dyn Invariants<A::Node>>>,
    ) -> Self {
        let initial = current.borrow().clone();
        let mut cluster = Self::boot(scope, current, RandomChoices::default());
        let mut translator = Translator::default();
        let mut untimed_actions = Vec::new();
        opening.iter().for_each(|action| translator.add(scope, action, &mut untimed_actions));
        for action in &untimed_actions {
            cluster.act(action);
        }
        let invariants = current.borrow().clone();
        let invariant =
            |name| InvariantCoverage { name, has_stopped: false, reason: invariants.not_checked(name) };
        let coverage = simulated::invariant_names::<A>(&scope.config).into_iter().map(invariant).collect();
        PathReplayer {
            scope,
            current,
            initial,
            checkpoints: vec![Checkpoint { cluster, invariants, translator }],
            coverage,
        }
    }

    fn boot(
        scope: &Scope<A::Node>,
        observer: DynObserver<'a, A::Node>,
        random_choices: RandomChoices,
    ) -> ObservedCluster<'a, A> {
        UntimedCluster::with_liars(scope.nodes, scope.config.clone(), &scope.liars, observer, random_choices)
    }

    /// Resumes after the prefix shared with the previous path. Returns the first violation, with the number of actions up to it.
    fn check_path(
        &mut self,
        shared_prefix: usize,
        actions: &[Action<A::Node>],
    ) -> Option<(usize, Violation)> {
        // An empty path stands for the state after the opening, which may already violate an invariant.
        if actions.is_empty() {
            return Some((0, self.checkpoints.first()?.cluster.violation()?.clone()));
        }
        self.checkpoints.truncate(shared_prefix + 1);
        let mut untimed_actions = Vec::new();
        for (action, length) in actions.iter().zip(1..).skip(shared_prefix) {
            let Checkpoint { cluster, invariants, translator } = self.checkpoints.last()?;
            let mut cluster = cluster.clone();
            let mut translator = translator.clone();
            *self.current.borrow_mut() = invariants.clone();
            translator.add(self.scope, action, &mut untimed_actions);
            // This action boots the cluster anew, with other random choices.
            if let Action::Start { .. } = action {
                *self.current.borrow_mut() = self.initial.clone();
                // `RandomChoices::of` dictates the choices that the translated actions list.
                cluster = Self::boot(self.scope, self.current, RandomChoices::of(&untimed_actions));
            }
            for action in untimed_actions.drain(..) {
                cluster.act(&action);
            }
            if let Some(violation) = cluster.violation() {
                return Some((length, violation.clone()));
            }
            let after = self.current.borrow().clone();
            for invariant in &mut self.coverage {
                let name = invariant.name;
                invariant.step(&|| invariants.not_checked(name), after.not_checked(name));
            }
            self.checkpoints.push(Checkpoint { cluster, invariants: after, translator });
        }
        None
    }
}
