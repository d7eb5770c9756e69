//! Checks the simulator's invariants in the model checker: those without memory on each state, and the others
//! by replaying each path.
//!
//! [`Invariants`] observe the steps of a run, and the model checker emits none. Each path is therefore
//! replayed in an [`UntimedCluster`], which does. Paths share prefixes, so that cluster is saved at each
//! state of the path, and a state costs only one step.
use std::cell::RefCell;
#[cfg(feature = "stateright")]
use std::{sync::mpsc, thread};

use synod_model_check::{
    Action, CheckError, Checked, Cluster as Model, Engine, Limits, Progress, Scope, Watch,
};
use synod_protocol::{
    Algorithm, Node as _, Observer as _, Violation,
    verdicts::{Verdict, Verdicts},
};
use synod_simulator::{
    DynObserver,
    untimed::{RandomChoices, UntimedCluster},
};

use super::to_actions::Translator;
use crate::simulated::{self, Invariants, Simulated};

/// Returns the algorithm's invariants, if any of them remembers earlier steps.
pub(super) fn with_memory<A: Simulated>() -> Option<Box<dyn Invariants<A::Node>>> {
    let invariants = simulated::invariants::<A>()?;
    if invariants.list_stateless(&mut |_, _| ()) {
        return None;
    }
    Some(Box::new(simulated::CorrectNodesOnly(invariants)))
}

/// Adds the names of all invariants to a new model, and those without memory. The others need [`check`] or
/// `with_replays`.
pub(crate) fn with_stateless<A: Simulated, M: Watch<A::Node>>(model: Model<A::Node, M>) -> Model<A::Node, M> {
    let mut names = simulated::invariant_names::<A>(&model.scope().config);
    let mut stateless = Vec::new();
    let is_all_stateless = A::invariants().list_stateless(&mut |name, check| stateless.push((name, check)));
    if is_all_stateless {
        names.retain(|name| *name != simulated::UNNAMED);
    }
    names.extend(stateless.iter().map(|(name, _)| name));
    model.with_invariants(stateless).with_invariant_names(&names)
}

/// Adds the invariants with memory to a model that stateright will search. An observer cannot move between
/// that search's threads, so one further thread does all replays. It ends when the model is dropped.
///
/// # Errors
/// The paths cannot be replayed.
#[cfg(feature = "stateright")]
pub(crate) fn with_replays<A: Simulated, M: Watch<A::Node>>(
    model: Model<A::Node, M>,
) -> Result<Model<A::Node, M>, CheckError> {
    if with_memory::<A>().is_none() {
        return Ok(model);
    }
    if A::Node::clock_bound(&model.scope().config).is_some() {
        return Err(CheckError::InvariantsWithClocks);
    }

    let (scope, opening) = (model.scope().clone(), model.opening().to_vec());
    let (sender, requests) = mpsc::channel::<(Vec<Action<A::Node>>, mpsc::SyncSender<_>)>();
    thread::spawn(move || {
        let Some(invariants) = with_memory::<A>().map(RefCell::new) else { return };
        let mut replayer = PathReplayer::<A>::new(&scope, &opening, &invariants);
        let mut previous = Vec::new();
        for (path, reply) in requests {
            // The replay resumes within the prefix that this path shares with the previous one, as far as
            // there are checkpoints.
            let shared_prefix = previous.iter().zip(&path).take_while(|(one, other)| one == other).count();
            let failure = replayer.check_path(shared_prefix.min(replayer.checkpoints.len() - 1), &path);
            let _ = reply.send(failure.map(|(_, violation)| violation));
            previous = path;
        }
    });

    Ok(model.with_path_check(Box::new(move |path| {
        let (reply, verdict) = mpsc::sync_channel(1);
        sender.send((path, reply)).expect("no invariant should panic");
        verdict.recv().expect("no invariant should panic")
    })))
}

/// Searches a model, and checks the algorithm's invariants with memory. `verdicts` gets `Holds` for each
/// invariant, or the reason why it was not checked. A violation is part of the returned result.
///
/// The model's `Watch` has further invariants, which the model checker tests itself.
pub(crate) fn check<A: Simulated, M: Watch<A::Node>>(
    model: Model<A::Node, M>,
    engine: Engine,
    threads: usize,
    limits: &Limits,
    progress: &Progress<'_>,
    verdicts: &mut Verdicts,
) -> Result<Checked<A::Node>, CheckError> {
    let Some(invariants) = with_memory::<A>() else {
        return model.check(engine, threads, limits, progress);
    };
    // An untimed cluster's clocks differ from the model checker's, so it cannot replay the paths of nodes
    // that read them. Such nodes declare a bound on the error of their clocks.
    if A::Node::clock_bound(&model.scope().config).is_some() {
        return Err(CheckError::InvariantsWithClocks);
    }

    let scope = model.scope().clone();
    let opening = model.opening().to_vec();
    let active_invariants = RefCell::new(invariants);
    let mut replayer = PathReplayer::<A>::new(&scope, &opening, &active_invariants);
    // The search is the same, and each of its paths is also replayed.
    let searched = model.check_paths(engine, threads, limits, progress, &mut |shared_prefix, actions| {
        replayer.check_path(shared_prefix, actions)
    });

    for InvariantCoverage { name, why_unchecked, .. } in replayer.coverage {
        verdicts.set(name, Verdict::holds_unless_unchecked(why_unchecked));
    }
    searched
}

/// Tracks whether the search may report an invariant as checked. Some path must have exercised it, for
/// example with a read, and no path may have switched it off afterwards.
struct InvariantCoverage {
    name: &'static str,
    was_switched_off: bool,
    why_unchecked: Option<String>,
}

impl InvariantCoverage {
    /// Records one step. `before` and `after` are the observer's reasons for not checking the invariant, or
    /// `None` while it checks it.
    fn record_step(&mut self, before: &dyn Fn() -> Option<String>, after: Option<String>) {
        match after {
            _ if self.was_switched_off => {}
            None => self.why_unchecked = None,
            Some(_) if before().is_none() => {
                self.was_switched_off = true;
                self.why_unchecked = after;
            }
            Some(_) => {}
        }
    }
}

/// The path under check, with the cluster after each action.
struct PathReplayer<'a, A: Simulated> {
    scope: &'a Scope<A::Node>,
    /// The invariants that all clusters report to. Each step first restores them from its checkpoint.
    active_invariants: &'a RefCell<Box<dyn Invariants<A::Node>>>,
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
    /// Converts the model checker's actions to the cluster's, and remembers how many calls each client has
    /// made.
    translator: Translator,
}

impl<'a, A: Simulated> PathReplayer<'a, A> {
    fn new(
        scope: &'a Scope<A::Node>,
        opening: &[Action<A::Node>],
        active_invariants: &'a RefCell<Box<dyn Invariants<A::Node>>>,
    ) -> Self {
        let initial = active_invariants.borrow().clone();
        let mut cluster = Self::boot(scope, active_invariants, RandomChoices::default());
        let mut translator = Translator::default();
        let mut untimed_actions = Vec::new();
        for action in opening {
            translator.add(scope, action, &mut untimed_actions);
        }
        for action in &untimed_actions {
            cluster.act(action);
        }

        let invariants = active_invariants.borrow().clone();
        let invariant = |name| InvariantCoverage {
            name,
            was_switched_off: false,
            why_unchecked: invariants.not_checked(name),
        };
        let coverage = simulated::invariant_names::<A>(&scope.config).into_iter().map(invariant).collect();
        PathReplayer {
            scope,
            active_invariants,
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
        // The steps of the scope's Byzantine nodes are hidden from the invariants.
        UntimedCluster::with_liars(scope.nodes, scope.config.clone(), &scope.liars, observer, random_choices)
    }

    /// Resumes after the prefix shared with the previous path. Returns the first violation, with the number
    /// of actions up to it.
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
            *self.active_invariants.borrow_mut() = invariants.clone();
            translator.add(self.scope, action, &mut untimed_actions);

            // This action boots the cluster anew, with other random choices.
            if let Action::Start { .. } = action {
                *self.active_invariants.borrow_mut() = self.initial.clone();
                cluster = Self::boot(self.scope, self.active_invariants, RandomChoices::of(&untimed_actions));
            }
            for action in untimed_actions.drain(..) {
                cluster.act(&action);
            }
            if let Some(violation) = cluster.violation() {
                return Some((length, violation.clone()));
            }

            let after = self.active_invariants.borrow().clone();
            for invariant in &mut self.coverage {
                let name = invariant.name;
                invariant.record_step(&|| invariants.not_checked(name), after.not_checked(name));
            }
            self.checkpoints.push(Checkpoint { cluster, invariants: after, translator });
        }
        None
    }
}
