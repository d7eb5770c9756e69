//! The scope `small`, which `synod check` uses for an algorithm without scopes: a few requests from its
//! workload, and one crash and one timer if its fault model allows them.
//!
//! A scope is a bounded configuration for the model checker. This one has no invariants of its own, so
//! `explore_replaying` checks the simulator's invariants.
use std::mem;

use synod_model_check::{Budget, Counts, Scope};
use synod_protocol::{ClientId, Node};
use synod_simulator::{Draws, Site};

use super::{
    CheckReport, OptionError, Options, ScopeWithFaults,
    check::Check,
    explore_replaying,
    faults::{survives_crashes, survives_early_timers},
    list_scopes, select_scope,
};
use crate::simulated::Simulated;

type NoInvariants = ();

/// Returns the functions of `synod check` for an algorithm without scopes.
pub(crate) const fn default_model_checker<A: Simulated>() -> Check {
    Check {
        scopes: || list_scopes(vec![default_scope::<A>()]),
        explore: check_default_scope::<A>,
        // This function serves stateright's Explorer, a web page for browsing the states.
        #[cfg(feature = "stateright")]
        serve: |options, listener, ready, should_continue| {
            let model = super::for_stateright::model::<A, NoInvariants>(select_default_scope::<A>(options)?)?;
            let model = model.unreduced(options.is_unreduced);
            super::for_stateright::serve_model(A::NAME, model, listener, ready, should_continue)
        },
    }
}

fn check_default_scope<A: Simulated>(
    options: &Options,
    should_continue: &(dyn Fn(Counts) -> bool + Sync),
) -> Result<CheckReport, OptionError> {
    let mut options = options.clone();

    // No user has chosen this budget or this engine, so the check need not keep to them.
    options.looks_further |= options.has_default_search && options.budget.is_none();

    let (scope, faults) = select_default_scope::<A>(&options)?;
    explore_replaying::<A, NoInvariants>(scope, faults, &options, should_continue)
}

/// Returns the default scope, with the number of nodes and the budget that the options ask for.
fn select_default_scope<A: Simulated>(options: &Options) -> Result<ScopeWithFaults<A>, OptionError> {
    // The closure would adapt a scope's fixed opening steps to another cluster size, but this scope has none.
    select_scope::<A>(vec![default_scope::<A>()], |_, _| (), options)
}

fn default_scope<A: Simulated>() -> Scope<A::Node> {
    let nodes = A::MIN_NODES.max(3);
    let (has_crash, has_timer) = (survives_crashes::<A>(), survives_early_timers::<A>());
    let budget =
        Budget { crashes: has_crash.into(), timers: has_timer.into(), requests: 3, ..Budget::default() };
    let about = match (has_crash, has_timer) {
        (true, true) => "three calls of up to three clients, while a node crashes and a timer fires",
        (true, false) => "three calls of up to three clients, while a node crashes; no timer may fire early",
        (false, true) => "three calls of up to three clients, while a timer fires; no node may crash",
        (false, false) => "three calls of up to three clients; no node may crash, and no timer fire early",
    };
    Scope { scripts: scripts::<A>(), ..Scope::new("small", about, nodes, A::config(nodes), budget) }
}

/// Draws two requests for each of three clients. The budget lets one path make only three of these six calls.
///
/// Each request is of another kind than the one before it if possible, because it takes a read to see what a
/// write did.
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
