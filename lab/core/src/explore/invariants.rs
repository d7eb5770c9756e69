//! The invariants of runs, held to every way that the model checker goes.
//!
//! An [`Invariants`] sees the steps of a run, and the model checker makes none. So each way is gone once more in a [`World`], which does.
//! Ways share their beginnings: of each state on the way, the world is kept and copied, so that a state costs one step.
use std::cell::RefCell;

use synod_model_check::{Action, CheckError, Cluster, Engine, Limits, Progress, Scope, Watch};
use synod_protocol::{
    Node as _, Observer as _, Violation,
    verdicts::{Verdict, Verdicts},
};
use synod_simulator::{
    DynObserver,
    untimed::{Chance, World},
};

use super::{Searched, to_actions::Retelling};
use crate::simulated::{self, Invariants, Simulated};

/// Explores a cluster, and judges the algorithm's invariants if it has any. `skipped` gets those that were not checked on every path.
pub(crate) fn check<A: Simulated, M: Watch<A::Node>>(
    cluster: Cluster<A::Node, M>,
    event: &str,
    engine: Engine,
    threads: usize,
    limits: &Limits,
    progress: &Progress<'_>,
    skipped: &mut Verdicts,
) -> Searched<A::Node> {
    let Some(invariants) = simulated::invariants::<A>() else {
        return cluster.check_showing(event, engine, threads, limits, progress);
    };
    // A world has other clocks than the model checker, so it cannot go the same ways as nodes that read them.
    if A::Node::clock_bound(&cluster.scope().config).is_some() {
        return Err(CheckError::InvariantsWithClocks);
    }
    let (scope, opening) = (cluster.scope().clone(), cluster.opening().to_vec());
    let present = RefCell::new(Box::new(simulated::Correct(invariants)) as Box<dyn Invariants<A::Node>>);
    let mut ways = Ways::<A>::new(&scope, &opening, &present);
    let searched = cluster
        .check_ways(event, engine, threads, limits, progress, &mut |same, actions| ways.judge(same, actions));
    for Invariant { name, reason, .. } in ways.invariants {
        skipped.set(name, Verdict::unless(reason));
    }
    searched
}

/// Tracks whether an invariant was checked. One that waits for its first case, such as a read, must find a case on some path. One
/// that was being checked must not stop on any path.
struct Invariant {
    name: &'static str,
    has_stopped: bool,
    reason: Option<String>,
}

impl Invariant {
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

/// The way that is judged, with the cluster as it was after each action.
struct Ways<'a, A: Simulated> {
    scope: &'a Scope<A::Node>,
    /// What the world of the present step shows its steps to.
    present: &'a RefCell<Box<dyn Invariants<A::Node>>>,
    /// The invariants before the first boot.
    fresh: Box<dyn Invariants<A::Node>>,
    stops: Vec<Stop<'a, A>>,
    invariants: Vec<Invariant>,
}

struct Stop<'a, A: Simulated> {
    world: World<A::Node, DynObserver<'a, A::Node>>,
    /// What the invariants remember there.
    memory: Box<dyn Invariants<A::Node>>,
    retelling: Retelling,
}

impl<'a, A: Simulated> Ways<'a, A> {
    fn new(
        scope: &'a Scope<A::Node>,
        opening: &[Action<A::Node>],
        present: &'a RefCell<Box<dyn Invariants<A::Node>>>,
    ) -> Self {
        let fresh = present.borrow().clone();
        let mut world = World::with_liars(
            scope.nodes,
            scope.config.clone(),
            &scope.liars,
            present as DynObserver<'_, A::Node>,
            Chance::default(),
        );
        let (mut retelling, mut list) = (Retelling::default(), Vec::new());
        opening.iter().for_each(|action| retelling.add(scope, action, &mut list));
        for action in &list {
            world.act(action);
        }
        let memory = present.borrow().clone();
        let invariant = |name| Invariant { name, has_stopped: false, reason: memory.not_checked(name) };
        let invariants = simulated::invariant_names::<A>(&scope.config).into_iter().map(invariant).collect();
        Ways { scope, present, fresh, stops: vec![Stop { world, memory, retelling }], invariants }
    }

    /// Goes on where the way before was the same, and returns the first violation, with the number of actions up to it.
    fn judge(&mut self, same: usize, actions: &[Action<A::Node>]) -> Option<(usize, Violation)> {
        self.stops.truncate(same + 1);
        let mut list = Vec::new();
        for (action, length) in actions.iter().zip(1..).skip(same) {
            let Stop { world, memory, retelling } = self.stops.last()?;
            let (mut world, mut retelling) = (world.clone(), retelling.clone());
            *self.present.borrow_mut() = memory.clone();
            retelling.add(self.scope, action, &mut list);
            if let Action::Start { .. } = action {
                *self.present.borrow_mut() = self.fresh.clone();
                let (config, observer) =
                    (self.scope.config.clone(), self.present as DynObserver<'_, A::Node>);
                world = World::with_liars(
                    self.scope.nodes,
                    config,
                    &self.scope.liars,
                    observer,
                    Chance::of(&list),
                );
            }
            for action in list.drain(..) {
                world.act(&action);
            }
            if let Some(violation) = world.violation() {
                return Some((length, violation.clone()));
            }
            let after = self.present.borrow().clone();
            for invariant in &mut self.invariants {
                let name = invariant.name;
                invariant.step(&|| memory.not_checked(name), after.not_checked(name));
            }
            self.stops.push(Stop { world, memory: after, retelling });
        }
        None
    }
}
