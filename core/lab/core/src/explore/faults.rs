//! Gives the model checker the fault model that an algorithm declares for its sweeps.
//!
//! The fault model says which nodes never crash (`spared`), how many may be down at once, and how many
//! crashes also lose the node's disk (`wipes`). The `Scope` has the rest of a check: the cluster, its
//! settings, and a budget such as `crashes=2,timers=1`.
use synod_model_check::{BudgetError, FaultModel, Scope};
use synod_protocol::NodeId;
use synod_simulator::Fault;

use crate::{
    load::WorkloadParams,
    simulated::{Simulated, why_only_timed},
    verdict::algorithm_survives_wipe,
};

/// Takes the limit `wipes` out of the text of a budget, because a `Budget` has no field for
/// it.
///
/// # Errors
/// Fails if its value is not a number from 0 to 255.
#[doc(hidden)]
pub fn split_wipes(budget: &str) -> Result<(String, u8), BudgetError> {
    let mut wipes = 0;
    let mut others = Vec::new();
    for part in budget.split(',') {
        match part.split_once('=') {
            Some((name, number)) if name.trim() == "wipes" => {
                wipes = number.trim().parse().map_err(|_| BudgetError::NoNumber(number.into()))?;
            }
            _ => others.push(part),
        }
    }
    Ok((others.join(","), wipes))
}

/// Returns the algorithm's fault model for the cluster of this scope, without lost disks.
pub(crate) fn without_wipes<A: Simulated>(scope: &Scope<A::Node>) -> FaultModel<A::Node> {
    let mut faults = FaultModel::default();
    faults.spared = A::tolerance_under(&WorkloadParams::new(), scope.nodes).spared;
    faults.max_down = A::max_down(&scope.config);
    faults.has_rejoined = A::has_rejoined;
    faults
}

/// Returns the fault model in which `wipes` crashes may lose a disk. It gives the scope that many crashes at
/// least, and the node settings that the algorithm needs to survive them.
///
/// # Errors
/// Fails if the algorithm tolerates no lost disk in this cluster.
pub(crate) fn with_wipes<A: Simulated>(
    scope: &mut Scope<A::Node>,
    wipes: u8,
) -> Result<FaultModel<A::Node>, String> {
    if wipes == 0 {
        return Ok(without_wipes::<A>(scope));
    }
    scope.config = A::losing_disks(scope.config.clone());
    scope.budget.crashes = scope.budget.crashes.max(wipes);
    let mut faults = without_wipes::<A>(scope);
    faults.wipes = wipes;
    let ids = (1..=scope.nodes).map(NodeId);
    faults.keep_disks =
        ids.filter(|id| !algorithm_survives_wipe::<A>(&scope.config, scope.nodes, *id)).collect();

    let why = if !A::FAULTS.contains(&Fault::Wipe) {
        "does not tolerate a lost disk: its `FAULTS` lack `Fault::Wipe`"
    } else if !scope.liars.is_empty() {
        "cannot be checked with lost disks and Byzantine nodes together"
    } else if faults.keep_disks.len() == scope.nodes as usize {
        "needs every disk in a cluster of this size, as its `tolerance` and `groups` say"
    } else {
        return Ok(faults);
    };
    Err(format!("wipes={wipes}: {} {why}", A::NAME))
}

/// Returns whether the algorithm declares that it survives crashes.
pub(super) fn survives_crashes<A: Simulated>() -> bool {
    A::FAULTS.contains(&Fault::Crash)
}

/// Returns whether a timer may fire at any moment, as it does in a model check. The rule is that of a sweep's
/// asynchronous runs.
pub(crate) fn survives_early_timers<A: Simulated>() -> bool {
    why_only_timed::<A>().is_none()
}

/// Describes the fault model as clauses that follow the text of a budget.
pub(super) fn describe<N>(faults: &FaultModel<N>) -> String {
    let wipes = (faults.wipes > 0).then(|| format!(",wipes={}", faults.wipes));
    let max_down = faults.max_down.map(|max| format!("; at most {max} down or recovering"));
    let spared = faults.spared.iter().map(|id| format!("; {id} never crashes"));
    wipes.into_iter().chain(max_down).chain(spared).collect()
}
