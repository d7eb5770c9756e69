//! The scope `small`, which `synod check` uses for an algorithm without scopes: a few requests from its workload, and one crash.
//!
//! A scope is a bounded configuration for the model checker, and a script is one client's list of requests. The type argument `()` means
//! that the model has no invariants of its own, so `explore_replaying` checks the simulator's invariants by replaying each path.
//!
//! The closure `|_, _| ()` would adapt a scope's fixed opening steps to another cluster size; this scope has none.
use std::mem;

use synod_model_check::{Budget, Counts, Scope};
use synod_protocol::{ClientId, Node};
use synod_simulator::{Draws, Site};

use super::{
    CheckReport, Exploration, OptionError, Options,
    check::{Check, ModelChecker},
    explore_replaying, list_scopes, select_scope,
};
use crate::simulated::Simulated;

/// Returns the functions of `synod check` for an algorithm without scopes.
pub(crate) const fn default_model_checker<A: Simulated>() -> ModelChecker {
    let public = Check {
        scopes: || list_scopes(vec![default_scope::<A>()]),
        explore: |options, should_continue| {
            check_default_scope::<A>(options, should_continue).map(Exploration::from)
        },
        #[cfg(feature = "stateright")]
        serve: |options, address, ready| {
            let (scope, faults) = select_scope::<A>(vec![default_scope::<A>()], |_, _| (), options)?;
            ready(format!("scope {}, {}", scope.name, scope.budget));
            super::cluster::<A, ()>(scope).with_faults(faults).explore(address);
            Ok(())
        },
    };
    ModelChecker { run: check_default_scope::<A>, public }
}

fn check_default_scope<A: Simulated>(
    options: &Options,
    should_continue: &(dyn Fn(Counts) -> bool + Sync),
) -> Result<CheckReport, OptionError> {
    let (scope, faults) = select_scope::<A>(vec![default_scope::<A>()], |_, _| (), options)?;
    explore_replaying::<A, ()>(scope, faults, options, should_continue)
}

fn default_scope<A: Simulated>() -> Scope<A::Node> {
    let nodes = A::LEAST_NODES.max(3);
    let budget = Budget { crashes: 1, timers: 1, requests: 3, ..Budget::default() };
    let about = "three calls of up to three clients, while a node crashes and a timer fires";
    Scope { scripts: scripts::<A>(), ..Scope::new("small", about, nodes, A::config(nodes), budget) }
}

/// Draws two requests for each of three clients. The budget lets one path make only three of these six calls.
///
/// Each request is of another kind than the one before it if possible, because it takes a read to see what a write did.
fn scripts<A: Simulated>() -> Vec<Vec<<A::Node as Node>::Request>> {
    const CANDIDATES: usize = 16;
    let mut previous_kind = None;
    let mut scripts = vec![Vec::new(); 3];
    for nth in 1..=2 {
        for (script, client) in scripts.iter_mut().zip(1..) {
            let mut draws = Draws::new(0, Site::Workload, client.into(), nth);
            let mut candidates: Vec<_> =
                (0..CANDIDATES).map(|_| A::request(ClientId(client), nth, &mut draws)).collect();
            let chosen = candidates
                .iter()
                .position(|request| Some(mem::discriminant(request)) != previous_kind)
                .unwrap_or(0);
            previous_kind = candidates.get(chosen).map(mem::discriminant);
            script.push(candidates.swap_remove(chosen));
        }
    }
    scripts
}
