//! Checks the simulator's invariants by replaying each path of the model checker.
//!
//! [`Invariants`] observe the steps of a run, and the model checker emits none. Each path is therefore replayed in an [`UntimedCluster`], which does.
//! Paths share prefixes, so the world is saved at each state of the path, and a state costs only one step.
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

use super::{Searched, to_actions::Translator};
use crate::simulated::{self, Invariants, Simulated};

/// Explores a cluster, and checks the algorithm's invariants if it has any. `skipped` gets those that were not checked on every path.
pub(crate) fn check<A: Simulated, M: Watch<A::Node>>(
    cluster: Cluster<A::Node, M>,
    goal: &str,
    engine: Engine,
    threads: usize,
    limits: &Limits,
    progress: &Progress<'_>,
    skipped: &mut Verdicts,
) -> Searched<A::Node> {
    let Some(invariants) = simulated::invariants::<A>() else {
        return cluster.check_showing(goal, engine, threads, limits, progress);
    };
    // A world's clocks differ from the model checker's, so it cannot replay the paths of nodes that read them.
    if A::Node::clock_bound(&cluster.scope().config).is_some() {
        return Err(CheckError::InvariantsWithClocks);
    }
    let scope = cluster.scope().clone();
    let opening = cluster.opening().to_vec();
    let current =
        RefCell::new(Box::new(simulated::CorrectNodesOnly(invariants)) as Box<dyn Invariants<A::Node>>);
    let mut paths = Paths::<A>::new(&scope, &opening, &current);
    let searched =
        cluster.check_ways(goal, engine, threads, limits, progress, &mut |shared_prefix, actions| {
            paths.check_path(shared_prefix, actions)
        });
    for InvariantCoverage { name, reason, .. } in paths.invariants {
        skipped.set(name, Verdict::unless(reason));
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
struct Paths<'a, A: Simulated> {
    scope: &'a Scope<A::Node>,
    /// The observer of the current step.
    current: &'a RefCell<Box<dyn Invariants<A::Node>>>,
    /// The invariants before the first boot.
    fresh: Box<dyn Invariants<A::Node>>,
    checkpoints: Vec<Checkpoint<'a, A>>,
    invariants: Vec<InvariantCoverage>,
}

type WorldOf<'a, A> = UntimedCluster<<A as Algorithm>::Node, DynObserver<'a, <A as Algorithm>::Node>>;

struct Checkpoint<'a, A: Simulated> {
    world: WorldOf<'a, A>,
    /// The state of the invariants at this point.
    memory: Box<dyn Invariants<A::Node>>,
    /// Converts the model checker's actions to the world's, and remembers how many calls each client has made.
    translator: Translator,
}

impl<'a, A: Simulated> Paths<'a, A> {
    fn new(
        scope: &'a Scope<A::Node>,
        opening: &[Action<A::Node>],
        current: &'a RefCell<Box<dyn Invariants<A::Node>>>,
    ) -> Self {
        let fresh = current.borrow().clone();
        let mut world = Self::world(scope, current, RandomChoices::default());
        let mut translator = Translator::default();
        let mut list = Vec::new();
        opening.iter().for_each(|action| translator.add(scope, action, &mut list));
        for action in &list {
            world.act(action);
        }
        let memory = current.borrow().clone();
        let invariant =
            |name| InvariantCoverage { name, has_stopped: false, reason: memory.not_checked(name) };
        let invariants = simulated::invariant_names::<A>(&scope.config).into_iter().map(invariant).collect();
        Paths {
            scope,
            current,
            fresh,
            checkpoints: vec![Checkpoint { world, memory, translator }],
            invariants,
        }
    }

    fn world(
        scope: &Scope<A::Node>,
        observer: DynObserver<'a, A::Node>,
        random_choices: RandomChoices,
    ) -> WorldOf<'a, A> {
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
            return Some((0, self.checkpoints.first()?.world.violation()?.clone()));
        }
        self.checkpoints.truncate(shared_prefix + 1);
        let mut list = Vec::new();
        for (action, length) in actions.iter().zip(1..).skip(shared_prefix) {
            let Checkpoint { world, memory, translator } = self.checkpoints.last()?;
            let mut world = world.clone();
            let mut translator = translator.clone();
            *self.current.borrow_mut() = memory.clone();
            translator.add(self.scope, action, &mut list);
            // This action boots the cluster anew, with other random choices.
            if let Action::Start { .. } = action {
                *self.current.borrow_mut() = self.fresh.clone();
                // `RandomChoices::of` dictates the choices that the translated actions list.
                world = Self::world(self.scope, self.current, RandomChoices::of(&list));
            }
            for action in list.drain(..) {
                world.act(&action);
            }
            if let Some(violation) = world.violation() {
                return Some((length, violation.clone()));
            }
            let after = self.current.borrow().clone();
            for invariant in &mut self.invariants {
                let name = invariant.name;
                invariant.step(&|| memory.not_checked(name), after.not_checked(name));
            }
            self.checkpoints.push(Checkpoint { world, memory: after, translator });
        }
        None
    }
}
