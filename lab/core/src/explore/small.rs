//! The scope of an algorithm that brings none: a few calls of the kinds that its clients make, and one crash.
use std::mem;

use synod_model_check::{Budget, Counts, Scope};
use synod_protocol::{ClientId, Node, verdicts::Verdict};
use synod_simulator::{Draws, Site};

use super::{Exploration, OptionError, Options, check::Check, explore_scope, invariants, listed, scope};
use crate::simulated::{Simulated, invariant_names};

/// What `synod check` does with such an algorithm.
pub(crate) const fn small<A: Simulated>() -> Check {
    Check {
        scopes: || listed(vec![small_scope::<A>()]),
        explore: explore_small::<A>,
        #[cfg(feature = "stateright")]
        serve: |options, address, ready| {
            let scope = scope::<A>(vec![small_scope::<A>()], |_, _| (), options)?;
            ready(format!("scope {}, {}", scope.name, scope.budget));
            super::cluster::<A, ()>(scope).explore(address);
            Ok(())
        },
    }
}

fn explore_small<A: Simulated>(
    options: &Options,
    goes_on: &(dyn Fn(Counts) -> bool + Sync),
) -> Result<Exploration, OptionError> {
    let scope = scope::<A>(vec![small_scope::<A>()], |_, _| (), options)?;
    let invariants = invariant_names::<A>(&scope.config);
    let mut explored = explore_scope::<A, ()>(scope, None, invariants::check::<A, ()>, options, goes_on)?;
    let exempt = explored.verdicts();
    let is_checked = |name: &&str| !matches!(exempt.get(name), Some(Verdict::NotChecked(_)));
    explored.always.splice(0..0, invariants.into_iter().filter(is_checked));
    Ok(explored)
}

fn small_scope<A: Simulated>() -> Scope<A::Node> {
    let nodes = A::LEAST_NODES.max(3);
    let budget = Budget { crashes: 1, timers: 1, requests: 3, ..Budget::default() };
    let about = "three calls of up to three clients, while a node crashes and a timer fires";
    Scope { scripts: scripts::<A>(), ..Scope::new("small", about, nodes, A::config(nodes), budget) }
}

/// Three clients with two calls each. If there are several kinds of requests, each client asks for another kind than the one before
/// it, because it takes a read to see what a write did.
fn scripts<A: Simulated>() -> Vec<Vec<<A::Node as Node>::Request>> {
    let mut last = None;
    let mut scripts = vec![Vec::new(); 3];
    for nth in 1..=2 {
        for (script, client) in scripts.iter_mut().zip(1..) {
            let mut draws = Draws::new(0, Site::Workload, client.into(), nth);
            let mut drawn: Vec<_> = (0..16).map(|_| A::request(ClientId(client), nth, &mut draws)).collect();
            let other =
                drawn.iter().position(|request| Some(mem::discriminant(request)) != last).unwrap_or(0);
            last = drawn.get(other).map(mem::discriminant);
            script.push(drawn.swap_remove(other));
        }
    }
    scripts
}
