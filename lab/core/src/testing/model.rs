//! Wraps a small cluster of an algorithm as a `stateright::Model`, so that a user's test can run stateright's checkers on it.
//!
//! The budget limits the faults, timers and requests on one path, as in `crashes=1,requests=3`. Each script is one client's list of
//! requests.
use synod_model_check::Cluster;
use synod_protocol::Node;

use super::explored::{parse_budget, test_scope};
use crate::{
    explore::{cluster, faults::with_wipes},
    simulated::{self, Simulated},
};

/// Returns the cluster that [`explore`](super::explore) searches with the same arguments, as a `stateright::Model`.
///
/// Its `always` properties are the algorithm's [consistency guarantee](Simulated::promise) and the assertions in its nodes. Its `sometimes`
/// properties say that a call returns, and that each fault of the budget happens.
///
/// The model does not check [`Simulated::invariants`] and [`Simulated::confirmed_reads`], because their memory is not part of its state.
/// If the algorithm has either, this function prints a warning. `explore` and `sweep` check them.
///
/// # Panics
/// The budget cannot be read, or lets no client call.
#[track_caller]
pub fn model<A: Simulated>(
    budget: &str,
    scripts: Vec<Vec<<A::Node as Node>::Request>>,
) -> Cluster<A::Node, ()> {
    let total_requests: usize = scripts.iter().map(Vec::len).sum();
    let model = parse_budget(budget, total_requests).and_then(|(budget, lost_disks)| {
        // The scope describes the cluster, which has three nodes unless the algorithm needs more.
        let mut scope = test_scope::<A>(budget, scripts);
        // If the budget allows lost disks (wipes), `with_wipes` adds that fault, and adapts the nodes' settings to it.
        let faults = with_wipes::<A>(&mut scope, lost_disks)?;
        // The type `()` means that the state includes no monitor of invariants.
        Ok(cluster::<A, ()>(scope).with_faults(faults))
    });
    let model = match model {
        Ok(model) => model,
        Err(error) => panic!("{error}"),
    };
    if simulated::invariants::<A>().is_some() {
        let name = A::NAME;
        super::print_uncaptured(&format!(
            "warning: stateright does not check the invariants of {name}; `synod::explore` does"
        ));
    }
    model
}
