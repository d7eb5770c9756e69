//! Checks that a cluster cannot get stuck: from each quiescent state of the model, it must pass the liveness
//! phase of a sweep.
//!
//! The model has no time, and its budget ends every path, so it cannot judge progress itself. The path is
//! replayed in the simulator instead, where timers then fire in the order of their deadlines and clients
//! retry.
use std::cell::RefCell;

use synod_model_check::{Action, Cluster, Coverage, Replay, Scope, Watch};
use synod_protocol::{Node, Place, Violation};
use synod_simulator::{
    Fault,
    untimed::{self, Judge as _, RandomChoices},
};

use super::to_actions::{Translator, name_by_age, replay_checker};
use crate::{
    data::model_check::Recovery,
    simulated::Simulated,
    verdict::{CAN_RECOVER, CLIENTS, NON_BLOCKING, UntimedChecker, serves_with},
};

impl Recovery {
    fn properties(self) -> &'static [&'static str] {
        match self {
            Recovery::Healed => &[CAN_RECOVER],
            Recovery::NonBlocking => &[CAN_RECOVER, NON_BLOCKING],
        }
    }
}

/// Adds the properties of `recovery` to a model.
///
/// # Errors
/// They cannot be checked in the model's scope.
pub(crate) fn with_recovery<A: Simulated, M: Watch<A::Node>>(
    model: Cluster<A::Node, M>,
    recovery: Option<Recovery>,
) -> Result<Cluster<A::Node, M>, String> {
    let Some(recovery) = recovery else { return Ok(model) };
    let scope = model.scope().clone();
    if let Some(why) = why_impossible(&scope, recovery) {
        return Err(format!("recovery cannot be checked: {why}"));
    }

    // A non-blocking algorithm must recover while the largest minority stays down.
    let max_down = if recovery == Recovery::NonBlocking { (scope.nodes as usize - 1) / 2 } else { 0 };
    let opening = model.opening().to_vec();
    let find_dead_end: fn(&_, &_) -> _ = dead_end::<A>;
    let replay: Replay<A::Node> = Box::new(move |path| {
        // A path begins after the scope's opening steps, so the replay takes those first.
        let violation = find_dead_end(&scope, &[&opening[..], &path].concat()[..])?.violation;
        let property = if violation.property == NON_BLOCKING { NON_BLOCKING } else { CAN_RECOVER };
        Some(Violation::new(property, violation.message()))
    });
    Ok(model.with_recovery(recovery.properties(), max_down, replay))
}

fn why_impossible<N: Node>(scope: &Scope<N>, recovery: Recovery) -> Option<&'static str> {
    if N::clock_bound(&scope.config).is_some() {
        Some("the paths of nodes that read a clock cannot be replayed; use a sweep")
    } else if !scope.liars.is_empty() {
        Some("the scope has Byzantine nodes, which never heal; use a sweep")
    } else if scope.scripts.len() > CLIENTS as usize {
        Some("the scope has more than three clients; remove some")
    } else if recovery == Recovery::NonBlocking && (scope.budget.crashes == 0 || scope.nodes < 3) {
        Some("no minority can stay down; that needs three nodes and crashes=1")
    } else {
        None
    }
}

/// Returns a property of `recovery` that a search has failed to check, with the reason.
pub(crate) fn gap(recovery: Option<Recovery>, coverage: &Coverage) -> Option<(&'static str, &'static str)> {
    let recovery = recovery?;
    if !coverage.has_tried_recovery() {
        Some((CAN_RECOVER, "messages are in flight in every explored state; use a sweep"))
    } else if coverage.has_endless_walk() {
        Some((CAN_RECOVER, "on some paths messages never stop, so only a sweep can judge those"))
    } else if recovery == Recovery::NonBlocking && !coverage.has_left_nodes_down() {
        Some((NON_BLOCKING, "no explored state is quiescent with a node down; use a sweep"))
    } else {
        None
    }
}

/// Lists the kinds of recovery that the budget or the algorithm's tolerance leaves out, each with the reason.
pub(crate) fn out_of_scope<A: Simulated>(
    scope: &Scope<A::Node>,
    recovery: Option<Recovery>,
) -> Vec<(&'static str, &'static str)> {
    let mut left_out = Vec::new();
    let Some(recovery) = recovery else { return left_out };

    if scope.budget.drops == 0 && A::FAULTS.contains(&Fault::Loss) {
        let why = match A::Node::reconnected(&scope.config) {
            Some(_) => "with drops=0, only a restart breaks a connection",
            None => "with drops=0, neither the network nor a crash loses a message",
        };
        left_out.push(("Recovery From Losses", why));
    }

    let nodes = scope.nodes as usize;
    if recovery == Recovery::NonBlocking && !serves_with::<A>(synod_protocol::majority(nodes), nodes) {
        let why = "by its `tolerance`, calls need more than a majority, so only unfinished work was checked";
        left_out.push((NON_BLOCKING, why));
    }
    left_out
}

/// Replays a path to a quiescent state, and continues without faults. Returns the actions and the violation
/// if that fails.
#[inline(never)]
pub(crate) fn dead_end<A: Simulated>(
    scope: &Scope<A::Node>,
    path: &[Action<A::Node>],
) -> Option<untimed::Counterexample<A::Node>> {
    let mut actions = Translator::translate(scope, path);
    let checker = replay_checker::<A>(scope);
    let safety_checks = RefCell::new(checker.watch());
    let mut cluster = checker.world(scope.nodes, &safety_checks, RandomChoices::of(&actions));
    for action in &actions {
        cluster.act(action);
    }

    // A crash in the model may have cut off outputs, which the replay has sent. A connection keeps them,
    // because a loss would break it and put its notices in flight.
    let has_connections = A::Node::reconnected(&scope.config).is_some();
    let is_lost = |address: &untimed::Address| match (address.from, address.to) {
        (Place::Node(from), Place::Node(to)) => from == to || !has_connections,
        (_, to) => matches!(to, Place::Node(_)),
    };
    while let Some((_, address)) = cluster.in_flight().into_iter().find(|(_, address)| is_lost(address)) {
        let loss = untimed::Action::Drop(address);
        if !cluster.act(&loss) {
            break;
        }
        actions.push(loss);
    }

    cluster.leaves_nodes_down = cluster.nodes().iter().count() < scope.nodes as usize;
    let (violation, continuation) = UntimedChecker::<A>::run_liveness_phase(&mut cluster);
    let violation = violation?;
    // A replay adds the liveness phase by itself only for a violation of progress. If that phase violated
    // safety, its actions must be part of the counterexample.
    if !crate::verdict::is_about_time(&violation) {
        actions.extend(continuation);
    }
    name_by_age::<A>(scope, &mut actions);
    Some(untimed::Counterexample { nodes: scope.nodes, actions, violation })
}
