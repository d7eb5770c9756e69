//! The `Judge` tells the shrinker whether a shortened list of actions (deliveries, timeouts, crashes) still
//! violates a property.
//!
//! `play` replays one list. It builds a cluster without real times (`Judge::world`), and checks the
//! invariants after each step (`watch`). If they hold, `end` checks the clients' history (`verdict`), and
//! then how the cluster behaves from there on (`afterwards`).
use std::cell::RefCell;

use synod_protocol::{Cause, ClientCall, Node, NodeId, Nodes, Observer, Violation};

use super::{Action, RandomChoices, UntimedCluster};
use crate::{DynObserver, ReuseResponse};

/// An algorithm with its properties, as the shrinker needs it.
pub trait Judge<N: Node> {
    /// The observer that checks the invariants. Each candidate gets a new one.
    type Watch: Observer<N>;

    /// Returns the smallest number of nodes of a cluster.
    fn min_nodes(&self) -> u32 {
        1
    }

    /// Returns whether a client's requests rely on its earlier ones. Then a shorter list keeps the first
    /// calls of each client as they are.
    fn asks_in_order(&self) -> bool {
        false
    }

    /// Returns the timers `[tick, flush]`, if the nodes count periodic ticks and hand over their queued
    /// outputs at a later flush.
    #[doc(hidden)]
    fn tick_and_flush(&self) -> Option<[N::Timer; 2]> {
        None
    }

    /// Returns how requests reuse earlier responses, if they do. Shrinking changes the responses, and the
    /// requests must follow.
    fn repeats(&self) -> Option<ReuseResponse<N>> {
        None
    }

    /// Returns whether the algorithm must tolerate the loss of this node's disk now. If not, the shrinker
    /// skips the [`Action::Wipe`]. It would otherwise report the trivial counterexample in which all disks
    /// are lost at once.
    fn may_wipe(&self, nodes: Nodes<'_, N>, size: u32, node: NodeId) -> bool {
        let _ = (nodes, size, node);
        false
    }

    /// Returns the configuration of a cluster of this size. Smaller ones than the original are tried too.
    fn config(&self, nodes: u32) -> N::Config;

    /// Creates the untimed cluster of this size in which a list is executed. An algorithm that is checked
    /// with Byzantine nodes overrides this.
    fn world<'a>(
        &self,
        nodes: u32,
        observer: DynObserver<'a, N>,
        random_choices: RandomChoices,
    ) -> UntimedCluster<N, DynObserver<'a, N>> {
        UntimedCluster::with_random_choices(nodes, self.config(nodes), observer, random_choices)
    }

    /// Returns an observer that checks the invariants from the first step on.
    fn watch(&self) -> Self::Watch;

    /// Checks the clients' history, if nothing else was violated.
    fn verdict(&self, calls: &[ClientCall<N>]) -> Option<Violation>;

    /// Checks the cluster's behaviour after the last action, if nothing else was violated. The default checks
    /// nothing.
    fn afterwards(&self, cluster: &mut UntimedCluster<N, DynObserver<'_, N>>) -> Option<Violation> {
        let _ = cluster;
        None
    }

    /// Returns the violation of this cluster's run, if any, after all final checks.
    fn end(&self, cluster: &mut UntimedCluster<N, DynObserver<'_, N>>) -> Option<Violation> {
        let violation = cluster.violation().cloned().or_else(|| self.verdict(cluster.calls()));
        violation.or_else(|| self.afterwards(cluster))
    }
}

/// A list of actions that ends in a violation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Counterexample<N: Node> {
    /// The size of the cluster, without the twins of Byzantine nodes.
    pub nodes: u32,
    /// The actions, from the first boot of all nodes on.
    pub actions: Vec<Action<N>>,
    /// The violation, which may show only in the [final checks](Judge::end).
    pub violation: Violation,
}

/// Replays the actions in a cluster of `nodes` nodes, and also shows each step to `observer`. Returns any
/// violation, and the observer.
pub fn play<N: Node, J: Judge<N>, O: Observer<N>>(
    judge: &J,
    nodes: u32,
    actions: &[Action<N>],
    observer: O,
) -> (Option<Violation>, O) {
    let observers = RefCell::new((observer, judge.watch()));
    // The list also fixes the random choices of the nodes' first boots, which happen before any action.
    let mut cluster = judge.world(nodes, &observers, RandomChoices::of(actions));
    for action in actions {
        cluster.act(action);
        if cluster.violation().is_some() {
            break;
        }
    }

    let violation = judge.end(&mut cluster);
    drop(cluster);
    let (observer, _invariants) = observers.into_inner();
    (violation, observer)
}

/// Finds and appends the action in which a node panicked. A step that panics is not recorded, so `actions`
/// ends just before it. Returns `None` if the failure is not a panic, or if none of the tried actions
/// reproduces it.
pub(super) fn with_last_action<N: Node, J: Judge<N>>(
    judge: &J,
    nodes: u32,
    actions: &[Action<N>],
    original_failure: &Violation,
) -> Option<Vec<Action<N>>> {
    let Cause::Panic { node, activity: Some(activity) } = original_failure.cause() else {
        return None;
    };

    let invariants = RefCell::new(judge.watch());
    let mut cluster = judge.world(nodes, &invariants, RandomChoices::of(actions));
    for action in actions {
        cluster.act(action);
    }

    // Try first the actions whose input the panic names. The others may still fit, because a request's
    // description has a client id, which can differ in this replay.
    let (named_in_panic, others): (Vec<_>, Vec<_>) =
        cluster.enabled_at(*node).into_iter().partition(|(_, input)| activity.contains(input));
    named_in_panic.into_iter().chain(others).take(MAX_PANIC_CANDIDATES).find_map(|(action, _)| {
        let actions: Vec<_> = actions.iter().cloned().chain([action]).collect();
        let (violation, ()) = play(judge, nodes, &actions, ());
        original_failure.is_same(&violation?).then_some(actions)
    })
}

/// `with_last_action` tries at most this many actions to reproduce a panic.
const MAX_PANIC_CANDIDATES: usize = 64;
